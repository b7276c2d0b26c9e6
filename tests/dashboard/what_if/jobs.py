"""Starts and finishes jobs about a cluster that has a sensitive value."""

import json

import pytest
from django.utils import timezone

from scheduler import services
from scheduler.models.mirror import Mirror
from scheduler.models.what_if import WhatIfJob, WhatIfTask
from scheduler.services.analyses import what_if
from tests.scheduler.what_if_tasks import run_waiting_tasks
from tests.what_if.manifests import deployment, running, zoned_nodes

DRAIN = {"kind": "drain", "nodes": ["a1"], "seeds": 1}


def build_web(**value):
    manifest = deployment("web", 2)
    manifest["spec"]["template"]["spec"]["containers"][0]["env"] = [{"name": "TOKEN", **value}]
    return manifest


RELEASE = {"kind": "apply", "manifest": json.dumps(build_web(value="canary")), "seeds": 2}


@pytest.fixture
def cluster():
    return services.cluster_create("shop", [*zoned_nodes(), *running(build_web(), "a1", "b1")])


@pytest.fixture
def mirror(cluster):
    Mirror.objects.create(cluster=cluster, synced=timezone.now())
    return cluster


def start(cluster, question=DRAIN, user=None):
    return what_if.start_job(cluster, what_if.parse_question(question), user)


def finish(job):
    run_waiting_tasks(job.pk)
    return WhatIfJob.objects.get(pk=job.pk)


def dump_jobs():
    return str([*WhatIfJob.objects.values(), *WhatIfTask.objects.values()])
