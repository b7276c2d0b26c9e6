"""URLs of the pods feature."""

from django.urls import path

from dashboard.pods.views import attempt, detail, fixes, listing

_ATTEMPT = "pods/<str:namespace>/<str:name>/cycles/<int:number>/"

cluster_patterns = [
    path("pods/", listing.pod_list, name="pods"),
    path("pods.csv", listing.pod_table, {"form": "csv"}, name="pods-csv"),
    path("pods.json", listing.pod_table, {"form": "json"}, name="pods-json"),
    path("pods/<str:namespace>/<str:name>/", detail.pod_page, name="pod"),
    path("pods/<str:namespace>/<str:name>.csv", detail.pod_csv, name="pod-csv"),
    path("pods/<str:namespace>/<str:name>/issue.md", detail.pod_issue, name="pod-issue"),
    path("pods/<str:namespace>/<str:name>/again/", detail.pod_again, name="pod-again"),
    path("pods/<str:namespace>/<str:name>/story.json", detail.story_json, name="pod-story"),
    path("pods/<str:namespace>/<str:name>/fixes.json", fixes.fixes_json, name="pod-fixes"),
    path(f"{_ATTEMPT}node-rows.json", attempt.get_rows, name="pod-rows"),
    path(f"{_ATTEMPT}explain.json", attempt.explain_result, name="pod-explain"),
    path(f"{_ATTEMPT}nodes.json", attempt.list_rejected, name="pod-rejected"),
    path(f"{_ATTEMPT}comparison/", attempt.show_comparison, name="pod-comparison"),
]
