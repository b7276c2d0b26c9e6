"""Records the keys of a release's frames, for tests/release/test_frame_keys.py.

python -m scripts.record_frame_keys COMMIT
"""

import argparse
import gzip
import json
import sys
from collections import defaultdict
from collections.abc import Iterator
from contextlib import ExitStack
from importlib import import_module
from pathlib import Path
from typing import Any

if not __package__:  # run by its path
    sys.path[0] = str(Path(__file__).resolve().parents[1])

from scripts.support import ROOT
from scripts.support.checkouts import prepare_checkout
from scripts.support.temporary import temporary_site

_QUERIES = ("page=board", "page=board&lanes=1", "page=board&hide=1", "page=queue", "page=lanes", "page=quiet")
_MAX_STEPS = 200  # no run here is half as long


def list_keys(value: object, path: str = "") -> Iterator[str]:
    """Yield the path and the type of each value but null. `*` stands for a list's items, and for names of objects."""
    if value is not None:
        yield f"{path}: {'number' if type(value) in (int, float) else type(value).__name__}"
    if isinstance(value, dict):
        for key, item in value.items():
            yield from list_keys(item, f"{path}.{key if key.isidentifier() else '*'}")
    elif isinstance(value, list):
        for item in value:
            yield from list_keys(item, f"{path}.*")


def _play_scenes() -> Iterator[str]:
    """Yield a cluster's name at each moment that is to be read. This uses only what every release with frames has."""
    from scheduler import services
    from scheduler.models import Cluster

    def play(cluster: Cluster, steps: int) -> Iterator[str]:
        for number in range(_MAX_STEPS):
            if number <= steps:
                yield cluster.name
            if not services.take_step(cluster.pk):
                break
        yield cluster.name

    yield from play(import_module("scheduler.services.imports").DEMOS["rollout"]("rollout"), 3)
    for name, nodes in (("small", 3), ("large", 30)):
        cluster = Cluster.objects.create(name=name)
        services.objects_apply(cluster.pk, [*map(_make_node, range(nodes)), _make_deployment(nodes)])
        yield from play(cluster, 1)
        services.nodes_cordon(cluster.pk, ["node-0"])
        services.objects_apply(cluster.pk, [_make_deployment(nodes + 1)])
        yield from play(cluster, 2)
        services.nodes_drain(cluster.pk, ["node-1"])
        yield from play(cluster, 1)


def _make_node(number: int) -> dict[str, Any]:
    metadata = {"name": f"node-{number}", "labels": {"topology.kubernetes.io/zone": f"zone-{number % 3}"}}
    status = {"allocatable": {"cpu": "4", "memory": "8Gi", "pods": "110"}}
    return {"apiVersion": "v1", "kind": "Node", "metadata": metadata, "status": status}


def _make_deployment(replicas: int) -> dict[str, Any]:
    """Return a Deployment of which each node takes one pod."""
    container = {"name": "main", "image": "example.org/main:1", "resources": {"requests": {"cpu": "3"}}}
    template = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [container]}}
    spec = {"replicas": replicas, "selector": {"matchLabels": {"app": "web"}}, "template": template}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": spec}


def collect_frame_keys() -> dict[str, list[str]]:
    """Play some runs in the database, and return the keys that the frames of each query had."""
    from django.contrib.auth.models import User
    from django.test import Client

    client, keys = Client(HTTP_HOST="localhost"), defaultdict[str, set[str]](set)
    client.force_login(User.objects.create_superuser("recorder"))
    for name in _play_scenes():
        for query in _QUERIES:
            keys[query].update(list_keys(client.get(f"/c/{name}/late-frame.json?{query}").json()["frame"]))
    return {query: sorted(found) for query, found in keys.items()}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("commit")
    commit = parser.parse_args().commit
    with ExitStack() as stack:
        stack.enter_context(temporary_site(prepare_checkout(commit, stack, parser)))
        from django.test import override_settings

        with override_settings(STORAGES={"staticfiles": {"BACKEND": "django.core.files.storage.FileSystemStorage"}}):
            keys = collect_frame_keys()
    target = ROOT / "tests" / "release" / f"frame-keys-{commit[:8]}.json.gz"
    target.write_bytes(gzip.compress(json.dumps(keys).encode(), mtime=0))


if __name__ == "__main__":
    main()
