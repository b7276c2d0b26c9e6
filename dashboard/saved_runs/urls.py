"""URLs of saved runs."""

from django.urls import path

from dashboard.saved_runs import views

cluster_patterns = [
    path("save-run/", views.show_form, name="save-run"),
    path("save-run/file/", views.download_run, name="save-run-file"),
]
