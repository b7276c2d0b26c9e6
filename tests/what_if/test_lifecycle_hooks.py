"""An OpenKruise lifecycle hook makes an answer unknown only if a pod would wait for it."""

import pytest

from scheduler.engine.settings import Settings
from scheduler.engine.simulation.batch import load_simulation
from scheduler.engine.simulation.driver import Driver
from scheduler.what_if.analysis import Analysis
from scheduler.what_if.question import Question
from tests.what_if.asking import read
from tests.what_if.lifecycle_hooks import ABSENT, FINALIZER, IN_PLACE, PRESENT, RECREATE, build_set
from tests.what_if.manifests import zoned_nodes


@pytest.mark.sweep
@pytest.mark.parametrize("kind", ["CloneSet", "StatefulSet", "cloneSetTemplate", "advancedStatefulSetTemplate"])
@pytest.mark.parametrize(
    ("hook", "handlers", "change", "holds"),
    [
        ("preDelete", PRESENT, RECREATE, True),
        ("preDelete", FINALIZER, {"replicas": 1}, True),
        ("preDelete", ABSENT, RECREATE, False),
        ("preDelete", PRESENT, IN_PLACE, False),
        ("preDelete", PRESENT, {"replicas": 3}, False),
        ("inPlaceUpdate", PRESENT, IN_PLACE, True),
        ("inPlaceUpdate", ABSENT, IN_PLACE, True),
        ("inPlaceUpdate", {"markPodNotReady": True}, IN_PLACE, False),
        ("inPlaceUpdate", PRESENT, RECREATE, False),
        ("preNormal", ABSENT | FINALIZER, RECREATE, True),
        ("preNormal", PRESENT | FINALIZER, RECREATE, False),
        ("preNormal", ABSENT, IN_PLACE, False),
    ],
)
def test_a_hook_counts_only_if_a_pod_waits_for_it(kind, hook, handlers, change, holds):
    lifecycle = {hook: handlers}
    state = load_simulation([*zoned_nodes(), build_set(kind, lifecycle)], {}, settings=Settings(controllers=True))
    Driver(state, wait=lambda state: state.work.next_us()).run_until()
    question = Question("apply", read([build_set(kind, lifecycle, **change)]), seeds=1)
    result = Analysis(state, question, suggests_fixes=False).answer()
    named = [hook in caveat.text for caveat in result.caveats if caveat.code == "lifecycle-hook"]
    assert (result.verdict, named) == (("unknown", [True]) if holds else ("ok", [])), result.summary
