"""The file of `--operators`, as people write it."""

import json

import pytest
import yaml

from scheduler.engine.errors import Invalid
from scheduler.management.operator_files import read_operators

TABLE = """\
- group: example.com
  kinds: [Broker]
  exact: true
  unsimulated: [spec.hostNetwork]
  pods:
  - each: spec.pools
    unless: [item.closed]
    replicas: $item.size
    update: [{type: Recreate}]
    pod:
      containers:
      - {name: a, when: [spec.a], resources: $spec.resources}
"""


@pytest.fixture
def read(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def read_text(text, encoding="utf-8"):
        (tmp_path / "t.yaml").write_text(text, encoding)
        return read_operators("t.yaml")

    return read_text


@pytest.mark.parametrize("value", ["Broker", "spec.hostNetwork", "item.closed", "spec.a"])
def test_one_value_stands_for_a_list(read, value):
    assert read(TABLE.replace(f"[{value}]", value)) == read(TABLE)


@pytest.mark.parametrize(
    "text",
    [
        f"```yaml\n{TABLE}```\n",
        f"# Ours\n\nUse this:\n\n```yaml\n{TABLE}```\n\nNote: it is a draft.\n",
        f"$ cat t.yaml\n{TABLE}$ ",
        f"---\n{TABLE}---\n",
        TABLE.replace("true", "yes"),
        json.dumps(yaml.safe_load(TABLE), indent="\t"),
        yaml.safe_dump(yaml.safe_load(TABLE), default_flow_style=True),
        yaml.safe_dump(yaml.safe_load(TABLE)[0]),
    ],
    ids=["fence", "page", "prompt", "separators", "yes", "json", "flow", "one entry"],
)
def test_other_spellings_are_equal(read, text):
    assert read(text) == read(text, "utf-16") == read(TABLE)


@pytest.mark.parametrize("text", ["", "# nothing\n", "---\n", "```yaml\n```\n"])
def test_an_empty_file_is_an_error(read, text):
    with pytest.raises(Invalid, match=r"^t.yaml: is empty, expected a list of entries"):
        read(text)


@pytest.mark.parametrize(
    ("old", "new", "line", "message"),
    [
        ("  kinds: [Broker]\n", "", 1, "needs `kinds`"),
        ("exact: true", "exact: 2", 3, "exact: expected true or false, got an integer"),
        ("exact", "exactly", 3, "exactly: unknown field, expected one of group, kinds"),
        ("exact: true", "group: b", 3, 'duplicate key "group"'),
        ("[spec.hostNetwork]", "[hostNetwork]", 4, 'unsimulated: "hostNetwork" is not a path'),
        ("[item.closed]", "{a: b}", 7, "pods[0].unless: expected a list, got a map"),
        ("[item.closed]", "closed", 7, 'pods[0].unless: "closed" is not a path'),
        ("    replicas", "\treplicas", 8, "malformed YAML"),
        ("replicas", "replica", 8, "pods[0].replica: unknown field, expected one of each, when"),
        ("$item.size", "item.size", 8, "pods[0].replicas: must start with $"),
        ("Recreate", "Replace", 9, "pods[0].update[0].type: must be one of RollingUpdate, Recreate"),
        ("$spec.resources", "$resources", 12, 'pods[0].pod.containers[0].resources: "resources" is not a path'),
    ],
)
@pytest.mark.parametrize("fence", ["", "```\n"])
def test_an_error_names_its_line(read, fence, old, new, line, message):
    with pytest.raises(Invalid) as raised:
        read(fence + TABLE.replace(old, new) + fence)
    assert str(raised.value).startswith(f"t.yaml:{line + bool(fence)}: {message}")
