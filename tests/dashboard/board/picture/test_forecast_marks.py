"""After random edits, the board marks all that happens on the nodes that differ, and Run then does that."""

import random
from collections import Counter
from typing import NamedTuple

import pytest

from scheduler import services, store
from scheduler.analysis.nodes.pod_traits import identify_variant
from scheduler.analysis.workloads.summaries import find_top_owner, summarize_workloads
from scheduler.engine.objects.base import get_key
from scheduler.engine.simulation.fork import fork
from scheduler.engine.state.nodes import list_orphaned_pods
from scheduler.services.edits.draws import use_keyed_draws
from scheduler.services.loading.imports import DEMOS
from scheduler.services.trials import forecasts
from scheduler.what_if.forecast.report import complete_result
from scheduler.what_if.forecast.table import get_table
from scheduler.what_if.runs.shared_launches import align_launches
from tests.dashboard.board.edits.forecasting import annotate, finish_run, get_last_edit, get_last_pair, play_last
from tests.dashboard.board.frames.fetching import fetch_late_frame
from tests.dashboard.board.inspector.builders import WEB, send_edit
from tests.dashboard.board.table.reading import index_foreseen
from tests.engine.workload_world import a_template
from tests.reports.drawn_picture import read_drawn_nodes
from tests.sampling import IS_FULL
from tests.scheduler.builders import a_cluster, a_deployment, a_node, a_pod
from tests.scheduler.playing import create_cluster, make_random_edit, read_head

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]
NODES = {"tiles": 13, "gauges": 81}
FULL = [(name, seed) for name in (*DEMOS, *NODES, "production") for seed in range(10)]
QUICK = [("tour", 0), ("rollout", 1), ("autoscaled", 7), ("tiles", 1), ("gauges", 0)]
SIGNS = {"": 0, "would-arrive": 1, "would-leave": -1}


class Piece(NamedTuple):
    """Pods that are drawn as one. `sign` is 1 for an outline, -1 for a stroke and else 0. A gauge names nothing."""

    node: str
    sign: int
    pods: int = 1
    workloads: tuple = ()
    key: str = ""


def create(name):
    cluster = a_cluster(NODES[name], 0, 4, "demo", more=[a_deployment(15)]) if name in NODES else create_cluster(name)
    use_keyed_draws(cluster.pk, "")
    return cluster


def read_board(frame):
    """Return the pieces on the nodes, and the workloads that the forecast changes."""
    workloads = list(index_foreseen(frame))
    if picture := frame["picture"]:
        return list(read_picture(picture)), workloads
    forecast = frame["stage"].get("forecast", {"nodes": {}})
    return list(read_rows(frame["stage"]["nodes"], forecast["nodes"])), workloads


def read_rows(rows, marks):
    for row in rows:
        marked = marks.get(row["name"], {"arrivals": [], "departures": []})
        for pod in row["bar"]["pods"]:
            yield Piece(row["name"], -(pod["key"] in marked["departures"]), 1, (pod["workload"],), pod["key"])
        for pod in marked["arrivals"]:
            yield Piece(row["name"], 1, 1, (pod["workload"],))


def read_picture(picture):
    for name, node in read_drawn_nodes(" ".join(line for (line,) in picture["nodes"])).items():
        for brick in node.bricks:
            if not brick.is_rest:
                workloads = tuple(brick.attributes.get("data-workload", "").split())
                key = brick.attributes.get("data-select", "").partition("pod:")[2]
                yield Piece(name, SIGNS[brick.mark], brick.pods, workloads, key)


def count_replicas(state, is_counted=lambda pod: not pod.is_terminating):
    return Counter(
        (info.node_name, "/".join(find_top_owner(state, get_key("Pod", info.pod))), identify_variant(info))
        for node in state.cluster
        for info in node.pods
        if is_counted(info.pod)
    )


def count_ending(present, end):
    remaining = {pod.uid for pod in end.pods.values()}
    return count_replicas(present, lambda pod: pod.is_terminating and pod.uid not in remaining)


def count_orphans(state):
    """Count the pods that a deleted node has left."""
    pods = (state.pods[key] for key in list_orphaned_pods(state))
    return Counter((pod.node_name, "/".join(find_top_owner(state, get_key("Pod", pod))), None) for pod in pods)


def count_moves(arrivals, departures):
    sides = (1, arrivals), (-1, departures)
    return Counter((node, sign, owner) for sign, replicas in sides for node, owner, _ in replicas.elements())


def count_listed(table):
    rows = table.rows
    return Counter({(node, n // abs(n), "/".join(row.owner)): abs(n) for row in rows for node, n in row.moves})


def check_marks(pieces, moves):
    totals, named = Counter(), Counter()
    for node, sign, pods, workloads, _ in pieces:
        if sign:
            totals[node, sign] += pods
            named.update({(node, sign, owner): pods if len(workloads) == 1 else 1 for owner in workloads})
    assert totals == Counter(move[:2] for move in moves.elements())
    assert named <= moves


def check_solid(pieces, state, has_picture):
    """The picture also draws a deleted node, until its pods are collected."""
    solid = Counter()
    for piece in pieces:
        if piece.sign <= 0 and piece.workloads:
            solid[piece.node] += piece.pods
    assert not {piece.key for piece in pieces} & {queued.key for queued in state.queue}
    if len(list(state.cluster)) < NODES["gauges"] - 1:  # an edit may have removed one
        orphans = Counter(node for node, _, _ in count_orphans(state).elements() if has_picture)
        assert solid == Counter({node.name: len(node.pods) for node in state.cluster}) + orphans


def check_compare(cluster, edit):
    pair = play_last(cluster)
    listed = count_listed(get_table(pair))
    nodes = complete_result(pair, forecasts.summarize_pair(pair).outcome).pictures.nodes
    for node in nodes:
        if node.bricks is not None and node.state not in ("lost", "removed"):
            signs = {"arrives": 1, "leaves": -1}
            marked = Counter((node.name, signs[b.mark], b.workload) for b in node.bricks if b.mark in signs)
            terminating = Counter((node.name, -1, b.workload) for b in node.bricks if b.is_terminating)
            assert marked <= Counter(move for move in listed.elements() if move[0] == node.name) <= marked + terminating


def check_last_edit(client, cluster):
    """Run the cluster, and return the number of marked pods."""
    cluster.refresh_from_db()
    edit, present = get_last_edit(cluster), store.state_at(cluster.pk)
    frame = fetch_late_frame(client, cluster.name)
    pieces, workloads = read_board(frame)
    pair = get_last_pair(cluster)
    table = get_table(pair)
    assert sorted(workloads) == sorted("/".join(row.owner) for row in table.rows)
    check_solid(pieces, present, bool(frame["picture"]))
    check_compare(cluster, edit)

    finish_run(cluster)
    end, without = store.state_at(cluster.pk), fork(pair.without.after)
    align_launches(without, end)
    final, unedited, summaries = count_replicas(end), count_replicas(without), summarize_workloads(end)
    assert count_listed(table) == count_moves(final - unedited, unedited - final)
    for row in table.rows:
        summary = summaries.get(row.owner)
        assert (row.edited.figure if row.edited else "", row.pending) == (
            (summary.figure, len(summary.pending)) if summary else ("", 0)
        )

    now, changed = count_replicas(present), {node for node, _, _ in count_listed(table)}
    to_come = count_moves(final - now, (now - final) + count_ending(present, end) + count_orphans(present))
    if not frame["picture"]:  # rows only name the nodes that would be added
        to_come = Counter(move for move in to_come.elements() if present.cluster.get("Node", "", move[0]))
    check_marks(pieces, Counter(move for move in to_come.elements() if move[0] in changed))
    return sum(piece.pods for piece in pieces if piece.sign)


@pytest.mark.slow
@pytest.mark.parametrize(("name", "seed"), FULL if IS_FULL else QUICK)
def test_the_board_marks_the_table_and_run_does_what_it_says(admin_client, name, seed):
    cluster, rng = create(name), random.Random(f"marks {name} {seed}")
    for _ in range(rng.randrange(1, 14) if seed % 2 else 0):
        services.take_step(cluster.pk)
    annotate(cluster)
    pieces, workloads = read_board(fetch_late_frame(admin_client, cluster.name))
    assert (workloads, [piece for piece in pieces if piece.sign]) == ([], [])
    for _ in range(2):  # the second edit follows a whole run
        seq = read_head(cluster)
        while read_head(cluster) == seq:
            make_random_edit(cluster, rng)
        check_last_edit(admin_client, cluster)


@pytest.mark.slow
@pytest.mark.parametrize("nodes", [1, *NODES.values()])
def test_a_restart_on_a_full_node_marks_each_old_and_each_new_pod(admin_client, nodes):
    web = a_deployment(2)
    web["spec"]["strategy"] = {"type": "Recreate"}
    web["spec"]["template"]["spec"]["containers"][0]["resources"] = {"requests": {"cpu": "2"}}
    cluster = a_cluster(1, 0, 0, "demo", more=[web, *(a_node(f"small-{at}", "1") for at in range(1, nodes))])
    finish_run(cluster)
    send_edit(admin_client, "restart-pods", WEB)
    assert check_last_edit(admin_client, cluster) == 4


def count_marks(client, cluster):
    pieces, _ = read_board(fetch_late_frame(client, cluster.name))
    return Counter((piece.node, piece.sign) for piece in pieces if piece.sign for _ in range(piece.pods))


def create_pair_of_nodes(nodes, *more):
    """Only `node-0` and `node-1` have room for a pod of 1 cpu."""
    small = [a_node(f"small-{at}", "100m") for at in range(2, nodes)]
    cluster = a_cluster(2, 0, 0, "demo", more=[*more, *small])
    use_keyed_draws(cluster.pk, "")
    return cluster


@pytest.mark.sweep
@pytest.mark.parametrize("nodes", [2, NODES["tiles"]])
@pytest.mark.parametrize(("replicas", "arrivals"), [(4, [4]), (5, [1, 4])])
def test_a_changed_node_shows_the_pods_that_would_also_arrive_without_the_edit(admin_client, nodes, replicas, arrivals):
    cluster = create_pair_of_nodes(nodes, a_deployment(replicas, template=a_template(cpu="1")))
    plugin = {"name": "NodeResourcesFit", "args": {"scoringStrategy": {"type": "MostAllocated"}}}
    score = {"disabled": [{"name": "PodTopologySpread"}, {"name": "NodeResourcesBalancedAllocation"}]}
    head = {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration"}
    services.profile_change(cluster.pk, {**head, "profiles": [{"pluginConfig": [plugin], "plugins": {"score": score}}]})
    assert sorted(count_marks(admin_client, cluster).values()) == arrivals
    check_last_edit(admin_client, cluster)


@pytest.mark.sweep
@pytest.mark.parametrize("nodes", [2, NODES["tiles"]])
def test_a_changed_node_shows_the_pods_that_would_also_leave_without_the_edit(admin_client, nodes):
    on_first = {"nodeSelector": {"kubernetes.io/hostname": "node-0"}}
    urgent = a_pod("urgent", "3", priority=1000, **on_first)
    cluster = create_pair_of_nodes(nodes, a_pod("victim", "3", nodeName="node-0"), urgent)
    services.objects_apply(cluster.pk, [a_pod("extra", "1", **on_first)])
    assert count_marks(admin_client, cluster) == {("node-0", 1): 2, ("node-0", -1): 1}
    check_last_edit(admin_client, cluster)
