"""What one does with a node: previews tell exactly what then happens, deeds are checked, each can be undone."""

import re

import pytest
from django.contrib.auth.models import Permission, User
from django.test import Client
from django.utils.html import strip_tags

from dashboard.nodes.drain_preview import BLOCKED, delete_preview, drain_preview
from scheduler import services, store
from scheduler.analysis.dry_run import wait_until_settled
from scheduler.engine.commands import AdvanceClock, PopPod, Schedule
from scheduler.engine.errors import Refused
from scheduler.engine.simulation.codec.codec import decode_checkpoint, encode_checkpoint
from scheduler.engine.simulation.driver import Driver
from scheduler.models import Cluster, Event, Node, Pod
from scheduler.services.loading.imports import rollout_create
from tests.scheduler.builders import a_cluster, a_node, a_pod
from tests.scheduler.playing import run as run_rollout
from tests.what_if.manifests import HOSTNAME, budget, deployment, running, workload

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]


def owned(name, kind="ReplicaSet", **more):
    pod = a_pod(name, **more)
    pod["metadata"]["ownerReferences"] = [
        {"apiVersion": "apps/v1", "kind": kind, "name": name.rsplit("-", 1)[0], "uid": "u", "controller": True}
    ]
    return pod


def replicated(name, replicas, cpu, node, **spec):
    return running(workload("ReplicaSet", name, replicas, cpu, **spec), *[node] * replicas)


@pytest.fixture
def lab():
    """node-0 holds pods of every fate: some fit elsewhere, one is too big, one is bare, one is a DaemonSet's, three
    may run only there and have a budget that allows one disruption."""
    on = {"nodeName": "node-0"}
    more = [
        a_node("node-1", cpu="2"),
        a_node("node-2", cpu="2"),
        a_node("node-0", cpu="16"),
        *replicated("web", 3, "500m", "node-0"),
        *replicated("huge", 1, "6", "node-0"),
        a_pod("bare-1", **on),
        owned("log-1", kind="DaemonSet", **on),
        *replicated("db", 3, "100m", "node-0", nodeSelector={HOSTNAME: "node-0"}),
        budget("db", minAvailable=2),
    ]
    return a_cluster(nodes=0, pods=0, bound=0, name="lab", more=more)


@pytest.fixture
def mira():
    client = Client(SERVER_NAME="localhost")
    client.force_login(User.objects.create_superuser("mira", password="x"))
    return client


def lines(preview):
    return {part.fate[1]: {line.pod: line.node for line in part.lines} for part in preview.parts}


def preview_of(cluster, **options):
    with store.reading(cluster.pk) as simulation:
        return drain_preview(simulation, cluster.pk, "node-0", **options)


def settle(cluster):
    """The cluster itself goes on as the copy did."""
    with store.reading(cluster.pk) as simulation:
        copy = decode_checkpoint(encode_checkpoint(simulation))
    commands = []
    handle = copy.handle
    copy.handle = lambda command: commands.append(command) or handle(command)
    Driver(copy, wait=wait_until_settled).run_until()
    for command in commands:
        assert isinstance(command, Schedule | AdvanceClock)
        services.execute(cluster.pk, command)


def where(cluster):
    return dict(Pod.objects.filter(cluster=cluster).values_list("name", "node_name"))


@pytest.mark.slow
@pytest.mark.parametrize("ignore", [False, True], ids=["budgets respected", "budgets ignored"])
def test_a_drain_does_what_its_preview_says(lab, ignore):
    told = lines(preview_of(lab, ignore_budgets=ignore))
    assert "default/log-1" in told["are ignored"]
    assert set(told["are not recreated"]) == {"default/bare-1"}
    assert len(told["would stay Pending"]) == (4 if ignore else 2)
    assert len(told.get(BLOCKED[1], ())) == (0 if ignore else 2)
    services.nodes_drain(lab.pk, ["node-0"], "mira", ignore_budgets=ignore)
    settle(lab)
    now = where(lab)
    assert "bare-1" not in now
    assert list(now.values()).count("") == len(told["would stay Pending"])
    assert now["log-1"] == "node-0"
    for key, node in told["are rescheduled"].items():
        assert {node, now[key.partition("/")[2]]} <= {"node-1", "node-2"}
    assert [now[f"db-{n}"] for n in range(3)].count("node-0") == len(told.get(BLOCKED[1], ()))
    assert Node.objects.get(cluster=lab, name="node-0").unschedulable


@pytest.mark.slow
def test_a_preview_of_no_pod_and_of_one_speaks_of_no_pod_and_of_one(lab):
    def sentence(node):
        with store.reading(lab.pk) as simulation:
            found = drain_preview(simulation, lab.pk, node, ignore_budgets=False)
        return found.sentence, [part.title for part in found.parts]

    assert sentence("node-1") == ("Draining `node-1` would evict 0 pods.", [])
    services.objects_apply(lab.pk, replicated("solo", 1, "100m", "node-1"))
    said = "Draining `node-1` would evict 1 pod."
    assert sentence("node-1") == (said, ["1 pod is rescheduled"])
    services.objects_apply(lab.pk, [a_node("node-3", cpu="16"), *replicated("vast", 1, "15", "node-3")])
    said = "Draining `node-3` would evict 1 pod; 1 would stay Pending."
    assert sentence("node-3") == (said, ["1 pod would stay Pending"])


@pytest.mark.slow
def test_what_is_only_foretold_is_called_so(lab, mira):
    page = mira.get("/c/lab/nodes/node-0/drain/").content.decode()
    assert "destinations below are only examples" in page
    assert "only examples" not in mira.get("/c/lab/nodes/node-1/drain/").content.decode()
    cluster = rollout_create()
    run_rollout(cluster.pk, 15)
    with store.reading(cluster.pk) as simulation:
        preview = drain_preview(simulation, cluster.pk, "a-1", ignore_budgets=False)
    new = {one.key.partition("/")[2] for one in preview.rehearsed.landings.values()}
    notes = " ".join(line.note for part in preview.parts for line in part.lines)
    assert new
    assert not any(name in notes for name in new)  # a draw names them


@pytest.mark.slow
def test_a_deletion_does_what_its_preview_says(lab):
    with store.reading(lab.pk) as simulation:
        told = lines(delete_preview(simulation, lab.pk, "node-0"))
    assert set(told["are not recreated"]) == {"default/bare-1", "default/log-1"}
    services.objects_delete(lab.pk, [("Node", "", "node-0")])
    settle(lab)
    now = where(lab)
    assert not Node.objects.filter(cluster=lab, name="node-0").exists()
    assert {f"default/{name}" for name, node in now.items() if node} == set(told["are rescheduled"])
    assert {f"default/{name}" for name, node in now.items() if not node} == set(told["would stay Pending"])


def test_with_controllers_new_pods_land_where_the_preview_says():
    more = [a_node("node-1", cpu="8"), *running(deployment("web", 2, "1500m"), "node-0", "node-0")]
    cluster = a_cluster(nodes=1, pods=0, bound=0, more=more, settings={"controllers": True})
    expected = [landing.node for landing in preview_of(cluster, ignore_budgets=False).rehearsed.landings.values()]
    services.nodes_drain(cluster.pk, ["node-0"])
    settle(cluster)
    assert expected == list(where(cluster).values()) == ["node-1"] * 2


@pytest.mark.slow
def test_a_drain_is_previewed_while_a_cycle_is_in_progress(lab):
    verdict = preview_of(lab, ignore_budgets=False).result.verdict
    services.objects_apply(lab.pk, [a_pod("new", cpu="100m")])
    services.execute(lab.pk, PopPod())
    assert preview_of(lab, ignore_budgets=False).result.verdict == verdict == "fails"


@pytest.mark.slow
def test_the_preview_writes_nothing_and_is_held_to(mira, lab):
    before = Cluster.objects.get(pk=lab.pk).seq
    page = mira.get("/c/lab/nodes/node-0/drain/")
    assert "would evict 6 pods" in page.content.decode()
    assert Cluster.objects.get(pk=lab.pk).seq == before
    services.objects_apply(lab.pk, [a_pod("later", cpu="1m", nodeName="node-0")])
    answer = mira.post("/c/lab/nodes/node-0/drain/", {"seen": page.context["seen"]}, follow=True)
    assert "so nothing was done" in answer.content.decode()
    assert not Node.objects.get(cluster=lab, name="node-0").unschedulable


@pytest.mark.slow
def test_a_drain_is_shown_before_it_is_done(mira):
    def read(page, start, end):
        return " ".join(strip_tags(re.search(rf"<[^<>]*{start}.*?{end}", page, re.DOTALL)[0]).split())

    cluster = a_cluster(nodes=2, pods=0, bound=0, name="lab", more=[a_pod("big", cpu="3900m", nodeName="node-0")])
    drain = "/c/lab/nodes/node-0/drain/"
    assert "Drain…" in read(mira.get("/c/lab/nodes/node-0/").text, f'href="{drain}"', "</a>")
    page = mira.get(drain).text
    assert "fails Draining node node-0 leaves default/big" in read(page, "h1", "</h1>")
    assert "default/big" in read(page, 'aria-labelledby="h-reasons"', "</section>")
    assert "not managed by a controller" in read(page, 'class="plan"', "</section>")
    assert read(page, "node-do", "</button>") == "Drain node-0"
    seen = re.search(r'name="seen" value="(\w+)"', page)[1]
    assert "has 0 pods, and is cordoned" in read(mira.post(drain, {"seen": seen}, follow=True).text, "h1", "</h1>")
    assert Node.objects.get(cluster=cluster, name="node-0").unschedulable


DEEDS = {
    "cordon": ("nodes/node-0/", {"form": "cordon"}),
    "drain": ("nodes/node-0/drain/", {"budgets": "ignore"}),
    "delete": ("nodes/node-0/delete/", {}),
    "clone": ("nodes/node-1/clone/", {"copies": "3"}),
}


def tables(cluster):
    nodes = (
        Node.objects.filter(cluster=cluster)
        .order_by("name")
        .values_list("name", "labels", "taints", "unschedulable", "pod_count")
    )
    return list(nodes), sorted(where(cluster).items())


@pytest.mark.slow
@pytest.mark.parametrize("deed", DEEDS)
@pytest.mark.database
def test_every_deed_is_an_event_of_its_actor_and_can_be_undone(mira, lab, deed):
    path, form = DEEDS[deed]
    before = tables(lab)
    answer = mira.post(f"/c/lab/{path}", form, follow=True)
    assert tables(lab) != before
    assert Event.objects.filter(cluster=lab).order_by("-seq").values_list("actor", flat=True)[0] == "mira"
    assert 'id="status-undo"' in answer.text
    edit = answer.context["edit_log"].last
    events = f"{edit.first_seq}-{edit.end_seq}"
    undone = mira.post("/c/lab/undo/", {"range": events}, follow=True)
    assert "Change undone" in undone.content.decode()
    assert tables(lab) == before
    again = mira.post("/c/lab/undo/", {"range": events}, follow=True)
    assert "nothing was undone" in again.content.decode()


@pytest.mark.parametrize("deed", ["drain", "delete"])
@pytest.mark.database
def test_one_undo_takes_back_all_that_went_with_a_node(lab, deed):
    before = tables(lab)
    services.nodes_drain(lab.pk, ["node-0"]) if deed == "drain" else services.objects_delete(
        lab.pk, [("Node", "", "node-0")]
    )
    found, _ = services.undo(lab.pk)
    assert found.text.startswith("Node node-0")
    assert tables(lab) == before


@pytest.mark.parametrize("deed", DEEDS)
def test_who_may_not_write_does_nothing(lab, deed):
    path, form = DEEDS[deed]
    reader = Client(SERVER_NAME="localhost")
    before = tables(lab)
    assert reader.post(f"/c/lab/{path}", form)["Location"].startswith("/login/")
    half = User.objects.create_user("half", password="x")
    half.user_permissions.add(Permission.objects.get(codename="change_cluster"))
    reader.force_login(half)
    if deed in ("drain", "delete", "clone"):
        assert reader.post(f"/c/lab/{path}", form).status_code == 403
    strict = Client(SERVER_NAME="localhost", enforce_csrf_checks=True)
    strict.force_login(User.objects.create_superuser("mira", password="x"))
    assert strict.post(f"/c/lab/{path}", form).status_code == 403
    assert tables(lab) == before


@pytest.mark.slow
def test_before_the_snapshot_nothing_is_written(mira, lab):
    assert "Cordon" not in mira.get("/c/lab/nodes/node-0/?at=5").content.decode()
    for path, form in DEEDS.values():
        assert mira.post(f"/c/lab/{path}?at=5", form).status_code == 403


def test_at_the_side_of_the_list_its_acts_come_before_what_is_told_of_it(mira, lab):
    side = mira.get("/c/lab/nodes/", {"node": "node-0", "part": "drawer"}).content.decode()
    assert side.index("Drain…") < side.index('class="node-side-res"')
    reader = Client(SERVER_NAME="localhost").get("/c/lab/nodes/", {"node": "node-0", "part": "drawer"}).content.decode()
    assert reader.index("Log in with the permission") > reader.index('id="side-lately"')


def test_clones_are_uncordoned_and_start_with_only_their_daemon(mira, lab):
    services.nodes_cordon(lab.pk, ["node-0"])
    mira.post("/c/lab/nodes/node-0/clone/", {"copies": "2"})
    made = Node.objects.filter(cluster=lab, name__in=("node-3", "node-4"))
    assert [(row.milli_cpu, row.pod_count, row.unschedulable, row.taints) for row in made] == [
        (16_000, 1, False, "")
    ] * 2
    assert {row.manifest["metadata"]["labels"]["kubernetes.io/hostname"] for row in made} == {"node-3", "node-4"}
    assert mira.post("/c/lab/nodes/node-0/clone/", {"copies": "501"}).status_code == 200
    assert Node.objects.filter(cluster=lab).count() == 5


@pytest.mark.slow
def test_two_budgets_on_one_pod_forbid_its_eviction(lab):
    services.objects_apply(lab.pk, [budget("web", name, minAvailable=0) for name in ("all", "more")])
    blocked = next(part for part in preview_of(lab, ignore_budgets=False).parts if "blocked" in part.title)
    notes = {line.pod: line.note for line in blocked.lines}
    assert {pod for pod in notes if "web" in pod} == {"default/web-0", "default/web-1", "default/web-2"}
    assert notes["default/web-0"].startswith("covered by more than one PodDisruptionBudget (all, more)")


@pytest.mark.slow
def test_what_is_true_of_each_of_several_is_said_once(mira, lab):
    parts = {part.fate[1]: part for part in preview_of(lab, ignore_budgets=False).parts}
    assert parts[BLOCKED[1]].note == "PodDisruptionBudget db allows no disruptions"
    assert (parts["are not recreated"].note, parts["are rescheduled"].note) == ("", "")
    page = mira.get("/c/lab/nodes/node-0/drain/").content.decode()
    assert page.count("PodDisruptionBudget db allows no disruptions") == 1


def test_a_post_to_the_past_says_so_and_leads_to_the_node(mira, lab):
    page = mira.post("/c/lab/nodes/node-0/drain/?at=5").content.decode()
    assert 'href="/c/lab/nodes/node-0/">Node node-0' in page
    assert "Ask an administrator" not in page


def test_a_node_that_was_not_there_yet_leads_to_those_that_were(mira, lab):
    page = mira.get("/c/lab/nodes/node-0/?at=2").content.decode()
    assert "Node <code>node-0</code> not found in cluster <code>lab</code> at event 2." in page
    assert 'href="/c/lab/nodes/?at=2"' in page
    assert 'href="/c/lab/nodes/node-0/">Latest state of the node' in page


@pytest.mark.parametrize(
    ("copies", "names"), [(1, "node-3"), (4, "node-3 node-4 node-5 node-6"), (9, "node-3 node-4 node-5 node-11")]
)
def test_of_many_clones_the_first_and_the_last_are_named(mira, lab, copies, names):
    page = mira.get("/c/lab/nodes/node-0/clone/", {"copies": copies}).content.decode()
    told = page.partition("and hostnames: ")[2].partition("</p>")[0]
    assert re.sub("<[^>]*>|[,….]", "", told).split() == names.split()


def test_a_node_that_is_not_there_is_refused():
    cluster = a_cluster(nodes=1, pods=0, bound=0, name="one")
    with pytest.raises(Refused):
        services.objects_delete(cluster.pk, [("Node", "", "ghost")])
    with pytest.raises(Refused, match="Node ghost not found"):
        services.node_clone(cluster.pk, "ghost", 1)


def test_the_preview_says_that_kubectl_refuses_local_storage():
    cluster = a_cluster(more=[a_pod("cache", nodeName="node-2", volumes=[{"name": "tmp", "emptyDir": {}}])])
    sentence = drain_preview(store.state_at(cluster.pk), cluster.pk, "node-2", ignore_budgets=False).sentence
    assert sentence.startswith("Draining `node-2` would evict ")
    assert sentence.endswith("1 pod would lose emptyDir data, so kubectl drain needs `--delete-emptydir-data`.")


def test_a_node_page_says_which_listed_pods_it_does_not_count(mira):
    done = a_pod("done") | {"status": {"phase": "Succeeded"}}
    done["spec"]["nodeName"] = "n1"
    services.cluster_create("jobs", [a_node("n1"), done])
    page = mira.get("/c/jobs/nodes/n1/").text
    assert "has 0 pods" in page
    assert "1 finished pod, not counted" in page
