"""Fails on a public name that no release has and that nothing outside its module needs: it would become a promise.

python -m scripts.check_public_names
"""

import ast
import gzip
import json
import re
import sys
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path

from scheduler.aliases import load_aliases
from scripts.record_public_names import PACKAGES, Function, describe_body
from scripts.support import ROOT

_WORD = re.compile(r"\w+")
_CODE_SPAN = re.compile(r"```.*?```|`[^`]+`|^ {4}[^\n]*", re.DOTALL | re.MULTILINE)
_TEMPLATE_TAG = re.compile(r"{%.*?%}|{{.*?}}")
_FOUND_BY_DJANGO = {"Command", "app_name", "register", "urlpatterns"}
# A framework finds these by their decorator or base class, and shows their names.
_REGISTRATION = re.compile(r"(admin\.register|register\.\w+|router\.\w+|shared_task|models\.Model|Schema|Input|Page)\b")


def find_needless_names(root: Path) -> Iterator[str]:
    """Yield `path: name` for each new module-level name that should start with an underscore. Tests do not count."""
    released, mentioned = _read_released_names(root), _read_mentioned_names(root)
    sources = [path for package in PACKAGES for path in sorted((root / package).rglob("*.py"))]
    users = [*sources, *root.glob("scripts/**/*.py"), *root.glob("*.toml"), *root.glob("scheduler/*.toml")]
    words = {path: set(_WORD.findall(path.read_text())) for path in users}
    for path in sources:
        module = ".".join(path.relative_to(root).with_suffix("").parts).removesuffix(".__init__")
        if ".migrations." in module or module == "config.settings":
            continue
        for name in sorted(_list_public_names(path) - released[module] - mentioned):
            reference = {name, module.rpartition(".")[2]}
            if not any(reference <= words[user] for user in users if user != path):
                yield f"{path.relative_to(root)}: {name}"


def _read_released_names(root: Path) -> defaultdict[str, set[str]]:
    released = defaultdict[str, set[str]](set)
    for path in root.glob("tests/release/names-*.json.gz"):
        for module, names in json.loads(gzip.decompress(path.read_bytes())).items():
            released[module].update(names)
    for old, new in load_aliases()["modules"].items():
        released[new].update(released[old])
    return released


def _read_mentioned_names(root: Path) -> set[str]:
    """Return the words in the manual's code and in the templates' tags."""
    names = set[str]()
    for files, pattern in (("docs/**/*.md", _CODE_SPAN), ("templates/**/*.html", _TEMPLATE_TAG)):
        for path in root.glob(files):
            names.update(_WORD.findall(" ".join(pattern.findall(path.read_text()))))
    return names


def _list_public_names(path: Path) -> set[str]:
    statements = [statement for statement in ast.parse(path.read_text()).body if not _is_registered(statement)]
    return describe_body(statements).keys() - _FOUND_BY_DJANGO


def _is_registered(statement: ast.stmt) -> bool:
    if not isinstance(statement, Function | ast.ClassDef):
        return False
    markers = [*statement.decorator_list, *getattr(statement, "bases", ())]
    return any(_REGISTRATION.match(ast.unparse(marker)) for marker in markers)


if __name__ == "__main__":
    needless = list(find_needless_names(ROOT))
    if needless:
        sys.exit("\n".join(["No other module needs these new names. Start them with an underscore:", *needless]))
