from django.http import HttpResponse

from notes.models import Note


def count_notes(request, cluster):
    return HttpResponse(f"{Note.objects.filter(node__cluster__name=cluster).count()} notes")
