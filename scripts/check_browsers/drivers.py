"""Drives Debian's Firefox and WebKitGTK, which Playwright cannot, and Chromium through the same calls."""

import base64
import json
import os
import shutil
import socket
import subprocess
import tempfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, NamedTuple

import requests
from playwright.sync_api import sync_playwright

from scripts.support.browser import launch_chromium
from scripts.support.processes import find_free_port, is_listening, wait_until

WIDTH, HEIGHT = 1440, 900
# Whatever Firefox would fetch for itself goes to a port on which nothing listens. Loopback is never proxied.
_FIREFOX_OFFLINE = {
    "network.proxy.type": 1,
    "network.proxy.socks": "127.0.0.1",
    "network.proxy.socks_remote_dns": True,
    "network.proxy.failover_direct": False,
    "app.update.disabledForTesting": True,
    "datareporting.policy.dataSubmissionEnabled": False,
    "datareporting.healthreport.uploadEnabled": False,
    "toolkit.telemetry.enabled": False,
}
FIREFOX = shutil.which("firefox-esr") or shutil.which("firefox")


class Browser(NamedTuple):
    """`evaluate` takes the body of a function. `capture` returns a PNG of the window.

    `click` takes a CSS selector, and fails if its element is covered.
    """

    version: str
    open: Callable[[str], object]
    evaluate: Callable[[str], Any]
    capture: Callable[[], bytes]
    click: Callable[[str], object]


@contextmanager
def _run_process(command: list[str], port: int, **env: str) -> Iterator[None]:
    output = subprocess.DEVNULL
    with subprocess.Popen(command, env=os.environ | env, stdout=output, stderr=output) as process:
        try:
            wait_until(lambda: is_listening(port) or process.poll() is not None, 0.2)
            yield
        finally:
            process.terminate()


@contextmanager
def open_firefox() -> Iterator[Browser]:
    """Speak Marionette, Firefox's own form of WebDriver, as Debian has no geckodriver."""
    port = find_free_port()
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as profile:
        preferences = {"marionette.port": port, "network.proxy.socks_port": find_free_port(), **_FIREFOX_OFFLINE}
        lines = (f"user_pref({json.dumps(name)}, {json.dumps(value)});\n" for name, value in preferences.items())
        Path(profile, "user.js").write_text("".join(lines))
        command = [FIREFOX or "firefox", "--headless", "--marionette", "--profile", profile]
        with _run_process(command, port), socket.create_connection(("127.0.0.1", port)) as connection:
            stream = connection.makefile("rb")

            def receive() -> Any:
                length = b"".join(iter(lambda: stream.read(1) or b":", b":"))
                return json.loads(stream.read(int(length)))

            def call(name: str, **parameters: object) -> Any:
                message = json.dumps([0, 1, f"WebDriver:{name}", parameters]).encode()
                connection.sendall(b"%d:%s" % (len(message), message))
                *_, error, result = receive()
                if error:
                    raise RuntimeError(error["message"])
                return result.get("value", result)

            def click(selector: str) -> None:
                (element,) = call("FindElement", using="css selector", value=selector).values()
                call("ElementClick", id=element)

            receive()
            version = call("NewSession")["capabilities"]["browserVersion"]
            browser = Browser(
                version,
                lambda url: call("Navigate", url=url),
                lambda script: call("ExecuteScript", script=script, args=[]),
                lambda: base64.b64decode(call("TakeScreenshot", full=False)),
                click,
            )
            _fit_window(browser, lambda width, height: call("SetWindowRect", width=width, height=height))
            yield browser


@contextmanager
def _run_display() -> Iterator[str]:
    command = ["Xvfb", "-displayfd", "1", "-nolisten", "tcp", "-screen", "0", f"{WIDTH + 200}x{HEIGHT + 200}x24"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as display:
        try:
            assert display.stdout is not None
            yield f":{display.stdout.readline().strip()}"
        finally:
            display.terminate()


@contextmanager
def open_webkit() -> Iterator[Browser]:
    port, http = find_free_port(), requests.Session()
    http.trust_env = False

    def call(method: str, path: str, **body: object) -> Any:
        response = http.request(method, f"http://127.0.0.1:{port}/session{path}", json=body, timeout=120)
        if not response.ok:
            raise RuntimeError(response.text[:300])
        return response.json()["value"]

    command = ["WebKitWebDriver", "--host=127.0.0.1", f"--port={port}"]
    with _run_display() as display, _run_process(command, port, DISPLAY=display, no_proxy="127.0.0.1"):
        session = call("POST", "", capabilities={})
        path = f"/{session['sessionId']}"

        def click(selector: str) -> None:
            (element,) = call("POST", f"{path}/element", using="css selector", value=selector).values()
            call("POST", f"{path}/element/{element}/click")

        browser = Browser(
            session["capabilities"]["browserVersion"],
            lambda url: call("POST", f"{path}/url", url=url),
            lambda script: call("POST", f"{path}/execute/sync", script=script, args=[]),
            lambda: base64.b64decode(call("GET", f"{path}/screenshot")),
            click,
        )
        try:
            _fit_window(browser, lambda width, height: call("POST", f"{path}/window/rect", width=width, height=height))
            yield browser
        finally:
            call("DELETE", path)


@contextmanager
def open_chromium() -> Iterator[Browser]:
    with sync_playwright() as playwright, launch_chromium(playwright) as chromium:
        page = chromium.new_page(viewport={"width": WIDTH, "height": HEIGHT})
        yield Browser(
            chromium.version,
            page.goto,
            lambda script: page.evaluate(f"() => {{{script}}}"),
            page.screenshot,
            page.click,
        )


def _fit_window(browser: Browser, resize: Callable[[int, int], object]) -> None:
    resize(WIDTH, HEIGHT)
    width, height = browser.evaluate("return [innerWidth, innerHeight]")
    resize(2 * WIDTH - width, 2 * HEIGHT - height)


BROWSERS = {"chromium": open_chromium, "firefox": open_firefox, "webkit": open_webkit}
