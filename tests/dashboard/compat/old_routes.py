"""The HTTP routes that a release offered, and which no page uses."""

from dashboard.compat import urls
from tests.dashboard.routes import ROUTES

_NAMES = {pattern.name for pattern in (*urls.cluster_patterns, *urls.urlpatterns)}
OLD_ROUTES = {route.name: route for route in ROUTES if route.name in _NAMES}
