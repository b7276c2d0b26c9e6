"""A run on a real control plane. Unlike scripts/record_runs.py, each step waits for the effects of the previous one,
and no two pods compete for a node, so the machine's speed does not matter."""

from tests.cluster.run_recorder import Recorder
from tests.runs.facts import strip_suffix
from tests.runs.generator import build_object
from tests.runs.players import play_simulate
from tests.scheduler.builders import a_node, a_pod

HOUR = 3600


def build_ready_status(status):
    return {"conditions": [{"type": "Ready", "status": status}]}


def build_node(name, **labels):
    node = a_node(name, cpu="2", **labels)
    node["status"] |= build_ready_status("True")
    return node


def build_workload(kind, name, **pod_spec):
    template = {"metadata": {"labels": {"app": name}}, "spec": a_pod(name, **pod_spec)["spec"]}
    return build_object(kind, name, spec={"selector": {"matchLabels": {"app": name}}, "template": template})


TOLERATIONS = [{"key": "node.kubernetes.io/not-ready", "effect": "NoExecute", "tolerationSeconds": 1}]
CLUSTER = [build_object("PriorityClass", "high", value=100), build_node("n1", disk="ssd")]
WEB = build_workload("Deployment", "web", cpu="1500m", nodeSelector={"disk": "ssd"}, terminationGracePeriodSeconds=HOUR)
URGENT = a_pod(
    "urgent", cpu="1500m", priorityClassName="high", terminationGracePeriodSeconds=1, tolerations=TOLERATIONS
)
DB = build_workload("StatefulSet", "db", cpu="1", terminationGracePeriodSeconds=0, tolerations=TOLERATIONS)
CHANGES = [
    ("add", WEB),
    ("add", URGENT),  # waits for its victim, which is replaced at once
    ("add", build_node("n2")),  # the preemptor goes here instead
    ("add", DB),
    ("patch", build_object("Node", "n2", status=build_ready_status("False"))),  # evicts the preemptor
    ("patch", build_object("Node", "n2", status=build_ready_status("True"))),
    ("patch", build_object("Node", "n2", spec={"taints": [{"key": "repair", "effect": "NoExecute"}]})),
]


def list_placements(nodes_by_pod):
    return sorted((strip_suffix(pod), node or "Pending") for pod, node in nodes_by_pod.items())


def test_each_step_leaves_the_pods_where_simulate_does(control_plane, tmp_path):
    recorder = Recorder(control_plane)
    run = {"version": "1.34.3", "cluster": CLUSTER, "steps": []}
    recorder.load(run)
    states = []
    for minute, (action, manifest) in enumerate(CHANGES, 1):
        run["steps"].append({"at": 60 * minute, "action": action, "object": manifest})
        run["playings"] = [{"seconds": 60 * minute + 30}]
        states.append(list_placements(play_simulate(run, tmp_path)["final"]))
        print("Waiting for", states[-1])
        assert states[-1:] != states[-2:-1], "a step without an effect cannot be waited for"
        recorder.perform(action, manifest)
        control_plane.wait_until(lambda: list_placements(recorder.locate_pods()) == states[-1])
