"""Records the public Python names of a release, for tests/release/test_public_names.py.

python -m scripts.record_public_names COMMIT
"""

import ast
import gzip
import io
import json
import subprocess
import sys
import tarfile
from pathlib import Path
from typing import Any

if not __package__:  # run by its path
    sys.path[0] = str(Path(__file__).resolve().parents[1])

from scripts.support import ROOT

PACKAGES = ("config", "dashboard", "scheduler")
Function = ast.FunctionDef | ast.AsyncFunctionDef


def describe_body(body: list[ast.stmt]) -> dict[str, Any]:
    """Map each public name to a function's parameters, a class's members, or None for any other value."""
    names: dict[str, Any] = {}
    for node in body:
        if isinstance(node, Function):
            parameters = [argument.arg for argument in node.args.args if argument.arg not in ("self", "cls")]
            names[node.name] = parameters + [f"*{argument.arg}" for argument in node.args.kwonlyargs]
        elif isinstance(node, ast.ClassDef):
            names[node.name] = describe_body(node.body)
        elif isinstance(node, ast.Assign | ast.AnnAssign):
            for target in node.targets if isinstance(node, ast.Assign) else [node.target]:
                elements = target.elts if isinstance(target, ast.Tuple) else [target]
                assigned = [element.id for element in elements if isinstance(element, ast.Name)]
                if assigned == ["__all__"] and isinstance(node.value, ast.List):
                    assigned = [name for name in ast.literal_eval(node.value) if name not in names]
                names |= dict.fromkeys(assigned)
    return {name: value for name, value in names.items() if not name.startswith("_") or name == "__init__"}


def main(commit: str) -> None:
    archive = subprocess.check_output(["git", "archive", commit, *PACKAGES], cwd=ROOT)
    modules = {}
    with tarfile.open(fileobj=io.BytesIO(archive)) as files:
        for member in files:
            if (
                member.name.endswith(".py")
                and "/migrations/" not in member.name
                and (file := files.extractfile(member))
            ):
                module = member.name.removesuffix(".py").removesuffix("/__init__").replace("/", ".")
                modules[module] = describe_body(ast.parse(file.read()).body)
    target = ROOT / "tests" / "release" / f"names-{commit[:8]}.json.gz"
    target.write_bytes(gzip.compress(json.dumps(modules).encode(), mtime=0))


if __name__ == "__main__":
    main(sys.argv[1])
