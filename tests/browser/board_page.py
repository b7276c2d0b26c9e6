"""Opens the board in a browser, and finds its parts."""

from typing import Any

from playwright.sync_api import Page, expect

PAINTED = "[data-plot=rows] .heatmaplayer image"


def board(visitor: Any) -> Page:
    page = visitor.open("/c/demo/")
    expect(page.locator("connection-chip [data-state=live]")).to_be_attached()
    return page


def lane(page: Page, name: str) -> Any:
    return page.locator(f"[data-lane={name}] .queue-lane-count")
