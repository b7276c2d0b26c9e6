"""Records a browser page as an animated GIF, for the README."""

import base64
import io
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from PIL import Image
from playwright.sync_api import Page

MAX_BYTES = 1_500_000
_FRAME_MS = 80
_LAPSE_FRAME_MS = 3 * _FRAME_MS  # much changes between its frames, which makes them large
_LAST_FRAME_MS = 3_000
_COLORS = 255  # one more marks the pixels that stay


def _compress_time(shots: list[tuple[int, str]], lapse_ms: int) -> Iterator[tuple[int, str]]:
    first, last = shots[0][0], shots[-1][0]
    frames = lapse_ms // _LAPSE_FRAME_MS
    for tick, shot in shots:
        number = (tick - first) * frames // (last - first + 1)
        yield number * _LAPSE_FRAME_MS // _FRAME_MS, shot


class Animation:
    """The frames of one or more scenes, each with the milliseconds for which it is shown."""

    def __init__(self) -> None:
        self._frames: list[tuple[Image.Image, int]] = []

    @contextmanager
    def record(self, page: Page, hold_ms: int = _LAST_FRAME_MS, lapse_ms: int = 0) -> Iterator[None]:
        """Add what the page paints during the block, at the speed at which it happened, and hold its last frame.

        With `lapse_ms`, the scene is a time lapse of that length.
        """
        shots: list[tuple[int, str]] = []
        session = page.context.new_cdp_session(page)

        def take(frame: dict[str, Any]) -> None:
            shots.append((int(frame["metadata"]["timestamp"] * 1000) // _FRAME_MS, frame["data"]))
            session.send("Page.screencastFrameAck", {"sessionId": frame["sessionId"]})

        session.on("Page.screencastFrame", take)
        session.send("Page.startScreencast", {"format": "png"})
        yield
        session.remove_listener("Page.screencastFrame", take)
        session.detach()
        latest = dict(_compress_time(shots, lapse_ms) if lapse_ms else shots)
        ticks = sorted(latest)
        for tick, following in zip(ticks, [*ticks[1:], ticks[-1] + hold_ms // _FRAME_MS], strict=True):
            image = Image.open(io.BytesIO(base64.b64decode(latest[tick]))).convert("RGB")
            self._frames.append((image, (following - tick) * _FRAME_MS))

    def save(self, path: Path) -> None:
        """Write the GIF. All frames share one palette, so that only the pixels that change are stored."""
        images, durations = zip(*self._frames, strict=True)
        samples = images[:: max(len(images) // 12, 1)]
        sheet = Image.new("RGB", (images[0].width, images[0].height * len(samples)))
        for number, image in enumerate(samples):
            sheet.paste(image, (0, number * image.height))
        palette = sheet.quantize(_COLORS, Image.Quantize.MAXCOVERAGE, kmeans=2)
        first, *rest = (image.quantize(palette=palette, dither=Image.Dither.NONE) for image in images)
        first.save(path, save_all=True, append_images=rest, duration=list(durations), loop=0, optimize=True)
