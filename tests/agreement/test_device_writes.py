"""Writes of CSI and device objects. Each verdict is that of a real API server of 1.34.3."""

from contextlib import nullcontext
from copy import deepcopy
from functools import reduce
from operator import getitem

import pytest

from scheduler.engine.errors import Invalid
from scheduler.engine.simulation.simulation import Simulation
from scheduler.manifests.editing.writes import Verb, write_manifests
from tests.agreement.spoiling import BASE, VALID
from tests.what_if.asking import ask
from tests.what_if.manifests import node

REQUEST = ("spec", "devices", "requests", 0)


@pytest.mark.parametrize(
    ("kind", "path", "value", "exists", "words"),
    [
        ("CSIDriver", ("spec", "volumeLifecycleModes", 0), "a/b/c", False, "Unsupported value"),
        ("CSINode", ("spec", "drivers", 0, "name"), "", False, "Required value"),
        ("CSINode", ("spec", "drivers", 0, "nodeID"), "other", True, "spec.drivers: field is immutable"),
        ("CSIStorageCapacity", ("capacity",), "-1", True, "greater than or equal to 0"),
        ("ResourceSlice", ("spec", "driver"), "other", True, "spec.driver: field is immutable"),
        ("ResourceSlice", ("spec", "devices", 0, "name"), "a/b/c", True, "RFC 1123 label"),
        ("ResourceClaim", (*REQUEST, "exactly", "allocationMode"), "-a", False, "Unsupported value"),
        ("ResourceClaim", (*REQUEST, "name"), "other", True, "spec: field is immutable"),
        ("StorageClass", ("allowedTopologies",), VALID["StorageClass"]["allowedTopologies"] * 2, False, "Duplicate"),
    ],
)
def test_a_write_is_refused(kind, path, value, exists, words):
    state, _ = Simulation.create("lab", 1, 0, {}, {})
    spoiled = deepcopy(VALID[kind])
    reduce(getitem, path[:-1], spoiled)[path[-1]] = value
    with state.use_manifests(lambda key: None):
        write_manifests(state, [*BASE, *[VALID[kind]] * exists], Verb.CREATE)
        with pytest.raises(Invalid, match=words):
            write_manifests(state, [spoiled], Verb.REPLACE)


def build_admin_request(kind):
    spec = {"devices": {"requests": [{"name": "r", "exactly": {"deviceClassName": "gpu", "adminAccess": True}}]}}
    metadata = {"name": "monitor", "namespace": "team"}
    body = spec if kind == "ResourceClaim" else {"spec": spec}
    return {"apiVersion": "resource.k8s.io/v1", "kind": kind, "metadata": metadata, "spec": body}


@pytest.mark.parametrize("kind", ["ResourceClaim", "ResourceClaimTemplate"])
@pytest.mark.parametrize("label", ["", "True", "true"])
def test_admin_access_needs_the_label_of_the_namespace(kind, label):
    labels = {"resource.kubernetes.io/admin-access": label} if label else {}
    home = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "team", "labels": labels}}
    is_allowed = label == "true"
    assert ask([node("a"), home], "apply", [build_admin_request(kind)]).verdict == ("ok" if is_allowed else "fails")
    state, _ = Simulation.create("lab", 1, 0, {}, {})
    with state.use_manifests(lambda key: None):
        write_manifests(state, [home], Verb.CREATE)
        with nullcontext() if is_allowed else pytest.raises(Invalid, match="adminAccess: Forbidden"):
            write_manifests(state, [build_admin_request(kind)], Verb.CREATE)


def test_admin_access_is_unknown_in_a_namespace_that_a_dump_omits():
    real = node("a")
    real["metadata"] |= {"uid": "0a1b2c3d-0000-4000-8000-000000000000", "creationTimestamp": "2026-01-01T00:00:00Z"}
    result = ask([real], "apply", [build_admin_request("ResourceClaim")])
    assert result.verdict == "unknown"
    assert any("adminAccess" in text for text in result.unknowns)
