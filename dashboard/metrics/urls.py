"""URLs of the metrics feature."""

from django.urls import path

from dashboard.metrics import views

urlpatterns = [
    path("healthz", views.healthz, name="healthz"),
    path("metrics", views.metrics, name="metrics"),
]
