"""Reads the selectors of Podium's style sheets."""

import re
from pathlib import Path

CSS = Path(__file__).resolve().parents[2] / "static" / "css"
# A pseudo-class with its arguments, which nest up to three deep, or else a simple selector.
_PART = re.compile(r"::?([\w-]+)(?:\(((?:[^()]|\((?:[^()]|\([^()]*\))*\))*)\))?|(\[[^\]]*\]|[^:\[]+)")


def read_css(sheet: Path) -> str:
    """Return a sheet's text without its comments."""
    return re.sub(r"/\*.*?\*/", "", sheet.read_text(), flags=re.DOTALL)


def list_selectors(css: str) -> list[str]:
    """Return the selectors of all rules, except nested ones, which their parent scopes."""
    selectors: list[str] = []
    parents: list[str] = []
    for text, delimiter in re.findall(r'((?:"[^"]*"|[^{};"])*)([{};])', css):
        if delimiter == "}":
            parents.pop()
        elif delimiter == "{":
            prelude = " ".join(text.split())
            is_top_level = all(re.match("@(?!keyframes)", parent) for parent in parents)
            if is_top_level and not prelude.startswith("@"):
                selectors += split_selector(prelude, ",")
            parents.append(prelude)
    return selectors


def split_selector(selector: str, separators: str) -> list[str]:
    """Split at each of the characters `separators` that is outside all brackets."""
    parts = [""]
    depth = 0
    for character in selector:
        if character in "([":
            depth += 1
        elif character in ")]":
            depth -= 1
        if depth == 0 and character in separators:
            parts.append("")
        else:
            parts[-1] += character
    return [part.strip() for part in parts if part.strip()]


def list_roots(selector: str) -> list[str]:
    """Return the compound selectors with which `selector` can begin, without pseudo-classes and pseudo-elements.

    `:is(.a, [b]):hover > .c` has the roots `.a` and `[b]`.
    """
    compound = split_selector(selector, " >+~")[0]
    roots = [""]
    for name, arguments, simple in _PART.findall(compound):
        if name in ("is", "where"):
            choices = [root for choice in split_selector(arguments, ",") for root in list_roots(choice)]
        elif name == "root":
            choices = ["html"]
        else:
            choices = [simple]
        roots = [root + choice for root in roots for choice in choices]
    return roots
