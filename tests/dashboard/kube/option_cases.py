"""Requests with each option of a write, and what Kubernetes 1.34 does. Podium and a real API server both get them."""

import json
from itertools import count
from typing import Any, NamedTuple

from tests.dashboard.kube.client import CONFIG_MAPS, DEPLOYMENTS, PODS, build_deployment, build_pod

JSON, MERGE, PROTOBUF = "application/json", "application/merge-patch+json", "application/vnd.kubernetes.protobuf"
NAMESPACE = "api/v1/namespaces/default"
ACCESS = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"
IDENTITY = "/apis/authentication.k8s.io/v1/selfsubjectreviews"
_TEMPLATE = build_deployment("a")["spec"]["template"]
_TEMPLATE["spec"]["schedulerName"] = "mine"
_JOB = {"suspend": True, "template": {"spec": {**_TEMPLATE["spec"], "restartPolicy": "Never"}}}
TARGETS = {
    "map": (CONFIG_MAPS, {"data": {"a": "1"}}),
    "orphaning map": (CONFIG_MAPS, {"metadata": {"finalizers": ["orphan"]}}),
    "pod": (PODS, build_pod("", schedulerName="mine")),
    "bound pod": (PODS, build_pod("", nodeName="node-0")),
    "deployment": (DEPLOYMENTS, build_deployment("a", replicas=0)),
    "job": ("apis/batch/v1/namespaces/default/jobs", {"spec": _JOB}),
    "controller": (f"{NAMESPACE}/replicationcontrollers", {"spec": {"replicas": 0, "template": _TEMPLATE}}),
    "budget": ("apis/policy/v1/namespaces/default/poddisruptionbudgets", {"spec": {"minAvailable": 1}}),
}
_numbers = count()


class Case(NamedTuple):
    """`request` is a method, and a path below the target's collection. $NAME, $UID and $VERSION are the target's.

    `effect` is what `observe_effect` returns. `words` are in the answer or its warnings.
    `own` has the fields in which Podium differs on purpose.
    """

    target: str
    request: str
    body: Any
    code: int
    effect: str = "same"
    words: str = ""
    media_type: str = ""
    headers: Any = None
    own: Any = None


def encode_message(*fields):
    """Return protobuf for pairs of a field's number and its value, which is below 128 or shorter than that."""
    parts = []
    for number, value in fields:
        content = value.encode() if isinstance(value, str) else value
        is_number = isinstance(value, int)
        parts.append(bytes([number << 3, value]) if is_number else bytes([number << 3 | 2, len(content)]) + content)
    return b"".join(parts)


def encode_object(api_version, kind, *fields):
    return b"k8s\0" + encode_message((1, encode_message((1, api_version), (2, kind))), (2, encode_message(*fields)))


def name(**metadata):
    return {"metadata": {"name": "$NAME", **metadata}}


def evict(**options):
    return {"apiVersion": "policy/v1", "kind": "Eviction", **name(), "deleteOptions": options}


def bind(**metadata):
    return name(**metadata) | {"target": {"name": "node-0"}}


def scale(**metadata):
    return name(**metadata) | {"spec": {"replicas": 1}}


def ask(**spec):
    return {"spec": spec}


NEW, DATA = {"metadata": {"name": "$NAME-new"}}, {"data": {"a": "2"}}
CHANGED, OTHER_UID = name() | DATA, {"preconditions": {"uid": "other"}}
TWICE = b'{"metadata": {"name": "$NAME-new"}, "data": {"a": "1", "a": "2"}}'
ALL = "DELETE ?fieldSelector=metadata.name%3D$NAME"
GET_PODS = {"verb": "get", "resource": "pods"}
_WRITES = [
    ("map", "POST ", NEW, 201, "created"),
    ("map", "PUT /$NAME", CHANGED, 200, "changed"),
    ("map", "PATCH /$NAME", DATA, 200, "changed"),
    ("deployment", "PUT /$NAME/scale", scale(), 200, "changed"),
    ("deployment", "PATCH /$NAME/scale", {"spec": {"replicas": 1}}, 200, "changed"),
    ("pod", "POST /$NAME/binding", bind(), 201, "changed"),
    ("pod", "POST /$NAME/eviction", evict(), 201, "gone"),
    ("map", f"POST {ACCESS}", ask(resourceAttributes=GET_PODS), 201, "same"),
    ("map", f"POST {IDENTITY}", {}, 201, "same"),
]


def _list_common_cases(target, request, body, code, effect):
    body = body if "eviction" not in request else body | {"deleteOptions": None}
    unknown = body | {"extra": 1}
    yield Case(target, f"{request}?dryRun=All", body, code)
    yield Case(target, f"{request}?dryRun=false", body, 422, words='dryRun: Unsupported value: ["false"]')
    yield Case(target, f"{request}?fieldManager={'a' * 129}", body, 422, words="may not be more than 128 bytes")
    yield Case(
        target,
        f"{request}?fieldValidation=Strict",
        unknown,
        422 if "PATCH" in request else 400,
        words='unknown field "extra"',
    )
    yield Case(target, f"{request}?fieldManager=me&timeout=30s", unknown, code, effect, 'unknown field "extra"')


CASES = [
    *(case for write in _WRITES for case in _list_common_cases(*write)),
    # Any request
    Case("map", "GET /$NAME?pretty=true", None, 200, words='{\n  "'),
    Case("map", "DELETE /$NAME?timeout=soon", None, 400, words="invalid timeout specified in the request URL"),
    Case("map", "DELETE /$NAME?timeout=1us", None, 504),
    Case("map", "DELETE /$NAME?timeout=0&unknown=1", None, 200, "gone"),
    Case("map", "DELETE /$NAME", None, 403, headers={"Impersonate-User": "nobody"}),
    Case("map", "GET /$NAME", None, 403, headers={"Impersonate-User": "nobody", "Impersonate-Group": "a"}),
    Case("map", "DELETE /$NAME", None, 500, headers={"Impersonate-Uid": "1"}, own={"code": 403}),
    Case("map", "DELETE /$NAME", None, 500, headers={"Impersonate-Extra-Scopes": "a"}, own={"code": 403}),
    Case("map", "POST ", NEW, 415, words="unknown format", media_type="text/plain"),
    Case("map", "POST ", NEW, 415, media_type="application/cbor"),
    Case("map", "POST ", NEW, 400, media_type=PROTOBUF),
    Case("map", "POST ", NEW, 201, "created", media_type="application/json; charset=utf-8"),
    Case("map", "POST ", NEW, 201, "created", media_type="application/yaml", own={"code": 415, "effect": "same"}),
    Case("map", "PATCH /$NAME", DATA, 415, media_type=JSON),
    Case("map", "PATCH /$NAME", None, 400),
    # CreateOptions, UpdateOptions and PatchOptions
    Case("map", "POST ?dryRun=", NEW, 422, words='CreateOptions.meta.k8s.io "" is invalid'),
    Case("map", "POST ?dryRun=All&dryRun=None", NEW, 422),
    Case("map", "POST ?fieldManager=a%07", NEW, 422, words="invalid character U+0007 (at position 1)"),
    Case("map", "PUT /$NAME?fieldValidation=strict", CHANGED, 422, words='UpdateOptions.meta.k8s.io "" is invalid'),
    Case("map", "POST ?fieldValidation=Strict&fieldValidation=Ignore", NEW | {"extra": 1}, 400),
    Case("map", "POST ?fieldValidation=", NEW | {"extra": 1}, 201, "created", "unknown field"),
    Case("map", "POST ?fieldValidation=Ignore", NEW | {"extra": 1}, 201, "created"),
    Case("map", "POST ?fieldValidation=Strict", TWICE, 400, words='duplicate field "data.a"'),
    Case("map", "POST ", TWICE, 201, "created", 'duplicate field "data.a"'),
    Case(
        "map", "PATCH /$NAME?fieldValidation=Strict", b'{"data": {}, "data": {}}', 422, words='duplicate field "data"'
    ),
    Case("map", "PATCH /$NAME?force=false", DATA, 422, words="may not be specified for non-apply patch"),
    Case("map", "PATCH /$NAME", {"data": {"a": 1}}, 422, words="cannot unmarshal number"),
    Case("map", "POST ", NEW | {"data": {"a": 1}}, 400, words="cannot unmarshal number"),
    # The metadata that guards a write
    Case("map", "POST ", {"metadata": {"name": "$NAME-new", "resourceVersion": "5"}}, 500, own={"code": 400}),
    Case("map", "PUT /$NAME", name(uid="$UID", resourceVersion="$VERSION") | DATA, 200, "changed"),
    Case("map", "PUT /$NAME", name(resourceVersion="0") | DATA, 200, "changed"),
    Case("map", "PUT /$NAME", name(resourceVersion="1") | DATA, 409, words="the object has been modified"),
    Case("map", "PUT /$NAME", name(resourceVersion="999999999999") | DATA, 409),
    Case("map", "PUT /$NAME", name(resourceVersion="new") | DATA, 500, own={"code": 400}),
    Case("map", "PUT /$NAME", name(uid="other") | DATA, 409, words="UID in precondition: other"),
    Case("map", "PATCH /$NAME", name(resourceVersion="999999999999") | DATA, 409),
    Case("map", "PATCH /$NAME", name(uid="other") | DATA, 422, words="metadata.uid"),
    Case("budget", "PUT /$NAME", name() | {"spec": {"minAvailable": 2}}, 422, words="must be specified for an update"),
    Case("budget", "PATCH /$NAME", {"spec": {"minAvailable": 2}}, 200, "changed"),
    Case("pod", "PUT /$NAME/status", build_pod("") | name(uid="other"), 409),
    Case("pod", "PUT /$NAME/resize", build_pod("") | name(resourceVersion="1"), 409),
    Case("deployment", "PUT /$NAME/scale", scale(uid="$UID", resourceVersion="$VERSION"), 200, "changed"),
    Case("deployment", "PUT /$NAME/scale", scale(uid="other"), 409),
    Case("deployment", "PUT /$NAME/scale", scale(resourceVersion="999999999999"), 409),
    Case("deployment", "PATCH /$NAME/scale", scale(resourceVersion="1"), 409),
    Case("deployment", "PATCH /$NAME/scale", scale(uid="other"), 409),
    Case("deployment", "PUT /$NAME/scale", scale(name="other"), 400),
    Case("deployment", "PUT /$NAME/scale", name() | {"spec": {"replicas": -1}}, 422),
    # DeleteOptions
    Case("map", "DELETE /$NAME", {"preconditions": {"uid": "$UID", "resourceVersion": "$VERSION"}}, 200, "gone"),
    Case("map", "DELETE /$NAME", OTHER_UID, 409, words="the UID in the precondition (other) does not match the UID"),
    Case("map", "DELETE /$NAME", {"preconditions": {"uid": ""}}, 409),
    Case("map", "DELETE /$NAME", {"preconditions": {"resourceVersion": "1"}}, 409, words="might have been modified"),
    Case("map", "DELETE /$NAME", OTHER_UID | {"dryRun": ["All"]}, 409),
    Case("map", "DELETE /$NAME?uid=other", None, 409),
    Case("map", "DELETE /$NAME?resourceVersion=1", None, 409),
    Case("map", "DELETE /$NAME", {"orphanDependents": True}, 200, "orphaned"),
    Case("map", "DELETE /$NAME", {"orphanDependents": False}, 200, "gone"),
    Case("map", "DELETE /$NAME?orphanDependents=yes", None, 200, "orphaned"),
    Case("map", "DELETE /$NAME?orphanDependents=False", None, 200, "gone"),
    Case("map", "DELETE /$NAME?propagationPolicy=Orphan", None, 200, "orphaned"),
    Case("map", "DELETE /$NAME", {"propagationPolicy": "Foreground"}, 200, "gone"),
    Case("map", "DELETE /$NAME", {"propagationPolicy": "orphan"}, 422, words='Unsupported value: "orphan"'),
    Case("map", "DELETE /$NAME?propagationPolicy=", None, 422),
    Case("map", "DELETE /$NAME", {"propagationPolicy": "Orphan", "orphanDependents": True}, 422, words="both set"),
    Case("map", "DELETE /$NAME?dryRun=All", None, 200),
    Case("map", "DELETE /$NAME", {"dryRun": ["All"]}, 200),
    Case("map", "DELETE /$NAME", {"dryRun": []}, 200, "gone"),
    Case("map", "DELETE /$NAME", {"dryRun": ["all"]}, 422, words='DeleteOptions.meta.k8s.io "" is invalid'),
    Case("map", "DELETE /$NAME?dryRun=All", {}, 200, "gone", own={"effect": "same", "words": "Kubernetes ignores"}),
    Case("map", "DELETE /$NAME", {"dryRun": "All"}, 500, own={"code": 400}),
    Case("map", "DELETE /$NAME", {"preconditions": {"uid": 1}}, 500, own={"code": 400}),
    Case("map", "DELETE /$NAME", {"gracePeriodSeconds": "1"}, 500, own={"code": 400}),
    Case("map", "DELETE /$NAME", [], 500, own={"code": 400}),
    Case("map", "DELETE /$NAME", {"apiVersion": "v1", "kind": "Pod"}, 500, own={"code": 400}),
    Case("map", "DELETE /$NAME", {}, 415, media_type="text/plain"),
    Case("map", "DELETE /$NAME", {"precondition": {}}, 200, "gone", own={"words": 'unknown field "precondition"'}),
    Case("map", "DELETE /$NAME", {"ignoreStoreReadErrorWithClusterBreakingPotential": True}, 200, "gone"),
    Case("orphaning map", "DELETE /$NAME", None, 200, "orphaned"),
    Case("orphaning map", "DELETE /$NAME?propagationPolicy=Background", None, 200, "gone"),
    Case("job", "DELETE /$NAME", None, 200, "orphaned", "child pods are preserved by default"),
    Case("job", "DELETE /$NAME?propagationPolicy=Background", None, 200, "gone"),
    Case("controller", "DELETE /$NAME", None, 200, "orphaned"),
    Case("bound pod", "DELETE /$NAME?gracePeriodSeconds=soon", None, 400),
    Case("bound pod", "DELETE /$NAME?gracePeriodSeconds=7", None, 200, "7 s"),
    Case("bound pod", "DELETE /$NAME?gracePeriodSeconds=-5", None, 200, "1 s"),
    Case("bound pod", "DELETE /$NAME?gracePeriodSeconds=7", {"gracePeriodSeconds": 9}, 200, "9 s"),
    Case("bound pod", "DELETE /$NAME", {"gracePeriodSeconds": 0}, 200, "gone"),
    Case(
        "bound pod",
        "DELETE /$NAME",
        {"gracePeriodSeconds": 7, "orphanDependents": False},
        202,
        "7 s",
        own={"code": 200},
    ),
    Case("bound pod", "DELETE /$NAME", encode_object("v1", "DeleteOptions", (1, 7)), 200, "7 s"),
    Case("map", "DELETE /$NAME", encode_object("v1", "DeleteOptions", (2, encode_message((1, "other")))), 409),
    Case("map", "DELETE /$NAME", encode_object("v1", "DeleteOptions", (2, encode_message((2, "1")))), 409),
    Case("map", "DELETE /$NAME", encode_object("v1", "DeleteOptions", (3, 1)), 200, "orphaned"),
    Case("map", "DELETE /$NAME", encode_object("meta.k8s.io/v1", "DeleteOptions", (4, "Orphan")), 200, "orphaned"),
    Case("map", "DELETE /$NAME", encode_object("v1", "DeleteOptions", (5, "All")), 200),
    # A collection
    Case("map", ALL, None, 200, "gone", "ConfigMapList"),
    Case("map", f"{ALL}&labelSelector=a%3Db", None, 200),
    Case("map", f"{ALL}&dryRun=All", None, 200, words="$NAME"),
    Case("map", ALL, OTHER_UID, 409),
    Case("map", ALL, {"propagationPolicy": "Orphan"}, 200, "orphaned"),
    Case("map", f"{ALL}-new", {"propagationPolicy": "orphan"}, 422),
    Case("map", f"{ALL}&resourceVersionMatch=Exact", None, 422),
    Case("map", f"{ALL}&continue=nonsense", None, 400),
    Case("bound pod", f"{ALL}&gracePeriodSeconds=7", None, 200, "7 s"),
    # Eviction
    Case(
        "pod", "POST /$NAME/eviction", evict(preconditions={"uid": "$UID", "resourceVersion": "$VERSION"}), 201, "gone"
    ),
    Case("pod", "POST /$NAME/eviction", evict(**OTHER_UID), 409),
    Case("pod", "POST /$NAME/eviction", evict(preconditions={"resourceVersion": "1"}), 409),
    Case("pod", "POST /$NAME/eviction", evict(dryRun=["All"]), 201),
    Case("pod", "POST /$NAME/eviction?dryRun=All", evict(gracePeriodSeconds=0), 201),
    Case("pod", "POST /$NAME/eviction", evict(propagationPolicy="Orphan"), 201, "orphaned"),
    Case("pod", "POST /$NAME/eviction", evict(propagationPolicy="orphan"), 422, "changed", own={"effect": "same"}),
    Case("pod", "POST /$NAME/eviction", evict(dryRun="All"), 400),
    Case("pod", "POST /$NAME/eviction", evict() | name(name="other"), 400, words="does not match name in Eviction"),
    Case("pod", "POST /$NAME/eviction", evict() | {"metadata": {}}, 400),
    Case("pod", "POST /$NAME/eviction", evict() | name(namespace="other"), 400),
    Case("pod", "POST /$NAME/eviction", evict() | name(uid="other"), 201, "gone", own={"code": 409, "effect": "same"}),
    Case("pod", "POST /$NAME/eviction", evict() | {"apiVersion": "policy/v1beta1"}, 201, "gone"),
    Case("pod", "POST /$NAME/eviction", name(), 201, "gone"),
    Case("pod", "POST /$NAME/eviction", evict() | {"kind": "Pod", "apiVersion": "v1"}, 400),
    Case("bound pod", "POST /$NAME/eviction", evict(gracePeriodSeconds=7), 201, "7 s"),
    Case(
        "pod",
        "POST /$NAME/eviction",
        encode_object(
            "policy/v1",
            "Eviction",
            (1, encode_message((1, "$NAME"))),
            (2, encode_message((2, encode_message((1, "other"))))),
        ),
        409,
    ),
    # Binding
    Case("pod", "POST /$NAME/binding", bind(uid="$UID", resourceVersion="$VERSION"), 201, "changed"),
    Case("pod", "POST /$NAME/binding", bind(uid="other"), 409, words="UID in precondition: other"),
    Case("pod", "POST /$NAME/binding", bind(resourceVersion="1"), 409),
    Case("pod", "POST /$NAME/binding", bind(name="other"), 400, words="does not match name in Binding"),
    Case("pod", "POST /$NAME/binding", bind(namespace="other"), 400),
    Case("pod", "POST /$NAME/binding", bind(annotations={"by": "me"}), 201, "annotated"),
    Case("pod", "POST /$NAME/binding", name() | {"target": {"name": "a", "kind": "Pod"}}, 500, own={"code": 422}),
    Case("pod", "POST /$NAME/binding", name() | {"target": {}}, 500, own={"code": 422}),
    Case("pod", f"POST /{NAMESPACE}/bindings?dryRun=All", bind(), 201),
    Case("pod", f"POST /{NAMESPACE}/bindings", bind(uid="other"), 201, "changed", own={"code": 409, "effect": "same"}),
    Case("pod", f"POST /{NAMESPACE}/bindings", bind(name=""), 400),
    Case("bound pod", "POST /$NAME/binding", bind(), 409, words="is already assigned"),
    Case(
        "pod",
        "POST /$NAME/binding",
        encode_object("v1", "Binding", (1, encode_message((1, "$NAME"), (5, "other"))), (2, encode_message((3, "a")))),
        409,
    ),
    # Reviews
    Case("map", f"POST {ACCESS}", ask(nonResourceAttributes={"verb": "get", "path": "/version"}), 201, words="true"),
    Case("map", f"POST {ACCESS}", ask(), 422, words="exactly one of nonResourceAttributes or resourceAttributes"),
    Case("map", f"POST {ACCESS}", ask(resourceAttributes=GET_PODS, nonResourceAttributes={}), 422),
    Case("map", f"POST {ACCESS}", ask(resourceAttributes=GET_PODS) | name(), 422, words="must be empty"),
    Case("map", f"POST {ACCESS}", ask(resourceAttributes={"verb": 1}), 400),
    Case("map", f"POST {IDENTITY}", {"kind": "Pod", "apiVersion": "v1"}, 400),
]


class Player:
    """Plays cases through `send(method, path, bytes, headers)`, which returns a code, a body and the warnings."""

    def __init__(self, send):
        self._send, self._targets = send, {}

    def play(self, case):
        """Return the code, and the text of the answer with its warnings. An unchanged target is used again."""
        if case.target not in self._targets:
            self._targets[case.target] = self._create_target(case.target)
        self._target = self._targets[case.target]
        if case.effect != "same":
            del self._targets[case.target]
        self._collection, self._may_create = TARGETS[case.target][0], "$NAME-new" in str(case.body)
        if case.effect in ("gone", "orphaned"):
            self._create_dependent()
        method, path = self.fill(case.request).split(" ")
        path = path[1:] if path.startswith("/api") else self._collection + path
        body = (
            case.body if isinstance(case.body, bytes) else b"" if case.body is None else json.dumps(case.body).encode()
        )
        media_type = PROTOBUF if body.startswith(b"k8s") else MERGE if method == "PATCH" else JSON
        headers = {"Content-Type": case.media_type or media_type, **(case.headers or {})}
        code, answer, warnings = self._send(method, path, self.fill(body.decode()).encode(), headers)
        return code, f"{answer.decode()} {warnings}".replace('\\"', '"')

    def fill(self, text):
        metadata = self._target["metadata"]
        for placeholder, field in (("$NAME", "name"), ("$UID", "uid"), ("$VERSION", "resourceVersion")):
            text = text.replace(placeholder, metadata[field])
        return text

    def observe_effect(self):
        """Say what became of the last case's target, and of the ConfigMap that it owns."""
        before = self._target["metadata"]
        after = self._read(f"{self._collection}/{before['name']}")
        if after is None:
            return "orphaned" if self._read(f"{CONFIG_MAPS}/{before['name']}-owned") else "gone"
        if after["resourceVersion"] == before["resourceVersion"]:
            return "created" if self._may_create and self._read(f"{self._collection}/{before['name']}-new") else "same"
        if "deletionGracePeriodSeconds" in after:
            return f"{after['deletionGracePeriodSeconds']} s"
        return "annotated" if "by" in after.get("annotations", ()) else "changed"

    def _read(self, path):
        code, answer, _ = self._send("GET", path, b"", {})
        return json.loads(answer)["metadata"] if code == 200 else None

    def _create(self, path, manifest):
        code, answer, _ = self._send("POST", path, json.dumps(manifest).encode(), {"Content-Type": JSON})
        assert code == 201, answer
        return json.loads(answer)

    def _create_target(self, kind):
        """Its name is as long as the placeholder, so that protobuf's lengths stay right."""
        path, manifest = TARGETS[kind]
        metadata = manifest.get("metadata", {}) | {"name": f"t{next(_numbers):04}"}
        return self._create(path, manifest | {"metadata": metadata})

    def _create_dependent(self):
        owner = {
            field: (self._target | self._target["metadata"])[field] for field in ("apiVersion", "kind", "name", "uid")
        }
        self._create(CONFIG_MAPS, {"metadata": {"name": f"{owner['name']}-owned", "ownerReferences": [owner]}})


def list_differences(case, player, wait=lambda condition: None):
    """Play a case, and return a line if the outcome is not the expected one."""
    code, text = player.play(case)
    wait(lambda: player.observe_effect() == case.effect)
    effect = player.observe_effect()
    is_expected = (code, effect) == (case.code, case.effect) and player.fill(case.words) in text
    return [] if is_expected else [f"{case.target}: {case.request[:80]} {case.body}: {code}, {effect}: {text[:500]}"]
