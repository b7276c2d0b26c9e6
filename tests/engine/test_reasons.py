"""Decoding the messages that Podium stores and that clusters report."""

import pytest

from scheduler.engine.framework.reasons import ReasonCode, decode_fit_error, decode_reason
from scheduler.engine.runtime.diagnosis import event_note, fit_error
from tests.engine.builders import a_cycle, a_node, a_pod

PREEMPTION = "preemption: 0/3 nodes are available: 3 Preemption is not helpful for scheduling."


@pytest.mark.parametrize(
    ("message", "code", "summary"),
    [
        ("node(s) had untolerated taint {a.io/b: }", "UNTOLERATED_TAINT", "untolerated taint {a.io/b: }"),
        ("node(s) had untolerated taint(s)", "UNTOLERATED_TAINT", "untolerated taint(s)"),
        ("node(s) had volume node affinity conflict", "VOLUME_NODE_AFFINITY", "volume node affinity conflict"),
        ("node(s) were unschedulable", "NODE_UNSCHEDULABLE", "cordoned"),
        ("node(s) didn't satisfy plugin(s) [A B]", "EXCLUDED_BY_PRE_FILTER", "excluded by A B"),
        ("node(s) were too loud, or too hot", "OTHER", "too loud, or too hot"),
    ],
)
@pytest.mark.parametrize("appended", ["", "no new claims to deallocate, ", "still not schedulable, "])
def test_fit_errors_of_each_version_are_decoded(message, code, summary, appended):
    error = decode_fit_error(f"0/3 nodes are available: 1 Insufficient a.io/gpu, 2 {message}. {appended}{PREEMPTION}")
    (first, one), (second, two) = error.reasons
    assert (error.node_count, one, two, first.params) == (3, 1, 2, {"resource": "a.io/gpu"})
    assert (second.code.name, second.summary, second.message) == (code, summary, message)
    assert error.post_filter == appended.rstrip(", ")
    assert [(reason.code, nodes) for reason, nodes in error.preemption.reasons] == [
        (ReasonCode.PREEMPTION_NOT_HELPFUL, 3)
    ]


@pytest.mark.parametrize("ending", ["", " not found", f" {PREEMPTION}"])
def test_pre_filter_message_applies_to_the_pod(ending):
    error = decode_fit_error(f'0/3 nodes are available: persistentvolumeclaim "a.b" not found.{ending}')
    assert (error.reasons, error.pod_reason.code, error.pod_reason.params) == (
        (),
        ReasonCode.CLAIM_NOT_FOUND,
        {"claim": "a.b"},
    )


def test_truncated_event_keeps_only_complete_reasons():
    reasons = {f"Insufficient example.com/device-{number:03}": 1 for number in range(60)}
    error = decode_fit_error(event_note(fit_error(60, reasons)))
    assert error.truncated
    assert [reason.message for reason, _ in error.reasons] == list(reasons)[:25]


@pytest.mark.parametrize("text", ["binding rejected", "0/x nodes are available: 1 a", "0/" + "9" * 5000], ids=len)
def test_other_text_is_kept(text):
    error = decode_fit_error(text)
    assert (error.node_count, error.pod_reason.code, error.detail) == (None, ReasonCode.OTHER, text)


def test_another_plugin_does_not_get_an_in_tree_code():
    assert decode_reason("Insufficient quiet", "QuietNodes").code is ReasonCode.OTHER


def test_decision_status_and_message_decode_alike():
    tainted = a_node("t", taints=[{"key": "k", "value": "v", "effect": "NoSchedule"}])
    cycle = a_cycle(a_pod(requests={"cpu": "9"}), a_node(), tainted)
    decision = cycle.run()
    reasons = dict(decode_fit_error(decision.message).reasons)
    assert reasons == {one.decode_reason(): one.count for one in decision.refusals}
    assert set(reasons) == {one for status in cycle.trace.first_failures.values() for one in status.decode_reasons()}
    assert [reason.label for reason in reasons] == ["cpu", "taint"]
