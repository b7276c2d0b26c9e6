"""The websocket URL patterns."""

from django.urls import path, re_path

from dashboard.board.frames.consumers import FrameConsumer

websocket_urlpatterns = [
    path("ws/c/<slug:cluster>/frames/", FrameConsumer.as_asgi()),
    re_path("", FrameConsumer.as_asgi()),  # every other address is refused as a cluster that is not there
]
