"""Django's ASGI handler, with the whole of each request on one thread."""

from asgiref.sync import sync_to_async
from django.core.handlers.asgi import ASGIHandler
from django.http import HttpRequest, HttpResponseBase


class SingleThreadHandler(ASGIHandler):
    """Run middleware, view and error handler synchronously.

    Django would run an error handler on a shared thread. That takes a second connection from the pool while the
    request holds the first, which can deadlock, and never returns it.
    """

    def load_middleware(self, is_async: bool = False) -> None:
        super().load_middleware(is_async=False)

    async def get_response_async(self, request: HttpRequest) -> HttpResponseBase:
        return await sync_to_async(self.get_response)(request)
