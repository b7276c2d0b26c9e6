"""Record generated runs on real control planes: python -m scripts.record_runs BIN_DIR FILE.

Seeds are taken in order until --count runs are kept. Each is played three times, and is set aside if a pod had several
best nodes or the outcomes disagree. A playing that the machine delayed is repeated. Podium is not run: compare the
file with scripts.compare_runs. An existing file is continued.
"""

import argparse
import itertools
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor, as_completed
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from scripts.support.processes import stop_on_sigterm
from tests.cluster.control_plane import ControlPlane
from tests.cluster.run_recorder import LateError, Recorder
from tests.runs.facts import find_reason_to_set_aside
from tests.runs.generator import generate_run
from tests.runs.recordings import read_runs, write_runs

_FRACTIONS = (0.1, 0.8, 0.45)  # backoff ends on a whole second, so each playing starts at another fraction of one
_MAX_TRIES = 20


class _Collection:
    """Gives out seeds to the threads, and saves their runs."""

    def __init__(self, path: Path, first_seed: int, count: int) -> None:
        self.path = path
        self.runs = read_runs(path) if path.exists() else []
        recorded = {int(run["name"]) for run in self.runs}
        self.seeds = (seed for seed in itertools.count(first_seed) if seed not in recorded)
        self.missing = count - sum(not find_reason_to_set_aside(run["playings"]) for run in self.runs)
        self.lock = threading.Lock()

    def take_seed(self) -> int | None:
        with self.lock:
            if self.missing <= 0:
                return None
            self.missing -= 1
            return next(self.seeds)

    def add_run(self, run: dict[str, Any]) -> None:
        reason = find_reason_to_set_aside(run["playings"])
        with self.lock:
            self.missing += bool(reason)
            self.runs.append(run)
            write_runs(self.path, sorted(self.runs, key=lambda run: int(run["name"])))
            print(f"{run['name']}: {reason or 'kept'}", flush=True)


def _play_on_time(recorder: Recorder, run: dict[str, Any], fraction: float) -> dict[str, Any]:
    for _ in range(_MAX_TRIES):
        try:
            return recorder.record(run, fraction)
        except LateError as error:
            print(f"{run['name']}: {error}, repeating", flush=True)
    raise SystemExit("The machine is too busy. Continue with fewer --planes.")


def _record_runs(recorder: Recorder, collection: _Collection) -> None:
    version = recorder.plane.request("GET", "/version")["gitVersion"].removeprefix("v").partition("-")[0]
    for seed in iter(collection.take_seed, None):
        run = {"name": str(seed), "version": version, **generate_run(seed), "playings": []}
        for fraction in _FRACTIONS:
            run["playings"].append(_play_on_time(recorder, run, fraction))
            if find_reason_to_set_aside(run["playings"]):
                break
        collection.add_run(run)


@stop_on_sigterm()
def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binaries", type=Path, help="directory with etcd and the server binaries")
    parser.add_argument("file", type=Path, help="where to save the runs, such as runs.jsonl.xz")
    parser.add_argument("--seed", type=int, default=1, help="the first seed")
    parser.add_argument("--count", type=int, default=60)
    parser.add_argument("--planes", type=int, default=6, help="how many control planes play at once")
    arguments = parser.parse_args()
    collection = _Collection(arguments.file, arguments.seed, arguments.count)
    # The control planes stop first, which ends the threads after an interrupt.
    with ThreadPoolExecutor(arguments.planes) as pool, ExitStack() as stack:
        recorders = []
        for _ in range(min(arguments.planes, collection.missing)):
            directory = Path(stack.enter_context(tempfile.TemporaryDirectory()))
            plane = stack.enter_context(ControlPlane(arguments.binaries.absolute(), directory))
            plane.start_api_server()
            recorders.append(Recorder(plane))
        for job in as_completed([pool.submit(_record_runs, recorder, collection) for recorder in recorders]):
            job.result()


if __name__ == "__main__":
    main()
