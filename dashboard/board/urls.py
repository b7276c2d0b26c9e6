"""URLs of the board feature."""

from django.urls import path

from dashboard.board import changing, commands, steps, views
from dashboard.picture.views import get_forecast, get_picture
from dashboard.rows.views import get_rows

cluster_patterns = [
    path("", views.board, name="board"),
    path("state.json", views.state_json, name="state"),
    path("node-rows.json", get_rows, name="node-rows"),
    path("bricks.json", get_picture, name="bricks"),
    path("edits/forecast/bricks.json", get_forecast, name="edit-forecast-bricks"),
    path("step.json", steps.get_step, name="step"),
    path("position.json", steps.find_position, name="position"),
    path("changing.json", changing.get_changing_nodes, name="changing"),
    path("lanes/<slug:lane>.json", views.lane_json, name="lane"),
    path("commands/", commands.commands, name="commands"),
    path("pods/<str:namespace>/<str:name>/answers.json", views.answers_json, name="pod-answers"),
]
