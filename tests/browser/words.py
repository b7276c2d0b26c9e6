"""Clicks words as a reader of the manual does: on the letters themselves, which a control's centre may miss."""

import re
from contextlib import nullcontext

from playwright.sync_api import Locator, Page

_LOCATE_WORDS = """(element) => {
  if (!element.isConnected) return null;
  const walker = document.createTreeWalker(element, NodeFilter.SHOW_TEXT);
  while (walker.nextNode() && !walker.currentNode.data.trim());
  const range = new Range();
  range.selectNode(walker.currentNode);
  const [[words], box] = [range.getClientRects(), element.getBoundingClientRect()];
  return { x: words.x + words.width / 2 - box.x, y: words.y + words.height / 2 - box.y };
}"""


def click_words(part: Page | Locator, words: str, *, loads: bool = False) -> None:
    """Click the first visible occurrence of the words with the mouse. It fails if anything covers them.

    With `loads`, wait for the next page's scripts.
    """
    element = part.get_by_text(re.compile(rf"^\s*{re.escape(words)}\s*$")).filter(visible=True).first
    while (position := element.evaluate(_LOCATE_WORDS)) is None:
        continue  # a redraw has replaced the element since it was found
    with element.page.expect_navigation() if loads else nullcontext():
        element.click(position=position)
