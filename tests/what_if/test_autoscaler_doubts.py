"""The signs in the input that put an answer about node autoscalers in doubt, and their harmless neighbours."""

import json

import pytest
import yaml

from scheduler.engine.autoscalers.karpenter.provisioning import list_dropped_options, read_options
from scheduler.engine.objects import merge_patch
from scheduler.engine.objects.karpenter import CatalogSpec
from scheduler.engine.settings import NodeGroupSize, Settings
from scheduler.engine.simulation.batch import load_simulation
from scheduler.engine.state.autoscaler_presence import FLAGS_ANNOTATION
from scheduler.manifests.files.sources import Source
from scheduler.manifests.releases.release import read_release
from scheduler.what_if.analysis import Analysis
from scheduler.what_if.question import Question
from tests.autoscaler_inputs import a_node_class, a_pool, a_status, require
from tests.engine.autoscalers.karpenter.manifests import instance_type
from tests.engine.autoscalers.node_group_world import EKS
from tests.what_if.admission_objects import from_server, with_container
from tests.what_if.asking import ask, ask_command, load, read, redact
from tests.what_if.manifests import ZONE, deployment, node, running, workload
from tests.what_if.node_groups import autoscaler, group
from tests.what_if.node_pools import a_cluster, limited, machines, web

GROWTH, SIZES = [deployment("new", 1, "3")], {"node_groups": ("main:1:5",)}
TAINTS = [{"key": key, "effect": "PreferNoSchedule"} for key in "ab"]


def forget_flags(objects):
    """As earlier releases redacted them."""
    return [merge_patch(one, {"metadata": {"annotations": {FLAGS_ANNOTATION: None}}}) for one in objects]


def release_with_digests(objects, manifests, **fields):
    text = json.dumps({"apiVersion": "v1", "kind": "List", "items": manifests})
    release = read_release([Source("new", content=text.encode())], secret=b"key")
    return Analysis(load(objects), Question("apply", release, seeds=1, **fields), suggests_fixes=False).answer().verdict


@pytest.mark.parametrize(("most", "verdict"), [(2, "fails"), (3, "ok")])
def test_redaction_keeps_the_simulated_flags_and_no_others(most, verdict):
    objects = redact(redact([*group("main"), *autoscaler(f"--max-nodes-total={most}", "--token=hunter2")]))
    assert "hunter2" not in str(objects)
    assert ask(objects, "apply", GROWTH, **SIZES).verdict == verdict
    assert "were redacted" in ask(forget_flags(objects), "apply", GROWTH, **SIZES).unknowns[0]


def test_dropped_flags_leave_an_answer_without_new_nodes_alone():
    objects = forget_flags(redact([node("free"), *group("main"), *autoscaler("--max-nodes-total=2")]))
    assert ask(objects, "apply", GROWTH, **SIZES).verdict == "ok"


def test_released_flags_replace_the_kept_ones():
    objects = redact([*group("main"), *autoscaler("--max-nodes-total=2")])
    assert release_with_digests(objects, [autoscaler("--v=2")[1], *GROWTH], **SIZES) == "ok"


def test_redaction_keeps_the_simulated_options_of_karpenter():
    variables = [{"name": "PREFERENCE_POLICY", "value": "Ignore"}]
    objects = redact([with_container(deployment("scaler", 1, image="karpenter:1"), env=variables)])
    assert read_options(load(objects)) != read_options(load(forget_flags(objects))) == read_options(load([]))
    assert [list_dropped_options(load(one)) for one in (objects, forget_flags(objects))] == [
        set(),
        {"PREFERENCE_POLICY"},
    ]


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("time", "most", "options", "start"),
    [
        ("2026-01-01 11:59:50.12 +0000 UTC", 5, [], "ok"),
        ("2026-01-01 06:59:50 -0500 EST", 1, [], "fails"),
        ("2026-01-01 09:00:00.12 +0000 UTC", 5, [], "unknown"),
        ("2026-01-01T09:00:00Z", 1, [], "unknown"),
        ("2026-01-01T09:00:00Z", 1, ["--node-group", "main:1:5"], "ok"),
        ("", 5, [], "ok"),
    ],
)
def test_an_old_status_puts_a_groups_growth_in_doubt(tmp_path, time, most, options, start):
    groups = [{"name": "main", "health": {"minSize": 1, "maxSize": most, "cloudProviderTarget": 1}}]
    objects = [merge_patch(one, {"metadata": {"creationTimestamp": "2026-01-01T12:00:00Z"}}) for one in group("main")]
    cluster, release = tmp_path / "cluster.yaml", tmp_path / "release.yaml"
    cluster.write_text(yaml.safe_dump_all([a_status(yaml.safe_dump({"time": time, "nodeGroups": groups})), *objects]))
    release.write_text(yaml.safe_dump_all(GROWTH))
    output = ask_command("what_if", "apply", "-f", cluster, "--manifest", release, *options)
    assert output.startswith(start), output
    assert ("date from 2026-01-01T09:00:00Z" in " ".join(output.split())) == (start == "unknown")


@pytest.mark.parametrize(("sizes", "verdict"), [((), "unknown"), (("main:1:5",), "ok")])
def test_a_real_groups_minimum_may_keep_a_node(sizes, verdict):
    nodes = [from_server(node(name, labels={EKS: "main"})) for name in ("n1", "n2")]
    result = ask([*nodes, *autoscaler("--v=2")], "scale-down", node_groups=sizes)
    assert ("group-minimum" in {caveat.code for caveat in result.caveats if caveat.level == "unknown"}) == (
        verdict == "unknown"
    )


def test_a_real_pool_that_the_input_lacks_may_keep_a_node():
    result = ask([*map(from_server, machines("n1", "n2")), *web("n1", "n2", cpu="500m")], "scale-down")
    assert any("Add the NodePools" in text for text in result.unknowns)


@pytest.mark.parametrize(
    ("new", "verdict"),
    [
        (limited(99), "ok"),
        (a_pool(requirements=[require(ZONE, "In", *"abcd")]), "ok"),
        (a_pool(template={"expireAfter": "720h0m0s"}), "ok"),
        (a_pool(template={"expireAfter": "1h"}), "unknown"),
        (a_pool(template={"taints": TAINTS}), "unknown"),
        (a_pool(spec={"template": {"metadata": {"labels": {"a": "b"}}}}), "unknown"),
        (a_node_class(role="node"), "ok"),
        (a_node_class(role="other"), "unknown"),
        (a_node_class(role="node", metadataOptions={"httpTokens": "optional"}), "unknown"),
    ],
)
def test_a_change_that_makes_nodes_drift_is_unknown(new, verdict):
    node_class = a_node_class(role="node", metadataOptions={"httpTokens": "required", "httpEndpoint": "enabled"})
    assert ask(a_cluster(a_pool(), node_class), "apply", [new]).verdict == verdict


def test_drift_needs_a_real_change_pods_to_move_and_a_budget():
    tainted, frozen = (
        {"taints": TAINTS},
        {"consolidateAfter": "1m", "budgets": [{"nodes": "0", "reasons": ["Drifted"]}]},
    )
    assert (
        ask(a_cluster(a_pool(template=tainted)), "apply", [a_pool(template={"taints": TAINTS[::-1]})]).verdict == "ok"
    )
    assert ask([a_pool(), *machines("n1")], "apply", [a_pool(template=tainted)]).verdict == "ok"
    assert ask(a_cluster(a_pool()), "apply", [a_pool(template=tainted, spec={"disruption": frozen})]).verdict == "ok"


@pytest.mark.parametrize(
    ("script", "note", "verdict"),
    [("a", "x", "ok"), ("b", "x", "unknown"), (None, "x", "unknown"), ("a", "y", "unknown")],
)
def test_digests_show_whether_a_redacted_value_causes_drift(script, note, verdict):
    def build(script, note):
        pool = a_pool(spec={"template": {"metadata": {"annotations": {"note": note}}}})
        return [pool, a_node_class(role="node", **({"userData": script} if script else {}))]

    assert release_with_digests(a_cluster(*redact(build("a", "x"))), build(script, note)) == verdict


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("selector", "helper", "verdict"),
    [
        ({}, "logs", "ok"),
        ({"accelerator": "yes"}, "logs", "ok"),
        ({"accelerator": "other"}, "logs", "unknown"),
        ({"nvidia.com/gpu.present": "true"}, "logs", "unknown"),
        ({"nvidia.com/gpu.present": "true"}, "node-feature-discovery", "ok"),
    ],
)
def test_a_device_plugin_must_select_the_new_node(selector, helper, verdict):
    plugin = workload("DaemonSet", "nvidia-device-plugin", cpu="10m", nodeSelector=selector)
    trainer = with_container(deployment("trainer", 1), resources={"limits": {"nvidia.com/gpu": "1"}})
    pool = a_pool(spec={"template": {"metadata": {"labels": {"accelerator": "yes"}}}})
    objects = a_cluster(pool, *running(plugin, *(() if selector else "abc")), workload("DaemonSet", helper, cpu="10m"))
    types = CatalogSpec((instance_type("g.large", 8, gpus=1),))
    assert ask(objects, "apply", [trainer], instance_types=types).verdict == verdict


@pytest.mark.parametrize(("since", "verdict"), [("", "fails"), ("2024-01-01T00:00:00Z", "unknown")])
def test_a_group_that_an_old_status_does_not_list_may_grow(since, verdict):
    settings = Settings().change_autoscaling(node_groups=(NodeGroupSize("main", 1, 1, "status", 1, "", since),))
    state = load_simulation([*group("main", cpu=1), *group("other")], {}, settings=settings)
    assert Analysis(state, Question("apply", read(GROWTH), seeds=1), suggests_fixes=False).answer().verdict == verdict
