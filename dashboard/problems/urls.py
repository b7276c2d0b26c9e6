"""URLs of the problems feature."""

from django.urls import path

from dashboard.problems import views

cluster_patterns = [
    path("problems/", views.list_problems, name="problems"),
    path("problems/count.json", views.count_problems, name="problem-count"),
    path("problems/report.html", views.download_report, name="problems-report"),
    path("problems/<slug:finding>/fix/", views.show_fix, name="problem-fix"),
]
