"""The page of a pod: its cause, every node, the message's forms, why here and not there, and the text for an issue."""

import csv
import io
import re

import numpy as np
import pytest
import yaml
from django.utils.html import strip_tags

from dashboard.pods.presenters.evidence import build_free_chart
from dashboard.pods.presenters.message import format_messages
from scheduler import services
from scheduler.engine.commands import DeleteObject
from scheduler.engine.cycle.decision import Decision
from scheduler.engine.plugins.node_resources_fit.explanation import FreeCapacity
from scheduler.models import Cluster, Event
from tests.dashboard.pods.pod_page import read_pod_page
from tests.dashboard.pods.why_clusters import SECOND_US, TAINT, cluster, site_of_two
from tests.scheduler.builders import a_cluster, a_node, a_pod, store_unchecked

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]
__all__ = ["cluster", "site_of_two"]

POD = "/c/why/pods/default/big/"


def read_page(browser, pod="big", **query):
    return read_pod_page(browser, "why", pod, **query)


def list_nodes(page):
    table = page.found.columns
    return [table.names[row] for row in table.order]


def test_the_sentence_tells_the_cause_and_the_facts_what_follows(browser, cluster):
    told = read_page(browser)
    assert told.sentence == (
        "`default/big` is Pending. It needs 9 cpu. None of the 4 eligible nodes has more than 8 cpu allocatable."
    )
    assert told.detail.startswith("It would fit, but `ml-1` has an untolerated taint")
    facts = [strip_tags(fact) for fact in told.stands.facts]
    assert facts[:1] == ["attempt 2, 0s ago"]
    assert any(re.fullmatch(r"periodic retry in \w+", fact) for fact in facts)
    assert any(fact.startswith("retried on Pod/Delete, ") for fact in facts)


def test_every_node_has_all_reasons_and_the_nearest_miss_is_first(browser, cluster):
    table = read_page(browser).found.columns
    first, *_, last = table.order
    assert (table.names[first], table.names[last]) == ("extra", "ml-1")
    cpu = table.rooms[0]
    assert (cpu.resource, cpu.asked, cpu.free[first], cpu.allocatable[first]) == ("cpu", 9000, 8000, 8000)
    assert [table.distance[row] for row in table.order] == sorted(table.distance)
    assert table.distance[first] == round(1 / 9, 3)
    said = [[table.reasons[number][1] for number in table.of[row]] for row in table.order]
    assert said == [["Insufficient cpu"]] * 4 + [["node(s) had untolerated taint {dedicated: ml}"]]


def test_the_node_that_the_cause_calls_nearest_is_the_first_of_the_table(browser):
    """`wide` lacks the least share of cpu, `tall` the least of all."""
    nodes = [a_node("wide", "4020m", "22Gi"), a_node("tall", "3120m", "42Gi"), a_node("less", "1", "2Gi")]
    big = a_pod("big", cpu="48", memory="96Gi")
    cluster = a_cluster(nodes=0, pods=0, bound=0, name="why", more=[*nodes, big])
    services.cycle_step(cluster.pk)
    page = read_page(browser)
    assert list_nodes(page) == ["tall", "wide", "less"]
    assert page.found.conflict["nearest"][0]["node"] == "tall"


def test_what_changed_since_the_attempt_before_is_told(browser, cluster):
    context = browser.get(POD).context
    told = context["one"]
    assert context["changed_nodes"] == [
        "`extra`: did not exist → Insufficient cpu",
        "`ml-1`: did not exist → node(s) had untolerated taint {dedicated: ml}",
    ]
    assert [(one["reason"], one["nodes"], one["printed"], one["before"]) for one in told.reasons] == [
        ("Insufficient cpu", 4, 4, 3),
        ("node(s) had untolerated taint {dedicated: ml}", 1, 1, 0),
    ]


def test_a_cordon_counts_once_and_nodes_that_the_pod_does_not_want_come_last(browser):
    taints = [{"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}]
    wanted = {**a_node("nvme", disk="nvme"), "spec": {"unschedulable": True, "taints": taints}}
    picky = a_pod("big", nodeSelector={"disk": "nvme"})
    cluster = a_cluster(nodes=2, pods=0, bound=0, name="why", more=[wanted, a_node("a"), picky])
    services.cycle_step(cluster.pk)
    page = read_page(browser)
    assert (list_nodes(page)[0], page.found.columns.distance) == ("nvme", [1, 1, 1, 1])


@pytest.mark.slow
def test_figures_say_of_which_attempt_they_are_and_that_the_pod_was_changed_since(browser, cluster):
    page = browser.get(POD).content.decode()
    assert ">Attempt 2 of 2</h2>" in page
    assert "changed after attempt" not in page
    store_unchecked(cluster.pk, [a_pod("big", cpu="2")], actor="mira")
    assert "The pod changed after attempt 2" in browser.get(POD).content.decode()


@pytest.mark.sweep
@pytest.mark.parametrize(("cpu", "need"), [("50", ["50"]), ("1m", [])])
def test_the_headline_of_an_edited_pod_does_not_give_its_old_request(browser, cluster, cpu, need):
    store_unchecked(cluster.pk, [a_pod("big", cpu=cpu)])
    headline = strip_tags(re.search("<h1.*?</h1>", browser.get(POD).text, re.DOTALL)[0])
    assert re.findall(r"It needs (\w+)", headline) == need


def test_an_earlier_attempt_can_be_looked_at(browser, cluster):
    told = read_page(browser, attempt=1)
    assert (told.chosen.attempt, told.before) == (1, None)
    assert told.sentence.startswith(
        "`default/big` was unschedulable at attempt 1. It needs 9 cpu. No node has more than 4 cpu allocatable."
    )
    assert ">Attempt 1 of 2</h2>" in browser.get(f"{POD}?attempt=1").content.decode()
    assert browser.get(f"{POD}?attempt=7").status_code == 404


@pytest.mark.database
def test_the_past_shows_what_was_known_then(browser, cluster):
    then = next(one.number for one in read_page(browser).records if one.attempt == 1)
    seq = cluster.events.get(kind="CycleFinished", cycle=then).seq + 1
    told = read_page(browser, at=seq)
    assert [one.attempt for one in told.records] == [1]
    assert len(list_nodes(told)) == 3


def test_the_table_can_be_taken_along(browser, cluster):
    text = b"".join(browser.get("/c/why/pods/default/big.csv").streaming_content).decode()
    head, first, *_ = csv.reader(io.StringIO(text))
    line = dict(zip(head, first, strict=True))
    assert (line["node"], line["cpu free"], line["cpu short by"], line["memory short by"]) == ("extra", "8", "1", "0")
    assert line["reasons"] == "Insufficient cpu"


@pytest.mark.slow
def test_a_pod_that_was_never_tried_shows_no_box_without_content(browser):
    a_cluster(nodes=1, pods=0, bound=1, name="why", more=[a_pod("other", schedulerName="mine"), a_pod("next")])
    page = browser.get("/c/why/pods/default/other/").content.decode()
    assert "is Pending: no profile matches its schedulerName, <code>mine</code>" in page
    assert "add a matching profile" in page
    assert ('id="hints"' in page, "<pod-attempt" in page, "<fix-list" in page) == (False, False, True)
    page = browser.get("/c/why/pods/default/next/").content.decode()
    assert "waits in ActiveQ for its first attempt: " in page
    came = browser.get("/c/why/pods/default/run-0/").content.decode()
    assert ("where it would go now" in came, "add a matching profile" in came) == (True, False)


@pytest.mark.slow
def test_only_a_pod_that_waits_asks_for_fixes_and_only_beside_its_last_attempt(browser, cluster):
    assert '<fix-list data-pod="default/big"></fix-list>' in browser.get(POD).content.decode()
    assert "<fix-list" not in browser.get(f"{POD}?attempt=1").content.decode()
    assert "<fix-list" not in browser.get("/c/why/pods/default/web-0/").content.decode()


# --- the message ------------------------------------------------------------------------------------------------------

PART = "preemption: 0/1 nodes are available: 1 No preemption victims found for incoming pod."


def test_the_message_has_three_forms():
    refused = Decision("unschedulable", message=f"0/1 nodes are available: 1 X. no new claims to deallocate, {PART}")
    plain = f"0/1 nodes are available: 1 X. {PART}"
    assert format_messages(refused) == {"1.33": plain, "1.34": refused.message, "1.37": plain}
    made = Decision(
        "unschedulable", message="0/1 nodes are available: 1 X.", nominated_node="n", victims=("a/b", "a/c")
    )
    found = "preemption: found a potential placement for pod on node n, preempting 2 victims"
    assert format_messages(made) == {"1.33": made.message, "1.34": made.message, "1.37": f"{made.message} {found}"}
    alone = Decision("unschedulable", message="0/1 nodes are available: 1 X. no new claims to deallocate")
    assert format_messages(alone)["1.33"] == "0/1 nodes are available: 1 X."


@pytest.mark.slow
def test_the_form_is_kept_in_the_address(browser, cluster):
    shown = re.compile(r'<pre id="message-[\d.]+" data-form="([\d.]+)">')
    assert shown.findall(browser.get(POD).content.decode()) == ["1.34"]
    assert shown.findall(browser.get(f"{POD}?form=1.33").content.decode()) == ["1.33"]
    assert shown.findall(browser.get(f"{POD}?form=soon").content.decode()) == ["1.34"]


# --- why here and not there -------------------------------------------------------------------------------------------


def compare(browser, pod, other=""):
    page = browser.get(f"/c/why/pods/default/{pod}/", {"vs": other})
    return browser.get(f"{page.context['attempt_url']}comparison/", {"vs": other})


def test_a_placed_pod_is_compared_with_the_next_best_node(browser, cluster):
    found = compare(browser, "web-0").context["versus"]
    assert found["margin"] == sum(one["points"] for one in found["parts"])
    assert found["here"] != found["there"]
    assert not found["refused"]
    assert f">{found['there']}</th>" in compare(browser, "web-0").text


def test_headline_podium_table_and_comparison_have_the_same_rival(browser):
    """Three nodes are second with the same total; by name `a` is the first of them, by the order of the search `z`."""
    nodes = [a_node("best", cpu="64"), a_node("z"), a_node("m"), a_node("a")]
    cluster = a_cluster(nodes=0, pods=0, bound=0, name="why", more=[*nodes, a_pod("p", cpu="1")])
    services.cycle_step(cluster.pk)
    found = read_page(browser, pod="p")
    cycle = browser.get("/c/why/cycles/1.json").json()
    rival = compare(browser, "p").context["versus"]["there"]
    assert "Beat `z` by 24" in found.sentence
    assert cycle["sentence"].endswith("Beat `z` by 24: Fit +12, Balanced +12.")
    assert cycle["podium"][1]["node"] == list_nodes(found)[1] == rival != "a"


def test_what_would_turn_it_was_tried(browser, site_of_two):
    found = compare(browser, "p", "large").context["versus"]
    assert (found["here"], found["there"]) == ("small", "large")
    flip = found["flip"]
    assert (flip["algorithm"], flip["before"], flip["after"]) == ("TaintToleration", 3, 0)
    assert (flip["holds"], flip["node"]) == (True, "large")
    turns = {one["algorithm"]: one["flip"] for one in found["parts"]}
    assert (turns["TaintToleration"], turns["ImageLocality"]) == (0, None)
    page = compare(browser, "p", "large").text
    assert "TaintToleration 3 → 0</b> (disabled). It would go to <code>large</code>" in page


def test_a_node_that_was_refused_says_why_and_that_no_weight_helps(browser, site_of_two):
    found = compare(browser, "p", "closed").context["versus"]
    assert found["sentence"] == "`closed` was rejected: node(s) had untolerated taint {dedicated: ml}."
    assert (found["parts"], found["flip"], found["margin"]) == ([], None, None)
    assert "Node <code>nobody</code> did not exist" in compare(browser, "p", "nobody").text


# --- free blocks ------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("resource", "asked", "free", "expected"),
    [
        ("x/gpu", 3, [0, 2, 2, 9], {"0 free": 1, "1 free": 0, "2 free": 2, "3 or more": 1}),
        ("cpu", 6500, [400, 6499, 6500], {"under 1": 1, "6 to 6.5": 1, "6.5 or more": 1}),
        ("memory", 3 << 30, [0, 600 << 20], {"under 0.5Gi": 1, "0.5Gi to 1Gi": 1, "3Gi or more": 0}),
    ],
)
def test_nodes_are_counted_by_what_is_free(resource, asked, free, expected):
    room = FreeCapacity(resource, asked, np.array(free, np.int64), np.array(free, np.int64))
    chart = build_free_chart(room, np.ones(len(free), np.bool_))
    bars = {bar["label"]: bar["nodes"] for bar in chart["bars"]}
    assert bars.items() >= expected.items()
    assert sum(bars.values()) == len(free)
    assert [bar["fits"] for bar in chart["bars"]] == [False] * (len(bars) - 1) + [True]


@pytest.mark.parametrize(
    ("resource", "asked", "labels"),
    [
        ("x/gpu", 12, ["0 free", "1 free"]),
        ("x/gpu", 13, ["under 2", "2 to 4"]),
        ("cpu", 700, ["under 100m", "100m to 200m"]),
        ("cpu", 701, ["under 200m", "200m to 400m"]),
        ("x/gpu", 35, ["under 5", "5 to 10"]),
        ("x/gpu", 36, ["under 10", "10 to 20"]),
        ("memory", 7 << 30, ["under 1Gi", "1Gi to 2Gi"]),
        ("ephemeral-storage", 8 << 30, ["under 2Gi", "2Gi to 4Gi"]),
        ("hugepages-2Mi", 20 << 20, ["under 4Mi", "4Mi to 8Mi"]),
    ],
)
def test_bars_have_the_least_round_width_that_keeps_them_few(resource, asked, labels):
    free = np.zeros(1, np.int64)
    chart = build_free_chart(FreeCapacity(resource, asked, free, free), np.ones(1, np.bool_))
    assert [bar["label"] for bar in chart["bars"][:2]] == labels


@pytest.mark.slow
def test_room_that_is_kept_for_a_nominated_pod_is_told_as_that(browser):
    nodes = [a_node("a", cpu="4"), a_node("b") | TAINT]
    pods = [a_pod("low", cpu="4", nodeName="a", priority=1), a_pod("high", cpu="3", priority=9), a_pod("next", cpu="2")]
    one = a_cluster(nodes=0, pods=0, bound=0, name="why", more=[*nodes, *pods])
    services.cycle_step(one.pk)
    services.objects_delete(one.pk, [("Pod", "default", "low")], grace_period_seconds=0)
    services.cycle_step(one.pk)
    table = read_page(browser, pod="next").found.columns
    assert {table.names[row]: pods for row, pods in table.kept.items()} == {"a": ("default/high",)}
    page = browser.get("/c/why/pods/default/next/?tab=request").content.decode()
    assert "Free capacity on <code>a</code> is reserved for <code>default/high</code>, nominated" in page
    refused = browser.get("/c/why/cycles/2.json").json()["sentence"]
    assert "(`a`) is reserved for a nominated pod (`default/high`)" in refused
    assert read_page(browser, pod="high").found.columns.kept == {}


# --- the text for an issue --------------------------------------------------------------------------------------------

SECRETS = (
    "acme",
    "prod-eu",
    "payroll",
    "rack-7",
    "rack-8",
    "frankfurt",
    "registry",
    "topsecret",
    "ledger",
    "vault",
    "mallory",
    "squad",
    "tokens",
)


@pytest.fixture
def secretive():
    """Every name that a person could recognise contains one of SECRETS."""
    labels = {"app": "payroll", "zone": "frankfurt-1", "kubernetes.io/hostname": "rack-7.acme.internal"}
    taints = {"spec": {"taints": [{"key": "acme.internal/squad", "value": "topsecret", "effect": "NoSchedule"}]}}
    nodes = [
        {**a_node("rack-7.acme.internal", cpu="2"), "metadata": {"name": "rack-7.acme.internal", "labels": labels}},
        a_node("rack-8.acme.internal", cpu="16") | taints,
    ]
    for node in nodes:
        node["status"]["allocatable"]["acme.internal/tokens"] = "9"
    term = {"topologyKey": "zone", "labelSelector": {"matchLabels": {"app": "ledger"}}, "namespaces": ["prod-eu"]}
    expression = {"key": "zone", "operator": "In", "values": ["frankfurt-1", "frankfurt-2"]}
    pod = a_pod(
        "payroll-batch",
        cpu="4",
        nodeSelector={"app": "payroll"},
        tolerations=[{"key": "squad", "value": "mallory", "operator": "Equal", "effect": "NoSchedule"}],
        affinity={
            "nodeAffinity": {
                "requiredDuringSchedulingIgnoredDuringExecution": {
                    "nodeSelectorTerms": [{"matchExpressions": [expression]}]
                }
            },
            "podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]},
        },
        serviceAccountName="vault-reader",
    )
    pod["metadata"] |= {"namespace": "prod-eu", "labels": {"app": "payroll"}, "annotations": {"owner": "mallory"}}
    pod["spec"]["containers"][0] |= {
        "name": "ledger",
        "image": "registry.acme.internal/payroll:1",
        "env": [{"name": "KEY", "value": "topsecret"}],
    }
    pod["spec"]["containers"][0]["resources"]["requests"]["acme.internal/tokens"] = "2"
    space = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "prod-eu"}}
    cluster = a_cluster(nodes=0, pods=0, bound=0, name="why", more=[space, *nodes, pod])
    services.cycle_step(cluster.pk)
    return cluster


@pytest.mark.slow
def test_no_name_leaks_into_the_text_for_an_issue(browser, secretive):
    page = browser.get("/c/why/pods/prod-eu/payroll-batch/").content.decode()
    assert all(secret in page for secret in ("rack-7", "topsecret", "payroll"))
    text = browser.get("/c/why/pods/prod-eu/payroll-batch/issue.md").content.decode()
    assert [secret for secret in SECRETS if secret in text] == []
    assert re.search(r"is Pending\. It needs 4 cpu\. The only .* \(`node-1`\) has 2 cpu", text)
    assert "| node-1 |" in text
    assert "{key-" in text
    assert re.search(r"\{key-\d+: value-\d+\}", text)
    assert "kube-scheduler v1.34.1" in text
    assert "no new claims" not in browser.get("/c/why/pods/prod-eu/payroll-batch/issue.md?form=1.33").content.decode()


ABSENT = {
    "a claim": {"volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "ledger-acme"}}]},
    "a claim's class": {"volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "vault"}}]},
    "a label": {"nodeSelector": {"acme.internal/squad": "topsecret"}},
    "gates": {"schedulingGates": [{"name": "acme.internal/squad"}, {"name": "mallory.io/x"}]},
    "a scheduler": {"schedulerName": "acme-scheduler"},
    "a resource": {"cpu": "1", "more": {"acme.internal/tokens": "7"}},
}


@pytest.mark.sweep
@pytest.mark.parametrize("kind", ABSENT)
def test_nothing_leaks_of_what_a_pod_asks_for_and_nobody_has(browser, kind):
    spec = {**ABSENT[kind]}
    more = spec.pop("more", {})
    claim = {
        "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "vault", "namespace": "default"},
        "spec": {"storageClassName": "topsecret", "accessModes": ["ReadWriteOnce"]},
    }  # fmt: skip
    pod = a_pod("payroll", **spec)
    pod["spec"]["containers"][0].setdefault("resources", {}).setdefault("requests", {}).update(more)
    cluster = a_cluster(nodes=0, pods=0, bound=0, name="why", more=[a_node("rack-7"), claim, pod])
    services.cycle_step(cluster.pk)
    text = browser.get("/c/why/pods/default/payroll/issue.md").content.decode()
    assert [secret for secret in SECRETS if secret in text] == []


@pytest.mark.slow
def test_the_manifest_of_an_issue_schedules_alike(browser, secretive):
    text = browser.get("/c/why/pods/prod-eu/payroll-batch/issue.md").content.decode()
    made = yaml.safe_load(text.partition("```yaml\n")[2].partition("```")[0])
    assert list(made["metadata"]) == ["name", "namespace", "labels"]
    assert made["metadata"]["labels"]["app"] == made["spec"]["nodeSelector"]["app"]
    assert made["spec"]["containers"][0]["resources"]["requests"] == {
        "cpu": "4",
        "memory": "256Mi",
        "example.com/resource-1": "2",
    }
    assert "serviceAccountName" not in made["spec"]
    again = browser.get("/c/why/pods/prod-eu/payroll-batch/issue.md").content.decode()
    assert again == text


# --- where it stands --------------------------------------------------------------------------------------------------


@pytest.mark.slow
def test_what_a_pod_waits_for_after_preemption_is_told(browser):
    held = [a_pod(f"low-{at}", nodeName="a", cpu="2", priority=1) for at in range(2)]
    more = [a_node("a", cpu="4"), a_node("b", cpu="2"), *held, a_pod("high", cpu="4", priority=100)]
    cluster = a_cluster(nodes=0, pods=0, bound=0, name="why", more=more)
    assert read_page(browser, pod="high").sentence == (
        "`default/high` waits in ActiveQ for its first attempt: it is next because no other pod is in ActiveQ."
    )
    services.cycle_step(cluster.pk)
    assert "until `default/low-0` and `default/low-1` have terminated" in read_page(browser, pod="high").sentence
    services.objects_delete(cluster.pk, [("Pod", "default", f"low-{at}") for at in range(2)], grace_period_seconds=0)
    told = read_page(browser, pod="high")
    assert told.sentence == (
        "`default/high` will be retried when its backoff ends. It is nominated to `a` after preemption. "
        "Attempt 1 failed."
    )
    assert told.messages["1.37"].endswith("potential placement for pod on node a, preempting 2 victims")
    services.clock_advance(cluster.pk, Cluster.objects.get(pk=cluster.pk).now_us + 60 * SECOND_US)
    services.cycle_step(cluster.pk)
    assert read_page(browser, pod="high").sentence.startswith("`default/high` was scheduled to `a`")
    assert read_page(browser, attempt=1, pod="high").detail.endswith(
        "Preempting `default/low-1` and `default/low-0` on `a`."
    )


@pytest.mark.slow
def test_what_an_attempt_would_find_now_is_told(browser, cluster):
    assert read_page(browser).now == ""
    services.objects_apply(cluster.pk, [a_node("large", cpu="64")], actor="mira")
    told = read_page(browser)
    assert told.now == "It now fits on `large`."
    assert told.sentence.startswith("`default/big` now fits on `large`, but it is still ")
    assert told.detail.startswith("It was unschedulable at attempt 2. ")
    assert read_page(browser, at=cluster.seq).now == ""
    assert read_page(browser, attempt=1).now == ""
    more = [a_pod("gated", schedulingGates=[{"name": "example.com/wait"}]), a_pod("vast", cpu="900")]
    services.objects_apply(cluster.pk, more, actor="mira")
    assert read_page(browser, pod="gated").now == "It currently fits on 5 nodes."
    assert read_page(browser, pod="vast").now == (
        "It does not currently fit on any node. It needs 900 cpu. None of the 5 eligible nodes has more than "
        "64 cpu allocatable."
    )


@pytest.mark.slow
def test_how_an_attempt_that_was_open_ended_later_is_told(browser):
    cluster = a_cluster(nodes=1, pods=1, bound=0, name="why")
    services.cycle_step_phase(cluster.pk)
    opened = Cluster.objects.get(pk=cluster.pk).seq
    address = "/c/why/pods/default/web-0/"
    assert "; in progress" in browser.get(address).content.decode()
    services.cycle_step(cluster.pk)
    ended = Event.objects.get(cluster=cluster, kind="CycleFinished").seq
    page = browser.get(address, {"at": opened}).content.decode()
    assert f'<a href="?at={ended}">at event {ended}</a>' in page
    history = browser.get(address, {"tab": "history"}).content.decode()
    began = f'href="?tab=history&amp;at={opened}" title="View at event {opened}">'
    assert began in " ".join(history.split())


def test_a_node_that_is_gone_is_told_so(browser):
    more = [a_pod("ghost", nodeName="nowhere"), a_pod("x")]
    cluster = a_cluster(nodes=1, pods=0, bound=0, name="why", more=more)
    services.cycle_step(cluster.pk)
    assert read_page(browser, pod="ghost").sentence == (
        "`default/ghost` was already assigned to `nowhere` when it was added. That node is not in the cluster."
    )
    services.execute(cluster.pk, DeleteObject("Node", "", "node-0"))
    assert read_page(browser, pod="x").sentence.endswith("the only feasible node. That node is not in the cluster.")


@pytest.mark.database
def test_a_pod_whose_attempt_is_open_leads_to_its_cycle(browser):
    cluster = a_cluster(nodes=1, pods=0, bound=0, name="why", more=[a_pod("next")])
    services.cycle_step_phase(cluster.pk)
    page = browser.get("/c/why/pods/default/next/").content.decode()
    assert "Scheduling <code>default/next</code>." in page
    assert "Cycle 1, at 0s; in progress" in page
    assert '<a href="/c/why/cycles/1/">Show this cycle' in page


def test_a_pod_that_is_being_deleted_says_so_and_asks_for_no_change(browser):
    leaving = a_pod("leaving", cpu="9")
    leaving["metadata"] |= {"deletionTimestamp": "2026-01-01T00:00:00Z", "finalizers": ["example.com/keep"]}
    cluster = a_cluster(nodes=1, pods=0, bound=0, name="why", more=[leaving])
    services.cycle_step(cluster.pk)
    page = browser.get("/c/why/pods/default/leaving/").content.decode()
    assert "is Terminating and will not be scheduled." in page
    assert "blocked by its finalizer" in page
    assert "<fix-list" not in page


@pytest.mark.slow
def test_a_pod_without_an_attempt_shows_the_filter_results_of_a_dry_run(browser):
    cluster = a_cluster(
        nodes=2, pods=0, bound=0, name="why", more=[a_node("ml-1", cpu="16") | TAINT, a_pod("big", cpu="9")]
    )
    page = browser.get(POD)
    found = page.context["one"].found
    lost = {step["plugin"]: step["lost"] for step in found.funnel["funnel"] if step["lost"]}
    assert lost == {"TaintToleration": 1, "NodeResourcesFit": 2}
    assert (page.context["number"], list(found.columns.verdicts), found.free["resource"]) == (0, [1, 1, 1], "cpu")
    assert "eligible nodes, in the forecast" in page.text
    rejected = browser.get(f"{page.context['attempt_url']}nodes.json?q=taint").json()["nodes"]
    assert [node["node"] for node in rejected] == ["ml-1"]
    filters = browser.get(f"{POD}cycles/0/explain.json?node=ml-1").json()["filters"]
    assert [result["plugin"] for result in filters if result["reasons"]] == ["TaintToleration"]
    assert browser.get(f"{POD}cycles/0/explain.json?node=none").status_code == 404

    services.objects_apply(cluster.pk, [a_node("large", cpu="16")], actor="mira")
    later = browser.get(POD)
    assert later.context["one"].found.funnel["feasible"] == 1
    assert later.context["part"] != page.context["part"], "an open page replaces its results"
