"""A cluster with a disruption budget on the small API server, and a drain of its node."""

import json

from tests.manifests.api_server import PODS
from tests.scheduler.commands import run
from tests.what_if.manifests import deployment, node, running

BUDGETS, SPREADS = "/apis/policy/v1/poddisruptionbudgets", "/apis/apps.kruise.io/v1beta1/workloadspreads"
DRAIN = ("drain", "--selector", "kubernetes.io/hostname=a")


def build_objects(annotations=None):
    return [node("a", "z"), node("b", "z"), *running(deployment("web", 1, annotations=annotations), "a")]


def serve(api, annotations=None):
    paths = {"Node": "/api/v1/nodes", "Pod": PODS}
    api.lists = {SPREADS: []}
    api.documents["/version"] = {"gitVersion": "v1.33.4"}
    for manifest in build_objects(annotations):
        path = paths.get(manifest["kind"], f"/apis/apps/v1/{manifest['kind'].lower()}s")
        api.lists.setdefault(path, []).append(manifest)


def drain(capsys, *source):
    return json.loads(run(capsys, "what_if", *DRAIN, *source, "-o", "json").out)


def save(capsys, file, *command):
    file.write_text(run(capsys, *command).out)
    return file
