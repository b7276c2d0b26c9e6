"""Sends a `kubectl apply` to a real API server and to Podium's, and asks `what-if apply` about it."""

import json
import subprocess
from contextlib import contextmanager
from typing import NamedTuple

from scheduler.engine.errors import Invalid
from scheduler.engine.objects import merge_patch
from scheduler.engine.objects.field_sets import LAST_APPLIED, condense_managed_fields
from scripts.support import ROOT
from scripts.support.server import connect_client, run_server
from tests.cluster.control_plane import ControlPlane
from tests.cluster.random_writes import OBJECTS, locate_kind, locate_object
from tests.what_if.asking import ask

DOUBTS = {"uncompared-fields", "cluster-ip-range", "node-port-range", "service-addresses", "update-not-simulated"}
MERGE_PATCH = "application/merge-patch+json"


class Answer(NamedTuple):
    verdict: str  # accepted, refused, unknown or crashed
    text: str = ""


@contextmanager
def start_doors(binaries, directory):
    """No controller runs on either side, so an object stays as it is written."""
    with ControlPlane(binaries, directory) as plane, run_server(ROOT) as server:
        plane.start_api_server(disabled_admission="TaintNodesByCondition")
        yield Doors(plane, server)


class Doors:
    def __init__(self, plane, server):
        self.plane = plane
        self.cluster = [plane.request("POST", locate_kind(item), item) for item in OBJECTS["cluster"]]
        self.cluster.append(plane.request("GET", "/api/v1/namespaces/default"))
        server.run_command("import_cluster", "writes", file=OBJECTS["cluster"])
        self.http, self.root = connect_client(server, "writes")
        (kubeconfig := server.home / "kubeconfig").write_text(server.run_command("kubeconfig", "writes"))
        self.podium_flags = [f"--kubeconfig={kubeconfig}", "--context=podium-writes-paused"]

    def send(self, old, new):
        """Return the answer of each door, after `old` was applied, if there is one."""
        live = []
        if old:
            live = [create_applied(self.plane.request, old)]
            create_applied(self.request_podium, old)
        answers = {"real": self.apply(new), "kubectl": self.apply(new, *self.podium_flags)}
        for door, request in (("real", self.plane.request), ("kubectl", self.request_podium)):
            if new["kind"] == "Service" and (old or answers[door].verdict == "accepted"):  # frees its addresses
                request("PATCH", locate_object(new), {"metadata": {"finalizers": None}}, MERGE_PATCH)
                request("DELETE", locate_object(new))
        return answers | {"what-if": ask_what_if([*self.cluster, *live], new)}

    def apply(self, manifest, *flags):
        command = [self.plane.binaries / "kubectl", *flags, "apply", "--filename=-"]
        done = subprocess.run(
            command, input=json.dumps(manifest), env=self.plane.env, capture_output=True, text=True, timeout=60
        )
        if flags and "InternalError" in done.stderr:
            return Answer("crashed", done.stderr)
        return Answer("refused", done.stderr.strip()) if done.returncode else Answer("accepted")

    def request_podium(self, method, path, body=None, media_type="application/json"):
        response = self.http.request(method, self.root + path, json=body, headers={"Content-Type": media_type})
        assert response.ok, response.text
        return response.json()


def mark_applied(manifest):
    return merge_patch(manifest, {"metadata": {"annotations": {LAST_APPLIED: json.dumps(manifest)}}})


def create_applied(request, manifest):
    created = request("POST", locate_kind(manifest), mark_applied(manifest))
    if "volumeName" not in manifest.get("spec", ()):
        return created
    status = {"phase": "Bound", "capacity": manifest["spec"]["resources"]["requests"]}
    return request("PATCH", f"{locate_object(manifest)}/status", {"status": status}, MERGE_PATCH)


def ask_what_if(objects, manifest):
    """Only the write is judged: one whose pods find no node is still accepted."""
    for item in objects:
        condense_managed_fields(item)
    try:
        result = ask(objects, "apply", [manifest], tool="kubectl")
    except Invalid as error:
        return Answer("unknown" if "expected at most" in str(error) else "refused", str(error))
    for caveat in result.caveats:
        if "The API server refuses it:" in caveat.text or (caveat.code, caveat.level) == ("unknown-field", "blocker"):
            return Answer("refused", caveat.text)
    doubts = [caveat.text for caveat in result.caveats if caveat.code in DOUBTS and caveat.level == "unknown"]
    return Answer("unknown", doubts[0]) if doubts else Answer("accepted")
