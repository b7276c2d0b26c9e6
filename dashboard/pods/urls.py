"""URLs of the pods feature."""

from django.urls import path

from dashboard.pods.views import attempt, detail, fixes, listing

_ATTEMPT = "pods/<str:namespace>/<str:name>/cycles/<int:number>/"

cluster_patterns = [
    path("pods/", listing.pod_list, name="pods"),
    path("pods.csv", listing.pod_table, {"form": "csv"}, name="pods-csv"),
    path("pods.json", listing.pod_table, {"form": "json"}, name="pods-json"),
    path("pods/<str:namespace>/<str:name>/", detail.pod_page, name="pod"),
    path("pods/<str:namespace>/<str:name>.json", detail.pod_json, name="pod-json"),
    path("pods/<str:namespace>/<str:name>.csv", detail.pod_csv, name="pod-csv"),
    path("pods/<str:namespace>/<str:name>/why", detail.pod_why, name="pod-why"),
    path("pods/<str:namespace>/<str:name>/issue.md", detail.pod_issue, name="pod-issue"),
    path("pods/<str:namespace>/<str:name>/again/", detail.pod_again, name="pod-again"),
    path("pods/<str:namespace>/<str:name>/nodes.json", detail.list_pod_nodes, name="pod-nodes"),
    path("pods/<str:namespace>/<str:name>/filters.json", detail.explain_filters, name="pod-filters"),
    path("pods/<str:namespace>/<str:name>/story.json", detail.story_json, name="pod-story"),
    path("pods/<str:namespace>/<str:name>/fixes.json", fixes.fixes_json, name="pod-fixes"),
    path("pods/<str:namespace>/<str:name>/fixes/", fixes.fix_branch, name="pod-fix"),
    path(f"{_ATTEMPT}node-rows.json", attempt.get_rows, name="pod-rows"),
    path(f"{_ATTEMPT}explain.json", attempt.explain_result, name="pod-explain"),
    path(f"{_ATTEMPT}nodes.json", attempt.list_rejected, name="pod-rejected"),
    path(f"{_ATTEMPT}comparison/", attempt.show_comparison, name="pod-comparison"),
]
