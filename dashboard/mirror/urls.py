"""URLs of the mirror feature."""

from django.urls import path

from dashboard.mirror import views

cluster_patterns = [
    path("mirror/", views.show_mirror, name="mirror"),
    path("mirror/status/", views.show_status, name="mirror-status"),
    path("mirror/branch/", views.open_branch, name="mirror-branch"),
    path("mirror/retention/", views.change_retention, name="mirror-retention"),
]
