"""URLs of the board feature."""

from django.urls import path

from dashboard.board import commands, views

cluster_patterns = [
    path("", views.board, name="board"),
    path("state.json", views.state_json, name="state"),
    path("marks.json", views.marks_json, name="marks"),
    path("lanes/<slug:lane>.json", views.lane_json, name="lane"),
    path("commands/", commands.commands, name="commands"),
    path("pods/<str:namespace>/<str:name>/answers.json", views.answers_json, name="pod-answers"),
]
