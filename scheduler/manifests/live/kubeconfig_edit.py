"""Replaces a user's OIDC tokens in the text of a kubeconfig, keeping its comments, layout and encoding."""

import json
from contextlib import suppress
from typing import Any

import yaml

from scheduler.engine.parsing.yaml_parser import compose_yaml
from scheduler.manifests.live.config_text import PARSE_ERRORS, detect_encoding, load_documents, replace_json_tabs

_STRING = "tag:yaml.org,2002:str"


def replace_tokens(data: bytes, user: str, tokens: dict[str, str]) -> bytes:
    """Return the kubeconfig with `tokens` set in the user's `auth-provider.config`, which has a refresh-token.

    If the text cannot be edited in place, as when a token has a YAML anchor, it is written anew without comments,
    as kubectl always does. Raises `PARSE_ERRORS`, and `LookupError` if there is no such user.
    """
    encoding = detect_encoding(data)
    text = data.decode(encoding)
    documents = compose_yaml(replace_json_tabs(text))
    config = _find_provider_config(documents, user)
    edits = [_plan_edit(text, config, name, token) for name, token in tokens.items()]
    for start, end, replacement in sorted(edits, reverse=True):
        text = text[:start] + replacement + text[end:]
    for name, token in tokens.items():
        if name in (fields := _index_fields(config)):
            node = fields[name][1]
            node.tag, node.value, node.style = _STRING, token, '"'
        else:
            config.value.append((yaml.ScalarNode(_STRING, name), yaml.ScalarNode(_STRING, token, style='"')))
    edited, rewritten = text.encode(encoding), yaml.serialize_all(documents).encode()
    with suppress(*PARSE_ERRORS):
        if load_documents(edited) == load_documents(rewritten):
            return edited
    return rewritten


def _find_provider_config(documents: list[yaml.Node], user: str) -> Any:
    root = next((document for document in documents if isinstance(document, yaml.MappingNode)), None)
    for entry in _find_node(root, "users").value:
        if _find_node(entry, "name").value == user:
            return _find_node(entry, "user", "auth-provider", "config")
    raise LookupError(user)


def _find_node(node: Any, *names: str) -> Any:
    for name in names:
        node = _index_fields(node)[name][1]
    return node


def _index_fields(node: Any) -> dict[str, tuple[Any, Any]]:
    """Return the key and value nodes of a mapping by name, including those that `<<` merges into it."""
    if not isinstance(node, yaml.MappingNode):
        return {}
    yaml.constructor.SafeConstructor().flatten_mapping(node)
    return {key.value: (key, value) for key, value in node.value}


def _plan_edit(text: str, config: Any, name: str, token: str) -> tuple[int, int, str]:
    """Return the start, the end and the replacement of the text that sets a field."""
    fields, quoted = _index_fields(config), json.dumps(token)
    if name in fields:
        value = fields[name][1]
        start = value.start_mark.index
        old = text[start : value.end_mark.index].rstrip()  # a block scalar includes its last line break
        return start, start + len(old), quoted if old else f" {quoted}"
    mark = fields["refresh-token"][0].start_mark
    if config.flow_style:
        return mark.index, mark.index, f'"{name}": {quoted}, '
    newline = "\r\n" if "\r\n" in text else "\n"
    return mark.index, mark.index, f"{name}: {quoted}{newline}{' ' * mark.column}"
