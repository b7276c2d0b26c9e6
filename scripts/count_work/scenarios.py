"""The measured actions. Each has clusters of its own, and is first done unmeasured, which loads code and templates."""

import itertools
import json
import re
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from functools import partial, reduce
from pathlib import Path
from typing import NamedTuple

from scripts.count_work.meter import Meter, Work
from scripts.count_work.viewers import open_viewers
from scripts.make_big_dump import objects as make_dump
from scripts.measure_everyday.actions import EverydayBoard, play_loop
from scripts.measure_everyday.clusters import CLUSTERS
from scripts.measure_everyday.outages import OutageBoard
from scripts.measure_loop.client import measure_action
from scripts.measure_loop.clusters import make_cluster, make_empty_cluster
from scripts.support.client import Board
from scripts.support.processes import wait_until
from scripts.support.server import Server

_STEPS = 4
_RUNS = 6  # one is so short that a burst of idle work changes it by 5%
_SCALES, _SCALE_BY = 3, 3
_OUTAGE_SEED = 11
# Runs `podium`, and keeps the process until its memory has been read.
_COMMAND = """
import runpy
try:
    runpy.run_module("config.cli", run_name="__main__")
except SystemExit as error:
    if error.code:
        raise
input("\\nwaiting\\n")
"""
_FORECAST_PODS_PER_NODE = 5  # keeps the import of 1,000 nodes short


class _Scenario(NamedTuple):
    description: str
    measure: Callable[[Server, Meter, str], Work]
    is_steady: bool = False  # whether its calls are independent of the machine's speed


def _create_demos(server: Server, demo: str, name: str, count: int = 1) -> list[str]:
    """Return the names of new copies: one to warm up on, and `count` to measure."""
    names = [f"{name}-{number}" for number in range(1 + count)]
    script = (
        f"from django.core.management import call_command\nfor n in {names}: call_command('demo', n, *{demo.split()})"
    )
    server.run_command("shell", "-c", script)  # one process for all
    return names


def _measure_steps(server: Server, meter: Meter, name: str, **options: int) -> Work:
    warm_up, measured = _create_demos(server, "--tour", name)
    with open_viewers(server, meter) as viewers:
        viewers.open_board(warm_up)
        viewers.press("Step", _STEPS)
        viewers.open_board(measured, **options)
        return meter.measure(lambda: viewers.press("Step", _STEPS)).scale(1 / _STEPS)


def _measure_large_steps(server: Server, meter: Meter, name: str) -> Work:
    server.run_command("import-cluster", name, file=list(make_cluster(100)))
    with open_viewers(server, meter) as viewers:
        viewers.open_board(name)
        viewers.press("Step")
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


def _measure_scale(server: Server, meter: Meter, name: str) -> Work:
    server.run_command("demo", name, "--lab")
    kubeconfig, log = server.home / "kubeconfig", server.home / "watch.log"
    kubeconfig.write_text(server.run_command("kubeconfig", name))
    kubectl = ["kubectl", f"--kubeconfig={kubeconfig}", f"--cache-dir={server.home}/kubectl"]
    sizes = itertools.count(_SCALE_BY, _SCALE_BY)

    def add_replicas(command: str = "scale deployment web") -> None:
        size = next(sizes)
        arguments = [*kubectl, *command.split(), f"--replicas={size}"]
        subprocess.run(arguments, env=server.env, check=True, stdout=subprocess.DEVNULL)
        wait_until(lambda: len(set(re.findall(r"(web-\S+) +1/1 +Running", log.read_text()))) == size)
        viewers.wait_for_quiet()

    with open_viewers(server, meter) as viewers, log.open("w") as output, ExitStack() as stack:
        watch = subprocess.Popen([*kubectl, "get", "pods", "-w"], env=server.env, stdout=output)
        stack.callback(stack.enter_context(watch).kill)
        viewers.open_board(name)
        add_replicas("create deployment web --image=nginx")
        add_replicas()
        return meter.measure(lambda: [add_replicas() for _ in range(_SCALES)]).scale(1 / _SCALES)


def _measure_nodes(server: Server, meter: Meter, name: str) -> Work:
    """Only the web process's calls count. It has no idle work here, while that of the others would blur the figure."""
    server.run_command("import-cluster", name, file=list(make_cluster(1000)))
    board = Board(server, name)

    def visit() -> Work:
        board.send("next")
        meter.wait_for_quiet()
        before = meter.read()
        board.get("nodes/")
        return meter.read().subtract(before).select_calls("web")

    _, *visits = (visit() for _ in range(1 + _STEPS))
    return reduce(Work.add, reversed(visits)).scale(1 / _STEPS)


def _measure_explain(server: Server, _: Meter, name: str) -> Work:
    dump, folder = server.home / "small.json", server.home / name
    dump.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": list(make_dump(5, 10, 1))}))
    folder.mkdir()
    meter, arguments = Meter(folder), ("-c", _COMMAND, "explain", "-f", str(dump))
    with _start_probe(server, {}, *arguments):
        pass  # it has compiled its modules
    with _start_probe(server, meter.env, *arguments):
        return meter.read()


def _measure_large_save(server: Server, meter: Meter, name: str) -> Work:
    (server.home / "empty-nodes.json").write_text(json.dumps(make_empty_cluster(60, 30)))
    return _measure_probe(server, meter, name)


def _measure_run(server: Server, meter: Meter, name: str) -> Work:
    def run(board: Board) -> None:
        board.send("run", speed=0, until="done")
        meter.wait_for_quiet()

    warm_up, *boards = (Board(server, one) for one in _create_demos(server, "", name, _RUNS))
    run(warm_up)
    work = meter.measure(lambda: list(map(run, boards)))
    if any(board.get("frame.json").json()["frame"]["cluster"]["wanted"] != "paused" for board in boards):
        raise RuntimeError("The server fell quiet before the run had ended.")
    return work.scale(1 / _RUNS)


def _measure_forecast(server: Server, meter: Meter, name: str, nodes: int) -> Work:
    objects = list(make_cluster(nodes, _FORECAST_PODS_PER_NODE))
    server.run_command("import-cluster", name, file={"kind": "List", "items": objects})
    board = Board(server, name)
    board.send("cordon", node="node-0011")
    board.get("late-frame.json", page="quiet")
    board.send("cordon", node="node-0012")
    return _require_forecast(meter.measure(lambda: board.get("late-frame.json", page="quiet")))


def _measure_loop(server: Server, meter: Meter, name: str) -> Work:
    with ExitStack() as stack:
        board = EverydayBoard(server, name, stack, CLUSTERS["busy-1000"](1))
        server.calibrate()
        play = partial(play_loop, partial(measure_action, [board]))
        play()
        board.samples.clear()
        work = meter.measure(play)
    return replace(work, sent_bytes=sum(size for samples in board.samples.values() for _, size in samples))


def _measure_outage(server: Server, meter: Meter, name: str, nodes: int = 0, *, is_run: bool = False) -> Work:
    """Measure the loss of a zone, or else the Run that follows it."""
    with ExitStack() as stack:
        board = OutageBoard(server, f"measured-{name}", stack, nodes, _OUTAGE_SEED)
        board.warm_up()
        if not is_run:
            return _require_forecast(meter.measure(board.lose_zone))
        board.lose_zone()
        return meter.measure(board.run)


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
    with _start_probe(server, meter.env, str(Path(__file__).with_name("probe.py")), name) as resume:
        return meter.measure(resume)


@contextmanager
def _start_probe(server: Server, env: dict[str, str], *arguments: str) -> Iterator[Callable[[], None]]:
    """Run Python until it prints "waiting". Yield a function that lets it run until it does so again."""
    command, pipe, env = [sys.executable, *arguments], subprocess.PIPE, server.env | env

    def wait_for_probe() -> None:
        if "waiting\n" not in probe.stdout:
            raise RuntimeError(f"The scenario failed in {server.checkout}; see its error above.")

    def resume() -> None:
        print(file=probe.stdin, flush=True)
        wait_for_probe()

    with subprocess.Popen(command, cwd=server.checkout, env=env, stdin=pipe, stdout=pipe, text=True) as probe:
        try:
            wait_for_probe()
            yield resume
        finally:
            probe.kill()


SCENARIOS = {
    "step": _Scenario(f"A Step on tour, as the mean of the first {_STEPS}", _measure_steps),
    "viewers": _Scenario("The same with four viewers", partial(_measure_steps, viewers=4)),
    "slow": _Scenario("The same with one, if each HTTP answer takes 1.2 s", partial(_measure_steps, delay_ms=1200)),
    "step-100": _Scenario("A Step to a cycle on 100 nodes", _measure_large_steps),
    "drain": _Scenario("A drain of the first node of outage, with its forecast", _measure_drain),
    "scale": _Scenario("`kubectl scale` by 3 on lab, with a watch and a board. Needs kubectl", _measure_scale),
    "nodes": _Scenario("The page Nodes after a Step, at 1,000 nodes", _measure_nodes, is_steady=True),
    "explain": _Scenario(
        "`explain` of 5 nodes and 10 pods, from the start of Python", _measure_explain, is_steady=True
    ),
    "import": _Scenario("Importing 100 nodes and 2,000 pods", _measure_import, is_steady=True),
    "save": _Scenario("Saving ten steps of tour", _measure_probe, is_steady=True),
    "save-60": _Scenario("Saving 30 steps on 60 nodes", _measure_large_save, is_steady=True),
    "frames-100": _Scenario("The frames of 24 steps of a Job, after 100", _measure_probe, is_steady=True),
    "frames-10000": _Scenario("The same after 10,000 steps", _measure_probe, is_steady=True),
    "fixes": _Scenario("`diagnose --fixes` of tour and demo", _measure_probe, is_steady=True),
    "run": _Scenario(f"Run on demo, at full speed and unwatched, as the mean of {_RUNS}", _measure_run),
    "writes": _Scenario("100 model writes in one transaction", _measure_probe, is_steady=True),
    "forecast-30": _Scenario(
        "The forecast of a second cordon, at 30 nodes", partial(_measure_forecast, nodes=30), is_steady=True
    ),
    "forecast-1000": _Scenario("The same at 1,000 nodes", partial(_measure_forecast, nodes=1000), is_steady=True),
    "outage": _Scenario("Losing a zone of outage, with the forecast and its causes", _measure_outage, is_steady=True),
    "outage-100": _Scenario("The same at 100 busy nodes", partial(_measure_outage, nodes=100), is_steady=True),
    "outage-300": _Scenario("The same at 300", partial(_measure_outage, nodes=300), is_steady=True),
    "outage-run": _Scenario("Run after outage has lost a zone, with a board", partial(_measure_outage, is_run=True)),
    "outage-100-run": _Scenario("The same at 100 busy nodes", partial(_measure_outage, nodes=100, is_run=True)),
    "loop": _Scenario("The everyday loop of measure_everyday, at 1,000 busy nodes", _measure_loop, is_steady=True),
}
