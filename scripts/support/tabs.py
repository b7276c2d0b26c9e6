"""Imitates an open page, where real browsers would take the CPU from the server. A tab paints in no time.

tests/browser/test_imitated_board.py compares `Tab` with the real board.
"""

import json
import re
import ssl
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, Self
from urllib.parse import urlencode, urlsplit

import requests
from websockets.sync.client import connect

from scripts.support.frame_changes import apply_patch
from scripts.support.processes import PATIENCE_SECONDS

_MAX_ATTEMPTS = 6  # as in static/js/http.js
_Json = dict[str, Any]
_LATE_RETRY_SECONDS = 1  # POLL_MS of live.js


def _read_script(page: str, name: str) -> _Json:
    found = re.search(rf'(?s)<script[^>]* id="{name}"[^>]*>(.*?)</script>', page)
    return json.loads(found[1]) if found else {}


class _ClosedError(Exception):
    """Ends the threads of a closed tab."""


class Tab:
    """One page of a cluster. `kind` is as in view.js. Its threads take turns, as a page's scripts do.

    It gets frames over the socket, and fetches their simulations, as live.js does.
    """

    def __init__(self, http: requests.Session, site: str, name: str, path: str = "", kind: str = "board") -> None:
        self._http, self._base, self._path, self._kind = http, f"{site}/c/{name}/", path, kind
        self._socket_url = f"ws{site.removeprefix('http')}/ws/c/{name}/frames/"
        self._address = urlsplit(self._base + path)
        self._turn = threading.Condition(threading.Lock())
        self._is_closed = False
        self._error: Exception | None = None
        self._panels: list[Callable[[], object]] = []  # each says whether it is stale
        self._loading = 0
        self.at: int | None = None  # the past event on screen
        self.cluster: _Json = {}
        self.drawn: list[tuple[float, int]] = []  # when each event was shown: paused, with its status and forecast
        self.framed: list[tuple[float, int]] = []  # when each event first came, running or not
        self.sent: list[str] = []  # the requests, and the queries of the subscriptions
        self.refusals = 0
        self.received = 0  # bytes

    @contextmanager
    def open(self) -> Iterator[Self]:
        with self._turn:
            page = self._get(self._path).text
        with connect(
            self._socket_url,
            ssl=ssl.create_default_context(cafile=self._http.verify) if self._address.scheme == "https" else None,
            origin=f"{self._address.scheme}://{self._address.netloc}",
            additional_headers={"Cookie": "; ".join(map("=".join, self._http.cookies.items()))},
            open_timeout=PATIENCE_SECONDS,
            ping_interval=None,
            proxy=None,
            max_size=None,
        ) as self._socket:
            try:
                with self._turn:
                    self.cluster = {"seq": json.loads(self._socket.recv())["seq"], "wanted": "paused"}
                    self._start(page)
                    self._start_thread(self._listen)
                yield self
            finally:
                with self._turn:
                    self._is_closed = True
                    self._turn.notify_all()

    def is_settled(self, seq: int = 0) -> bool:
        """Return whether it is paused at this event or later, with nothing left to load. Raise if it has failed."""
        with self._turn:
            if self._error:
                raise self._error
            is_busy = self._loading or any(is_stale() for is_stale in self._panels)
            return bool(self.drawn) and self.cluster["seq"] >= seq and not self._is_running() and not is_busy

    def move(self, to: str) -> None:
        """Go through the history, as Back and Restart do."""
        with self._turn:
            self._move(to)
            self._turn.notify_all()

    def _is_running(self) -> bool:
        return not self.at and self.cluster["wanted"] == "running"

    def _listen(self) -> None:
        while True:
            with self._yield_turn():
                text = self._socket.recv()
            message = json.loads(text)
            self.received += len(text) * (message["type"] not in ("alive", "forecast"))  # or bytes would measure time
            self._receive(message)

    def _send(self, **message: object) -> None:
        self._socket.send(json.dumps(message))

    def _get(self, address: str) -> requests.Response:
        self.sent.append(address)
        with self._yield_turn():
            for _ in range(_MAX_ATTEMPTS):
                response = self._http.get(self._base + address, timeout=PATIENCE_SECONDS)
                if response.status_code != requests.codes.too_many_requests:
                    break
                time.sleep(float(response.headers.get("Retry-After", 1)))
        response.raise_for_status()
        self.received += len(response.content)
        return response

    @contextmanager
    def _yield_turn(self) -> Iterator[None]:
        self._turn.notify_all()
        self._turn.release()
        try:
            yield
        finally:
            self._turn.acquire()

    def _wait(self, condition: Callable[[], object], seconds: float | None = None) -> bool:
        self._turn.notify_all()
        is_met = self._turn.wait_for(lambda: self._is_closed or condition(), seconds)
        if self._is_closed:
            raise _ClosedError
        return bool(is_met)

    def _start_thread(self, work: Callable[[], object]) -> None:
        def run() -> None:
            with self._turn:
                try:
                    self._load_unless_busy(work)
                except Exception as error:
                    self._error = self._error or error

        threading.Thread(target=run, daemon=True).start()

    def _load_unless_busy(self, load: Callable[[], object]) -> None:
        try:
            load()
        except requests.HTTPError as error:
            if error.response is None or error.response.status_code != requests.codes.too_many_requests:
                raise
            self.refusals += 1  # the page goes on without that part

    def _add_panel(self, is_stale: Callable[[], object], load: Callable[[], None]) -> None:
        def follow() -> None:
            while self._wait(is_stale):
                self._loading += 1
                self._load_unless_busy(load)
                self._loading -= 1

        self._panels.append(is_stale)
        self._start_thread(follow)

    def _start(self, page: str) -> None:
        self._view_id = 0
        self._show({"cluster": self.cluster} | _read_script(page, "frame"))
        self._subscribe()
        self._add_panel(lambda: self._frame.get("awaits_simulation"), self._load_late_frame)
        self._inspected = ""
        self._add_panel(lambda: self._locate_inspected() not in ("", self._inspected), self._load_inspected)

    def _locate_inspected(self) -> str:
        """Return what the inspector fetches while nothing is selected: an edit's result, the zones, or ""."""
        frame = self._frame
        if "latest_edit" not in frame or frame["awaits_simulation"] or self._is_running() or frame["cycle"]:
            return ""
        if edit := frame["latest_edit"]:
            ended = "&ended" if frame["flags"].get("is_done") else ""
            return f"edits/{edit['number']}/result/?revision={frame['edits_revision']}{ended}"
        has_zones = self.cluster["is_at_rest"] and len(frame["zones"]) > 1
        return f"inspector/zones/?{'at' if self.at else 'shown'}={self.cluster['seq']}" if has_zones else ""

    def _load_inspected(self) -> None:
        self._inspected = self._locate_inspected()
        self._get(self._inspected)

    def _build_query(self, **more: str) -> str:
        position = {"at": self.at} if self.at else {}
        view = {"page": self._kind, "path": self._address.path, **position, "after": self.cluster["seq"]}
        base = {"base": self._frame["id"]} if "id" in self._frame else {}
        return urlencode(view | base | more)

    def _subscribe(self) -> None:
        self._view_id += 1
        self._pushed = self._frame
        self.sent.append(query := self._build_query())
        self._send(type="view", id=self._view_id, query=query, stamp=self._frame.get("stamp") or "")

    def _show(self, frame: _Json) -> None:
        self._frame, self.cluster = frame, frame["cluster"]
        self.framed.append((time.monotonic(), self.cluster["seq"]))
        if frame.get("stamp") and not frame.get("awaits_simulation") and not self._is_running():
            self.drawn.append((time.monotonic(), self.cluster["seq"]))

    def _receive(self, message: _Json) -> None:
        if message["type"] in ("alive", "sent", "forecast") or message["view"] != self._view_id:
            return
        if message["type"] == "frame":
            self._pushed = apply_patch(self._pushed, message)
            self._show(self._pushed)
        self._send(type="ack")

    def _has_forecast(self) -> bool:
        """Return whether the table is that of a forecast, as a baseline's may be."""
        return bool((self._frame.get("table") or {}).get("is_forecast"))

    def _fetch_frame(self, path: str, **more: str) -> Any:
        base, response = self._frame, self._get(f"{path}?{self._build_query(**more)}")
        answer = response.json() if response.content else {}
        return apply_patch(base, answer) if "base" in answer else answer.get("frame")

    def _load_late_frame(self) -> None:
        key, stamp, had_forecast = self._frame["key"], self._frame["stamp"], self._has_forecast()

        def has_passed() -> bool:
            return self._frame["key"] != key or not self._frame["awaits_simulation"]

        defers_causes = "folds" in (self._frame.get("table") or ()) and not had_forecast  # as a baseline's page does
        frame = self._fetch_frame("late-frame.json", **({"causes": "later"} if defers_causes else {}))
        if frame and not has_passed() and self._frame["stamp"] in (stamp, frame["stamp"]):
            self._show(frame)
            self._subscribe()
        self._wait(lambda: has_passed() or self._has_forecast() != had_forecast, _LATE_RETRY_SECONDS)

    def _move(self, to: str) -> None:
        frame = self._fetch_frame("frame.json", to=to)
        self.at = frame["cluster"]["seq"] if frame["past"] else None
        self._show(frame)
        self._subscribe()


class _LeanTab(Tab):
    """A page of 0.9.0, as a baseline. Its server would otherwise add parts that no page draws."""

    def _build_query(self, **more: str) -> str:
        return super()._build_query(lean="1", **more)


def choose_tab(checkout: Path) -> type[Tab]:
    """Return the imitation of the pages of a checkout of 0.7.0 or later."""
    return _LeanTab if any("'lean'" in path.read_text() for path in (checkout / "static/js").rglob("view.js")) else Tab
