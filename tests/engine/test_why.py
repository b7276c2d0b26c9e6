"""The true cause of a pod that waits: from everything that speaks against it on every node."""

import random
from itertools import combinations

import numpy as np
import pytest

from scheduler.engine.explain.pending.conflict import find_conflict
from scheduler.engine.explain.pending.cover import find_smallest_cover
from scheduler.engine.explain.pending.text import describe_pending
from scheduler.engine.framework.failures import FilterFailure
from scheduler.engine.objects import decode
from tests.engine.builders import a_cycle, a_node, a_pod
from tests.engine.constraint_builders import CORDON, GPU, PORT, STATIC, TAINT, affinity, gpus, named, spread, zone
from tests.engine.storage_builders import a_claim, a_class, using

ROWS = {
    "a resource in pieces": (
        [
            a_pod(requests={GPU: "3"}),
            gpus("a", 3),
            gpus("b", 1),
            a_node("c"),
            a_pod("x", node="a", requests={GPU: "1"}),
        ],
        (
            "It needs 3 example.com/gpu. Neither of the two nodes with example.com/gpu has more than 2 gpu free, "
            "although together they have 3."
        ),
    ),
    "more than there is in all": (
        [a_pod(cpu="4"), a_node("a"), a_node("b"), a_pod("x", node="a", cpu="3"), a_pod("y", node="b", cpu="3500m")],
        "It needs 4 cpu. No node has more than 1 cpu free.",
    ),
    "larger than any node": (
        [a_pod(cpu="5", memory="9Gi"), a_node("a"), a_node("b", cpu="2")],
        (
            "It needs 5 cpu. No node has more than 4 cpu allocatable. Also, both nodes have too little memory "
            "allocatable (at most 8Gi of the requested 9Gi)."
        ),
    ),
    "a resource that nobody offers": (
        [a_pod(requests={"example.com/fpga": "1"}), a_node("a"), a_node("b", taints=TAINT), a_node("c")],
        "It needs 1 example.com/fpga, which no node has.",
    ),
    "a resource that few nodes offer": (
        [
            a_pod(requests={"example.com/fpga": "2"}),
            *(a_node(name) for name in "abc"),
            a_node("f", **{"example.com/fpga": "1"}),
        ],
        "It needs 2 example.com/fpga. The only node with example.com/fpga (`f`) has 1 fpga allocatable.",
    ),
    "a resource that the only node does not offer": (
        [a_pod(requests={"example.com/fpga": "1"}), a_node("a")],
        "It needs 1 example.com/fpga, which no node has.",
    ),
    "one node is named": (
        [a_pod(**named("a")), a_node("a", unschedulable=True, taints=CORDON), a_node("b")],
        "The only selected node (`a`) is cordoned.",
    ),
    "nothing at all is free": (
        [a_pod(cpu="1"), a_node("a", cpu="2"), a_node("b", cpu="2")]
        + [a_pod(f"x{name}", node=name, cpu="2") for name in "ab"],
        "It needs 1 cpu. No node has any cpu free.",
    ),
    "of those that are open to it": (
        [a_pod(cpu="3"), a_node("a", cpu="2"), a_node("b", cpu="1"), a_node("c", taints=TAINT)],
        (
            "It needs 3 cpu. Neither of the two eligible nodes has more than 2 cpu allocatable. It would fit, but"
            " `c` has an untolerated taint (`dedicated=ml:NoSchedule`)."
        ),
    ),
    "a cordoned node is no more eligible than a tainted one": (
        [a_pod(cpu="9"), a_node("a"), a_node("b"), a_node("c", taints=TAINT), a_node("d", unschedulable=True)],
        "It needs 9 cpu. Neither of the two eligible nodes has more than 4 cpu allocatable.",
    ),
    "nor is one that is tainted for a while": (
        [
            *(a_pod(cpu="9"), a_node("a"), a_node("b"), a_node("c", taints=TAINT)),
            a_node("d", taints=[{"key": "maintenance", "effect": "NoExecute"}]),
        ],
        "It needs 9 cpu. Neither of the two eligible nodes has more than 4 cpu allocatable.",
    ),
    "the pod limit": (
        [a_pod(), a_node("a", pods="1"), a_node("b", pods="0"), a_pod("x", node="a")],
        "Both nodes are at their pod limit.",
    ),
    "a label that no node has": (
        [a_pod(nodeSelector={"disk": "sdd"}), a_node("a", labels={"disk": "ssd"}), a_node("b", taints=TAINT)],
        "Its nodeSelector requires `disk=sdd`. No node has `disk=sdd`, but `a` has `disk=ssd`.",
    ),
    "labels that do not meet": (
        [a_pod(nodeSelector={"a": "1", "b": "1"}), a_node("x", labels={"a": "1"}), a_node("y", labels={"b": "1"})],
        "It requires `b=1` and `a=1`, and no node matches both.",
    ),
    "the only match is too small, and cordoned": (
        [
            a_pod(nodeSelector={"disk": "ssd"}, cpu="9"),
            a_node("a", labels={"disk": "ssd"}, unschedulable=True, taints=CORDON),
            a_node("b", cpu="16"),
        ],
        "It needs 9 cpu. The only `disk=ssd` node (`a`) has 4 cpu allocatable. Also, that node is cordoned.",
    ),
    "cordoned or tainted": (
        [a_pod(), *(a_node(f"a{at}", unschedulable=True, taints=CORDON) for at in range(3)), a_node("b", taints=TAINT)],
        "The 3 nodes without the taint `dedicated=ml:NoSchedule` are cordoned.",
    ),
    "a host port": (
        [a_pod(ports=PORT), a_node("a"), a_node("b"), *(a_pod(f"x{name}", node=name, ports=PORT) for name in "ab")],
        "It needs host port 443/TCP, which is in use on both nodes."
        " It collides with Pod `default/xa` and Pod `default/xb`.",
    ),
    "anti-affinity": (
        [a_pod(**affinity("podAntiAffinity", app="db")), zone("a", "x"), zone("b", "x")]
        + [a_pod(f"x{name}", node=name, labels={"app": "db"}) for name in "ab"],
        "Its anti-affinity to pods with `app=db` rules out both nodes."
        " It collides with Pod `default/xa` and Pod `default/xb`.",
    ),
    "nobody to be near to": (
        [a_pod(**affinity("podAffinity", app="db")), zone("a", "x"), zone("b", "x")],
        "Its pod affinity requires a pod with `app=db`, and namespace `default` has none.",
    ),
    "two things, each enough": (
        [a_pod(**affinity("podAffinity", app="db")), zone("a", "x", pods="0"), zone("b", "x", pods="0")],
        "Its pod affinity requires a pod with `app=db`, and namespace `default` has none.",
    ),
    "too large, and a port": (
        [a_pod(cpu="9", ports=PORT), a_node("a"), a_node("b")]
        + [a_pod(f"x{name}", node=name, ports=PORT) for name in "ab"],
        "It needs 9 cpu. No node has more than 4 cpu allocatable.",
    ),
    "two things together": (
        [
            a_pod(cpu="1", ports=PORT),
            a_node("a", cpu="2"),
            a_node("b", cpu="500m"),
            a_node("c", cpu="600m"),
            a_pod("x", node="a", ports=PORT),
        ],
        ("It needs host port 443/TCP, which Pod `default/x` uses on the only node with enough allocatable cpu (`a`)."),
    ),
    "a count that the message splits among filters": (
        [
            a_pod(requests={"cpu": "5"}, nodeSelector={"pool": "x"}),
            a_node("small", cpu="4", labels={"pool": "x"}),
            a_node("wide", cpu="8"),
            a_node("shut", cpu="8", unschedulable=True),
            a_node("kept", cpu="8", taints=TAINT),
        ],
        "It needs 5 cpu. The only `pool=x` node (`small`) has 4 cpu allocatable.",
    ),
    "a claim that does not exist": (
        [a_pod(volumes=using("data")), a_node("a")],
        "Its claim `data` does not exist.",
    ),
    "two claims that do not exist": (
        [a_pod(volumes=using("data", "logs")), a_node("a")],
        "Its claims `data` and `logs` do not exist.",
    ),
    "a claim that is not bound": (
        [a_pod(volumes=using("data")), a_node("a"), a_class("now", mode="Immediate"), a_claim(storageClassName="now")],
        (
            "Its claim `data` (1Gi of class `now`) is not bound to a volume. Claim `data` waits for `disk.test`, "
            "the provisioner of StorageClass `now`."
        ),
    ),
    "a claim of a class that does not exist": (
        [a_pod(volumes=using("data")), a_node("a"), a_claim(storageClassName="nwo")],
        "Its claim `data` is not bound, and its storage class `nwo` does not exist.",
    ),
    "a claim whose volume is gone": (
        [a_pod(volumes=using("data")), a_node("a"), a_claim(volume="pv")],
        "The volume `pv` of its claim `data` does not exist.",
    ),
    "a claim that is being deleted": (
        [a_pod(volumes=using("data")), a_node("a"), a_claim(deletionTimestamp="2026-01-01T00:00:00Z")],
        "Its claim `data` is being deleted.",
    ),
    "no volume for a claim": (
        [a_pod(volumes=using("data")), a_node("a"), a_node("b"), STATIC, a_claim(size="5Gi", storageClassName="late")],
        "Its claim `data` cannot get a volume. No PersistentVolume of class `late` exists.",
    ),
}


@pytest.mark.parametrize("name", ROWS)
def test_the_cause_is_told(name):
    objects, text = ROWS[name]
    cycle = a_cycle(*objects)
    assert cycle.run().node == ""
    found = find_conflict(cycle)
    assert f"{found.text} {found.detail}".strip() == text


def test_a_spread_names_its_domains():
    taken = [a_pod(f"x{at}", node=node, labels={"app": "web"}) for at, node in enumerate("aab")]
    south = zone("c", "south", taints=TAINT)
    web = a_pod(labels={"app": "web"}, **spread("zone"))
    cycle = a_cycle(web, zone("a", "north"), zone("b", "east"), south, *taken)
    cycle.run()
    found = find_conflict(cycle)
    assert found.text == "Its spread over `zone` counts `south`, where it cannot run (nodeTaintsPolicy: Ignore)."
    assert found.blocker.parties[0].text.startswith(
        "Matching pods by `zone`: `south` has 0, `east` has 1 and `north` has 2."
    )


def test_a_node_that_is_kept_for_somebody_is_told_so():
    pod = decode("Pod", a_pod("vip", cpu="3", priority=10, uid="vip"))
    cycle = a_cycle(a_pod(cpu="3"), a_node("a"), nominated={"a": [pod]})
    assert cycle.run().node == ""
    told = "The only node (`a`) is reserved for a nominated pod (`default/vip`)."
    assert find_conflict(cycle).text.startswith(told)


def test_an_empty_cluster_is_the_cause_itself():
    cycle = a_cycle(a_pod())
    cycle.run()
    assert describe_pending(cycle).startswith("The simulation has no nodes.")


def test_the_fewest_hindrances_are_found():
    chance = random.Random(2)
    for _ in range(150):
        size, number = chance.randint(1, 7), chance.randint(1, 6)
        found = [
            FilterFailure(f"P{at}", "", np.array([chance.random() < 0.5 for _ in range(size)])) for at in range(number)
        ]
        over = np.array([chance.random() < 0.8 for _ in range(size)])
        over[0] = True
        groups = [group for least in range(1, number + 1) for group in combinations(found, least)]
        fewest = next((group for group in groups if np.any([one.rows for one in group], axis=0)[over].all()), ())
        answer = [found[index] for index in find_smallest_cover([one.rows[over] for one in found])]
        assert len(answer) == len(fewest)
        assert not answer or np.any([one.rows for one in answer], axis=0)[over].all()
