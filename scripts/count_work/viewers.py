"""Boards in Chromium. They are driven by their buttons and watched from outside, so that any checkout's page works."""

from collections.abc import Iterator
from contextlib import contextmanager

from playwright.sync_api import Browser, Locator, Page, Request, Response, sync_playwright

from scripts.count_work.meter import Meter
from scripts.support.browser import create_page, launch_chromium
from scripts.support.server import Server

# Long timers stand still while the server answers. Otherwise a busy machine would change what the page asks for.
# So to those timers, each answer takes `delay` ms. Shorter ones only pace the drawing.
_CONTROL_TIME = """(delay) => {
  const [LONG_MS, TICK_MS] = [500, 20];
  const { fetch, setInterval, setTimeout } = window;
  let atServer = 0;
  const wrap = (original) => (call, ms = 0, ...values) => {
    if (ms < LONG_MS) return original(call, ms, ...values);
    let left = ms;
    const timer = setInterval(() => {
      if (!atServer) left -= TICK_MS;
      if (left > 0) return;
      left = ms;
      if (original === setTimeout) clearInterval(timer);
      call(...values);
    }, TICK_MS);
    return timer;
  };
  window.setTimeout = wrap(setTimeout);
  window.setInterval = wrap(setInterval);
  window.heldAnswers = 0;
  window.fetch = async (...values) => {
    atServer += 1;
    const response = await fetch(...values).finally(() => (atServer -= 1));
    window.heldAnswers += 1;
    if (delay) await new Promise((done) => window.setTimeout(done, delay));
    window.heldAnswers -= 1;
    return response;
  };
}"""
_PATIENCE_MS = 60_000


class Viewers:
    """Separate browser profiles of one user. The first acts, and the others watch."""

    def __init__(self, browser: Browser, server: Server, meter: Meter) -> None:
        self._browser, self._server, self._meter = browser, server, meter
        self._pages: list[Page] = []
        self._open_requests: set[Request] = set()
        self._errors: list[str] = []
        self._has_traffic = False

    def open_board(self, cluster: str, viewers: int = 1, delay_ms: int = 0) -> None:
        for page in self._pages:
            page.close()
        self._open_requests.clear()
        self._pages = [self._create_page(delay_ms) for _ in range(viewers)]
        for page in self._pages:
            page.goto(f"{self._server.site}/c/{cluster}/")
        self.wait_for_quiet()

    def select_node(self, place: int) -> None:
        # The corner, because a click on a pod would select that.
        self._pages[0].locator("[data-node]:visible").nth(place).click(position={"x": 4, "y": 4})
        self._find_button("Drain").wait_for()
        self.wait_for_quiet()

    def press(self, name: str, times: int = 1) -> None:
        """Press a button that sends a POST, and wait for all that follows."""
        for _ in range(times):
            with self._pages[0].expect_response(lambda response: response.request.method == "POST"):
                self._find_button(name).click()
            self.wait_for_quiet()

    def wait_for_quiet(self) -> None:
        self._meter.wait_for_quiet(self._was_busy)

    def _find_button(self, name: str) -> Locator:
        return self._pages[0].get_by_role("button", name=name, exact=True).first

    def _create_page(self, delay_ms: int) -> Page:
        page = create_page(self._browser, self._server)
        page.set_default_timeout(_PATIENCE_MS)
        page.add_init_script(f"({_CONTROL_TIME})({delay_ms})")
        page.on("request", lambda request: self._open_requests.add(request))
        page.on("requestfinished", self._end_request)
        page.on("requestfailed", self._end_request)
        page.on("response", self._check_response)
        page.on("pageerror", lambda error: self._errors.append(str(error)))
        page.on("websocket", lambda socket: socket.on("framereceived", lambda _: self._note_traffic()))
        return page

    def _note_traffic(self) -> None:
        self._has_traffic = True

    def _end_request(self, request: Request) -> None:
        self._open_requests.discard(request)
        self._note_traffic()

    def _check_response(self, response: Response) -> None:
        if response.status >= 400:
            self._errors.append(f"{response.status} for {response.url}")

    def _was_busy(self) -> bool:
        held = sum(page.evaluate("heldAnswers") for page in self._pages)  # also lets Playwright deliver its events
        if self._errors:  # a broken page would look cheap
            raise RuntimeError(f"The page failed: {'; '.join(self._errors)}")
        had_traffic, self._has_traffic = self._has_traffic, bool(held)
        return bool(had_traffic or held or self._open_requests)


@contextmanager
def open_viewers(server: Server, meter: Meter) -> Iterator[Viewers]:
    with sync_playwright() as playwright:  # its end also closes the browser
        yield Viewers(launch_chromium(playwright), server, meter)
