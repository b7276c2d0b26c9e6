"""URLs of the lanes."""

from django.urls import path

from dashboard.lanes import views

cluster_patterns = [path("run.json", views.get_lanes, name="run-lanes")]
