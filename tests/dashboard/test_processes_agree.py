"""A process that has seen a cluster's whole history answers like one that has just started."""

import gc
import os
import random
import re
from contextlib import suppress
from difflib import unified_diff

import pytest
from django.urls import reverse

from scheduler import execution, services, store
from scheduler.admin.editing import preview
from scheduler.engine.errors import Refused
from scheduler.models import Cluster, Node, Pod
from scheduler.services.edits.redo import redo
from scheduler.services.edits.reruns import edit_at
from scheduler.services.loading.imports import DEMOS
from scheduler.services.loading.retention import prune_history
from scheduler.store.cache import LRUCache
from tests.dashboard.roles import create_user, log_in
from tests.sampling import IS_FULL
from tests.scheduler.builders import a_cluster
from tests.scheduler.mirror.feed import Feed, change_randomly
from tests.scheduler.playing import create_cluster, make_random_edit, read_head

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]
SEEDS = range(int(os.environ.get("TEST_SEEDS", 2)))
FRAME = "late-frame.json"  # unlike the usual frame, it does not depend on which forecasts are at hand
CLUSTER_PATHS = (
    *(f"{FRAME}?{query}" for query in ("more=1", "list=1", "page=queue", "page=quiet", "hide=1", "by=phase")),
    *("node-rows.json", "node-rows.json?of=cycle", "queue/counts/", "lanes/unschedulable.json"),
    *("nodes.json", "pods.json", "problems/count.json", "objects.json"),
    *("pods/?wait=1", "nodes/", "problems/", "uniteddeployments/"),
)
POD_PATHS = (".csv", "/story.json", "/cycles/0/node-rows.json", "/?wait=1")
NODE_PATHS = ("/", "/lately/")
CYCLE_PATHS = (".json", "/scores.json")
NOT_FROM_THE_LOG = re.compile(  # the browser asks for the forecast if a page lacks it
    r'name="csrf[^>]*>|<status-line.*?</status-line>|data-reads-forecast.*?</header>'
    r'|"(?:is_done|awaits_simulation|id)": [\w"]+(?=[^\n]*</script>)',
    re.DOTALL,
)


@pytest.fixture
def no_timings(monkeypatch):
    monkeypatch.setattr(execution, "find_report", lambda *_: None)


@pytest.fixture
def restart():
    reverse("home")  # imports the views, and so creates their caches
    gc.unfreeze()
    caches = [value for value in gc.get_referrers(LRUCache) if type(value) is LRUCache]
    gc.freeze()
    assert caches

    def forget_everything():
        store.forget()
        for cache in caches:
            cache.clear()

    return forget_everything


def read_page(client, url):
    response = client.get(url)
    assert response.status_code in (200, 404), url
    text = response.getvalue().decode()
    return NOT_FROM_THE_LOG.sub("", text).replace(',"', ',\n"').splitlines()


class _Session:
    def __init__(self, name, seed, clients):
        self.cluster, self.chance, self.clients = create_cluster(name), random.Random(f"{name} {seed}"), clients
        self.moments = [read_head(self.cluster)]

    def act(self):
        actions = [self.step, self.step, self.step, self.edit, self.edit, self.edit_past, self.undo, self.redo]
        with suppress(Refused):
            self.chance.choice(actions)()
        self.moments.append(read_head(self.cluster))

    def step(self):
        for _ in range(self.chance.choice([1, 3, 12])):
            services.take_step(self.cluster.pk, by_phase=self.chance.random() < 0.2)
            self.moments.append(read_head(self.cluster))

    def edit(self):
        make_random_edit(self.cluster, self.chance)
        if self.chance.random() < 0.5:
            self.clients[0].get(f"/c/{self.cluster.name}/{FRAME}")

    def edit_past(self):
        seq = self.chance.choice(self.moments)
        edit_at(self.cluster.pk, seq, read_head(self.cluster), lambda: make_random_edit(self.cluster, self.chance))

    def undo(self):
        for _ in range(self.chance.choice([1, 3])):
            services.undo(self.cluster.pk)

    def redo(self):
        redo(self.cluster.pk)

    def draw_requests(self, number):
        """Return clients and addresses, at the latest event or after Back."""
        chance = self.chance
        seq = chance.choice([self.moments[-1], chance.choice(self.moments[-6:]), chance.choice(self.moments)])
        state = store.replay.load(self.cluster.pk, seq)
        pod = chance.choice([queued.key for queued in state.queue] + sorted(state.pods)[-3:] or ["no/pod"])
        node = min(node.name for node in state.objects("Node"))
        paths = [
            *CLUSTER_PATHS,
            *(f"pods/{pod}{path}" for path in POD_PATHS),
            *(f"nodes/{node}{path}" for path in NODE_PATHS),
            *(f"cycles/{state.last_cycle}{path}" for path in CYCLE_PATHS),
        ]
        requests = []
        for path in [FRAME, *chance.sample(paths, number)]:
            if seq != self.moments[-1]:
                path += f"{'&' if '?' in path else '?'}at={seq}"
            requests.append((chance.choice(self.clients), f"/c/{self.cluster.name}/{path}"))
        return requests


@pytest.mark.slow
@pytest.mark.usefixtures("no_timings")
@pytest.mark.parametrize(
    ("name", "seed"), [(name, seed) for name in (*DEMOS, "production") for seed in SEEDS] if IS_FULL else [("tour", 0)]
)
def test_after_steps_back_edits_and_undo_a_new_process_serves_the_same(admin_client, restart, name, seed):
    """`TEST_SEEDS` is the number of seeds for each cluster in a full run."""
    session = _Session(name, seed, [admin_client, log_in(create_user("masked", "viewer"))])
    for _ in range(20 if IS_FULL else 10):
        session.act()
        for request in session.draw_requests(4):
            read_page(*request)
    requests = [request for _ in range(5 if IS_FULL else 2) for request in session.draw_requests(12)]
    for client, url in requests:
        if FRAME in url:  # saves the forecast, by which the lanes are chosen
            client.get(url)
    answers = [read_page(*request) for request in requests]
    differences = {}
    for (client, url), answer in zip(requests, answers, strict=True):
        restart()
        if lines := list(unified_diff(answer, read_page(client, url), n=1)):
            differences[url] = [line[:200] for line in lines[3:12]]
    assert not differences, "\n".join(f"{url}: {lines}" for url, lines in differences.items())


@pytest.mark.sweep
@pytest.mark.parametrize("order", [1, -1])
def test_a_reason_names_the_taint_of_the_event_that_is_shown(admin_client, order):
    cluster = Cluster.objects.create(name="test")
    node = Node.objects.create(cluster=cluster, name="a", milli_cpu=4000)
    Pod.objects.create(cluster=cluster, name="web", milli_cpu=500)
    seqs = {}
    for key in ("early", "late"):
        node.manifest.setdefault("spec", {})["taints"] = [{"key": key, "effect": "NoSchedule"}]
        node.save()
        services.cycle_step(cluster.pk)
        seqs[key] = read_head(cluster)
    for key, seq in list(seqs.items())[::order]:
        for path in ("frame.json", "pods/"):
            assert f"Untolerated taint {key}:NoSchedule" in admin_client.get(f"/c/test/{path}?at={seq}").text
    services.undo(cluster.pk)
    assert "Untolerated taint early:NoSchedule" in admin_client.get("/c/test/frame.json").text


def test_a_preview_that_ran_out_of_time_is_tried_again(monkeypatch):
    cluster = a_cluster(nodes=2, pods=1, bound=2)
    for seconds in (-1, 600):
        monkeypatch.setattr(preview, "_MAX_SECONDS", seconds)
        outcome = preview.forecast_drain(cluster, ("node-0",)).outcome
        assert ("takes too long" in outcome.details) == (seconds < 0)


@pytest.mark.slow
def test_a_mirrors_board_follows_its_pruned_log(admin_client, restart):
    feed = Feed()
    change_randomly(feed, random.Random(1), {}, 14)
    url = f"/c/{feed.cluster.name}/frame.json"
    read_page(admin_client, url)
    assert prune_history(feed.pk, 2**62)
    answer = read_page(admin_client, url)
    restart()
    assert read_page(admin_client, url) == answer
