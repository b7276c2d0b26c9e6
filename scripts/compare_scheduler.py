"""Compare Podium with a real kube-scheduler on seeded random clusters: verdict, message, scores and victims.

    python -m scripts.compare_scheduler BIN_DIR [--probes 500] [--seed 1] [--keep DIR] [--gates | --selectors]

BIN_DIR holds etcd, kubectl and the Kubernetes servers. `--keep` saves each difference as a conformance vector.
`--gates` switches on device taints, partitions, shared capacity, binding conditions and the storage score, and probes
those; it needs 1.34. The binaries of 1.16 and 1.17 get probes of their own, with Policies.
`--selectors` sends the CEL expressions of tests/engine/device_selectors.py instead.
"""

import argparse
import gzip
import json
import sys
import tempfile
from collections import Counter
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from scheduler.engine.versions import get_behavior, normalize_version
from scripts.support.processes import stop_on_sigterm
from tests.cluster.classic_differential import API_FLAGS, compare_classic_probes
from tests.cluster.control_plane import ControlPlane
from tests.cluster.differential import GATED_API_FLAGS, compare_gated_probes, compare_probes, compare_selectors
from tests.engine.device_selectors import SELECTORS


def run_probes(plane: ControlPlane, options: argparse.Namespace) -> Iterable[tuple[dict[str, Any], str]]:
    """Start the API server, and return each probe's vector with its difference, or with ""."""
    version = normalize_version(plane.shell("kube-scheduler --version").split()[-1])
    results: Iterable[tuple[dict[str, Any], str]]
    if get_behavior(version).is_classic:
        plane.start_api_server(*API_FLAGS)
        results = compare_classic_probes(plane, version, options.probes, options.seed)
        return results
    plane.start_api_server(*(GATED_API_FLAGS if options.gates or options.selectors else ()))
    compare = compare_gated_probes if options.gates else compare_probes
    results = compare_selectors(plane, SELECTORS) if options.selectors else compare(plane, options.probes, options.seed)
    return results


@stop_on_sigterm()
def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binaries", type=Path)
    parser.add_argument("--probes", type=int, default=500)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--keep", type=Path)
    parser.add_argument("--port", type=int, default=0, help="the first of three ports; by default, any free ones")
    modes = parser.add_mutually_exclusive_group()
    modes.add_argument("--gates", action="store_true")
    modes.add_argument("--selectors", action="store_true")
    options = parser.parse_args()
    counts = Counter[str]()
    with (
        tempfile.TemporaryDirectory() as directory,
        ControlPlane(options.binaries, Path(directory), options.port) as plane,
    ):
        for vector, difference in run_probes(plane, options):
            counts["different" if difference else "equal"] += 1
            counts[
                "preempting" if "victims" in vector else "scheduled" if vector["expected"].get("best") else "pending"
            ] += 1
            counts["with claims"] += "resourceClaims" in vector["objects"][-1]["spec"]
            counts["with volumes"] += "volumes" in vector["objects"][-1]["spec"]
            if difference:
                print(f"{vector['pod']}: {difference}", flush=True)
            if difference and options.keep:
                file = options.keep / vector["version"] / f"{vector['pod'].partition('/')[2]}.json.gz"
                file.parent.mkdir(parents=True, exist_ok=True)
                file.write_bytes(gzip.compress(json.dumps(vector).encode(), mtime=0))
            if (counts["equal"] + counts["different"]) % 100 == 0:
                print(vector["version"], dict(counts), file=sys.stderr)
    print(dict(counts))
    return bool(counts["different"])


if __name__ == "__main__":
    sys.exit(main())
