"""Plays a run with Podium's commands, in this process, for as long as the real one ran."""

import io
import json
from collections import Counter

from django.core.management import call_command

from dashboard.common.tables import cycle_rows, move_rows
from scheduler import services, store
from scheduler.engine.clock import SECOND_US
from scheduler.models import Cluster
from scheduler.selectors.moves import QUEUE_LABELS, MoveFilter
from tests.runs.facts import describe_refusal

_QUEUES = {"ActiveQ": "Active", "BackoffQ": "Backoff", "Unschedulable": "Unschedulable", "Gated": "Unschedulable"}


def has_drain(run):
    return any(step["action"] == "drain" for step in run["steps"])


def play_simulate(run, folder):
    files = ["-f", _write_cluster(run, folder), "--scenario", _write_scenario(run["steps"], folder)]
    options = ["--kube-version", run["version"], "--until", f"{_get_length(run)}s", "--moves", "-o", "json"]
    answer = json.loads(_call("simulate", *files, *options))
    final = {pod: None for pods in answer["left"].values() for pod in pods}
    final |= {pod: node for pod, node in answer["bindings"].items() if pod not in answer.get("finished", ())}
    count = {node: sums["pods"] for node, sums in answer["final_node_info"].items()}
    count |= Counter(node for node in _list_remaining_nodes(run, answer, final) if node not in count)  # deleted ones
    attempts, timeline = iter(answer["steps"]), []
    for move in answer["moves"]:
        second, pod, target = move["now_ms"] / 1000, _get_name(move["pod"]), QUEUE_LABELS[move["target"]]
        if move["target"] == "in_flight":
            attempt = next(attempts)
            timeline.append((second, pod, _describe_attempt(attempt["bound_to"], attempt.get("fit_error"))))
        elif target in _QUEUES:
            timeline.append((second, pod, f"to {_QUEUES[target]} on {move['cause']}"))
    return {
        "final": {_get_name(pod): node for pod, node in final.items()},
        "count": {node: pods for node, pods in count.items() if pods},
        "victims": list(map(_get_name, answer["evicted"])),
        "timeline": timeline,
    }


def _list_remaining_nodes(run, answer, final):
    """Return the node of each pod that this run has scheduled, or that began on a node, and is not gone."""
    gone = set(map(_get_name, answer.get("deleted", ())))
    first = (one for one in run["cluster"] if one["kind"] == "Pod" and one["metadata"]["name"] not in gone)
    return list(filter(None, [*final.values(), *(pod["spec"].get("nodeName") for pod in first)]))


def play_stored(run, folder):
    name = f"run-{run['name']}"
    _call("import_cluster", name, "-f", _write_cluster(run, folder), "--kube-version", run["version"], "--controllers")
    cluster = Cluster.objects.get(name=name)
    steps = []  # drains come by command here, and from the scenario in `play_simulate`
    for step in run["steps"]:
        if step["action"] == "drain":
            _run_until(cluster, step["at"], steps, folder)
            services.nodes_drain(
                cluster.pk, [step["object"]["metadata"]["name"]], force=True, delete_emptydir_data=True
            )
            steps = []
        else:
            steps.append(step)
    _run_until(cluster, _get_length(run), steps, folder)
    return _read_history(cluster)


def _run_until(cluster, second, steps, folder):
    if steps:
        elapsed = (cluster.now_us - cluster.start_us) / SECOND_US
        _call("scenario", cluster.name, "-f", _write_scenario(steps, folder, elapsed))
    _call("run", cluster.name, "--until", f"time={second:g}s")
    cluster.refresh_from_db()
    end_us = cluster.start_us + round(second * SECOND_US)
    if cluster.now_us < end_us:  # a run stops early when nothing is left to do
        services.clock_advance(cluster.pk, end_us)
        cluster.refresh_from_db()


def _read_history(cluster):
    """Read the rows that the dashboard offers as downloads."""
    cycles = list(cycle_rows(cluster, range(1, cluster.cycle + 1)))
    entries = [(row, _describe_attempt(row.node, row.message)) for row in cycles]
    for row in move_rows(cluster, MoveFilter(), cluster.seq):
        if row.target in _QUEUES:
            entries.append((row, f"to {_QUEUES[row.target]} on {row.cause}"))
    entries.sort(key=lambda entry: entry[0].event)
    with store.reading(cluster.pk, cluster.seq) as simulation:
        final = {pod.name: pod.node_name or None for pod in simulation.pods.values() if not pod.is_finished}
    return {
        "final": final,
        "victims": [_get_name(pod) for row in cycles for pod in row.victims.split()],
        "timeline": [(_parse_clock(row.clock), _get_name(row.pod), what) for row, what in entries],
    }


def _call(*arguments):
    output = io.StringIO()
    call_command(*arguments, stdout=output, stderr=io.StringIO())
    return output.getvalue()


def _write_cluster(run, folder):
    path = folder / "cluster.json"
    path.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": run["cluster"]}))
    return str(path)


def _write_scenario(steps, folder, elapsed=0):
    path = folder / "scenario.json"
    path.write_text(json.dumps([step | {"at": f"{step['at'] - elapsed:.3f}s"} for step in steps]))
    return str(path)


def _describe_attempt(node, message):
    return f"bound to {node}" if node else describe_refusal(message or "")


def _get_length(run):
    return max(playing["seconds"] for playing in run["playings"])


def _get_name(key):
    return key.rpartition("/")[2]


def _parse_clock(clock):
    hours, minutes, seconds = map(float, clock.split(":"))
    return hours * 3600 + minutes * 60 + seconds
