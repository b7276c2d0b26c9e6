"""URLs of the pools feature."""

from django.urls import path

from dashboard.pools import views

cluster_patterns = [path("pools/<path:name>/", views.show_pool, name="pool")]  # one zone of a GKE pool is `name/zone`
