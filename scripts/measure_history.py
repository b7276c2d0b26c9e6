"""Measure how the board's actions grow with the number of edits: `python -m scripts.measure_history`.

The lab has 12 nodes and six Deployments. Each edit scales one from 10 to 30 replicas or back, and is followed by Run.
A figure is the median CPU time of an action's request and of the frames and the result that the board then fetches,
all in this process. Exits with status 1 if a floor is missed.
"""

import random
import sys
import time
from collections import defaultdict
from collections.abc import Callable
from functools import partial
from statistics import median
from typing import Any

lazy from django.contrib.auth import get_user_model
lazy from django.core.management import call_command
lazy from django.test import Client

from scripts.measure_loop.clusters import build_deployment, build_node
from scripts.support.temporary import temporary_site
lazy from scheduler import services
lazy from scheduler.models import Cluster
lazy from scheduler.selectors.edits import load_edits

_SIZES = (30, 300)  # edits
_NODES, _DEPLOYMENTS, _ROUNDS = 12, 6, 5
_FLOORS = dict.fromkeys(("Step", "An edit", "Undo", "An edit after Run again"), 2.0)


def _build_lab(edits: int) -> None:
    names, draw = [f"app-{number}" for number in range(_DEPLOYMENTS)], random.Random(1)
    replicas = dict.fromkeys(names, 10)
    objects = [*map(build_node, range(_NODES)), *(build_deployment(name, 10) for name in names)]
    cluster = services.cluster_create(f"lab-{edits}", objects)
    _run_to_end(cluster.pk)
    for _ in range(edits):
        name = draw.choice(names)
        replicas[name] = 30 if replicas[name] == 10 else 10
        services.objects_apply(cluster.pk, [build_deployment(name, replicas[name])])
        _run_to_end(cluster.pk)


def _run_to_end(cluster_id: int) -> None:
    while services.take_step(cluster_id):
        pass


class _Board:
    """Sends the requests of a lab's board. `samples` has the CPU seconds of each action."""

    def __init__(self, edits: int) -> None:
        self.samples: dict[str, list[float]] = defaultdict(list)
        self.cluster = Cluster.objects.get(name=f"lab-{edits}")
        self._base, self._client = self.cluster.get_absolute_url(), Client(headers={"host": "localhost"})
        self._client.force_login(get_user_model().objects.get_or_create(username="measure", is_superuser=True)[0])
        self._frame: dict[str, Any] = {}
        self.show()

    def show(self) -> None:
        """Fetch the frame, and then the late frame and the edit's result if the board would."""
        self._frame = self._get("frame.json", page="board").json()["frame"]
        if self._frame["awaits_simulation"]:
            self._frame = self._get("late-frame.json", page="board").json()["frame"]
        if (edit := self._frame["latest_edit"]) and not self._frame["cycle"]:
            self._get(f"edits/{edit['number']}/result/", revision=self._frame["edits_revision"])

    def _get(self, path: str, **query: str) -> Any:
        return _require_success(self._client.get(self._base + path, query))

    def send(self, command: str, **fields: object) -> None:
        body = {"command": command, **fields}
        _require_success(self._client.post(f"{self._base}commands/", body, "application/json"))

    def prepare_restore(self, target: str) -> Callable[[], object]:
        """Return a function that presses Undo or Run again in the list of edits."""
        self.cluster.refresh_from_db()
        fields = {"to": target, "edit": load_edits(self.cluster.pk, self.cluster.seq).last.first_seq}
        return partial(self._client.post, f"{self._base}edits/restore/", fields)

    def measure(self, label: str, act: Callable[[], object]) -> None:
        began, seq = time.process_time(), self._frame["cluster"]["seq"]
        act()
        self.show()
        self.samples[label].append(time.process_time() - began)
        if self._frame["cluster"]["seq"] == seq:
            raise RuntimeError(f"{label} changed nothing.")


def _require_success(response: Any) -> Any:
    if response.status_code != 200:
        raise RuntimeError(f"{response.request['PATH_INFO']} answered {response.status_code}.")
    return response


def _play_round(board: _Board, number: int) -> None:
    board.measure("An edit", partial(board.send, "cordon", node=f"node-{number:05}"))
    board.measure("Undo", board.prepare_restore("undo"))
    services.objects_apply(board.cluster.pk, [build_deployment("app-0", 31 + 5 * number)])
    board.show()
    for _ in range(4):
        board.measure("Step", partial(board.send, "next"))
    _run_to_end(board.cluster.pk)
    board.show()


def _play_rerun(board: _Board) -> None:
    board.measure("Run again", board.prepare_restore("run-again"))
    for _ in range(2):
        board.measure("Step after Run again", partial(board.send, "next"))
    for number in range(_ROUNDS):
        board.measure("An edit after Run again", partial(board.send, "cordon", node=f"node-{number:05}"))


def _compare_labs() -> bool:
    """Print the costs in both labs, and return whether all floors hold."""
    boards = list(map(_Board, _SIZES))
    for number in range(_ROUNDS):
        for board in boards:
            _play_round(board, number)
    for board in boards:
        _play_rerun(board)
    print(f"{'CPU seconds':26}" + "".join(f"{f'{size} edits':>11}" for size in _SIZES) + f"{'ratio':>8}")
    missed = []
    for label in boards[0].samples:
        short, long = (median(board.samples[label]) for board in boards)
        missed.append(label in _FLOORS and long / short > _FLOORS[label])
        print(f"{label:26}{short:11.3f}{long:11.3f}{long / short:8.2f}{'  MISSED' * missed[-1]}")
    return not any(missed)


def main() -> int:
    with temporary_site():
        call_command("collectstatic", interactive=False, verbosity=0)
        for size in _SIZES:
            _build_lab(size)
        return int(not _compare_labs())


if __name__ == "__main__":
    sys.exit(main())
