"""A masked user's write gets the values of the object from which it was copied, or is refused."""

import pytest

from tests.dashboard.kube.client import DEPLOYMENTS, KubeClient, build_deployment, require_success
from tests.dashboard.roles import create_user

APPS, BATCH = "apis/apps/v1/namespaces/default", "apis/batch/v1/namespaces/default"
WEB, UNDO = f"{DEPLOYMENTS}/web", {"kubectl-command": "kubectl rollout undo"}


@pytest.fixture
def masked(cluster):
    return KubeClient(create_user("max", "operator"), cluster)


def build_change(**container):
    return {"spec": {"template": {"spec": {"containers": [{"name": "app", **container}]}}}}


def roll_out_twice(kube, image, kind="Deployment"):
    """Return the first template."""
    path, workload = f"{APPS}/{kind.lower()}s", build_deployment("web", env=[{"name": "MODE", "value": "good"}])
    del workload["spec"]["replicas"]
    first = kube.create(path, workload | {"kind": kind})
    kube.run()
    require_success(kube.patch(f"{path}/web", build_change(image=image, env=[{"name": "MODE", "value": "bad"}])))
    kube.run()
    return first["spec"]["template"]


def build_rollback(masked, **headers):
    revisions = masked.get(f"{APPS}/replicasets", **headers)["items"]
    template = min(revisions, key=lambda revision: revision["spec"]["replicas"])["spec"]["template"]
    del template["metadata"]["labels"]["pod-template-hash"]
    assert template != masked.get(WEB, **headers)["spec"]["template"]  # or kubectl skips the rollback
    return [{"op": "replace", "path": "/spec/template", "value": template}]


@pytest.mark.slow
@pytest.mark.parametrize("image", ["app:1", "app:2"])
def test_a_rollback_restores_the_values_of_its_replica_set(kube, masked, image):
    first = roll_out_twice(kube, image)
    rollback = build_rollback(masked, **UNDO)
    assert "good" not in str(require_success(masked.patch(WEB, rollback, "json")))
    assert kube.get(WEB)["spec"]["template"] == first
    kube.run()
    assert len(kube.get(f"{APPS}/replicasets")["items"]) == 2
    kube.create(DEPLOYMENTS, build_deployment("other"))
    assert "not one of its revisions" in masked.patch(f"{DEPLOYMENTS}/other", rollback, "json").text


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["DaemonSet", "StatefulSet"])
def test_a_rollback_restores_the_values_of_its_controller_revision(kube, masked, kind):
    first, path = roll_out_twice(kube, "app:1", kind), f"{APPS}/{kind.lower()}s/web"
    revisions = masked.get(f"{APPS}/controllerrevisions", **UNDO)["items"]
    require_success(masked.patch(path, min(revisions, key=lambda revision: revision["revision"])["data"]))
    assert kube.get(path)["spec"]["template"] == first


@pytest.mark.slow
def test_an_old_template_that_names_no_revision_is_refused_unlike_an_old_image(kube, masked):
    roll_out_twice(kube, "app:2")
    assert "may stand for the current values" in masked.patch(WEB, build_rollback(masked), "json").json()["message"]
    require_success(masked.patch(WEB, build_change(image="app:1")))
    assert kube.get(WEB)["spec"]["template"]["spec"]["containers"][0]["env"] == [{"name": "MODE", "value": "bad"}]


def test_a_job_gets_the_values_of_the_cron_job_that_it_names(kube, masked):
    template = build_change(image="app:1", command=["report"])
    template["spec"]["template"]["spec"]["restartPolicy"] = "Never"
    spec = {"schedule": "0 3 * * *", "jobTemplate": template}
    seen = masked.create(f"{BATCH}/cronjobs", {"metadata": {"name": "nightly"}, "spec": spec})
    job = {"metadata": {"name": "now"}, "spec": seen["spec"]["jobTemplate"]["spec"]}
    assert masked.send("POST", f"{BATCH}/jobs", job).status_code == 422
    owner = {"apiVersion": "batch/v1", "kind": "CronJob", "name": "nightly", "uid": seen["metadata"]["uid"]}
    job["metadata"]["ownerReferences"] = [owner]
    assert "report" not in str(masked.create(f"{BATCH}/jobs", job))
    assert kube.get(f"{BATCH}/jobs/now")["spec"]["template"]["spec"]["containers"][0]["command"] == ["report"]


def test_a_masked_user_is_warned_once_of_a_command_that_ends(masked):
    created = masked.send("POST", DEPLOYMENTS, build_deployment("web", command=["sleep", "3"]))
    assert "it would end and be restarted" in created["Warning"]
    assert "Warning" not in masked.patch(WEB, {"spec": {"replicas": 1}})
