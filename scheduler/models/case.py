"""The model for lessons (teaching cases) that users have saved."""

from django.conf import settings
from django.db import models
from django.urls import reverse


class Case(models.Model):
    """A lesson saved by a user, with the title and question shown in lesson lists.

    `text` is the complete lesson file, as it is downloaded and parsed. It was validated by running it before saving.
    `has_grace_periods` is its default for that setting, which was off in earlier releases.
    """

    slug = models.SlugField(max_length=63, unique=True)
    title = models.CharField(max_length=100)
    question = models.TextField()
    text = models.TextField()
    has_grace_periods = models.BooleanField(default=False)
    user = models.ForeignKey(settings.AUTH_USER_MODEL, null=True, on_delete=models.SET_NULL)
    created = models.DateTimeField(auto_now_add=True)
    updated = models.DateTimeField(auto_now=True)

    class Meta:
        ordering = ["created", "pk"]

    def __str__(self) -> str:
        return self.title

    def get_absolute_url(self) -> str:
        return reverse("lesson", args=[self.slug])
