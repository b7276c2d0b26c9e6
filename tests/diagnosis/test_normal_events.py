"""A Normal Event that was stored without an import's selection is no sign of a fault."""

import pytest

from scheduler import store
from scheduler.engine.commands import AddObject
from scheduler.selectors.problems import diagnose_pods
from scheduler.services.writing.commit import execute
from tests.diagnosis.objects import assigned, event
from tests.scheduler.builders import a_cluster


def diagnose_with(*events):
    cluster = a_cluster(nodes=1, pods=0, bound=0, name=f"with-{len(events)}")
    (node,) = cluster.node_set.all()
    pod = assigned(phase="Pending", ready=False, nodeName=node.name)
    execute(cluster.pk, AddObject("Pod", pod), *(AddObject("Event", stored) for stored in events))
    state = store.state_at(cluster.pk)
    diagnosis = diagnose_pods(state, [state.pods["default/web"]])["default/web"]
    return diagnosis.reason, diagnosis.cause.code, diagnosis.cause.text


@pytest.mark.parametrize("reason", ["Scheduled", "Chosen"])
def test_a_normal_event_changes_no_diagnosis(db, reason):
    assert diagnose_with(event(assigned(), reason, "Assigned", severity="Normal")) == diagnose_with()


def test_a_warning_with_an_unknown_reason_is_a_cause(db):
    assert diagnose_with(event(assigned(), "Chosen", "Assigned"))[:2] == ("Not started: Chosen", "warning")
