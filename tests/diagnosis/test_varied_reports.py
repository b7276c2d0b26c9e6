"""Properties that need no right answer, on dumps of real clusters: a change that should not matter does not."""

import copy
import gzip
import json
import random
import re
import shlex
from pathlib import Path

import pytest

from tests.scheduler.commands import run, written

REPORTS = Path(__file__).parent.parent / "data/reports"
WAITING = ["admission-hides-rule", "fewer-replicas"]
"""Dumps with a Deployment's Pending pod."""
RUNNING = ["omitted-claim", "scores-cancel"]
VERDICT_FAILS = 3
EMPTY_SLOT = re.compile(
    r": \.|\b[1-9]\d* of 0\b|\(\)|\bNone\b(?! (of|found|is|has|fits|would))|[a-z]\.\.(?!\.)|, \.| \.$"
)

pytestmark = pytest.mark.sweep


def read_objects(name):
    return json.loads(gzip.decompress((REPORTS / f"{name}.json.gz").read_bytes()))["items"]


def get_key(item):
    return f"{item['metadata'].get('namespace')}/{item['metadata']['name']}"


def list_pods(objects, *, is_bound):
    return [item for item in objects if item["kind"] == "Pod" and bool(item["spec"].get("nodeName")) == is_bound]


@pytest.fixture
def ask(capsys, tmp_path):
    def call(objects, command, *words):
        ran = run(capsys, command.replace("-", "_"), *words, *written(tmp_path, objects))
        assert ran.out, (command, words, ran.err)
        assert ran.status == (VERDICT_FAILS if command == "what-if" else 0)
        return ran.out

    return call


def diagnose(ask, objects):
    """Return each cause's code and the titles of the first fixes, without numbers."""
    report = json.loads(ask(objects, "diagnose", "--fixes", "-o", "json"))
    fixes = [remedy for finding in report["findings"] for remedy in finding["remedies"][:1]]
    fixes += [problem["fix"] for problem in report["problems"] if problem.get("fix")]
    return sorted(one["code"] for one in report["findings"]), sorted(re.sub(r"\d+", "N", fix["title"]) for fix in fixes)


def add_bystander(objects):
    """Add a small node that a taint reserves, in no zone."""
    room = {"cpu": "100m", "memory": "64Mi", "pods": "1"}
    model = next(item for item in objects if item["kind"] == "Node")
    ready = [{"type": "Ready", "status": "True"}]
    node = {
        "metadata": {"name": "zz-reserved", "labels": {"kubernetes.io/hostname": "zz-reserved"}},
        "spec": {"taints": [{"key": "reserved", "value": "other", "effect": "NoSchedule"}]},
        "status": model["status"] | {"capacity": room, "allocatable": room, "conditions": ready},
    }
    return [*objects, model | node]


def add_sibling(objects, pod):
    """Add a copy of a pod, and one replica to each of its owners."""
    objects, twin = copy.deepcopy(objects), copy.deepcopy(pod)
    twin["metadata"] |= {"name": f"{pod['metadata']['name'][:-5]}zzzzz", "uid": "00000000-0000-0000-0000-000000000001"}
    by_uid, owned = {item["metadata"].get("uid"): item for item in objects}, pod
    while references := owned["metadata"].get("ownerReferences"):
        owned = by_uid[references[0]["uid"]]
        owned["spec"]["replicas"] += 1
    return [*objects, twin]


@pytest.mark.parametrize("name", [*WAITING, "scores-cancel"])
def test_order_of_objects_and_a_reserved_node_change_no_cause_or_first_fix(ask, name):
    objects = read_objects(name)
    expected = diagnose(ask, objects)
    assert expected[0]
    assert diagnose(ask, random.Random(1).sample(objects, len(objects))) == expected
    assert diagnose(ask, add_bystander(objects)) == expected


@pytest.mark.parametrize("name", WAITING)
def test_another_pending_replica_keeps_the_cause_and_a_fix(ask, name):
    objects = read_objects(name)
    codes, fixes = diagnose(ask, objects)
    varied_codes, varied_fixes = diagnose(ask, add_sibling(objects, list_pods(objects, is_bound=False)[0]))
    assert (varied_codes, len(varied_fixes)) == (codes, len(fixes))
    assert fixes or name == "admission-hides-rule"


@pytest.mark.parametrize("name", RUNNING)
def test_running_pod_stays_pending_for_nothing_that_the_input_omits(ask, name):
    objects = [item for item in read_objects(name) if item["kind"] in ("Node", "Pod")]
    for pod in list_pods(objects, is_bound=True)[:2]:
        assert not re.search("would stay Pending|filters reject", ask(objects, "explain", get_key(pod)))


@pytest.mark.parametrize("name", [*WAITING, *RUNNING])
def test_no_sentence_has_an_empty_slot(ask, name):
    objects = read_objects(name)
    pods = [*list_pods(objects, is_bound=False)[:1], *list_pods(objects, is_bound=True)[:1]]
    texts = [ask(objects, "explain", get_key(pod), "--fixes") for pod in pods]
    lines = "".join([*texts, ask(objects, "diagnose", "--fixes", "--verbose", "--all")]).splitlines()
    assert not [line for line in lines if "kubectl" not in line and EMPTY_SLOT.search(line)]


def move_to_namespace(objects, namespace):
    return json.loads(json.dumps(objects).replace('"namespace": "default"', f'"namespace": "{namespace}"'))


def add_strict_budget(objects):
    spec = {"maxUnavailable": 0, "selector": {"matchLabels": {"app": "db"}}}
    return [
        *objects,
        {"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": "db"}, "spec": spec},
    ]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("vary", "expected"),
    [
        (add_strict_budget, {"explain", "what-if"}),
        (lambda objects: move_to_namespace(objects, "pod"), {"explain"}),
        (lambda objects: move_to_namespace(objects, "sts"), {"explain"}),
    ],
)
def test_every_printed_command_runs(ask, vary, expected):
    objects = vary(read_objects("scores-cancel"))
    text = ask(objects, "diagnose", "--fixes", "--verbose", "--all")
    commands = [shlex.split(line) for line in set(re.findall(r"\bpodium (.*?)(?: on the same input|$)", text, re.M))]
    assert {words[0] for words in commands} == expected
    for words in commands:
        assert "store-1" in ask(objects, *words)
