"""URLs of the nodes feature."""

from django.urls import path

from dashboard.nodes.views import detail, drain, edit, listing

cluster_patterns = [
    path("nodes/", listing.node_list, name="nodes"),
    path("nodes.csv", listing.nodes_csv, name="nodes-csv"),
    path("nodes.json", listing.nodes_state, name="nodes-state"),
    path("nodes/<str:name>/", detail.node_page, name="node"),
    path("nodes/<str:name>/lately/", detail.node_lately, name="node-lately"),
    path("nodes/<str:name>/drain/", drain.node_drain, name="node-drain"),
    path("nodes/<str:name>/delete/", drain.node_delete, name="node-delete"),
    path("nodes/<str:name>/clone/", edit.node_clone, name="node-clone"),
]
