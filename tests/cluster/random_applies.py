"""Random sequences of creations, patches and server-side applies by several managers, and what a server answers."""

import json
import random
from collections.abc import Callable
from typing import Any, NamedTuple

from scheduler.engine.objects import merge_patch
from scheduler.engine.objects.base import Manifest

Send = Callable[[str, str, Manifest, str], tuple[int, Manifest]]
"""Takes a method, a path, a body and its media type. Returns the status code and the answer."""

_APPLY = "application/apply-patch+yaml"
_ALLOCATED = dict.fromkeys(("clusterIP", "clusterIPs"))


class Write(NamedTuple):
    method: str
    path: str
    body: Manifest
    media_type: str


class _OneOf(tuple[Any, ...]):
    """One of the values."""


class _SomeOf(tuple[Any, ...]):
    """A list with some of the items."""


def _either(*values: Any) -> _OneOf:
    return _OneOf(values)


def _draw(chance: random.Random, shape: Any) -> Any:
    """Return a value of the shape. A field whose name ends in "?" is often left out."""
    if isinstance(shape, _OneOf):
        return _draw(chance, chance.choice(shape))
    if isinstance(shape, _SomeOf):
        return [_draw(chance, item) for item in chance.sample(shape, chance.randint(1, min(len(shape), 3)))]
    if isinstance(shape, dict):
        names = [name for name in shape if not name.endswith("?") or chance.random() < 0.35]
        return {name.removesuffix("?"): _draw(chance, shape[name]) for name in names}
    return [_draw(chance, item) for item in shape] if isinstance(shape, list) else shape


_SELECTOR = {"matchLabels": {"app": "web"}}
_LABELS = _either({"a?": _either("1", "2"), "b?": "1"}, {"a": "1"}, None)
_REQUESTS = {"cpu": _either("500m", "0.5", "1", 1), "memory?": _either("1Gi", "1024Mi")}
_CONTAINER = {
    "name": "app",
    "image": _either("app:1", "app:1", "app:2"),
    "imagePullPolicy?": _either("IfNotPresent", "Always"),
    "args?": _either(["a"], ["b"], [], None),
    "env?": _SomeOf({"name": name, "value": _either("1", "1", "2")} for name in "ABC"),
    "resources?": _either({"requests": _REQUESTS}, {}),
    "ports?": _SomeOf([
        {"containerPort": 53, "protocol?": "TCP", "name?": _either("dns-tcp", "tcp")},
        {"containerPort": 53, "protocol": "UDP", "name?": _either("dns", "udp")},
        {"containerPort": 80},
    ]),
}  # fmt: skip
_POD = {
    "containers": _either([_CONTAINER], [_CONTAINER], [_CONTAINER, {"name": "side", "image": "side:1"}]),
    "nodeSelector?": _either({"a": "1"}, {"b": "1"}, None),
    "dnsPolicy?": _either("ClusterFirst", "Default"),
    "tolerations?": _either([{"key": "a", "operator": "Exists"}], None),
    "volumes?": _SomeOf([{"name": "a", "emptyDir": {}}, {"name": "b", "configMap": {"name": _either("x", "y")}}]),
    "topologySpreadConstraints?": _SomeOf(
        {"topologyKey": key, "whenUnsatisfiable": action, "maxSkew": _either(1, 1, 2), "labelSelector?": _SELECTOR}
        for key, action in (("zone", "DoNotSchedule"), ("zone", "ScheduleAnyway"), ("rack", "ScheduleAnyway"))
    ),
}
_WORKLOAD = {
    "selector": _SELECTOR,
    "revisionHistoryLimit?": _either(10, 3, None),
    "minReadySeconds?": _either(0, 5),
    "template": {"metadata": {"labels": {"app": "web"}}, "spec": _POD},
}
_SERVICE = {
    "selector?": _either({"a": "1"}, {"b": "1"}, None),
    "sessionAffinity?": "None",
    "internalTrafficPolicy?": _either("Cluster", "Local"),
    "ports": _SomeOf([
        {"name": "tcp", "port": 53, "protocol?": "TCP", "targetPort?": _either(53, 5353)},
        {"name": "udp", "port": 53, "protocol": "UDP", "targetPort?": _either(53, 5353)},
        {"name": "http", "port": 80},
    ]),
}  # fmt: skip
_PEERS = _either({"matchLabels": {"a": "1"}}, {"matchLabels": {"b": "1"}})
_KINDS: list[tuple[str, str, str, Manifest]] = [
    *[("apps/v1", "Deployment", "deployments", {"spec": _WORKLOAD | {"replicas?": _either(0, 1)}})] * 4,
    ("apps/v1", "DaemonSet", "daemonsets", {"spec": _WORKLOAD}),
    *[("v1", "Service", "services", {"spec": _SERVICE})] * 2,
    ("v1", "ConfigMap", "configmaps", {"data": _either({"a?": _either("1", "2"), "b?": "1"}, None)}),
    ("v1", "ServiceAccount", "serviceaccounts", {"imagePullSecrets?": _SomeOf([{"name": "a"}, {"name": "b"}])}),
    (
        "networking.k8s.io/v1",
        "NetworkPolicy",
        "networkpolicies",
        {"spec": {"podSelector": _PEERS, "ingress?": [{"ports": _either([{"port": 53}], [{"port": 53}] * 2)}]}},
    ),
]


def build_sequence(seed: int) -> list[Write]:
    """Return five writes to one object, which is named after the seed."""
    chance, name = random.Random(seed), f"applied-{seed}"
    version, kind, plural, content = chance.choice(_KINDS)
    collection = f"{'api' if version == 'v1' else 'apis'}/{version}/namespaces/default/{plural}"
    shape = {"apiVersion": version, "kind": kind, "metadata": {"name": name, "labels?": _LABELS}, **content}
    writes: list[Write] = []
    for _ in range(5):
        body, roll = _draw(chance, shape), chance.random()
        if not writes and roll < 0.5:
            writes.append(Write("POST", f"{collection}?fieldManager=creator", body, "application/json"))
        elif writes and roll < 0.15:
            query = f"fieldManager={chance.choice(['creator', 'patcher'])}"
            writes.append(Write("PATCH", f"{collection}/{name}?{query}", body, "application/merge-patch+json"))
        else:
            query = f"fieldManager={chance.choice('abc')}&force={chance.random() < 0.45}"
            writes.append(Write("PATCH", f"{collection}/{name}?{query}", body, _APPLY))
    return writes


def summarize_answer(status: int, answer: Manifest) -> tuple[int, Any]:
    """Return the status code with the conflicts, or with what the writes can set."""
    if status == 409:
        return status, sorted((cause["message"], cause["field"]) for cause in answer["details"]["causes"])
    if status >= 400:
        return status, None
    content = merge_patch(answer, {"status": None, "metadata": None, "spec": _ALLOCATED})
    return status, content | {"labels": answer["metadata"].get("labels")}


def find_difference(seed: int, real: Send, own: Send) -> str:
    """Send a sequence to both servers, and describe the first answer that differs, or return ""."""
    for number, write in enumerate(build_sequence(seed)):
        expected, found = (summarize_answer(*send(*write)) for send in (real, own))
        if expected != found:
            texts = (json.dumps(summary, sort_keys=True) for summary in (expected, found))
            return "Write {} of seed {}:\nreal {}\nown  {}".format(number, seed, *texts)
    return ""
