"""A workload or subset gets its colour once in a run, and a node its short name."""

import html
import json
import re
from contextlib import suppress
from random import Random

import pytest

from dashboard.common import run_colours
from dashboard.common.colours import OWNER_HUES
from dashboard.common.run_colours import load_run_colours
from dashboard.common.subset_labels import assign_colours
from dashboard.queue.presenters.diagram import list_drawn_pods
from scheduler import services, store
from scheduler.engine.errors import Refused
from scheduler.selectors import node_names
from scheduler.selectors.node_names import load_node_names
from scheduler.services.edits.history import is_in_lineage
from scheduler.services.loading import retention
from scheduler.services.loading.imports import DEMOS
from tests.dashboard.board.edits.forecasting import begin_change, finish_run
from tests.dashboard.board.frames.fetching import fetch_frame, fetch_late_frame
from tests.dashboard.board.inspector.builders import send_edit
from tests.dashboard.board.picture.drawing import build_workload
from tests.dashboard.board.table.reading import index_lines
from tests.scheduler.builders import a_cluster, a_node, a_pod
from tests.scheduler.mirror.feed import Feed
from tests.scheduler.playing import patch

pytestmark = [pytest.mark.django_db, pytest.mark.usefixtures("plain_static")]
AWKWARD_NAMES = (
    "worker-1",
    "worker-1-2",
    "worker-1.lab.example.com",
    "worker-1.old.example.com",
    "ip-10-0-10-170",
    "ip-10-1-10-170",
    "ip-10-1-10-170.ec2.internal",
)


def build_united(*subsets):
    spec = build_workload("shop", 4, "100m")["spec"]
    template = {"metadata": {"labels": {"app": "shop"}}, "spec": {key: spec[key] for key in ("selector", "template")}}
    topology = {"subsets": [{"name": name} for name in subsets]}
    return {
        "apiVersion": "apps.kruise.io/v1alpha1",
        "kind": "UnitedDeployment",
        "metadata": {"name": "shop", "namespace": "default"},
        "spec": spec | {"template": {"deploymentTemplate": template}, "topology": topology},
    }


def read_colours(cluster):
    """Return the latest colours by the name of the subset or workload."""
    cluster.refresh_from_db()
    return {subset or owner[2]: colour for (owner, subset), colour in load_run_colours(cluster.pk, cluster.seq).items()}


def list_bricks(frame):
    return [pod for row in frame["stage"]["nodes"] for pod in row["bar"]["pods"]]


def test_the_tour_ends_with_colours_on_what_has_waited_and_on_each_subset(admin_client):
    cluster = DEMOS["tour"]()
    finish_run(cluster)
    frame = fetch_frame(admin_client, cluster.name)
    lines = index_lines(frame)
    workloads = {name: line["colour"] for name, line in lines.items() if line["colour"]}
    subsets = {tag["name"]: tag["colour"] for tag in lines["web"]["subsets"]}
    assert workloads == {"checkout": 7, "mailer": 5, "report": 4, "payments": 6}
    assert len(set(subsets.values()) & set(OWNER_HUES)) == 3
    bricks = {(pod["subset"] or pod["label"], pod["colour"]) for pod in list_bricks(frame) if pod["colour"]}
    assert bricks == (workloads | subsets).items()


def test_a_start_of_at_most_five_workloads_gives_each_a_colour():
    workloads = [build_workload(name, 1) for name in "edcba"]
    cluster = a_cluster(2, 0, 0, more=workloads)
    assert read_colours(cluster) == dict(zip("abcde", OWNER_HUES, strict=True))


def test_of_more_workloads_only_those_that_wait_or_change_get_a_colour():
    workloads = [build_workload(name, 1, "100m") for name in "abcdef"]
    cluster = a_cluster(2, 0, 2, more=workloads)
    finish_run(cluster)
    services.objects_apply(cluster.pk, [a_pod("late")])
    begin_change(cluster)
    assert read_colours(cluster) == {"late": 7}
    services.objects_delete(cluster.pk, [("Pod", "default", "run-0")])
    patch(cluster, ("Deployment", "default", "a"), {"metadata": {"labels": {"team": "x"}}})
    assert read_colours(cluster) == {"late": 7}
    patch(cluster, ("Deployment", "default", "b"), {"spec": {"replicas": 0}})
    pod = next(pod for pod in store.state_at(cluster.pk).pods.values() if pod.name.startswith("c-"))
    services.objects_delete(cluster.pk, [("Pod", "default", pod.name)], grace_period_seconds=30)
    services.objects_apply(cluster.pk, [build_workload("new", 0)])
    assert read_colours(cluster) == {"late": 7, "b": 5, "c": 4, "new": 6}


def test_a_renamed_subset_does_not_get_the_colour_of_the_removed_one(admin_client):
    cluster = a_cluster(2, 0, 0, more=[build_united("main", "second", "rest")])
    finish_run(cluster)
    before = read_colours(cluster)
    assert before == assign_colours(["main", "second", "rest"])
    services.objects_apply(cluster.pk, [build_united("main", "second-b", "rest")])
    forecast = fetch_late_frame(admin_client, cluster.name)["stage"]["forecast"]
    arrivals = {(pod["subset"], pod["colour"]) for node in forecast["nodes"].values() for pod in node["arrivals"]}
    finish_run(cluster)
    bricks = {pod["subset"]: pod["colour"] for pod in list_bricks(fetch_frame(admin_client, cluster.name))}
    assert ("second-b", bricks["second-b"]) in arrivals
    assert bricks.pop("second-b") not in (0, *before.values())
    assert bricks == {"main": before["main"], "rest": before["rest"]}


def test_a_subset_that_finds_no_free_colour_is_grey_in_bricks_and_pale_elsewhere(admin_client):
    cluster = a_cluster(2, 0, 0, more=[build_workload(name, 1) for name in "abcde"])
    services.objects_apply(cluster.pk, [build_united("left", "right")])
    finish_run(cluster)
    frame = fetch_frame(admin_client, cluster.name)
    assert {pod["colour"] for pod in list_bricks(frame) if pod["subset"]} == {0}
    tags = {tag["name"]: tag["colour"] for tag in index_lines(frame)["shop"]["subsets"]}
    assert len(set(tags.values()) & set(range(9, 16))) == 2
    page = admin_client.get(f"/c/{cluster.name}/uniteddeployments/default/shop/")
    assert {row["name"]: row["colour"] for row in page.context["rows"]} == tags


def test_a_large_start_colours_only_subsets_and_is_not_read_without_any(admin_client, monkeypatch):
    cluster = a_cluster(13, 2, 0)
    services.objects_apply(cluster.pk, [build_workload("api", 2), build_united("left", "right")])
    finish_run(cluster)
    with monkeypatch.context() as patched:
        patched.delattr(store, "reading")
        assert read_colours(cluster) == assign_colours(["left", "right"])
    assert {line["colour"] for line in fetch_frame(admin_client, cluster.name)["table"]["lines"]} == {0}


def test_the_table_beside_the_picture_has_no_colours_of_workloads(admin_client):
    cluster = a_cluster(2, 2, 0)
    services.node_clone(cluster.pk, "node-1", 30)
    frame = fetch_frame(admin_client, cluster.name)
    assert read_colours(cluster)
    assert frame["stage"]["layout"] == "picture"
    assert {line["colour"] for line in frame["table"]["lines"]} == {0}


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("lost", "added", "short_names"),
    [
        ("worker-1.lab.example.com", "", ("worker-1", "worker-1-2")),
        ("ip-10-0-10-170.ec2.internal", "ip-10-1-10-170.ec2.internal", ("ip-10-0-10-170", "ip-10-1-10-170")),
    ],
)
def test_the_list_sends_rescued_pods_to_the_new_node_and_not_to_the_lost_one(admin_client, lost, added, short_names):
    control = a_node("control-1.lab.example.com") | {"spec": {"unschedulable": True}}
    cluster = a_cluster(0, 0, 0, "demo", more=[control, a_node(lost), build_workload("web", 3, "100m")])
    finish_run(cluster)
    assert "error" not in send_edit(admin_client, "lose", f"node:{lost}")
    finish_run(cluster)
    services.objects_apply(cluster.pk, [a_node(added)]) if added else services.node_clone(cluster.pk, lost, 1)
    finish_run(cluster)
    frame = fetch_frame(admin_client, "demo", list=1)
    assert tuple(row["short"] for row in frame["stage"]["nodes"]) == ("control-1", *short_names)
    placements = [entry["detail"] for entry in frame["run_list"]["entries"] if entry["tone"] == "placed"]
    assert placements == [f"→ {name}" for name in short_names]


def test_a_mirror_starts_after_its_first_listing_and_again_where_it_is_pruned():
    feed = Feed(nodes=[a_node("a.example.com"), a_node("b.example.com")])
    feed.put(a_pod("gone"), a_node("a.example.org"))
    feed.put(a_pod("gone"), is_deleted=True)
    feed.put(a_pod("stays"))
    for _ in range(3):
        feed.put(a_pod("gone"))
        feed.put(a_pod("gone"), is_deleted=True)
    assert read_colours(feed.cluster) == {"gone": 7, "stays": 5}
    assert sorted(load_node_names(feed.pk, feed.cluster.seq).values()) == ["a", "a.example.org", "b"]
    assert retention.prune_history(feed.pk, feed.at * 10**6)
    assert read_colours(feed.cluster) == {"stays": 7}
    assert len(set(load_node_names(feed.pk, feed.cluster.seq).values())) == 3


class Witness:
    """Remembers each colour and short name that a run has shown, and fails if one changes or is shared."""

    def __init__(self, client, cluster):
        self.client, self.cluster, self.colours, self.names = client, cluster, {}, {}
        self.is_past = False

    def see_colour(self, key, colour):
        if colour:
            assert self.colours.setdefault(key, colour) == colour, key
            assert colour > 8 or list(self.colours.values()).count(colour) == 1, (key, self.colours)
        else:
            assert self.colours.get(key, 9) > 8 or self.is_past, key

    def see_name(self, node, short):
        assert self.names.setdefault(node, short) == short
        assert list(self.names.values()).count(short) == 1, self.names

    def see_pod(self, key, colour):
        """A pod's name begins with its workload's, and with its subset's."""
        words = key.partition("/")[2].split("-")
        self.see_colour(words[1] if words[0] == "shop" else words[0], colour)

    def see_rows(self, rows):
        for row in rows:
            self.see_name(row["name"], row["short"])
            for pod in row["bar"]["pods"]:
                self.see_pod(pod["key"], pod["colour"])

    def see_frame(self, **query):
        self.is_past = "at" in query
        frame = fetch_frame(self.client, self.cluster.name, **query)
        self.see_rows(frame["stage"].get("nodes", ()))
        for name, line in index_lines(frame).items():
            if line["kind"] in ("Deployment", "Pod"):
                self.see_colour(name, line["colour"])
            for tag in line["subsets"]:
                self.see_colour(tag["name"], tag["colour"])
        self.is_past = True  # a cycle may be from before a workload got its colour
        self.see_rows(frame["cycle"]["node_rows"]["nodes"] if frame["cycle"] else ())
        self.see_rows(frame["step_rows"]["nodes"] if frame["step_rows"] else ())
        return frame

    def see_other_pages(self):
        root, self.is_past = f"/c/{self.cluster.name}", False
        for encoded in re.findall(r"data-bar='(.+?)'", self.client.get(f"{root}/nodes/").text):
            for pod in json.loads(html.unescape(encoded))["bar"]["pods"]:
                self.see_pod(pod["key"], pod["colour"])
        for row in self.client.get(f"{root}/uniteddeployments/").context["rows"]:
            page = self.client.get(f"{root}/uniteddeployments/default/shop/").context
            for subset in (*row["named"], *page["rows"], *page["flow"]["subsets"]):
                self.see_colour(subset["name"], subset["colour"])
        queues = fetch_frame(self.client, self.cluster.name, page="queue")["queues"]
        for pod in list_drawn_pods(queues["diagram"]):
            self.see_pod(pod["key"], pod["colour"] % 8)


def act_at_random(random, cluster):
    state = store.state_at(cluster.pk)
    node, name = random.choice([node.name for node in state.objects("Node")]), random.choice("abcdefgh")
    actions = [
        lambda: services.objects_apply(cluster.pk, [build_workload(name, random.randrange(3), "100m")]),
        lambda: services.objects_delete(cluster.pk, [("Deployment", "default", name)]),
        lambda: services.objects_apply(cluster.pk, [build_united(*random.sample("stuvw", 2))]),
        lambda: services.objects_apply(cluster.pk, [a_node(random.choice(AWKWARD_NAMES))]),
        lambda: services.node_clone(cluster.pk, node, 1),
        lambda: len(list(state.objects("Node"))) > 1 and services.objects_delete(cluster.pk, [("Node", "", node)]),
        lambda: [services.take_step(cluster.pk) for _ in range(4)],
        lambda: finish_run(cluster),
    ]
    with suppress(Refused, LookupError):
        random.choice(actions)()
    cluster.refresh_from_db()


def forget_assignments():
    for fold in (run_colours._assignments, node_names._names):
        fold._spans.clear()
        fold._results.clear()


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(4))
def test_no_colour_or_short_name_changes_or_is_shared_within_a_run(admin_client, monkeypatch, seed):
    random = Random(seed)
    first = [*map(a_node, random.sample(AWKWARD_NAMES, 3)), *(build_workload(name, 1, "100m") for name in "ab")]
    cluster = a_cluster(0, 0, 0, more=first)
    witness, moments = Witness(admin_client, cluster), {}
    for _ in range(14):
        witness.see_frame()
        assigned = load_run_colours(cluster.pk, cluster.seq).styles, load_node_names(cluster.pk, cluster.seq)
        moments[cluster.seq] = assigned, dict(witness.colours), dict(witness.names)
        earlier = random.choice([seq for seq in moments if is_in_lineage(store.lineage(cluster.pk, cluster.seq), seq)])
        witness.see_frame(at=earlier)
        if random.random() < 0.2 and earlier < cluster.seq:
            services.cluster_reset(cluster.pk, earlier)  # as Undo does; that frees the later colours and names
            witness.colours, witness.names = map(dict, moments[earlier][1:])
            cluster.refresh_from_db()
        else:
            act_at_random(random, cluster)
    witness.see_frame()
    witness.see_other_pages()
    monkeypatch.setattr("scheduler.store.log._FEW_EVENTS", 10)  # a long run has other queries
    for seq in random.sample(list(moments), len(moments)):
        if random.random() < 0.5:
            forget_assignments()
        assert (load_run_colours(cluster.pk, seq).styles, load_node_names(cluster.pk, seq)) == moments[seq][0]
