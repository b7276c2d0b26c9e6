"""URLs of the status line."""

from django.urls import path

from dashboard.status import views

cluster_patterns = [
    path("status/", views.show_status, name="status"),
    path("status/wait/", views.show_status, {"waits": True}, name="status-wait"),
]
