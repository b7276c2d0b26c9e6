"""Plays clusters, saves their runs and unpacks the files."""

import base64
import gzip
import json
import re
from io import StringIO

from django.core.management import call_command

from scheduler import services
from scheduler.models import Cluster
from tests.scheduler.builders import START_US


def create_cluster(*manifests, name="run"):
    return services.cluster_create(name, list(manifests), start_us=START_US)


def play(cluster, steps=1_000):
    for _ in range(steps):
        if not services.take_step(cluster.pk):
            break
    return Cluster.objects.get(pk=cluster.pk)


def save_run(cluster, path, *options):
    """Return what the command prints."""
    output = StringIO()
    call_command("save_run", cluster.name, str(path), *map(str, options), stdout=output)
    return output.getvalue()


def unpack(html):
    """Return the lines of the parts, and the index without the scripts."""
    packed = re.search(r'id="saved-data">([^<]*)<', html)[1]
    *parts, last = gzip.decompress(base64.b64decode(packed)).decode().split("\n")
    return parts, {key: value for key, value in json.loads(last).items() if key not in ("modules", "plotly")}


def expand(parts, number):
    part = json.loads(parts[number])

    def resolve(child):
        return expand(parts, child[0]) if isinstance(child, list) else child

    if isinstance(part, dict):
        return {key: resolve(child) for key, child in part.items()}
    return list(map(resolve, part)) if isinstance(part, list) else part
