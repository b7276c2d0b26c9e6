"""The example that reads scores from kube-scheduler's log."""

import runpy
from pathlib import Path

import pytest

LOG = """\
"Attempting to schedule pod" pod="shop/a"
"Plugin scored node for pod" pod="shop/a" plugin="Fit" node="gone" score=1
"Attempting to schedule pod" pod="shop/a"
"Plugin scored node for pod" pod="shop/a" plugin="Fit" node="n1" score=76
"Extender scored node for pod" pod="shop/a" extender="http://127.0.0.1:8477" node="n1" score=9
"Calculated node's final score for pod" pod="shop/a" node="n1" score=256
"Attempting to schedule pod" pod="shop/b"
"Successfully bound pod to node" pod="shop/b" node="n2" evaluatedNodes=2 feasibleNodes=1
"Successfully bound pod to node" pod="shop/a" node="n1" evaluatedNodes=2 feasibleNodes=2
"""


@pytest.mark.slow
def test_a_binding_has_its_last_attempts_scores_and_the_extenders_weighted(capsys):
    script = runpy.run_path(str(Path(__file__).parents[2] / "docs/examples/report_scores.py"))
    lines = [f"I1227 22:19:56.633976   23493 schedule_one.go:815] {line}" for line in LOG.splitlines(keepends=True)]
    bindings = list(script["read_bindings"]([*lines, "panic: no kubeconfig\n"]))
    assert bindings == [("shop/a", "n1", {"n1": {"Fit": "76", "Extenders": "180"}})]
    assert capsys.readouterr().out.endswith("panic: no kubeconfig\n")
