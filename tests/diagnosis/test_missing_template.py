"""A UnitedDeployment whose template names no workload kind."""

import pytest

from tests.diagnosis.subset_cases import NODES, build_united


@pytest.mark.parametrize("template", [{}, {"deployment": {"spec": {}}}])
def test_diagnose_names_the_missing_template(answer, template):
    united = build_united() | {"status": {"observedGeneration": 1, "replicas": 0}}
    united["spec"]["template"] = template
    text = answer([*NODES, united])
    assert "has no workload template" in text
    assert "no reason" not in text
