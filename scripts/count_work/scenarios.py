"""The measured actions. Each has clusters of its own, and is first done unmeasured, which loads code and templates."""

import json
import subprocess
import sys
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import NamedTuple

from scripts.count_work.meter import Meter, Work
from scripts.count_work.viewers import open_viewers
from scripts.measure_loop.client import Board, Server
from scripts.measure_loop.clusters import make_cluster

_STEPS = 4
_FORECAST_PODS_PER_NODE = 5  # keeps the import of 1,000 nodes short


class _Scenario(NamedTuple):
    description: str
    measure: Callable[[Server, Meter, str], Work]
    is_steady: bool = False  # whether its calls are independent of the machine's speed


def _create_demos(server: Server, demo: str, name: str) -> tuple[str, str]:
    """Return the names of two new copies: one to warm up on, and one to measure."""
    names = (f"{name}-warm-up", name)
    script = (
        f"from django.core.management import call_command\nfor n in {names}: call_command('demo', n, *{demo.split()})"
    )
    server.run_command("shell", "-c", script)  # one process for both
    return names


def _measure_steps(server: Server, meter: Meter, name: str, **options: int) -> Work:
    warm_up, measured = _create_demos(server, "--tour", name)
    with open_viewers(server, meter) as viewers:
        viewers.open_board(warm_up)
        viewers.press("Step", _STEPS)
        viewers.open_board(measured, **options)
        return meter.measure(lambda: viewers.press("Step", _STEPS)).scale(1 / _STEPS)


def _measure_drain(server: Server, meter: Meter, name: str) -> Work:
    warm_up, measured = _create_demos(server, "--outage", name)
    with open_viewers(server, meter) as viewers:
        viewers.open_board(warm_up)
        viewers.select_node(0)
        viewers.press("Drain")
        viewers.open_board(measured)
        viewers.select_node(0)
        return _require_forecast(meter.measure(lambda: viewers.press("Drain")))


def _measure_run(server: Server, meter: Meter, name: str) -> Work:
    warm_up, measured = (Board(server, one) for one in _create_demos(server, "", name))
    warm_up.send("run", speed=0, until="done")
    work = meter.measure(lambda: measured.send("run", speed=0, until="done"))
    if measured.get("state.json").json()["cluster"]["wanted"] != "paused":
        raise RuntimeError("The server fell quiet before the run had ended.")
    return work


def _measure_forecast(server: Server, meter: Meter, name: str, nodes: int) -> Work:
    objects = list(make_cluster(nodes, _FORECAST_PODS_PER_NODE))
    server.run_command("import-cluster", name, file={"kind": "List", "items": objects})
    board = Board(server, name)
    board.cordon_node()
    board.get("status/wait/")
    board.cordon_node()
    return _require_forecast(meter.measure(lambda: board.get("status/wait/")))


def _require_forecast(work: Work) -> Work:
    if not any(count > 0 for one, count in work.calls.items() if one.module.startswith("scheduler.what_if.forecast")):
        raise RuntimeError("No forecast was computed during the measurement.")
    return work


def _measure_import(server: Server, meter: Meter, name: str) -> Work:
    for nodes in (10, 100):
        dump = {"apiVersion": "v1", "kind": "List", "items": list(make_cluster(nodes))}
        (server.home / f"nodes-{nodes}.json").write_text(json.dumps(dump))
    return _measure_probe(server, meter, name)


def _measure_probe(server: Server, meter: Meter, name: str) -> Work:
    command, pipe = [sys.executable, Path(__file__).with_name("probe.py"), name], subprocess.PIPE
    env = server.env | meter.env

    def wait_for_probe() -> None:
        if "waiting\n" not in probe.stdout:
            raise RuntimeError(f"The scenario {name} failed in {server.checkout}; see its error above.")

    def act() -> None:
        print(file=probe.stdin, flush=True)
        wait_for_probe()

    with subprocess.Popen(command, cwd=server.checkout, env=env, stdin=pipe, stdout=pipe, text=True) as probe:
        try:
            wait_for_probe()
            return meter.measure(act)
        finally:
            probe.kill()


SCENARIOS = {
    "step": _Scenario(f"A Step on tour, as the mean of the first {_STEPS}", _measure_steps),
    "viewers": _Scenario("The same with four viewers", partial(_measure_steps, viewers=4)),
    "slow": _Scenario("The same with one, if each HTTP answer takes 1.2 s", partial(_measure_steps, delay_ms=1200)),
    "drain": _Scenario("A drain of the first node of outage, with its forecast", _measure_drain),
    "import": _Scenario("Importing 100 nodes and 2,000 pods", _measure_import, is_steady=True),
    "save": _Scenario("Saving ten steps of tour", _measure_probe, is_steady=True),
    "fixes": _Scenario("`diagnose --fixes` of tour and demo", _measure_probe, is_steady=True),
    "run": _Scenario("Run on demo, at full speed and unwatched", _measure_run),
    "writes": _Scenario("100 model writes in one transaction", _measure_probe, is_steady=True),
    "forecast-30": _Scenario(
        "The forecast of a second cordon, at 30 nodes", partial(_measure_forecast, nodes=30), is_steady=True
    ),
    "forecast-1000": _Scenario("The same at 1,000 nodes", partial(_measure_forecast, nodes=1000), is_steady=True),
}
