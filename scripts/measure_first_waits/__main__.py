"""Measure the first waits on a large cluster: `python -m scripts.measure_first_waits [BASELINE]`.

One process imports the cluster. A new one opens its board, forecasts a cordon, and lists pods by a label as kubectl
does. A figure is CPU seconds. The checkouts run at the same time, so that the machine's load reaches both.
"""

import argparse
import json
import os
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from statistics import median
from threading import Barrier

from scripts.measure_loop.clusters import make_cluster
from scripts.support import ROOT

_PODS_PER_NODE = 30  # 150,000 pods on 5,000 nodes, which are the limits of Kubernetes
_ROUNDS = 3  # new processes, of which the median counts
_PROBE = Path(__file__).with_name("probe.py")


def _measure_checkout(dumps: str, together: Barrier, checkout: Path) -> dict[str, float]:
    def probe(part: str, home: Path) -> dict[str, float]:
        env = {"PATH": os.environ["PATH"], "PODIUM_HOME": str(home), "PYTHONPATH": str(checkout)}
        together.wait()
        try:
            output = subprocess.check_output([sys.executable, _PROBE, part, dumps], cwd=checkout, env=env)
        except subprocess.CalledProcessError:
            together.abort()
            raise
        return dict(json.loads(output.splitlines()[-1]))

    with tempfile.TemporaryDirectory(prefix="podium-waits-") as folder:
        home = Path(folder, "imported")
        home.mkdir()
        seconds = probe("import", home)
        rounds = [probe("serve", shutil.copytree(home, Path(folder, str(number)))) for number in range(_ROUNDS)]
    return seconds | {work: median(figures[work] for figures in rounds) for work in rounds[0]}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("baseline", nargs="?", type=Path, help="another checkout")
    parser.add_argument("--nodes", type=int, default=1_500)
    options = parser.parse_args()
    checkouts = [ROOT, options.baseline.resolve()] if options.baseline else [ROOT]
    with tempfile.TemporaryDirectory(prefix="podium-dumps-") as dumps, ThreadPoolExecutor() as pool:
        for name, objects in (("small", make_cluster(12)), ("large", make_cluster(options.nodes, _PODS_PER_NODE))):
            Path(dumps, f"{name}.json").write_text(json.dumps(list(objects)))
        own, *others = pool.map(partial(_measure_checkout, dumps, Barrier(len(checkouts))), checkouts)
    for work, seconds in own.items():
        comparisons = (f"{other[work]:8.2f} s{seconds / other[work]:7.2f}" for other in others)
        print(f"{work:16}{seconds:8.2f} s", *comparisons)


if __name__ == "__main__":
    main()
