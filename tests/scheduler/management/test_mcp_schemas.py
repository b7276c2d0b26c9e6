"""The names by which a client calls the tools of `podium mcp`, and reads their answers. More may be added."""

import pytest

from tests.scheduler.assistant_client import Assistant
from tests.scheduler.commands import written
from tests.what_if.manifests import node

SHARED_ARGUMENTS = {"page", "refresh"}
ANSWER_KEYS = {"verdict", "text", "items", "notes", "page", "pages", "origin", "age_seconds"}
WORKLOAD_KEYS = "kind namespace name status before after desired cause"
# The required arguments, the optional ones, and the keys of an answer's items.
TOOLS = {
    "diagnose": ("", "namespace all verbose fixes", "status code title object"),
    "explain": ("name", "namespace node fixes", "pod pods outcome reason"),
    "what_if": (
        "kind",
        "manifest selector nodes each surge force delete_emptydir_data like to to_version seeds max_steps group_by"
        " within_budget tool helm_release scope instance_types node_groups no_autoscaler force_conflicts"
        " take_ownership namespace verbose fixes",
        WORKLOAD_KEYS,
    ),
    "get_objects": ("", "kind namespace name selector contains verbose", "kind namespace name manifest"),
    "try_changes": ("changes", "", WORKLOAD_KEYS),
}


@pytest.fixture(scope="module")
def tools(tmp_path_factory):
    assistant = Assistant(*written(tmp_path_factory.mktemp("cluster"), [node("a")]))
    return {tool.name: tool for tool in assistant.use_client(lambda client: client.list_tools()).tools}


@pytest.mark.parametrize("name", TOOLS)
def test_a_tool_keeps_its_arguments_and_the_keys_of_its_answer(tools, name):
    required, optional, item_keys = (set(names.split()) for names in TOOLS[name])
    arguments, answer = tools[name].input_schema, tools[name].output_schema
    item = answer["properties"]["items"]["items"]
    if "$ref" in item:
        item = answer["$defs"][item["$ref"].rpartition("/")[2]]
    assert set(arguments.get("required", ())) == required
    assert arguments["properties"].keys() >= SHARED_ARGUMENTS | required | optional
    assert set(answer["required"]) >= ANSWER_KEYS
    assert item["properties"].keys() >= item_keys
