"""What redaction drops besides sensitive values, in dumps, imports and mirrors, and that findings stay the same."""

# ruff: noqa: F811
import copy
import gzip
import json
from pathlib import Path

import pytest
from django.core.management import CommandError

from scheduler.engine.objects.uniteddeployment import PATCH_ANNOTATION
from scheduler.manifests.anonymize.allowlist import NAME_ANNOTATIONS, NUMBER_ANNOTATIONS
from scheduler.manifests.redaction import redact_manifest
from scheduler.mirror.writer import Writer
from scheduler.models import Event, Pod
from scheduler.models.mirror import Mirror
from tests.manifests.api_server import PODS, api  # noqa: F401
from tests.manifests.custom_kinds import serve
from tests.scheduler.builders import a_node, a_pod
from tests.scheduler.commands import run, written
from tests.scheduler.mirror.feed import Feed
from tests.what_if.manifests import deployment, volume_and_claim

WORD = "swordfish"
FAILURE = {"type": "Ready", "status": "False", "reason": "Down", "message": f"cannot reach postgres://u:{WORD}@db/x"}
EXEC_ERROR = "exec /app: exec format error"
DATABASE = {
    "apiVersion": "example.com/v1",
    "kind": "Database",
    "metadata": {"name": "db", "namespace": "default"},
    "status": {"conditions": [FAILURE]},
}
NODE_POOL = {
    "apiVersion": "karpenter.sh/v1",
    "kind": "NodePool",
    "metadata": {"name": "pool"},
    "spec": {
        "template": {
            "metadata": {"annotations": {"note": WORD}},
            "spec": {"nodeClassRef": {"group": "g.example.com", "kind": "Class", "name": "c"}, "requirements": []},
        }
    },
}
STORAGE_CLASS = {
    "apiVersion": "storage.k8s.io/v1",
    "kind": "StorageClass",
    "metadata": {"name": "files"},
    "provisioner": "smb.example.com",
    "parameters": {"key": WORD},
    "mountOptions": [f"password={WORD}"],
}
VOLUME = volume_and_claim(
    "data",
    ["a"],
    {"csi": {"driver": "d", "volumeHandle": "h", "volumeAttributes": {"key": WORD}}, "mountOptions": [WORD]},
)[0]


def build_pod():
    container = {
        "name": "app",
        "image": "app:1",
        "readinessProbe": {"httpGet": {"port": 80, "path": f"/h?token={WORD}"}, "periodSeconds": 5},
        "livenessProbe": {"grpc": {"port": 81, "service": WORD}},
        "lifecycle": {"preStop": {"httpGet": {"port": 80, "path": f"/{WORD}"}}},
    }
    volumes = [
        {"name": "flex", "flexVolume": {"driver": "a/b", "options": {"password": WORD}}},
        {"name": "inline", "csi": {"driver": "d", "volumeAttributes": {"key": WORD}}},
        {"name": "git", "gitRepo": {"repository": f"https://{WORD}@git.example.com/a"}},
    ]
    pod = a_pod("app", containers=[container], volumes=volumes)
    pod["metadata"]["annotations"] = {"note": WORD, "example.com/team": "shop", "karpenter.sh/do-not-disrupt": "true"}
    state = {"terminated": {"exitCode": 1, "message": f"password is {WORD}\n{EXEC_ERROR}"}}
    pod["status"] = {"conditions": [dict(FAILURE)], "containerStatuses": [{"name": "app", "lastState": state}]}
    return pod


def check_pod(pod):
    assert WORD not in json.dumps(pod)
    kept = {"note": "(redacted)", "example.com/team": "shop", "karpenter.sh/do-not-disrupt": "true"}
    assert pod["metadata"]["annotations"] == kept
    probe = pod["spec"]["containers"][0]["readinessProbe"]
    assert probe == {"httpGet": {"port": 80, "path": "(redacted)"}, "periodSeconds": 5}
    assert pod["status"]["conditions"][0]["message"] == "cannot reach postgres://db/x"
    assert "exec format error" in pod["status"]["containerStatuses"][0]["lastState"]["terminated"]["message"]


def test_dump_keeps_only_what_is_read_or_named(api, capsys):
    api.lists[PODS].append(build_pod())
    api.lists["/api/v1/persistentvolumes"] = [VOLUME]
    serve(api, "batch.volcano.sh/v1alpha1", "Job", "train", status={"conditions": [FAILURE]})
    out = run(capsys, "dump", "--kubeconfig", api.kubeconfig, "--redact", "--keep-annotation", "example.com/*").out

    assert "volumeAttributes" in out
    assert '"train"' in out
    assert WORD not in out
    check_pod(next(item for item in json.loads(out)["items"] if item["metadata"]["name"] == "app"))
    with pytest.raises(CommandError, match="needs --redact"):
        run(capsys, "dump", "--kubeconfig", api.kubeconfig, "--keep-annotation", "note")


@pytest.mark.django_db
def test_import_keeps_only_what_is_read_or_named(capsys, tmp_path):
    files = written(tmp_path, [a_node("a"), build_pod(), DATABASE, NODE_POOL, STORAGE_CLASS, VOLUME])
    ran = run(capsys, "import_cluster", "shop", *files, "--redact", "--keep-annotation", "other,example.com/team")

    assert ran.status == 0, ran.err
    stored = str(list(Event.objects.values_list("payload")))
    assert all(name in stored for name in ("Database", "NodePool", "smb.example.com", "volumeHandle"))
    assert WORD not in stored
    check_pod(Pod.objects.get().manifest)


@pytest.mark.django_db
def test_mirror_keeps_only_what_is_read_or_named(settings):
    settings.PODIUM_KEEP_ANNOTATIONS = ["example.com/*"]
    Feed().put(build_pod(), NODE_POOL)

    assert WORD not in str(list(Event.objects.values_list("payload")))
    check_pod(Pod.objects.get().manifest)


@pytest.mark.django_db
def test_mirror_lists_everything_again_when_the_rules_change(settings):
    Feed()
    assert "nodes" in Writer(Mirror.objects.get(), "test").cursors
    settings.PODIUM_KEEP_ANNOTATIONS = ["note"]
    assert "nodes" not in Writer(Mirror.objects.get(), "test").cursors


def test_subset_patch_is_redacted_like_its_source():
    patch = {"metadata": {"annotations": {"note": WORD}}, "spec": {"nodeSelector": {"zone": "a"}}}
    subset = deployment("web", 1)
    subset["metadata"]["annotations"] = {PATCH_ANNOTATION: json.dumps(patch)}
    united = {
        "apiVersion": "apps.kruise.io/v1alpha1",
        "kind": "UnitedDeployment",
        "metadata": {"name": "web"},
        "spec": {"topology": {"subsets": [{"patch": patch}]}},
    }

    copied = redact_manifest(subset)["metadata"]["annotations"][PATCH_ANNOTATION]
    assert WORD not in copied
    assert json.loads(copied) == redact_manifest(united)["spec"]["topology"]["subsets"][0]["patch"]


def test_annotations_that_anonymising_needs_are_kept():
    node = a_node("a")
    node["metadata"]["annotations"] = dict.fromkeys((*NAME_ANNOTATIONS, *NUMBER_ANNOTATIONS), "1")
    assert redact_manifest(copy.deepcopy(node)) == node


@pytest.mark.slow
def test_redaction_changes_no_finding_of_a_real_cluster(capsys, tmp_path):
    objects = json.loads(gzip.decompress((Path(__file__).parents[1] / "data/real-1.36/all.json.gz").read_bytes()))[
        "items"
    ]

    def diagnose():
        return json.loads(run(capsys, "diagnose", *written(tmp_path, objects), "-o", "json").out)["findings"]

    before = diagnose()
    objects = [redact_manifest(manifest) for manifest in objects]
    assert "(redacted)" in json.dumps(objects)
    assert diagnose() == before != []
