"""URLs of the mirror feature."""

from django.urls import URLPattern

cluster_patterns: list[URLPattern] = []
