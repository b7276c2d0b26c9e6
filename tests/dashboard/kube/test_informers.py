"""Whatever happens to a cluster and to its connection, a client that applies a watch's events has what a list gives."""

import os
import random
from contextlib import suppress

import pytest

from dashboard.kube import following
from dashboard.kube.event_forms import convert_event
from dashboard.kube.events import TIMES
from dashboard.kube.versions import is_current_version
from scheduler import services
from scheduler.engine.errors import Invalid
from scheduler.engine.objects import merge_patch
from scheduler.models import Cluster
from scheduler.services.edits.reruns import edit_at
from scheduler.services.loading.retention import prune_history
from scheduler.services.resources.clusters import cluster_reset
from scheduler.services.running.steps import take_step
from tests.dashboard.kube.client import (
    CONFIG_MAPS,
    DEPLOYMENTS,
    EVENTS,
    NEWER_EVENTS,
    PODS,
    KubeClient,
    build_deployment,
    build_event,
    build_pod,
)
from tests.dashboard.kube.watches import Informer, get_version, run_watching, switch_controllers
from tests.dashboard.roles import create_user
from tests.scheduler.mirror.feed import Feed, change_randomly

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.usefixtures("prompt_watches")]
SEEDS = int(os.environ.get("TEST_WATCHES") or (20 if os.environ.get("TEST_FULL") else 1))
SETS, JOBS = "apis/apps/v1/namespaces/default/statefulsets", "apis/batch/v1/namespaces/default/jobs"
BUDGETS, QUOTAS = "apis/policy/v1/namespaces/default/poddisruptionbudgets", "api/v1/namespaces/default/resourcequotas"
NAMESPACES = "api/v1/namespaces"
ALWAYS = [("api/v1/pods", ""), (DEPLOYMENTS, ""), (BUDGETS, ""), ("api/v1/events", "")]
SOMETIMES = [
    (PODS, "labelSelector=app=web"),
    (PODS, "fieldSelector=status.phase=Running"),
    (PODS, "fieldSelector=metadata.name=db-0"),
    (PODS, "fieldSelector=spec.nodeName="),
    (CONFIG_MAPS, "labelSelector=app!=web"),
    ("apis/apps/v1/replicasets", ""),
    ("apis/apps/v1/replicasets", "fieldSelector=status.replicas!=0"),
    ("api/v1/nodes", "fieldSelector=spec.unschedulable=false"),
    (NEWER_EVENTS, ""),
    (EVENTS, "labelSelector=app=web"),
    ("api/v1/events", "fieldSelector=involvedObject.name=db-0"),
    *((path, "") for path in (SETS, JOBS, QUOTAS, NAMESPACES)),
]


class Player:
    def __init__(self, kube, chance):
        self.kube, self.chance, self.cluster_id = kube, chance, kube.cluster.pk
        self.seqs = [self.read_seq()]

    def read_seq(self):
        return Cluster.objects.get(pk=self.cluster_id).seq

    def play(self):
        actions = {self.create: 6, self.change: 4, self.delete: 3, self.step: 4, self.kube.run: 3, self.switch: 1}
        actions |= {self.undo: 2, self.edit_past: 1, self.write_events: 4}
        self.chance.choices(list(actions), list(actions.values()))[0]()
        self.seqs.append(self.read_seq())

    def create(self):
        chance, name = self.chance, self.chance.choice("ab")
        metadata = {"name": name, "labels": {"app": chance.choice(["web", "db"])}}
        database = merge_patch(build_deployment("db"), {"kind": "StatefulSet", "spec": {"serviceName": "db"}})
        template = {"metadata": {"annotations": {"podium.dev/duration": "3s"}}}
        template["spec"] = build_pod("", restartPolicy="Never")["spec"]
        budget = {"minAvailable": 1, "selector": {"matchLabels": metadata["labels"]}}
        choices = [
            (PODS, build_pod(name, chance.choice(["100m", "900"]), metadata["labels"])),
            (DEPLOYMENTS, build_deployment("web")),
            (DEPLOYMENTS, build_deployment(name, 1)),
            (SETS, database),
            (JOBS, {"metadata": metadata, "spec": {"template": template}}),
            (BUDGETS, {"metadata": metadata, "spec": budget}),
            (QUOTAS, {"metadata": metadata, "spec": {"hard": {"pods": "5"}}}),
            (CONFIG_MAPS, {"metadata": metadata}),
            (NAMESPACES, {"metadata": metadata}),
        ]
        for path, manifest in chance.sample(choices, 2):
            assert self.kube.send("POST", path, manifest).status_code in (201, 403, 409)

    def choose(self, *paths):
        addresses = [f"{path}/{item['metadata']['name']}" for path in paths for item in self.kube.get(path)["items"]]
        return self.chance.choice(addresses or [f"{paths[0]}/absent"])

    def change(self):
        value = self.chance.choice(["web", "db"])
        paths, patch = self.chance.choice(
            [
                ((PODS, CONFIG_MAPS, NAMESPACES), {"metadata": {"labels": {"app": value}}}),
                ((DEPLOYMENTS, SETS), {"spec": {"replicas": self.chance.randrange(4)}}),
                ((DEPLOYMENTS, SETS), {"spec": {"template": {"metadata": {"annotations": {"for": value}}}}}),
                ((DEPLOYMENTS,), {"metadata": {"annotations": {"for": value}}}),
                (("api/v1/nodes",), {"spec": {"unschedulable": value == "db"}}),
            ]
        )
        assert self.kube.patch(self.choose(*paths), patch, "merge").status_code in (200, 404)

    def delete(self):
        paths = self.chance.choice([(PODS,), (DEPLOYMENTS, SETS, JOBS, BUDGETS, QUOTAS, CONFIG_MAPS)])
        assert self.kube.send("DELETE", self.choose(*paths)).status_code in (200, 404)

    def write_events(self):
        for _ in range(self.chance.randrange(1, 4)):
            labels = {"labels": {"app": self.chance.choice(["web", "db"])}}
            if (draw := self.chance.random()) < 0.5:
                response = self.kube.send("POST", NEWER_EVENTS, build_event(self.chance.choice("abcd"), **labels))
            elif draw < 0.8:
                response = self.kube.patch(self.choose(EVENTS), {"metadata": labels})
            else:
                response = self.kube.send("DELETE", self.choose(EVENTS))
            assert response.status_code in (200, 201, 404, 409), response.content

    def step(self):
        for _ in range(self.chance.randrange(1, 5)):
            take_step(self.cluster_id)

    def switch(self):
        switch_controllers(self.cluster_id, self.chance.random() < 0.6)

    def undo(self):
        if (seq := self.chance.choice(self.seqs[-8:])) < self.seqs[-1]:
            cluster_reset(self.cluster_id, seq)

    def edit_past(self):
        def add_pod():
            services.objects_apply(self.cluster_id, [build_pod(f"past-{len(self.seqs)}", labels={"app": "web"})])

        with suppress(Invalid):  # by a quota
            edit_at(self.cluster_id, self.chance.choice(self.seqs[-8:]), self.read_seq(), add_pod)


def compare_with_list(informer):
    listed, context = informer.list()[0], (informer.path, informer.query)
    assert informer.objects.keys() == listed.keys(), context
    for place, manifest in listed.items():
        cached, ignored = informer.objects[place], {"metadata": {"resourceVersion": None}}
        if manifest["kind"] == "Event":  # its times follow the wall clock
            ignored = {"metadata": dict.fromkeys(("resourceVersion", "creationTimestamp")), **dict.fromkeys(TIMES)}
            cached, manifest = (convert_event(event, "v1") for event in (cached, manifest))
        else:  # the list's own version, or that of a later derived change
            assert is_current_version(get_version(cached), get_version(manifest), 2**31), context
        assert merge_patch(cached, ignored) == merge_patch(manifest, ignored), context


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(SEEDS))
def test_a_watchers_cache_equals_a_list(kube, monkeypatch, seed):
    chance = random.Random(seed)
    monkeypatch.setattr(following, "SLICE_EVENTS", chance.choice([5, 40, 999]))
    monkeypatch.setattr(following, "_PAGE_OBJECTS", chance.choice([2, 200]))

    def play():
        player = Player(kube, chance)
        informers = [Informer(kube, *selection) for selection in ALWAYS + chance.sample(SOMETIMES, 3)]
        for _ in range(12 if SEEDS > 1 else 7):
            for _ in range(chance.randrange(1, 5)):
                player.play()
            for informer in informers:
                events = informer.watch.read()
                while events and chance.random() < 0.4:  # the connection breaks
                    informer.apply(events[: chance.randrange(len(events) + 1)])
                    informer.reconnect()
                    events = informer.watch.read()
                informer.apply(events)
                compare_with_list(informer)
        for informer in informers:
            informer.watch.close()

    run_watching(play)


def test_a_mirror_is_followed_until_it_drops_the_history_that_a_client_needs():
    feed, chance, pods = Feed(), random.Random(1), {}
    kube = KubeClient(create_user("ada", "admin"), feed.cluster)

    def play():
        informer = Informer(kube, "api/v1/pods")
        change_randomly(feed, chance, pods, 14)
        informer.apply(informer.watch.read())
        compare_with_list(informer)
        token = kube.get("api/v1/pods?limit=1")["metadata"]["continue"]
        change_randomly(feed, chance, pods, 5)
        assert prune_history(feed.pk, feed.at * 10**6)
        (event,) = informer.watch.read()
        return event["object"]["code"], kube.send("GET", f"api/v1/pods?continue={token}").status_code

    assert run_watching(play) == (410, 410)
