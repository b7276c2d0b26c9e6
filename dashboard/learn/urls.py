"""URLs of the learn feature."""

from django.urls import path

from dashboard.learn.views import editor, lessons

cluster_patterns = [
    path("case/", editor.case_save, name="case-save"),
]

urlpatterns = [
    path("learn/", lessons.learn, name="learn"),
    path("learn/find.json", lessons.find_lessons, name="lesson-find"),
    path("learn/new/", editor.case_new, name="case-new"),
    path("learn/<slug:slug>/", lessons.lesson_page, name="lesson"),
    path("learn/<slug:slug>.yaml", editor.case_file, name="case-file"),
    path("learn/<slug:slug>/node-rows.json", lessons.get_rows, name="lesson-rows"),
    path("learn/<slug:slug>/explain.json", lessons.explain_json, name="lesson-explain"),
    path("learn/<slug:slug>/edit/", editor.case_edit, name="case-edit"),
    path("learn/<slug:slug>/delete/", editor.case_remove, name="case-delete"),
    path("learn/<slug:slug>/open/", lessons.lesson_open, name="lesson-open"),
]
