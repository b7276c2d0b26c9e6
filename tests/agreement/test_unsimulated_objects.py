"""Every command names the objects that may decide a new pod's place, and only where they may."""

import json

import pytest

from tests.diagnosis.objects import MOUNT, assigned, bound_claim, build, node, unapplied, unschedulable, workload
from tests.scheduler.commands import run, written
from tests.what_if.admission_objects import policy

NODES = [node("n1"), node("n2")]
TARGET = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "web"}
SPREAD_DOUBT = "WorkloadSpread zones may change its pods"


def build_web(**pod_spec):
    return unapplied(workload(replicas=2, pod_spec=pod_spec))


def build_spread(target=TARGET, **spec):
    return build("apps.kruise.io/v1alpha1", "WorkloadSpread", "zones", spec={"targetRef": target, "subsets": []} | spec)


def build_autoscaler(mode, target=TARGET):
    spec = {"targetRef": target, "updatePolicy": {"updateMode": mode}}
    return build("autoscaling.k8s.io/v1", "VerticalPodAutoscaler", "sizer", spec=spec)


def build_sidecars(app):
    spec = {"selector": {"matchLabels": {"app": app}}}
    return build("apps.kruise.io/v1alpha1", "SidecarSet", "proxy", namespace="", spec=spec)


def build_mutation(path):
    expression = f'[JSONPatch{{op: "add", path: "{path}", value: {{}}}}]'
    rules = policy("true", "pods", (), mutations=[{"patchType": "JSONPatch", "jsonPatch": {"expression": expression}}])
    return [rule | {"kind": rule["kind"].replace("Validating", "Mutating")} for rule in rules]


def build_webhook(resource):
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": [resource]}
    webhooks = [{"name": "inject.example.com", "rules": [rule]}]
    return build(
        "admissionregistration.k8s.io/v1",
        "MutatingWebhookConfiguration",
        "mesh",
        namespace="",
    ) | {"webhooks": webhooks}


def build_namespace(selector):
    annotations = {"openshift.io/node-selector": selector}
    return build("v1", "Namespace", "default", namespace="", metadata={"annotations": annotations})


def build_drivers(name, *drivers):
    spec = {"drivers": [{"name": driver, "nodeID": name} for driver in drivers]}
    return build("storage.k8s.io/v1", "CSINode", name, namespace="", spec=spec)


WEB, OTHER = build_web(), TARGET | {"name": "db"}
STORAGE = [*bound_claim(), build_drivers("n1", "disk.test"), build_drivers("n2")]
DECIDING = {
    "spread": ([WEB, build_spread()], SPREAD_DOUBT),
    "spread-pending": ([build_web(nodeSelector={"a": "b"}), build_spread()], SPREAD_DOUBT),
    "autoscaler": ([WEB, build_autoscaler("Initial")], "VerticalPodAutoscaler sizer may change its pods"),
    "sidecars": ([WEB, build_sidecars("web")], "SidecarSet proxy may change its pods"),
    "mutation": ([WEB, *build_mutation("/spec/nodeSelector")], "MutatingAdmissionPolicy"),
    "validation": ([WEB, *policy("authorizer.path('/').check('get').allowed()", "pods")], "may deny it"),
    "webhook": ([WEB, build_webhook("pods")], "inject.example.com"),
    "namespace": ([WEB, build_namespace("pool=own")], "openshift.io/node-selector"),
    "runtime": ([build_web(runtimeClassName="kata")], "RuntimeClass kata is not in the input"),
    "driver": (
        [build_web(**MOUNT, nodeSelector={"kubernetes.io/hostname": "n2"}), *STORAGE],
        "n2 lacks the CSI driver",
    ),
}
HARMLESS = {
    "spread": [unapplied(workload(name="db", replicas=0)), build_spread(OTHER)],
    "filter": [build_spread(targetFilter={"selector": {"matchLabels": {"role": "leader"}}})],
    "autoscaler-off": [build_autoscaler("Off")],
    "autoscaler": [build_autoscaler("Auto", OTHER)],
    "sidecars": [build_sidecars("db")],
    "mutation": build_mutation("/metadata/annotations/a"),
    "webhook": [build_webhook("services")],
    "namespace": [build_namespace("")],
}


@pytest.fixture
def ask(capsys, tmp_path):
    def call(command, objects):
        ran = run(capsys, *command.split(), *written(tmp_path, [*NODES, *objects]))
        assert ran.out, ran.err
        return ran.out

    return call


@pytest.mark.sweep
@pytest.mark.parametrize("name", DECIDING)
@pytest.mark.parametrize("command", ["diagnose", "explain", "simulate"])
def test_an_object_that_may_decide_is_named(ask, command, name):
    objects, doubt = DECIDING[name]
    assert doubt in ask(command, objects)


@pytest.mark.parametrize("command", ["diagnose", "explain", "simulate"])
def test_json_has_the_doubt(ask, command):
    assert SPREAD_DOUBT in ask(f"{command} -o json", DECIDING["spread"][0])


@pytest.mark.sweep
@pytest.mark.parametrize("name", HARMLESS)
def test_an_object_that_cannot_decide_is_not_named(ask, name):
    assert "warnings" not in json.loads(ask("simulate -o json", [WEB, *HARMLESS[name]]))


def test_a_pod_of_a_cluster_already_shows_what_admission_did(ask):
    owner = workload()
    objects = [owner, unschedulable("web-0", owner, cpu="9"), build_spread(), build_webhook("pods")]
    assert json.loads(ask("diagnose -o json", objects))["problems"][0]["warnings"] == []


@pytest.mark.parametrize(
    ("extra", "cpu", "verdict"),
    [([build_spread()], "1", "unknown"), ([build_spread()], "3", "unknown"), ([build_spread(OTHER)], "1", "ok")],
    ids=["placed", "pending", "other-target"],
)
def test_what_if_doubts_the_pods_that_a_spread_selects(ask, extra, cpu, verdict):
    owner = workload(pod_spec={"containers": assigned(cpu=cpu)["spec"]["containers"]})
    objects = [owner, assigned("web-0", owner, cpu=cpu), assigned("db", cpu="2", nodeName="n2"), *extra]
    answer = ask("what_if drain --node n1 --complete --no-fixes --seeds 1 -o json", objects)
    assert (json.loads(answer)["verdict"], SPREAD_DOUBT in answer) == (verdict, verdict == "unknown")


@pytest.mark.parametrize("is_released", [False, True])
def test_what_if_names_a_vertical_autoscaler_of_a_new_workload(ask, tmp_path, is_released):
    autoscaler, release = [build_autoscaler("Auto")], tmp_path / "release.json"
    release.write_text(json.dumps([WEB, *autoscaler * is_released]))
    answer = ask(f"what_if apply --manifest {release} --seeds 1 -o json", autoscaler * (not is_released))
    assert "StatefulSet default/web: VerticalPodAutoscaler sizer may change its pods" in answer
    assert "change none" not in answer


@pytest.mark.parametrize(
    "objects",
    [[WEB], [build_web(nodeSelector={"a": "b"})], [workload(), unschedulable("web-0", workload(), cpu="9")]],
    ids=["fits", "pending", "pending-in-the-cluster"],
)
def test_a_spread_without_a_target_is_noticed(ask, objects):
    assert "names StatefulSet default/db, which is not in the input" in ask("diagnose", [*objects, build_spread(OTHER)])


def test_a_target_that_only_its_pods_show_is_not_called_missing(ask):
    assert "targetRef" not in ask("diagnose --all", [assigned("web-0", workload()), build_spread()])
