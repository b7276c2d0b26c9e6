"""Compare which writes Podium's kubectl API and `what-if apply` refuse with a real API server.

    python -m scripts.compare_writes BIN_DIR [--first 0] [--count 500]

Each write changes one random field of a valid pod, workload, Service or claim. Exits with 1 if an answer is false.
"""

import argparse
import sys
import tempfile
from collections import Counter
from pathlib import Path

from scripts.support.processes import stop_on_sigterm
from tests.cluster.random_writes import draw_write
from tests.cluster.write_check import start_doors


@stop_on_sigterm()
def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binaries", type=Path, help="directory with etcd, kube-apiserver and kubectl")
    parser.add_argument("--first", type=int, default=0, help="the first seed")
    parser.add_argument("--count", type=int, default=500)
    arguments = parser.parse_args()
    outcomes = Counter[tuple[str, str, str]]()
    with tempfile.TemporaryDirectory() as folder, start_doors(arguments.binaries, Path(folder)) as doors:
        for seed in range(arguments.first, arguments.first + arguments.count):
            old, new, change = draw_write(seed)
            answers = doors.send(old, new)
            real = answers.pop("real")
            for door, answer in answers.items():
                outcomes[door, real.verdict, answer.verdict] += 1
                if answer.verdict != real.verdict:
                    print(f"{seed} {'update' if old else 'create'} {change[:200]}")
                    print(f"    {door}: {answer.verdict}. {(answer.text or real.text)[:300]!r}", flush=True)
    for (door, real_verdict, verdict), number in sorted(outcomes.items()):
        print(f"{door:8} {verdict:9}{number:5} that Kubernetes {real_verdict}")
    return any(verdict not in (real_verdict, "unknown") for _, real_verdict, verdict in outcomes)


if __name__ == "__main__":
    sys.exit(main())
