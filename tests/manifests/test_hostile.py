"""Files made to hurt: each ends in a fault, quickly, and never in another exception."""

import gzip
import json
import random
import tracemalloc
import weakref

import pytest

from scheduler.manifests.files.limits import MIB, Limits
from scheduler.manifests.files.sources import Budget, Source
from scheduler.manifests.importing.reading import Reader
from scheduler.manifests.parsing import json_reader

SMALL = Limits(total_bytes=2 * MIB, yaml_bytes=MIB // 4, objects=100)
LAUGHS = "a0: &a0 [x, x, x, x, x, x, x, x, x, x]\n" + "".join(
    f"a{n}: &a{n} [{', '.join([f'*a{n - 1}'] * 10)}]\n" for n in range(1, 12)
)
POD = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a"}, "spec": {"containers": [{"name": "main"}]}}


def read(content, limits=SMALL):
    reader = Reader(limits)
    reader.read([Source("bad", content=content if isinstance(content, bytes) else content.encode())])
    reader.check()
    return reader


def nested(levels):
    return '{"a":' * levels + "1" + "}" * levels


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("content", "fault"),
    [
        pytest.param(LAUGHS, "bad:5: too many aliases, expected at most 1000 with 100000 values", id="billion laughs"),
        pytest.param(
            "[" * 20_000 + "]" * 20_000, "bad:1: nested too deeply, expected at most 100 levels", id="brackets only"
        ),
        pytest.param("a: " + "[" * 500 + "]" * 500, "bad:1: nested too deeply, expected at most 100 levels", id="deep"),
        pytest.param(
            "a: " + "[" * 20_000,
            "bad:1: malformed YAML: while increasing flow level, exceeded maximum nesting depth",
            id="very deep YAML",
        ),
        pytest.param(nested(20_000), "bad:1: nested too deeply, expected at most 100 levels", id="very deep JSON"),
        pytest.param(nested(150), "bad:1: nested too deeply, expected at most 100 levels", id="deep JSON"),
        pytest.param(
            gzip.compress(b" " * 3 * MIB), "bad: too large after decompression, expected at most 2 MiB in one import",
            id="decompression bomb",
        ),
        pytest.param(
            b"#" * (3 * MIB), "bad: too large after decompression, expected at most 2 MiB in one import", id="large"
        ),
        pytest.param(b"\0" * 100, "bad:1: not a text file (contains a NUL byte), expected YAML or JSON", id="zeros"),
        pytest.param(
            json.dumps({"items": [POD | {"metadata": {"name": f"p{n}"}} for n in range(101)]}),
            "bad:1: expected at most 100 objects", id="too many objects",
        ),
        pytest.param(
            json.dumps(POD | {"metadata": {"name": "a", "labels": {"a": "x\0y"}}}),
            "bad:1: Pod default/a: strings must not contain the character U+0000",
            id="NUL in JSON",
        ),
        pytest.param(
            json.dumps(POD | {"future": 2**64}),
            "bad:1: Pod default/a: a number is too large, expected at most 64 bits",
            id="huge number",
        ),
        pytest.param('a: "x\\0y"', "bad:1: strings must not contain the character U+0000",
                     id="NUL in YAML"),
    ],
)  # fmt: skip
def test_bound_is_told(content, fault):
    assert [str(one) for one in read(content).report.faults] == [f"error: {fault}"]


TOO_MUCH_YAML = (
    "too much YAML, expected at most 1 MiB in a file and 3 MiB in one import. Use JSON, which is faster to "
    "parse: podium dump"
)
FEW = Limits(yaml_bytes=MIB, all_yaml_bytes=3 * MIB)


def test_large_yaml_is_refused_with_the_command_to_run():
    (fault,) = read("a: b\n" * MIB, FEW).report.faults
    assert fault.message.startswith(TOO_MUCH_YAML)


def test_large_yaml_is_refused_before_the_rest_of_it_is_unpacked(monkeypatch):
    spent = []
    monkeypatch.setattr(Budget, "spend", lambda self, name, amount: spent.append(amount))
    reader = Reader(FEW)
    reader.read([Source("much", content=gzip.compress(b"a: b\n" * 4 * MIB))])
    assert [fault.message.startswith(TOO_MUCH_YAML) for fault in reader.report.faults] == [True]
    assert sum(spent) <= 2 * MIB


def test_many_yaml_files_are_refused_where_they_are_too_much_together():
    reader = Reader(FEW)
    text = "apiVersion: v1\nkind: Node\nmetadata:\n  name: n\n" + "#" * (MIB - 100)
    reader.read([Source(f"file-{number}", content=text.encode()) for number in range(5)])
    assert [fault.file for fault in reader.report.faults] == ["file-3", "file-4"]


def test_utf16_of_a_windows_shell_may_be_large_json():
    reader = Reader(FEW)
    reader.read([Source("big", content=json.dumps({"items": []}, indent=MIB).encode("utf-16"))])
    assert not reader.report.faults


@pytest.mark.parametrize(
    ("start", "filler"),
    [('{"x": "', "y"), ('{"', "y"), ('["', "y"), ('{"items": [{"x": "', "y"), ("{", f'"a": "{"y" * 9999}",')],
    ids=["value", "key", "array", "item", "many members"],
)
def test_a_large_value_is_refused_before_its_missing_end_is_reached(start, filler):
    (fault,) = read(start + filler * (2 * MIB // len(filler)), Limits(value_bytes=MIB)).report.faults
    assert fault.message == "one value is too large, expected at most 1 MiB per object"


def test_a_value_of_many_tiny_collections_is_refused():
    (fault,) = read(json.dumps(POD | {"x": [[]] * 100}), Limits(value_collections=100)).report.faults
    assert "at most 100 objects and arrays" in fault.message


def test_a_gzip_bomb_is_refused_before_it_is_fully_unpacked():
    limits = Limits(gzip_free_bytes=MIB)
    reader = read(gzip.compress(b'{"x": "' + b"y" * 16 * MIB), limits)
    (fault,) = reader.report.faults
    assert "more than 300 times its size" in fault.message
    assert limits.total_bytes - reader.files.budget.left < 6 * MIB


@pytest.mark.parametrize("anchor", ["a: &a TEXT", "? &a TEXT\n: 1", "a: &a {? TEXT : 1}"])
def test_aliases_are_limited_by_the_bytes_they_expand_to(anchor):
    text = f"{anchor.replace('TEXT', 'x' * 200_000)}\nb: &b [{'*a, ' * 100}]\nc: [{'*b, ' * 400}]"
    (fault,) = read(text, Limits()).report.faults
    assert fault.message == "aliases expand to too much text, expected at most 20 MiB"


def test_aliases_count_towards_the_nesting_limit():
    text = "a0: &a0 x\n" + "".join(f"a{n + 1}: &a{n + 1} {'[' * 90}*a{n} {']' * 90}\n" for n in range(20))
    (fault,) = read(text).report.faults
    assert str(fault) == "error: bad:3: nested too deeply, expected at most 100 levels"


VALUES = [None, True, -1, 10**400, 1e308, "", "x", "\ud7ff", [], {}, [None], {"": None}, [[[]]], {"a": {"b": []}}]


@pytest.mark.sweep
@pytest.mark.parametrize("value", VALUES, ids=lambda value: repr(value)[:20])
@pytest.mark.parametrize(
    "path",
    [
        ("apiVersion",), ("kind",), ("metadata",), ("metadata", "name"), ("metadata", "namespace"),
        ("metadata", "labels"),
        ("metadata", "creationTimestamp"), ("metadata", "ownerReferences"),
        ("spec",), ("spec", "containers"),
        ("spec", "containers", 0), ("spec", "containers", 0, "resources"),
        ("spec", "affinity"), ("spec", "tolerations"),
        ("spec", "priority"), ("spec", "nodeName"), ("spec", "volumes"), ("status",),
        ("status", "conditions"), ("items",),
    ],
    ids=lambda path: ".".join(map(str, path)),
)  # fmt: skip
def test_wrong_types_anywhere_never_crash(path, value):
    broken = json.loads(json.dumps(POD))
    inner = broken
    for step in path[:-1]:
        inner = inner.setdefault(step, {}) if isinstance(inner, dict) else inner[step]
    inner[path[-1]] = value
    report = read(json.dumps(broken)).report
    total = report.total
    assert total.found == total.taken + total.ignored + total.wrong
    assert bool(total.wrong) == bool(report.faults)


def test_mutations_of_a_file_never_crash():
    chance = random.Random(7)
    texts = [
        json.dumps(POD, indent=1).encode(),
        b"apiVersion: v1\nkind: Pod\nmetadata: {name: a}\nspec:\n  containers: []\n",
    ]
    for _ in range(300):
        mutated = bytearray(chance.choice(texts))
        for _ in range(chance.randrange(1, 6)):
            at = chance.randrange(len(mutated))
            mutated[at : at + chance.randrange(3)] = bytes(
                chance.choice(b"{}[]:,\"'&*!|>-#\n\t \x00\xff0aZ") for _ in range(2)
            )
        total = read(bytes(mutated)).report.total
        assert total.found == total.taken + total.ignored + total.wrong


@pytest.mark.parametrize("between", [b" ", b"\n#", b"---\n"], ids=["space", "comments", "separators"])
def test_what_is_between_values_costs_no_memory(between):
    data = between * 200_000 + b"\n"
    tracemalloc.start()
    try:
        assert json_reader._BETWEEN.match(data).end() == len(data)
        assert tracemalloc.get_traced_memory()[1] < 100_000
    finally:
        tracemalloc.stop()


def test_a_reader_frees_its_temporary_file_without_a_collection():
    reader = Reader()
    reader.read([Source("pod.json", content=json.dumps(POD).encode())])
    texts = weakref.ref(reader.texts)
    del reader
    assert texts() is None
