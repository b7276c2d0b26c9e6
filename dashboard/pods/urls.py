"""URLs of the pods feature."""

from django.urls import path

from dashboard.pods.views import detail, fixes, listing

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
]
