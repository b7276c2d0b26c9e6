"""Token authentication, and the checks that operations share. Session cookies are ignored, so CSRF does not apply."""

from typing import Any

from django.contrib.auth.models import User
from django.core.exceptions import PermissionDenied
from django.http import Http404, HttpRequest
from ninja.security import HttpBearer

from dashboard.access import record_cluster
from dashboard.api import get_bearer_token
from scheduler.models import Cluster
from scheduler.selectors.past import as_of
from scheduler.services.accounts.restrictions import get_visible_clusters
from scheduler.services.accounts.tokens import authenticate_token
from scheduler.services.writing.write_failures import correct_run_state


class TokenAuth(HttpBearer):
    def __call__(self, request: HttpRequest) -> Any:
        token = get_bearer_token(request.headers)
        return self.authenticate(request, token) if token else None

    def authenticate(self, request: HttpRequest, token: str) -> User | None:
        user = authenticate_token(token)
        if user is not None:
            request.user = user
        return user


def require_permissions(request: HttpRequest, *permissions: str) -> None:
    for permission in permissions:
        if not request.user.has_perm(permission):
            raise PermissionDenied(f"This request requires the permission {permission}.")


def get_cluster(request: HttpRequest, name: str, *permissions: str, at: int | None = None) -> Cluster:
    """Return a cluster that the user can see, as it was at event `at` if that is given, and check `permissions`."""
    cluster = get_visible_clusters(request.user).select_related("mirror").filter(name=name).first()
    if cluster is None:
        raise Http404(f"Cluster {name} not found.")
    require_permissions(request, *permissions)
    record_cluster(request, cluster.pk)
    if at is not None and at > cluster.seq:
        raise Http404(f"Event {at} not found in {name}. The latest event is {cluster.seq}.")
    return correct_run_state(cluster) if at in (None, cluster.seq) else as_of(cluster, at or 0)
