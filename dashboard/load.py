"""Limits concurrent requests that replay or simulate a cluster.

They compete with every other request for the interpreter, so a web process runs one at a time. The others wait here,
where they hold no thread and no database connection, and those beyond the limit are rejected. Frames and
forecasts follow every action, so each cluster has turns of its own for them. While the frames of earlier writes queue,
new writes wait.
"""

import asyncio
import json
import re
import sys
import threading
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import cache
from time import monotonic, sleep, thread_time
from typing import ClassVar
from urllib.parse import parse_qs

import msgspec
from django.conf import settings
from django.http import HttpRequest
from django.template.loader import render_to_string
from django.urls import Resolver404, resolve

from dashboard.api import is_api
from dashboard.uploads import Application, Message, Receive, Send, accepts_html
from scheduler.engine.errors import Refused
from scheduler.engine.values.integers import parse_whole_number

EXPENSIVE_ROUTES = frozenset(
    {
        "pod-fixes", "what-if-compare", "list-problems", "list-findings", "problem-fix", "problems-report",
        "workload-eviction", "workload-placement", "explain-pod", "list-cycle-nodes", "scheduler_node_delete",
        "pod-issue", "pods-csv", "pods-json", "fix-result", "edit-compare", "placements", "what-if-heatmap",
        "read-edit-result", "read-result",
    }
)  # fmt: skip
_WAIT = "wait"
"""The query parameter that makes a request wait its turn, and a page wait for the dry run of a long queue."""
EXPENSIVE_POST_ROUTES = frozenset(
    {
        "scheduler_node_changelist",
        "scheduler_node_delete",
        "what-if-try",
        "fix-try",
        "replace-instance-types",
        "switch-edit",
    }
)
"""The admin's node actions, the results of branches, changes to instance types, and switches: slow writes."""
_UPLOAD_ROUTES = ("time", "profiles", "scenario", "branch")  # they parse uploaded instance types and scenarios
_FORECAST_PATHS = ("/late-frame.json", "/draft.json", "/edits/forecast/message/")
_DISCONNECTED = "podium.disconnected"
_EDIT_RESULT_PATH = re.compile(r"/c/[^/]+/edits/\d+/result/")
SHOWN = "shown"
"""The query parameter with the event of the frame that a detail belongs to."""
_DETAIL_PATHS = ("inspector/", "node-rows.json", "moves.json", "queue/counts/", "uniteddeployments/")
_LARGE_FORM_BYTES = 64 << 10
MAX_WAIT_SECONDS = 30
RETRY_AFTER_SECONDS = 2
REJECTION_DELAY_SECONDS = 0.25  # slows down a client that ignores Retry-After
MAX_PAUSE_SECONDS = 2.0
_POLL_SECONDS = 0.01
_HEAD_START_SECONDS = 0.1  # of CPU, in which a small cluster's forecast ends
_MAX_CLUSTERS = 3  # whose frames, or whose forecasts, are computed at a time
BOARD_THREADS = 4  # so that one cluster's slow update holds up no other board
_MAX_WRITE_WAIT_SECONDS = 3.0  # slow frames must not stall a client, which may send its writes one by one
_WRITE_POLL_SECONDS = 0.05
_UNLOGGED_PATH = re.compile(
    r"/kube/[^/]+/[^/]+/(api|apis/(authentication|authorization|coordination|events)\.k8s\.io)/v1"
    r"(/namespaces/[^/]+)?/(events|leases|selfsubjectaccessreviews|selfsubjectreviews)(/|$)"
)
"""Events and Leases are stored outside the log, and reviews are not stored."""
_UNLOGGED_COMMANDS = ("pause", "speed")  # they add no event, and are how a user lowers the load
_LONGEST_TURN_SECONDS = 0.005  # Python's default switch interval
BUSY = "The server is busy with other simulations. Try again in a few seconds."


def _parse_query(scope: Message, *, keeps_blanks: bool = False) -> dict[str, list[str]]:
    return parse_qs(scope["query_string"].decode("latin-1"), keep_blank_values=keeps_blanks)


def _is_forecast(scope: Message) -> bool:
    return bool(scope["path"].endswith(_FORECAST_PATHS) or _EDIT_RESULT_PATH.fullmatch(scope["path"]))


def _is_frame(scope: Message) -> bool:
    """Return whether the request is for a frame, or for what a page draws together with one."""
    if not scope["path"].startswith("/c/"):
        return False
    path = scope["path"].removeprefix("/c/").partition("/")[2]
    if path == "frame.json":
        return True
    if not path.startswith(_DETAIL_PATHS):
        return False
    query = _parse_query(scope)
    return SHOWN in query and _WAIT not in query


def _is_saved_run(scope: Message) -> bool:
    return bool(scope["path"].endswith("/save-run/file/"))


def _is_watch(scope: Message) -> bool:
    return scope["path"].startswith("/kube/") and "watch" in _parse_query(scope, keeps_blanks=True)


def _is_logged_kube_write(scope: Message) -> bool:
    """Return whether a request to the Kubernetes API can add events to the log."""
    if not scope["path"].startswith("/kube/") or scope["method"] not in ("POST", "PUT", "PATCH", "DELETE"):
        return False
    return not _UNLOGGED_PATH.match(scope["path"]) and "dryRun" not in _parse_query(scope)


def _is_command(scope: Message) -> bool:
    return bool(scope["method"] == "POST" and scope["path"].endswith("/commands/"))


class _Command(msgspec.Struct):
    command: str


async def _peek_command(receive: Receive) -> tuple[str, Receive]:
    """Return the name of a board's command, or "" if it has none, and a `receive` that repeats what was read."""
    messages = [await receive()]
    body = messages[0].get("body", b"")
    while messages[-1].get("more_body") and len(body) < _LARGE_FORM_BYTES:
        messages.append(await receive())
        body += messages[-1].get("body", b"")

    async def receive_again() -> Message:
        return messages.pop(0) if messages else await receive()

    try:
        return msgspec.json.decode(body, type=_Command).command, receive_again
    except ValueError, RecursionError, msgspec.DecodeError:
        return "", receive_again


def is_expensive(scope: Message) -> bool:
    is_read = scope["method"] in ("GET", "HEAD")
    query = _parse_query(scope)
    if _WAIT in query or (is_read and "at" in query):
        return True
    try:
        route = resolve(scope["path"]).url_name
    except Resolver404:
        return False
    if route in _UPLOAD_ROUTES and not is_read:  # their small forms, such as Undo, must not wait
        length = parse_whole_number(dict(scope.get("headers", ())).get(b"content-length", b"").decode("latin-1"))
        return (length or 0) > _LARGE_FORM_BYTES
    return route in (EXPENSIVE_ROUTES if is_read else EXPENSIVE_POST_ROUTES)


def take_wait(request: HttpRequest) -> bool:
    """Return whether the request has `?wait=`, and remove that, so that the page's links do not inherit it."""
    query = request.GET.copy()
    is_asked = any(query.pop(_WAIT, ()))
    request.GET = query  # type: ignore[assignment]
    return is_asked


class LimitExpensiveRequests:
    """Run expensive requests in turn; answer 429 once PODIUM_EXPENSIVE_REQUESTS are running or waiting.

    With `streams`, a request works while it sends, and keeps its turn to the end.
    """

    def __init__(
        self, application: Application, is_limited: Callable[[Message], bool] = is_expensive, *, streams: bool = False
    ) -> None:
        self.application, self._is_limited, self._streams = application, is_limited, streams
        self.admitted = 0
        self.turn = asyncio.Lock()
        self.last_ordinary = self.paused_until = 0.0

    async def __call__(self, scope: Message, receive: Receive, send: Send) -> None:
        if not self._is_limited(scope):
            self.last_ordinary = monotonic()
            return await self.application(scope, receive, send)
        if not await self._acquire():
            await asyncio.sleep(REJECTION_DELAY_SECONDS)
            return await _send_busy(scope, send)
        is_running, began = True, max(monotonic(), self.paused_until)

        def release() -> None:
            nonlocal is_running
            if is_running:
                is_running = False
                self._plan_pause(began)
                self.admitted -= 1
                self.turn.release()

        async def send_and_release(message: Message) -> None:
            if message["type"] == "http.response.body":  # the work is done; a slow reader must not hold the turn
                release()
            await send(message)

        try:
            await asyncio.sleep(began - monotonic())
            return await self.application(scope, receive, send if self._streams else send_and_release)
        finally:
            release()

    def _plan_pause(self, began: float) -> None:
        """Delay the next expensive request if many are waiting, leaving half of the
        time to concurrent ordinary requests.
        """
        if self.admitted > settings.PODIUM_EXPENSIVE_REQUESTS / 2 + 1 and self.last_ordinary > began:
            now = monotonic()
            self.paused_until = now + min(now - began, MAX_PAUSE_SECONDS)

    async def _acquire(self) -> bool:
        if self.admitted >= settings.PODIUM_EXPENSIVE_REQUESTS:
            return False
        if not self.admitted:
            self.turn = asyncio.Lock()  # a lock belongs to one event loop, and the application may outlive it
        self.admitted += 1
        is_acquired = False
        try:
            async with asyncio.timeout(MAX_WAIT_SECONDS):
                is_acquired = await self.turn.acquire()
        except TimeoutError:
            pass
        finally:
            self.admitted -= not is_acquired
        return is_acquired


class _TurnsByCluster:
    """Limits each cluster's requests separately, so that a slow cluster does not hold up the others."""

    def __init__(self, application: Application) -> None:
        self._application = application
        self._limits: dict[str, LimitExpensiveRequests] = {}
        self._requests: Counter[str] = Counter()
        self._places = asyncio.Semaphore(_MAX_CLUSTERS)

    async def __call__(self, scope: Message, receive: Receive, send: Send) -> None:
        if not self._limits:
            self._places = asyncio.Semaphore(_MAX_CLUSTERS)  # it belongs to one event loop
        cluster = scope["path"].removeprefix("/c/").partition("/")[0]
        if cluster not in self._limits:
            self._limits[cluster] = LimitExpensiveRequests(self._run_in_place, lambda _: True)
        self._requests[cluster] += 1
        try:
            await self._limits[cluster](scope, receive, send)
        finally:
            self._requests[cluster] -= 1
            if not self._requests[cluster]:
                del self._requests[cluster], self._limits[cluster]

    async def _run_in_place(self, scope: Message, receive: Receive, send: Send) -> None:
        """Send the answer afterwards, because a slow reader must not hold the place."""
        answer: list[Message] = []

        async def keep(message: Message) -> None:
            answer.append(message)

        async with self._places:
            await self._application(scope, receive, keep)
        for message in answer:
            await send(message)


class ShareProcess:
    """Limits expensive requests, and gives frames, forecasts and saved runs turns of their own."""

    other_requests: ClassVar[int] = 0  # under way
    board_reads: ClassVar[int] = 0  # polls and frames that run or wait

    def __init__(self, application: Application) -> None:
        self._application = application
        self._forecasts = _TurnsByCluster(application)
        self._frames = _TurnsByCluster(application)
        self._saved_runs = LimitExpensiveRequests(application, _is_saved_run, streams=True)
        self._others = LimitExpensiveRequests(application)

    async def __call__(self, scope: Message, receive: Receive, send: Send) -> None:
        if _is_forecast(scope):
            return await self._forecasts(scope, _note_disconnect(scope, receive), send)
        if _is_saved_run(scope):
            return await self._saved_runs(scope, receive, send)
        if _is_watch(scope):  # it is open for minutes, and mostly idle
            return await self._application(scope, receive, send)
        if _are_boards_behind():
            receive = await _delay_write(scope, receive)
        with count_request():
            limit = self._frames if _is_frame(scope) else self._others
            return await limit(scope, receive, send)


def _note_disconnect(scope: Message, receive: Receive) -> Receive:
    """Return a `receive` after which `is_abandoned` knows of a disconnect. Django cannot stop a view's thread."""
    disconnected = scope[_DISCONNECTED] = threading.Event()

    async def receive_and_note() -> Message:
        message = await receive()
        if message["type"] == "http.disconnect":
            disconnected.set()
        return message

    return receive_and_note


def is_abandoned(request: HttpRequest) -> bool:
    """Return whether the client has given up its request for a forecast."""
    disconnected = getattr(request, "scope", {}).get(_DISCONNECTED)
    return disconnected is not None and disconnected.is_set()


@contextmanager
def count_request() -> Iterator[None]:
    """Count a request or a frame to which forecasts give way. The more there are, the longer a thread's turn lasts.

    A thread that waits for the interpreter wakes once per turn, so short turns among many threads waste the CPU.
    """
    _add_requests(1)
    try:
        yield
    finally:
        _add_requests(-1)


def _add_requests(number: int) -> None:
    ShareProcess.other_requests += number
    least = _read_first_switch_interval()
    sys.setswitchinterval(max(least, min(least * ShareProcess.other_requests**2 / 2, _LONGEST_TURN_SECONDS)))


@cache
def _read_first_switch_interval() -> float:
    return sys.getswitchinterval()


def are_board_threads_busy() -> bool:
    """Return whether another poll or frame would have to wait."""
    return ShareProcess.board_reads >= BOARD_THREADS


_clusters_behind: Counter[int] = Counter()


@contextmanager
def count_frame_of_write(cluster_id: int) -> Iterator[None]:
    """Count the work on the first frame that shows a write. New writes wait for no other frames."""
    _clusters_behind[cluster_id] += 1
    try:
        yield
    finally:
        _clusters_behind[cluster_id] -= 1
        if not _clusters_behind[cluster_id]:
            del _clusters_behind[cluster_id]


def _are_boards_behind() -> bool:
    return len(_clusters_behind) >= BOARD_THREADS


async def _delay_write(scope: Message, receive: Receive) -> Receive:
    """Hold a request that adds events until the boards show the earlier writes, and return its `receive`.

    Otherwise new writes take the process, and no frame is current.
    """
    if _is_command(scope):
        command, receive = await _peek_command(receive)
        must_wait = command not in _UNLOGGED_COMMANDS
    else:
        must_wait = _is_logged_kube_write(scope)
    deadline = monotonic() + _MAX_WRITE_WAIT_SECONDS
    while must_wait and _are_boards_behind() and monotonic() < deadline:
        await asyncio.sleep(_WRITE_POLL_SECONDS)
    return receive


class GivingWay:
    """A progress callback that leaves the interpreter to other requests. A busy process still gives it a share.

    A pause lasts at most twice as long as the work so far, and short work never waits.
    Create it on the thread that does the work.
    """

    def __init__(self) -> None:
        self._working_until = 0.0
        self._head_start_end = thread_time() + _HEAD_START_SECONDS

    def __call__(self, stage: str, done: int, total: int) -> None:
        if not ShareProcess.other_requests:  # it is called at every step, and the thread's clock is a system call
            return
        pause = min(2 * (thread_time() - self._head_start_end), MAX_PAUSE_SECONDS)
        if pause < _POLL_SECONDS:
            return
        began = monotonic()
        while ShareProcess.other_requests and monotonic() >= self._working_until:
            sleep(_POLL_SECONDS)
            if monotonic() - began > pause:
                self._working_until = monotonic() + pause / 2


def limit_to_head_start() -> Callable[[str, int, int], None]:
    """Return a progress callback that raises `Refused` once this thread's work is no longer short."""
    end = thread_time() + _HEAD_START_SECONDS

    def check_time(stage: str, done: int, total: int) -> None:
        if thread_time() > end:
            raise Refused("it takes too long.")

    return check_time


async def _send_busy(scope: Message, send: Send) -> None:
    headers = {"retry-after": str(RETRY_AFTER_SECONDS), "cache-control": "no-store"}
    if accepts_html(scope) and not is_api(scope["path"]):
        text: str = render_to_string("429.html", {"sentence": BUSY})
        headers["content-type"] = "text/html; charset=utf-8"
    else:
        text = json.dumps({"ok": False, "error": BUSY})
        headers["content-type"] = "application/json"
    encoded = [(name.encode(), value.encode()) for name, value in headers.items()]
    await send({"type": "http.response.start", "status": 429, "headers": encoded})
    await send({"type": "http.response.body", "body": text.encode()})
