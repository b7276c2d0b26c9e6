"""What is said of a workload's rules holds when a rule is removed, and is the same in the commands and on the board."""

import json
import os
import random

import pytest

from scheduler import store
from scheduler.engine.formatting import strip_markup
from scheduler.manifests.files.sources import Source
from scheduler.selectors.rule_verdicts import load_rule_verdicts
from scheduler.services.loading.imports import cluster_import
from tests.dashboard.board.edits.forecasting import finish_run
from tests.fixes.fix_cases import HOST, PREFERRED, REQUIRED, TAINT, ZONE, node, workload
from tests.sampling import IS_FULL
from tests.scheduler.commands import run

pytestmark = [pytest.mark.django_db, pytest.mark.usefixtures("plain_static"), pytest.mark.sqlite_only]
SEEDS = range(int(os.environ.get("TEST_RULES", 200 if IS_FULL else 8)))
OWNER = ("ReplicaSet", "default", "x")


def generate_nodes(draw):
    zones = draw.choice(["a", "a", "ab", "abc"])
    nodes = []
    for number in range(draw.randint(2, 5)):
        one = node(f"n{number}", draw.choice(["4", "4", "16"]), taints=TAINT if draw.random() < 0.12 else [])
        labels = one["metadata"]["labels"]
        labels |= {ZONE: zones[number % len(zones)], "pool": draw.choice(["general", "general", "fast"])}
        if draw.random() < 0.08:
            del labels[ZONE]
        nodes.append(one)
    return nodes


def generate_rule(draw):
    """Return a path in a pod's spec, and an item of the list there."""
    kind, is_required = draw.choice(["spread", "podAntiAffinity", "podAffinity", "nodeAffinity"]), draw.random() < 0.3
    selector = {"labelSelector": {"matchLabels": {"app": draw.choice(["x", "x", "x", "db", "late", "typo"])}}}
    term, weight = selector | {"topologyKey": draw.choice([ZONE, ZONE, HOST, "pool", "rack"])}, draw.choice([1, 100])
    if kind == "spread":
        action = "DoNotSchedule" if is_required else "ScheduleAnyway"
        return ("topologySpreadConstraints",), term | {"maxSkew": draw.choice([1, 2]), "whenUnsatisfiable": action}
    if kind == "nodeAffinity":
        wanted = {"key": "pool", "operator": "In", "values": [draw.choice(["general", "fast", "none"])]}
        return ("affinity", kind, PREFERRED), {"weight": weight, "preference": {"matchExpressions": [wanted]}}
    if is_required:
        return ("affinity", kind, REQUIRED), term
    return ("affinity", kind, PREFERRED), {"weight": weight, "podAffinityTerm": term}


def generate_rules(draw):
    """Return rules that the API server accepts together, and that differ in more than a weight."""
    rules = [generate_rule(draw) for _ in range(draw.randint(1, 3))]
    return list({(path, item.get("topologyKey")): (path, item) for path, item in rules}.values())


def build_objects(seed, without=None):
    draw = random.Random(seed)
    nodes, rules, spec = generate_nodes(draw), generate_rules(draw), {}
    for path, item in (rule for rule in rules if rule != without):
        holder = spec
        for name in path[:-1]:
            holder = holder.setdefault(name, {})
        holder.setdefault(path[-1], []).append(item)
    db = workload("ReplicaSet", "db", draw.choice(["100m", "3"]), draw.randint(1, 2))
    own = workload("ReplicaSet", "x", draw.choice(["100m", "500m"]), draw.randint(2, 6), **spec)
    return rules, [*nodes, db, own, workload("ReplicaSet", "late", "200m", 2)]


def play(name, objects):
    """Return a cluster that has scheduled the objects, with the node of each pod."""
    items = [one | {"apiVersion": "v1" if one["kind"] == "Node" else "apps/v1"} for one in objects]
    data = json.dumps({"apiVersion": "v1", "kind": "List", "items": items}).encode()
    cluster = cluster_import(name, [Source("objects.json", content=data)]).cluster
    finish_run(cluster)
    with store.reading(cluster.pk, cluster.seq) as state:
        return cluster, {key: pod.node_name for key, pod in state.pods.items()}


def is_rule_of(verdict, path, item):
    term, subject = item.get("podAffinityTerm", item), verdict.subject
    if path == ("topologySpreadConstraints",):
        return f"spread over `{term['topologyKey']}`" in subject and item["whenUnsatisfiable"] in subject
    kind = {"podAffinity": "pod affinity", "podAntiAffinity": "pod anti-affinity", "nodeAffinity": "node affinity"}
    start = f"its {'required' if path[2] == REQUIRED else 'preferred'} {kind[path[1]]}"
    return subject.startswith(start) and term.get("topologyKey", "pool") in subject


@pytest.mark.sweep
@pytest.mark.parametrize("seed", SEEDS)
def test_a_verdict_holds_without_the_rule_and_is_the_same_everywhere(seed, admin_client, capsys):
    rules, objects = build_objects(seed)
    cluster, placed = play("with", objects)
    verdicts = [one.verdict for one in load_rule_verdicts(cluster.pk, cluster.seq, OWNER)]
    assert len(verdicts) == len(rules)
    for number, rule in enumerate(rules):
        (verdict,) = (one for one in verdicts if is_rule_of(one, *rule))
        if verdict.outcome == "no effect":
            assert play(f"without-{number}", build_objects(seed, rule)[1])[1] == placed, verdict

    query = {"select": "workload:ReplicaSet/default/x", "workload": "ReplicaSet/default/x"}
    beside = admin_client.get("/c/with/inspector/rules/", query).json()
    inspector = admin_client.get("/c/with/inspector/", query).text
    assert sorted(line["text"] for (line,) in beside.values()) == sorted(strip_markup(one.text) for one in verdicts)
    assert all(f'data-rule="{line}"' in inspector for line in beside)
    if not any(node_name for key, node_name in placed.items() if key.startswith("default/x-")):
        return
    caption = admin_client.get("/c/with/placements.json", query).json()["rules"]
    assert caption
    assert all(any(one.clause[1:] in text for one in verdicts) for text in caption)
    explained = " ".join(run(capsys, "explain", "rs/x", "--cluster", "with").out.split())
    assert all(strip_markup(one.clause)[1:] in explained for one in verdicts)
    notes = " ".join(run(capsys, "diagnose", "--cluster", "with", "--all", "--verbose").out.split())
    for one in (one for one in verdicts if strip_markup(one.subject)[1:] in notes):
        assert strip_markup(one.clause)[1:] in notes
