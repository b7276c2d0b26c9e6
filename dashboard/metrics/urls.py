"""URLs of the metrics feature."""

from django.contrib.auth.decorators import login_not_required
from django.urls import path
from django.views.decorators.http import require_safe

from dashboard.metrics import views
from dashboard.probes import answer_probe

urlpatterns = [
    path("healthz", login_not_required(require_safe(answer_probe)), name="healthz"),
    path("metrics", views.metrics, name="metrics"),
]
