"""Tries what the manual shows. harness.py runs these probes on a new database.

They cover commands, flags, settings, the REST API, JSON keys, the websocket's client, the Python names and examples,
and the example plugin. A probe imports Podium's names itself, so that a missing one fails no other probe.
The recording goes by a probe's name, so keep that.
"""

import contextlib
import importlib
import inspect
import json
import os
import re
from collections.abc import Callable, Iterable, Iterator
from functools import reduce
from pathlib import Path
from typing import Any

from django.contrib.auth import get_user_model
from django.test import Client

from tests.release.harness import ROOT, run_command, run_podium
from tests.release.recordings import PROGRAMS

# The names that the manual of the recorded release shows, each with the arguments that it passes by keyword.
NAMES = {
    "scheduler.models": "Cluster Node Pod UnitedDeployment KubeObject Event QueueEntry Profile",
    "scheduler.services": "take_step(actor) execute(actor) write(actor) cluster_create objects_apply(actor)"
    " objects_replace(actor) cycle_step(actor) run_start(speed,until) run_pause cluster_branch undo(actor) redo(actor)"
    " nodes_drain(actor,ignore_budgets,grace_seconds,force,delete_emptydir_data)",
    "scheduler.store": "reading(seq) state_at(seq)",
    "scheduler.analysis.dry_run": "dry_run(budget)",
    "scheduler.manifests.demo": "demo_manifests",
    "scheduler.engine.errors": "Invalid Refused",
    "scheduler.engine.commands": "CreateObject DrainNodes DeleteObject",
    "scheduler.engine.objects": "kind_of",
    "scheduler.engine.settings": "Settings",
    "scheduler.engine.simulation.batch": "load_simulation(configuration)",
    "scheduler.engine.simulation.simulation": "Simulation.create Simulation.handle Simulation.apply Simulation.pod"
    " Simulation.objects Simulation.queued Simulation.last_message Simulation.nominated_pods",
    "scheduler.engine.framework": "Plugin CycleContext ScoreContext Nodes Reads BoolArray Int64Array Status Code"
    " SUCCESS SKIP unschedulable unresolvable error Verdict.where Verdict.of PreFilterResult PASSED SKIPPED"
    " PostFilterResult ClaimBinding DeviceReservation MAX_NODE_SCORE default_normalize Step with_verdict(every)"
    " default_scale Cause Constraint Distance FilterFailure Party PartyQuery Reason ReasonCode Fix Aim Effort"
    " pod_patch lowered on_event POD NODE Action Registration HintContext HintResult",
    "config.asgi": "application",
}
QUESTIONS = {
    "diagnose": ("diagnose", "--fixes"),
    "explain": ("explain", "--fixes"),
    "simulate": ("simulate", "--moves"),
    "drain": ("what-if", "drain", "node-a"),
    "outage": ("what-if", "outage", "--each", "topology.kubernetes.io/zone"),
    "apply": ("what-if", "apply", "--manifest", PROGRAMS / "release.yaml"),
}


def mark(names: Iterable[str]) -> dict[str, Any]:
    """Return names as keys, of which the comparison allows more."""
    return {name: {} for name in sorted(names)}


def list_flags() -> dict[str, Any]:
    """Return each command's flags, and the settings. Both pages are generated, and a test keeps them current."""
    commands, settings = ((ROOT / f"docs/reference/{page}.md").read_text() for page in ("commands", "settings"))
    sections = re.split(r"^#+ ", commands.partition("<!--")[2], flags=re.MULTILINE)[1:]
    found = {part.partition("\n")[0]: mark(re.findall(r"`(?:-\w, )?(--[a-z-]+)", part)) for part in sections}
    return found | {"settings": mark(re.findall(r"^\| `(\w+)`", settings, re.MULTILINE))}


def list_names() -> dict[str, Any]:
    found: dict[str, Any] = {}
    for module, names in NAMES.items():
        with contextlib.suppress(ImportError):
            imported, found[module] = importlib.import_module(module), {}
            for name, keywords in re.findall(r"([\w.]+)(?:\((.*?)\))?", names):
                with contextlib.suppress(AttributeError):
                    value = reduce(getattr, name.split("."), imported)
                    taken = inspect.signature(value).parameters if keywords else ()
                    found[module][name] = mark(set(keywords.split(",")) & set(taken))
    return found


def open_browser() -> Client:
    browser = Client(HTTP_HOST="localhost")
    browser.force_login(get_user_model().objects.get_or_create(username="admin", is_superuser=True, is_staff=True)[0])
    return browser


def list_operations() -> dict[str, Any]:
    document = open_browser().get("/api/v1/openapi.json").json()

    def list_fields(schema: Any, depth: int) -> dict[str, Any]:
        if isinstance(schema, list):
            return reduce(dict.__or__, (list_fields(one, depth) for one in schema), {})
        if not isinstance(schema, dict) or not depth:
            return {}
        if "$ref" in schema:
            return list_fields(document["components"]["schemas"][schema["$ref"].rpartition("/")[2]], depth)
        if "properties" in schema:
            return {name: list_fields(inner, depth - 1) for name, inner in schema["properties"].items()}
        return list_fields(list(schema.values()), depth)

    return {
        f"{method} {path}": {
            "parameters": mark(one["name"] for one in operation.get("parameters", ())),
            "request": list_fields(operation.get("requestBody"), 2),
            "response": list_fields([body for code, body in operation["responses"].items() if code < "3"], 3),
        }
        for path, operations in document["paths"].items()
        for method, operation in operations.items()
    }


def list_keys(value: Any) -> dict[str, Any]:
    if isinstance(value, list):
        return reduce(dict.__or__, map(list_keys, value), {})
    return {key: list_keys(inner) for key, inner in value.items()} if isinstance(value, dict) else {}


def list_json_keys() -> dict[str, Any]:
    """Return the keys of `-o json`. A recording keeps only those that the manual names."""
    found = {}
    for name, words in QUESTIONS.items():
        code, out = run_command(*words, "-f", PROGRAMS / "cluster.yaml", "-o", "json")
        assert out, f"`podium {' '.join(map(str, words))}` prints nothing, and exits with {code}."
        found[name] = list_keys(json.loads(out))
    return found


def use_models() -> dict[str, Any]:
    from scheduler.models import Cluster, Node, Pod
    from scheduler.services import take_step

    cluster = Cluster.objects.create(name="mine")
    node = Node.objects.create(cluster=cluster, name="a", milli_cpu=4000, memory=16 * 2**30, zone="z1")
    Pod.objects.create(cluster=cluster, name="web", milli_cpu=500)
    take_step(cluster.pk)
    node.unschedulable = True
    node.save()
    return {
        "placed": node.pods.get().node == node,
        "by zone": Pod.objects.filter(node__zone="z1").select_related("node").count(),
        "cordoned": Node.objects.get(cluster=cluster).unschedulable,
    }


def use_simulation() -> dict[str, Any]:
    from scheduler.analysis.dry_run import dry_run
    from scheduler.engine.commands import DrainNodes
    from scheduler.engine.simulation.batch import load_simulation
    from scheduler.manifests.demo import demo_manifests

    simulation = load_simulation(list(demo_manifests()), configuration={})
    run = dry_run(simulation, [DrainNodes(("general-c-24",))])
    state = ("pods", "seq", "now_us", "next_timer_us", "profiles", "settings")
    found = {"is_exhausted": run.is_exhausted, "deleted": bool(run.deleted.keys()), "bound": bool(run.bound)}
    return found | mark(name for name in state if hasattr(simulation, name))


def use_plugin() -> str:
    """Install the example as an entry point, and return the node that it chooses."""
    record = Path(os.environ["PODIUM_HOME"], "site", "quiet-1.dist-info")
    record.mkdir(parents=True)
    (record / "METADATA").write_text("Metadata-Version: 2.1\nName: quiet\nVersion: 1\n")
    (record / "entry_points.txt").write_text("[podium.plugins]\nQuietNodes = quiet_nodes\n")
    files = ("-f", PROGRAMS / "quiet-nodes.yaml", "--config", PROGRAMS / "quiet-profile.yaml")
    answer = run_podium("explain", *files, "--pod", "default/web", PYTHONPATH=f"{record.parent}{os.pathsep}{PROGRAMS}")
    return "library" if "library" in answer.stdout.partition("\n")[0] else answer.stdout + answer.stderr


def read_frame() -> dict[str, Any]:
    """Return what the websocket's client prints. The socket sends the same parts as frame.json."""
    from scheduler.models import Cluster
    from scheduler.services import take_step

    run_command("demo", "--tour")
    take_step(Cluster.objects.get(name="tour").pk)
    parts = open_browser().get("/c/tour/frame.json").json()["frame"]
    rows = parts["cycle"]["rows"]
    lanes = {lane["name"]: lane["count"] for lane in parts["lanes"]}
    totals = dict(zip(rows["names"], rows["totals"], strict=True))
    return {"lanes": lanes, "pod": parts["cycle"]["pod"], "totals": totals}


def list_probes(_folder: Path) -> Iterator[tuple[str, Callable[[], Any]]]:
    for probe in (list_flags, list_names, list_operations, list_json_keys):
        yield probe.__name__, probe
    for probe in (use_models, use_simulation, use_plugin, read_frame):
        yield probe.__name__, probe
