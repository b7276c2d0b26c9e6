"""URLs of the frames."""

from django.urls import path

from dashboard.board.frames import views

cluster_patterns = [
    path("frame.json", views.get_frame, name="frame"),
    path("late-frame.json", views.get_late_frame, name="late-frame"),
]
