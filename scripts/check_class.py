"""Let a class do the guide to one's own scheduler, all at once on one server: `python -m scripts.check_class`.

Each student has a handed-out copy, a real kube-scheduler and a `kubectl get pods -w`. Both programs must be on PATH.
Fails unless every scheduler binds all its pods, every watch shows them running, and no watch is refused.
"""

import argparse
import re
import shutil
import subprocess
import sys
import time
from contextlib import ExitStack
from pathlib import Path

if not __package__:  # run by its path
    sys.path[0] = str(Path(__file__).resolve().parents[1])

from scripts.measure_own_scheduler import run_kube_scheduler
from scripts.support import ROOT
from scripts.support.processes import wait_until
from scripts.support.server import Server, run_server

_EXAMPLES = ROOT / "docs/examples"
_REPLICAS = 6  # of web.yaml


def _build_command(home: Path, *arguments: str) -> list[str]:
    options = f"--kubeconfig={home}/scheduler.json", f"--context=podium-lab-{home.name}", f"--cache-dir={home}/cache"
    return ["kubectl", *options, *arguments]


def _connect_student(stack: ExitStack, server: Server, home: Path, scheduler: str) -> None:
    home.mkdir()
    kubeconfig = server.run_command("kubeconfig", f"lab-{home.name}", "--user", home.name, "--scheduler")
    (home / "scheduler.json").write_text(kubeconfig)
    stack.enter_context(run_kube_scheduler(scheduler, _EXAMPLES / "kube-scheduler.yaml", home))
    with (home / "pods.log").open("w") as output:
        watch = subprocess.Popen(_build_command(home, "get", "pods", "-w"), env=server.env, stdout=output)
    stack.callback(stack.enter_context(watch).kill)


def _is_done(home: Path) -> bool:
    bindings = (home / "kube-scheduler.log").read_text().count("Successfully bound pod")
    running = set(re.findall(r"(web-\S+) +1/1 +Running", (home / "pods.log").read_text()))
    return bindings == len(running) == _REPLICAS


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--students", type=int, default=10, help="(default: %(default)s)")
    names = [f"student{number}" for number in range(parser.parse_args().students)]
    if not (scheduler := shutil.which("kube-scheduler")) or not shutil.which("kubectl"):
        parser.error("kube-scheduler and kubectl must be on PATH")
    with run_server(ROOT) as server, ExitStack() as stack:
        server.run_command("hand_out", "lab", "--group", "class", "--add", *names)
        homes = [server.home / name for name in names]
        server.calibrate()
        for home in homes:
            _connect_student(stack, server, home, scheduler)
        idle_rate = min(server.measure_rate(6) for _ in range(3))  # at first, the last scheduler is still listing
        print(f"Idle schedulers and watches take {idle_rate:.0%} of a core", flush=True)
        before, began = server.read_cpu(), time.monotonic()
        for home in homes:
            command = _build_command(home, "apply", "-f", str(_EXAMPLES / "web.yaml"))
            subprocess.run(command, env=server.env, check=True, stdout=subprocess.DEVNULL)
        wait_until(lambda: all(map(_is_done, homes)), 0.5)
        cost = f"{time.monotonic() - began:.0f} s and {server.read_cpu() - before:.0f} CPU s"
        refusals = (server.home / "up.log").read_text().count("Too Many Requests")
    print(
        f"{len(names)} schedulers bound all {len(names) * _REPLICAS} pods in {cost}; {refusals} requests were refused"
    )
    return int(refusals > 0)


if __name__ == "__main__":
    sys.exit(main())
