"""The check of format, lint and types applies to new JavaScript files and leaves older ones alone."""

import pytest

from scripts.check_javascript import find_files, find_problems

HEADER = "// A module.\n// @ts-check\nimport './dom.js';\n"


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("source", "expected"),
    [
        (HEADER + "/** @param {string} id */\nexport const find = (id) => document.getElementById(id);", []),
        (HEADER + "/** @type {number} */\nconst unused = 'text';", ["no-unused-vars", "TS2322"]),
        ("export const one = 1;", ["@ts-check"]),
        (HEADER + 'export const one="1"', ["deno fmt"]),
    ],
    ids=["clean", "lint and type errors", "no pragma", "unformatted"],
)
def test_only_the_new_file_is_checked(tmp_path, source, expected):
    folder = tmp_path / "static/js"
    folder.mkdir(parents=True)
    (folder / "dom.js").write_text("export var old = (untyped) => missing;")
    (folder / "new.js").write_text(source + "\n")
    problems = find_problems(find_files(tmp_path))
    assert len(problems) == len(expected), problems
    assert all(part in problem for part, problem in zip(expected, problems, strict=True))
