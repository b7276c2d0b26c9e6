"""URLs of the workloads feature."""

from django.urls import path

from dashboard.workloads.views import listing

cluster_patterns = [
    path("workloads/", listing.list_workloads, name="workloads"),
    path("workloads/controllers/", listing.enable_controllers, name="enable-controllers"),
]
