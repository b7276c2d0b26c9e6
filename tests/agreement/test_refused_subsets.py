"""Every way in and every answer agree on a UnitedDeployment whose template, or whose workloads, are refused."""

from copy import deepcopy
from html import unescape

import pytest

from scheduler import services
from scheduler.engine.admission.subsets import list_subset_errors
from scheduler.engine.admission.writes import list_manifest_errors
from scheduler.engine.objects import merge_patch
from scheduler.engine.objects.workloads import find_templates
from scheduler.engine.settings import Settings
from scheduler.manifests.anonymize import anonymise_cluster
from scheduler.models import Cluster, Pod, UnitedDeployment
from tests.cluster.random_writes import OBJECTS
from tests.dashboard.kube.client import KubeClient
from tests.dashboard.uniteddeployments.united_page import ADDRESS, made, try_texts
from tests.engine.united_builders import KINDS, with_strategy
from tests.engine.workload_world import World, a_united_deployment
from tests.scheduler.admin import admin_page
from tests.scheduler.commands import run, written
from tests.scheduler.playing import run as run_seconds
from tests.what_if.asking import ask, redact
from tests.what_if.manifests import node

pytestmark = [pytest.mark.sqlite_only, pytest.mark.usefixtures("plain_static")]
COLLECTION = "apis/apps.kruise.io/v1beta1/namespaces/default/uniteddeployments"
NO_IMAGE = "spec.template.spec.containers[0].image: Required value"


def build(kind="cloneSet", container=None, pod=None, **fields):
    manifest = a_united_deployment(kind=kind, **fields)
    spec = next(find_templates(manifest))["spec"]
    spec["containers"][0] |= container or {}
    spec |= pod or {}
    return manifest


def set_partition(number):
    return {"updateStrategy": {"manualUpdate": {"partitions": {"a": number}}}}


def patch_container(**fields):
    return {"name": "a", "patch": {"spec": {"containers": [{"name": "main", **fields}]}}}


REFUSED_LATER = {
    **{f"{kind}-image": (build(kind, image=""), NO_IMAGE, "image") for kind in ("cloneSet", "statefulSet")},
    "dotted-name": (build("statefulSet", name="web.v2"), 'Invalid value: "web.v2-a-', "metadata.name"),
    "long-name": (build(name="n" * 70), "must be no more than 63", "metadata.name"),
    "partition": (build(**set_partition(-1)), "partition: Invalid value: -1", "partitions[a]"),
    "set-partition": (build("statefulSet", **set_partition(-1)), "partition: Invalid value: -1", "partitions[a]"),
    "patch": (build("deployment", subsets=(patch_container(image=""), "b")), NO_IMAGE, "subsets[0]"),
    "mount": (build(container={"volumeMounts": [{"name": "no", "mountPath": "/a"}]}), "Not found", "name"),
    "layout": (with_strategy("v1beta1", {"type": "InPlaceIfPossible"}), "Unsupported value", "updateStrategy.type"),
}
"""What the webhook accepts: the UnitedDeployment, a part of its workload's error, and the end of the causing path."""


@pytest.mark.parametrize(
    ("manifest", "field"),
    [
        (build("deployment", image=""), "containers[0].image"),
        (build("deployment", pod={"activeDeadlineSeconds": 5}), "activeDeadlineSeconds"),
        (build("deployment", {"livenessProbe": {"periodSeconds": 5}}), "livenessProbe"),
        (build("statefulSet", pod={"activeDeadlineSeconds": 5}), "activeDeadlineSeconds"),
        *((build(kind, {"resources": {"requests": {"memory": "1GB"}}}), "requests[memory]") for kind in KINDS),
    ],
)
def test_a_write_is_refused_for_what_the_webhook_refuses(manifest, field):
    (error,) = list_manifest_errors("UnitedDeployment", manifest)
    assert error.path.startswith("spec.template.")
    assert error.path.endswith(field)


@pytest.mark.django_db
def test_an_import_accepts_a_template_without_an_image():
    services.cluster_create("demo", [build("deployment", image="")])
    assert UnitedDeployment.objects.count() == 1


@pytest.mark.sweep
@pytest.mark.parametrize("case", REFUSED_LATER)
def test_a_refused_workload_fails_the_reconcile_and_a_release(case):
    manifest, text, field = REFUSED_LATER[case]
    assert list_manifest_errors("UnitedDeployment", manifest) == []
    assert {error.path.endswith(field) for error in list_subset_errors(manifest)} == {True}
    world = World()
    world.add("UnitedDeployment", deepcopy(manifest))
    world.run(1)
    assert not world.pods
    assert text in world.said()[-1]
    result = ask([node("n1")], "apply", [manifest])
    assert result.verdict == "fails"
    assert result.workloads[0].cause.startswith("The workload of subset a cannot be created: ")
    assert text in result.workloads[0].cause


@pytest.mark.sweep
@pytest.mark.parametrize("change", [{"image": ""}, set_partition(-1)])
@pytest.mark.parametrize("kind", ["cloneSet", "statefulSet"])
def test_a_refused_update_leaves_the_pods_until_it_is_corrected(kind, change):
    world = World()
    world.add("UnitedDeployment", build(kind))
    world.run(5)
    names = world.names()
    world.update("UnitedDeployment", build(kind, replicas=6, **change))
    world.run(5)
    assert world.names() == names
    world.update("UnitedDeployment", build(kind, replicas=6))
    world.run(5)
    assert len(world.pods) == 6


def test_a_deployment_ignores_any_partition():
    assert list_subset_errors(build("deployment", **set_partition(-1))) == []


def test_an_error_that_is_already_stored_does_not_stop_a_form():
    assert list_subset_errors(build(image="", replicas=5), build(image="")) == []


@pytest.mark.parametrize("command", ["diagnose", "explain ud/ud", "simulate", "plan"])
def test_a_command_gives_the_error_of_a_file(capsys, tmp_path, command):
    ran = run(capsys, *command.split(), *written(tmp_path, [node("n1"), build("statefulSet", image="")]))
    assert NO_IMAGE in " ".join((ran.out + ran.err).split())


@pytest.mark.django_db
def test_kubectl_may_write_it_and_every_page_gives_the_error(admin_user, admin_client):
    cluster = services.cluster_create("demo", [node("n1")], settings=Settings(controllers=True))
    kube = KubeClient(admin_user, cluster)
    assert kube.send("POST", COLLECTION, build("deployment", image="")).status_code == 422
    kube.create(COLLECTION, build("statefulSet", image=""))
    run_seconds(cluster.pk, 1)
    assert not Pod.objects.exists()
    for address in (ADDRESS, "/c/demo/uniteddeployments/", "/c/demo/problems/", "/c/demo/"):
        assert NO_IMAGE in unescape(admin_client.get(address).text), address
    assert NO_IMAGE in str(kube.get("api/v1/namespaces/default/events"))


def anonymise(objects):
    return anonymise_cluster(deepcopy(objects), {}, Settings())[0]


@pytest.mark.sweep
@pytest.mark.parametrize("rewrite", [list, redact, anonymise])
@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("index", range(3))
def test_what_redaction_or_anonymising_removes_is_no_error(index, kind, rewrite):
    pod = deepcopy(OBJECTS["written"][index]["spec"]) | {"readinessGates": [{"conditionType": "InPlaceUpdateReady"}]}
    manifest = build(kind, pod=pod)
    if kind == "advancedStatefulSet":
        spec = {"updateStrategy": {"rollingUpdate": {"podUpdatePolicy": "InPlaceIfPossible"}}}
        manifest = merge_patch(manifest, {"spec": {"template": {f"{kind}Template": {"spec": spec}}}})
    assert list(map(str, list_subset_errors(*rewrite([manifest])))) == []


@pytest.mark.parametrize("rewrite", [redact, anonymise])
def test_such_a_dump_keeps_its_real_errors(rewrite):
    assert list_subset_errors(*rewrite([build(**set_partition(-1))]))


@pytest.mark.django_db
@pytest.mark.parametrize(
    ("name", "value", "error"),
    [("image", "", "image: Enter a value."), ("partition.a", "-1", "from 0 to 2,147,483,647.")],
)
def test_the_page_refuses_a_value_at_its_field(admin_client, name, value, error):
    made()
    seq = Cluster.objects.get().seq
    assert try_texts(admin_client, {name: value})["error"].endswith(error)
    assert Cluster.objects.get().seq == seq


@pytest.mark.django_db
def test_the_page_saves_a_long_image_whole(admin_client):
    made()
    image = f"registry.example.com/{'a' * 136}@sha256:{'0' * 64}"
    try_texts(admin_client, {"image": image})
    assert next(find_templates(UnitedDeployment.objects.get().manifest))["spec"]["containers"][0]["image"] == image


@pytest.mark.sweep
@pytest.mark.django_db
@pytest.mark.parametrize(("column", "value"), [("image", ""), ("memory_request", "1GB")])
def test_the_admin_refuses_a_value_in_its_row(admin_client, column, value):
    made()
    seq, url = Cluster.objects.get().seq, admin_page.page(UnitedDeployment, "change", UnitedDeployment.objects.get().pk)
    fields = admin_page.opened(admin_client, url)
    fields[f"containers-{column}"][0] = value
    answer = admin_client.post(url, fields)
    assert list(admin_page.errors(answer)) == ["containers"]
    assert admin_page.fields_of(answer)[f"containers-{column}"][0] == value
    assert Cluster.objects.get().seq == seq


@pytest.mark.django_db
def test_the_admin_refuses_a_partition_at_its_line(admin_client):
    made(**set_partition(1))
    seq, url = Cluster.objects.get().seq, admin_page.page(UnitedDeployment, "change", UnitedDeployment.objects.get().pk)
    fields = admin_page.opened(admin_client, url)
    text = fields["manifest"][0].replace(" a: 1", " a: -1")
    (error,) = admin_page.errors(admin_client.post(url, fields | {"manifest": text}))["manifest"]
    assert error.startswith(f"Line {text[: text.index(' a: -1')].count(chr(10)) + 1}: ")
    assert Cluster.objects.get().seq == seq
