"""One authenticated request: who asks, about which cluster, and whether its clock moves."""

from dataclasses import dataclass, field, replace

from django.contrib.auth.models import User
from django.http import HttpRequest

from dashboard.kube.answers import Form, negotiate_form
from dashboard.kube.errors import StatusError
from dashboard.kube.resources import Address
from dashboard.kube.selection import Selection, parse_selection
from scheduler.engine.values.integers import parse_whole_number
from scheduler.services.access import WRITE, may_view_sensitive
from scheduler.services.projection.tables import table_of
from scheduler.services.restrictions import may_view_cluster
from scheduler.services.tokens import authenticate_cluster_token

_ACTIONS = {"create": "add", "update": "change", "patch": "change", "delete": "delete", "deletecollection": "delete"}


@dataclass
class Call:
    request: HttpRequest
    cluster_id: int
    user: User
    is_live: bool
    warnings: list[str] = field(default_factory=list)

    def read_flag(self, name: str) -> bool:
        return self.request.GET.get(name, "").lower() in ("true", "1")

    def read_number(self, name: str) -> int:
        number = parse_whole_number(self.request.GET.get(name) or "0")
        if number is None or number >= 2**31:
            raise StatusError(400, f"{name} must be a whole number below 2147483648")
        return number

    def select(self, address: Address) -> Selection:
        """Podium's own reader gets what is stored: it would take derived fields for a real cluster's reports."""
        selection = parse_selection(address, self.request.GET.dict())
        return replace(selection, is_completed=self.request.headers.get("user-agent") != "podium")

    def choose_form(self, address: Address) -> Form:
        is_masked = not may_view_sensitive(self.user)
        return negotiate_form(self.request, address, is_masked=is_masked, is_watch=self.read_flag("watch"))

    def require_verb(self, verb: str, address: Address) -> None:
        if is_allowed(self.user, verb, address.resource.kind):
            return
        resource = address.resource
        scope = f'in the namespace "{address.namespace}"' if address.namespace else "at the cluster scope"
        action = f'{verb} resource "{resource.plural}" in API group "{resource.group}" {scope}'
        subject = f'{resource.title} "{address.name}"' if address.name else resource.title
        raise StatusError(403, f'{subject} is forbidden: User "{self.user.get_username()}" cannot {action}')


def authenticate(secret: str, cluster_name: str) -> tuple[User, int]:
    """Return the user and the cluster's id. Another cluster's token learns nothing, not even that this one exists."""
    token = authenticate_cluster_token(secret, cluster_name)
    if token is None or token.cluster_id is None:
        raise StatusError(401, "Unauthorized")
    if not may_view_cluster(token.user, cluster_name):
        raise StatusError(403, f'User "{token.user.get_username()}" may no longer view this cluster')
    return token.user, token.cluster_id


def is_allowed(user: User, verb: str, kind: str) -> bool:
    """Apply the REST API's permissions."""
    if verb in ("get", "list", "watch"):
        return True
    actions = _ACTIONS.values() if verb == "*" else [_ACTIONS.get(verb, verb)]
    return user.has_perms([WRITE, *(f"scheduler.{action}_{table_of(kind)._meta.model_name}" for action in actions)])
