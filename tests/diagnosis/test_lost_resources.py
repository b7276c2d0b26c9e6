"""A shortage of devices or huge pages names the nodes that have lost theirs, and no node that never had any."""

import pytest

from scheduler.engine.explain.pending.conflict import find_conflict
from scheduler.engine.framework.fixes.change import Aim
from tests.engine.builders import a_cycle, a_node, a_pod
from tests.fixes.searching import find_fixes
from tests.what_if.asking import ask, find
from tests.what_if.manifests import deployment, node, running

GPU, PAGES = "nvidia.com/gpu", "hugepages-2Mi"
ONE = {GPU: "1", PAGES: "1Gi"}


def build_node(name, resources, pool="a", machine="large", capacity=None, labels=None, **options):
    labels = {"pool": pool, "node.kubernetes.io/instance-type": machine} | (labels or {})
    found = a_node(
        name, labels={key: value for key, value in labels.items() if value}, allocatable=resources, **options
    )
    found["status"]["capacity"] = found["status"]["allocatable"] | (capacity or {})
    return found


def build_cluster(resource, other, model=None):
    """The pod `p` waits, because another has all that the node `old` offers."""
    requests = {resource: ONE[resource]}
    holder = a_pod("holder", node="old", requests=requests)
    return [a_pod(requests=requests), build_node("old", requests, **model or {}), holder, other]


def explain(objects):
    return find_conflict(a_cycle(*objects).run_filters()).text


MARK = {"labels": {f"{GPU}.present": "true"}}
NO_PLUGIN, NO_POOL = "no device plugin reports any", {"pool": ""}


@pytest.mark.parametrize(
    ("resource", "other", "model", "ending"),
    [
        (PAGES, build_node("new", {PAGES: "0"}), {}, "another node of the same pool: the kubelet found none set aside"),
        (PAGES, build_node("new", {PAGES: "0"}, **NO_POOL), NO_POOL, "same type: the kubelet found none set aside"),
        (GPU, build_node("new", {GPU: "0"}), {}, f"same pool: {NO_PLUGIN}"),
        (GPU, build_node("new", {}), {}, f"same pool: {NO_PLUGIN}"),
        (GPU, build_node("new", {GPU: "0"}, pool="b"), {}, f"same type: {NO_PLUGIN}"),
        (GPU, build_node("new", {GPU: "0"}, machine="huge", **MARK), MARK, f"a similar node: {NO_PLUGIN}"),
        (GPU, build_node("new", {GPU: "0"}, "b", "huge", {GPU: "2"}), {}, f"2 `{GPU}` devices are unhealthy"),
    ],
)
def test_a_node_that_has_lost_the_resource_is_named(resource, other, model, ending):
    text = explain(build_cluster(resource, other, model))
    assert "`new`" in text
    assert text.endswith(f"{ending}.")


@pytest.mark.parametrize(
    ("resource", "other", "model"),
    [
        (PAGES, build_node("new", {PAGES: "0"}, pool="b"), {}),
        (PAGES, build_node("new", {PAGES: "0"}, "", ""), {"pool": "", "machine": ""}),
        (PAGES, build_node("new", {PAGES: "0"}, "", "k3s", cpu="2"), {"pool": "", "machine": "k3s"}),
        (PAGES, build_node("new", {PAGES: "0", "hugepages-1Gi": "2Gi"}), {}),
        (PAGES, build_node("new", {PAGES: "0"}, taints=[{"key": "db", "effect": "NoSchedule"}]), {}),
        (GPU, build_node("new", {GPU: "0"}, "b", "small"), {}),
        (GPU, build_node("new", {}, machine="small"), {}),
        (GPU, build_node("new", {}, pool="b"), {}),
        (GPU, build_node("new", {}, **NO_POOL), NO_POOL),
        (GPU, build_node("new", {GPU: "0", "nvidia.com/mig-1g.5gb": "7"}), {}),
    ],
)
def test_a_node_that_need_not_have_it_or_would_not_help_is_not_named(resource, other, model):
    objects = build_cluster(resource, other, model)
    assert "`new`" not in explain(objects)
    assert not any(fix.aim is Aim.CAUSE for fix in list_fixes(objects))


def list_fixes(objects):
    cycle = a_cycle(*objects).run_filters()
    rows = cycle.snapshot.columns.all_rows[[not node.taints for node in cycle.snapshot.columns.nodes]]
    return cycle.line_up.plugins["NodeResourcesFit"].fixes(cycle, rows)


def test_a_full_node_with_an_unhealthy_device_says_so():
    requests = {GPU: "1"}
    objects = [a_pod(requests=requests), build_node("n", requests, capacity={GPU: "2"})]
    objects.append(a_pod("holder", node="n", requests=requests))
    assert explain(objects).endswith(f"On `n`, 1 `{GPU}` device is unhealthy.")
    assert list_fixes(objects)[0].title == f"Repair the unhealthy `{GPU}` devices on `n`"


def test_the_loss_is_named_if_the_other_node_lacks_cpu():
    objects = [a_pod(requests={GPU: "1", "cpu": "1"}), build_node("old", {GPU: "1"}), build_node("new", {GPU: "0"})]
    text = explain([*objects, a_pod("holder", node="old", cpu="4")])
    assert text.startswith("It needs 1 cpu.")
    assert f"`new` has no `{GPU}`" in text


def build_user(resource, memory="1Gi"):
    resources = {"requests": {"memory": memory}, "limits": {resource: ONE[resource]}}
    return deployment("web", 2, containers=[{"name": "app", "image": "app", "resources": resources}])


def equip(name, resource, amount):
    found = node(name, labels={"pool": "a", "node.kubernetes.io/instance-type": "large"})
    return found | {"status": {side: offered | {resource: amount} for side, offered in found["status"].items()}}


@pytest.mark.parametrize(("resource", "kind"), [(GPU, "device-plugin"), (PAGES, "huge-pages")])
def test_restoring_it_comes_before_new_nodes_which_may_lack_it_too(resource, kind):
    first, *others = find_fixes(
        [equip("old", resource, ONE[resource]), equip("new", resource, "0"), build_user(resource)]
    )
    assert first.fix.kind == kind
    assert [tried.fix.note for tried in others if tried.fix.new_node] == [
        f"A new node may lack `{resource}`, like `new`."
    ]


def test_huge_pages_are_no_fix_where_they_leave_too_little_memory():
    found = find_fixes([equip("old", PAGES, "1Gi"), equip("new", PAGES, "0"), build_user(PAGES, "16Gi")])
    assert "huge-pages" not in [tried.fix.kind for tried in found]


def test_a_drain_names_the_node_that_could_have_taken_the_pod():
    nodes = [equip("a", GPU, "1"), equip("b", GPU, "1"), equip("c", GPU, "0")]
    result = ask([*nodes, *running(build_user(GPU), "a", "b")], "drain", nodes=("a",))
    assert f"c has no {GPU}, unlike another node of the same pool" in find(result, "web").explanation
