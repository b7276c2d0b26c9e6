"""Record the statuses that real controllers give workloads and budgets: python -m scripts.record_statuses BIN_DIR.

It plays the cases of tests/dashboard/kube/status_cases.py, and rewrites the recording that the tests compare with.
"""

import argparse
import json
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from scripts.support.processes import stop_on_sigterm
from tests.cluster.control_plane import ControlPlane
from tests.cluster.failing_plane import FailingPlane, build_node_conditions
from tests.dashboard.kube.status_cases import CASES, DEADLINE_SECONDS, NODES, RECORDING, play_case

_QUIET_SECONDS = 4 * DEADLINE_SECONDS  # longer than a deadline, and than any pause of a rollout on a busy machine


def _wait_until_quiet(step: str, read_statuses: Callable[[], object]) -> None:
    last, since = None, time.monotonic()
    while time.monotonic() < since + _QUIET_SECONDS:
        time.sleep(1)
        if (statuses := read_statuses()) != last:
            last, since = statuses, time.monotonic()


def _record_case(plane: ControlPlane, name: str) -> str:
    records = play_case(name, lambda method, path, body: plane.request(method, f"/{path}", body), _wait_until_quiet)
    return "".join(f"{json.dumps(record)}\n" for record in records)


@stop_on_sigterm()
def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binaries", type=Path)
    binaries = parser.parse_args().binaries
    with tempfile.TemporaryDirectory() as folder, FailingPlane(binaries, Path(folder)) as plane:
        plane.start_api_server()
        ControlPlane.start_controllers(plane)  # without the node controller, which a busy machine would alarm
        plane.start_scheduler()
        plane.start_kubelet()
        for name in NODES:
            metadata = {"name": name, "labels": {"kubernetes.io/hostname": name}}
            status = {"allocatable": {"pods": "110"}, "conditions": build_node_conditions()}
            plane.request("POST", "/api/v1/nodes", {"metadata": metadata, "status": status})
        plane.wait_until(lambda: plane.request("GET", "/api/v1/namespaces/default/serviceaccounts/default"))
        with ThreadPoolExecutor(len(CASES)) as pool:
            RECORDING.write_text("".join(pool.map(partial(_record_case, plane), CASES)))


if __name__ == "__main__":
    main()
