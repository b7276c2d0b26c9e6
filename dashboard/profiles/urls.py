"""URLs of the profiles feature."""

from django.urls import path

from dashboard.profiles import views

cluster_patterns = [
    path("profiles/", views.profile_page, name="profiles"),
    path("profiles.yaml", views.profiles_yaml, name="profiles_yaml"),
]
