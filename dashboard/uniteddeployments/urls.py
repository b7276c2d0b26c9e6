"""URLs of the uniteddeployments feature."""

from django.urls import path

from dashboard.uniteddeployments import views

cluster_patterns = [
    path("uniteddeployments/", views.united_list, name="uniteddeployments"),
    path("uniteddeployments/<str:namespace>/<str:name>/", views.united_page, name="uniteddeployment"),
    path(
        "uniteddeployments/<str:namespace>/<str:name>/subsets.csv",
        views.united_data,
        {"form": "csv"},
        name="uniteddeployment-csv",
    ),
    path(
        "uniteddeployments/<str:namespace>/<str:name>/plan.json",
        views.united_data,
        {"form": "json"},
        name="uniteddeployment-json",
    ),
    path("uniteddeployments/<str:namespace>/<str:name>/manifest.yaml", views.united_yaml, name="uniteddeployment-yaml"),
    path(
        "uniteddeployments/<str:namespace>/<str:name>/workload.yaml",
        views.show_workload_yaml,
        name="uniteddeployment-workload",
    ),
]
