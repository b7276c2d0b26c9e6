"""Reads with each option, and what Kubernetes 1.34 answers. Podium and a real API server both get them.

The ConfigMaps `a` and `b` exist. $OLD is the version of `a`, which is older than `b`, and $TOKEN continues after `a`.
"""

from typing import NamedTuple

FUTURE = "9" * 18
TABLE, PARTIAL, PARTIAL_LIST = (
    f"application/json;as={kind};g=meta.k8s.io;v=v1"
    for kind in ("Table", "PartialObjectMetadata", "PartialObjectMetadataList")
)
WATCH, NOT_OLDER = "?watch=1&timeoutSeconds=1", "resourceVersionMatch=NotOlderThan"


class Case(NamedTuple):
    """`answer` is what `describe_answer` gives. `real` is a real server's, if Podium refuses what that does not."""

    path: str
    answer: str
    accept: str = ""
    real: str = ""


CASES = [
    Case("?resourceVersion=0", "ConfigMapList a b"),
    Case("?resourceVersion=$OLD", "ConfigMapList a b"),
    Case(f"?resourceVersion=$OLD&{NOT_OLDER}", "ConfigMapList a b"),
    Case("?resourceVersion=$OLD&resourceVersionMatch=Exact", "ConfigMapList a"),
    Case("?resourceVersion=$OLD&limit=5", "ConfigMapList a"),
    Case(f"?resourceVersion=$OLD&limit=5&{NOT_OLDER}", "ConfigMapList a b"),
    Case(f"?resourceVersion={FUTURE}", "504"),
    Case("?resourceVersion=x", "400"),
    Case("?resourceVersionMatch=Exact", "422"),
    Case("?resourceVersion=0&resourceVersionMatch=Exact", "422"),
    Case("?resourceVersion=$OLD&resourceVersionMatch=exact", "422"),
    Case("?sendInitialEvents=false", "422"),
    Case("?allowWatchBookmarks=true&timeoutSeconds=5&watch=false", "ConfigMapList a b"),
    Case("?timeoutSeconds=x", "400"),
    Case("?limit=1", "ConfigMapList a"),
    Case("?limit=x", "400"),
    Case("?continue=$TOKEN", "ConfigMapList b"),
    Case("?continue=$TOKEN&resourceVersion=0", "ConfigMapList b"),
    Case("?continue=$TOKEN&resourceVersion=$OLD", "400"),
    Case(f"?continue=$TOKEN&resourceVersion=0&{NOT_OLDER}", "422"),
    Case("?labelSelector=name+in+(b)", "ConfigMapList b"),
    Case("?labelSelector=(", "400"),
    Case("?fieldSelector=metadata.name!=a", "ConfigMapList b"),
    Case(r"?fieldSelector=metadata.name!=a\,b", "ConfigMapList a b"),
    Case(r"?fieldSelector=metadata.name!=\a", "400"),
    Case("?fieldSelector=metadata.name=a=b", "400"),
    Case("/b?resourceVersion=$OLD", "ConfigMap b"),
    Case(f"/a?resourceVersion={FUTURE}", "504"),
    Case("/a?resourceVersion=x", "400", real="500"),
    Case("", "PartialObjectMetadataList a b", PARTIAL_LIST),
    Case("", "PartialObjectMetadataList a b", f"application/json;q=0.5, {PARTIAL_LIST}"),
    Case("", "PartialObjectMetadataList a b", f"*/*,{PARTIAL_LIST}"),
    Case("", "406", PARTIAL),
    Case("/a", "PartialObjectMetadata a", PARTIAL),
    Case("/a", "406", PARTIAL_LIST),
    Case("", "Table a b", TABLE),
    Case("?includeObject=All", "400", TABLE),
    Case("", "ConfigMapList a b", "application/json;as=Table;g=meta.k8s.io;v=v9,application/json"),
    Case("", "406", "application/json;as=Other;g=meta.k8s.io;v=v1"),
    Case("", "406", "text/html"),
    Case("", "406", "application/yaml", real="200"),
    Case("", "406", "application/vnd.kubernetes.protobuf", real="200"),
    Case(f"{WATCH}&{NOT_OLDER}", "422"),
    Case(f"{WATCH}&sendInitialEvents=true", "422"),
    Case(f"{WATCH}&sendInitialEvents=true&resourceVersionMatch=Exact", "422"),
    Case(f"{WATCH}&resourceVersion=x", "400", real="500"),
    Case(f"{WATCH}&resourceVersion=$OLD&continue=$TOKEN", "400", real="200"),
    Case(WATCH, "406", "text/html"),
]


def describe_answer(code, document):
    """Return the kind and the names of a JSON answer's objects, or else the status code."""
    if code != 200 or document is None:
        return str(code)
    objects = document.get("items", [row["object"] for row in document.get("rows", ())]) or [document]
    assert all(("data" in manifest) == document["kind"].startswith("ConfigMap") for manifest in objects)
    return " ".join([document["kind"], *(manifest["metadata"]["name"] for manifest in objects)])


def build_config_map(name):
    return {"metadata": {"name": name, "labels": {"name": name}}, "data": {"name": name}}
