"""A running watcher enforces the limit on a mirror's size."""

# ruff: noqa: F811
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from django.db import DatabaseError

from scheduler import store
from scheduler.mirror import session
from scheduler.models.mirror import Mirror
from scheduler.services.resources.mirrors import create_mirror
from tests.manifests.api_server import PODS, api  # noqa: F401
from tests.scheduler.builders import a_pod
from tests.scheduler.mirror.running import wait_until, watching


@pytest.mark.slow
def test_the_watcher_measures_the_history_and_keeps_it_within_its_limit(api, transactional_db, monkeypatch):
    monkeypatch.setattr("scheduler.mirror.session._MEASURE_SECONDS", 0)
    mirror = create_mirror("prod", "prod")
    with watching(api, mirror):
        wait_until(lambda: Mirror.objects.get().size)
        Mirror.objects.update(max_bytes=1)
        for number in range(10):
            api.put(PODS, a_pod(f"new-{number}"), "ADDED")
        wait_until(lambda: store.pruned_seq(mirror.pk))


def test_a_failed_check_of_the_limit_is_not_repeated_every_second(transactional_db, monkeypatch):
    monkeypatch.setattr(session, "limit_history", limit := Mock(side_effect=DatabaseError("disk is full")))
    source = Mock(**{"stopping.wait.side_effect": [False, False, False, True]})
    mirror = create_mirror("prod", "prod")
    session.Session._keep_pruning(
        SimpleNamespace(_mirror=mirror, _source=source, _name="prod", _is_deleted=lambda: False)
    )
    assert limit.call_count == 1
