"""Prints the CPU seconds of one process's work. It also runs in a baseline, so it uses only names that one has too.

Everything is done with a small cluster first, which loads the modules and templates.
"""

import gc
import json
import os
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from importlib import import_module
from pathlib import Path

import django

_seconds: dict[str, float] = {}


@contextmanager
def _measure(work: str) -> Iterator[None]:
    began = time.process_time()
    yield
    _seconds[work] = time.process_time() - began


def _import_clusters(dumps: Path) -> None:
    from django.contrib.auth.models import User
    from django.core.management import call_command

    call_command("migrate", verbosity=0)
    call_command("collectstatic", verbosity=0, interactive=False)
    User.objects.create_superuser("admin")
    for name in ("small", "large"):
        with _measure("Import"):
            call_command("import_cluster", name, "-f", str(dumps / f"{name}.json"))


def _serve_cluster(name: str) -> None:
    from django.contrib.auth.models import User
    from django.test import Client

    from scheduler import services
    from scheduler.models import Cluster

    create_api_token = import_module("scheduler.management.commands.token").create_api_token
    browser, user, cluster = Client(SERVER_NAME="localhost"), User.objects.get(), Cluster.objects.get(name=name)
    browser.force_login(user)
    with _measure("First board"):
        for path in ("", "frame.json"):
            assert browser.get(f"/c/{name}/{path}").status_code == 200
    services.nodes_cordon(cluster.pk, ["node-0007"])
    with _measure("First forecast"):
        assert " would " in browser.get(f"/c/{name}/late-frame.json?page=quiet").text
    headers = {
        "authorization": f"Bearer {create_api_token(user, name, cluster=cluster)[1]}",
        "accept": "application/json;as=Table;v=v1;g=meta.k8s.io",
    }
    query, pods = {"labelSelector": "app=render", "limit": "500", "continue": ""}, []
    with _measure("get pods -A -l"):
        while query["continue"] is not None:
            page = browser.get(f"/kube/{name}/paused/api/v1/pods", query, secure=True, headers=headers).json()
            pods += page["rows"]
            query["continue"] = page["metadata"].get("continue")
    assert len(pods) == 5


def main() -> None:
    os.environ["DJANGO_SETTINGS_MODULE"] = "config.settings"
    django.setup()
    gc.set_threshold(import_module("scheduler.management.commands.web").NEW_OBJECTS)
    if sys.argv[1] == "import":
        _import_clusters(Path(sys.argv[2]))
    else:
        import_module("config.asgi")
        _serve_cluster("small")
        _serve_cluster("large")
    print(json.dumps(_seconds))


if __name__ == "__main__":
    main()
