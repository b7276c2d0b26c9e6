"""Tests against a real control plane; `make test-cluster` runs them."""

import os
from pathlib import Path

import pytest

from tests.cluster.control_plane import ControlPlane

PROGRAMS = ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubectl")
FIRST = [
    "test_fixes",
    "test_kubectl",
    "test_mirror",
    "test_what_if",
    "test_differential",
    "test_workloads",
    "test_live_import",
]


def pytest_collection_modifyitems(items):
    """Start with the files that have few, long tests. xdist would give them out last, and several to one process."""
    items.sort(key=lambda item: FIRST.index(item.path.stem) if item.path.stem in FIRST else len(FIRST))


@pytest.fixture(autouse=True, scope="session")
def rare_go_collections():
    """With rare garbage collections, an API server starts in a quarter less CPU time. Benchmarks keep the default."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("GOGC", "800")
        yield


@pytest.fixture(scope="session")
def binaries():
    binaries = Path(os.environ.get("PODIUM_KUBE_BIN", "")).absolute()
    if missing := [name for name in PROGRAMS if not (binaries / name).is_file()]:
        pytest.fail(f"PODIUM_KUBE_BIN must name a directory with {', '.join(missing)}.", pytrace=False)
    return binaries


@pytest.fixture(scope="module")
def control_plane(binaries, tmp_path_factory):
    """etcd and the API server, empty for each test file."""
    with ControlPlane(binaries, tmp_path_factory.mktemp("control-plane")) as plane:
        plane.start_api_server()
        yield plane


@pytest.fixture(scope="session")
def shared_plane(binaries, tmp_path_factory):
    """One API server for the files that only read, send dry runs, or write in namespaces of their own."""
    with ControlPlane(binaries, tmp_path_factory.mktemp("shared-plane")) as plane:
        plane.start_api_server()
        yield plane


@pytest.fixture(scope="module")
def running_cluster(control_plane):
    """`control_plane` with the scheduler, the controller manager and a fake kubelet."""
    control_plane.start_controllers()
    control_plane.start_scheduler()
    control_plane.start_kubelet()
    return control_plane
