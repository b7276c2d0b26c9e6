"""Compares the lives of pods with the queues and nodes at every event."""

from collections import Counter

from scheduler import store
from scheduler.engine.objects.nodes import is_down
from scheduler.selectors.history import find_run
from scheduler.selectors.lives import reading_lives


def is_namesake(state, lives, key):
    """Return whether the pod has replaced the one that is in the open cycle."""
    return lives.list_lives(key, state.seq)[-1].stretches[0].seq > max(state.open_cycle.popped_seq, lives.first_seq)


def read_places(state, lives):
    places = {}
    for key, pod in state.pods.items():
        queued, node = state.queue.get(key), state.cluster.get("Node", "", pod.node_name)
        if pod.is_finished:
            continue
        if not pod.node_name:
            is_queued = state.queue.get_queued(key) or (queued and not is_namesake(state, lives, key))
            places[key] = queued.place.removeprefix("error_") if is_queued else "unqueued", pod.nominated_node_name
        elif pod.is_terminating:
            places[key] = "terminating", pod.node_name
        else:
            is_stranded = is_down(node) if node else lives.find_stretch(key, state.seq).place == "stranded"
            places[key] = "stranded" if is_stranded else "bound", pod.node_name
    return places


def check_event(lives, state, seq):
    expected = read_places(state, lives)
    stretches = {key: lives.find_stretch(key, seq) for key in lives.by_pod}
    places = {key: (at.place, at.node) for key, at in stretches.items() if at and at.place != "gone"}
    for key, (place, node) in places.items():
        if place == "in_flight" and state.open_cycle is None:  # a failed pod is requeued some events after its cycle
            assert expected[key][0] == "unqueued"
            expected[key] = place, node
    assert places == expected, seq
    counted = Counter()
    for family in lives.families.values():
        for (place, _), number in family.count_pods(seq).items():
            counted[place] += number * (place != "gone")
    shown = [key for key in expected if lives.list_lives(key, seq)[-1].owner in lives.families]
    assert +counted == Counter(expected[key][0] for key in shown)


def check_run(cluster, seq=None):
    cluster.refresh_from_db()
    run = find_run(cluster, seq or cluster.seq)
    with reading_lives(cluster, run.seq) as lives:
        assert lives.seq == run.ranges[-1].last
        state = store.borrow(cluster.pk, lives.first_seq)[1]
        for event in store.events_in(cluster.pk, store.clip_ranges(run.ranges, lives.first_seq)):
            state.seq = event.seq - 1
            state.apply(event)
            check_event(lives, state, event.seq)
