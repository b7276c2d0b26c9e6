"""Writes the kubeconfig by which a user's kubectl reaches a simulated cluster."""

import json
from base64 import b64encode

from django.contrib.auth.models import User

from config.kube_address import locate_kube_server
from scheduler.models import Cluster
from scheduler.models.access import name_kubeconfig_token
from scheduler.services.accounts.tokens import DEFAULT_DAYS, create_api_token

LIVE, PAUSED, SCHEDULER, ALL_AT_ONCE = "live", "paused", "scheduler", "scheduler-all-at-once"


def create_kubeconfig(cluster: Cluster, user: User, days: int = DEFAULT_DAYS, *, current: str = LIVE) -> str:
    """Return JSON with a new token. `current` chooses the context.

    Raises `PodiumError` if kubectl cannot reach this installation.
    """
    server, name = locate_kube_server(), f"podium-{cluster.name}"
    token = create_api_token(user, name_kubeconfig_token(cluster.name), days, cluster)[1]
    trust = (
        {"certificate-authority-data": b64encode(server.certificate.encode()).decode()} if server.certificate else {}
    )
    clocks = {
        name: LIVE,
        f"{name}-paused": PAUSED,
        f"{name}-scheduler": ALL_AT_ONCE if current == ALL_AT_ONCE else SCHEDULER,
    }
    kubeconfig = {
        "apiVersion": "v1",
        "kind": "Config",
        "current-context": next(context for context, clock in clocks.items() if clock == current),
        "clusters": [
            {"name": context, "cluster": {"server": f"{server.url}/kube/{cluster.name}/{clock}", **trust}}
            for context, clock in clocks.items()
        ],
        "users": [{"name": name, "user": {"token": token}}],
        "contexts": [{"name": context, "context": {"cluster": context, "user": name}} for context in clocks],
    }
    return json.dumps(kubeconfig, indent=2)
