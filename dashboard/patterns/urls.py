"""URLs of the patterns feature."""

from django.urls import path

from dashboard.patterns import views

urlpatterns = [
    path("patterns/", views.patterns, name="patterns"),
]
