"""Aggregated discovery, and the documents that older clients ask for one by one."""

import re

import pytest

from scheduler.services.resources.profiles import change_version

AGGREGATED = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
BETA = AGGREGATED.replace("v2", "v2beta1")


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("accept", "is_aggregated"),
    [
        (f"{AGGREGATED},{BETA},application/json", True),
        (f"{AGGREGATED};profile=nopeer, application/json", True),
        ("application/json;as=APIGroupDiscoveryList;v=v2;g=apidiscovery.k8s.io", True),
        (f"{BETA},application/json", False),
        (f"application/json,{AGGREGATED}", True),
        ("application/json, */*", False),
        ("", False),
    ],
)
def test_discovery_is_aggregated_for_a_client_that_accepts_that(kube, accept, is_aggregated):
    for path, kind in (("api", "APIVersions"), ("apis", "APIGroupList")):
        response = kube.send("GET", path, accept=accept)
        expected = (AGGREGATED, "APIGroupDiscoveryList") if is_aggregated else ("application/json", kind)
        assert (response["Content-Type"], response.json()["kind"]) == expected


def list_entries(resource):
    """Return what a client makes of one aggregated resource."""
    is_namespaced = resource["scope"] == "Namespaced"
    names = [
        resource["resource"],
        *(f"{resource['resource']}/{part['subresource']}" for part in resource["subresources"]),
    ]
    parts = zip(names, [resource, *resource["subresources"]], strict=True)
    return [(name, part["responseKind"]["kind"], part["verbs"], is_namespaced) for name, part in parts]


@pytest.mark.slow
def test_both_discoveries_have_the_same_resources_in_the_same_order(kube):
    (core,), groups = (kube.get(path, accept=AGGREGATED)["items"] for path in ("api", "apis"))
    roots = {"api/v1": core["versions"][0]}
    for group in groups:
        roots |= {f"apis/{group['metadata']['name']}/{version['version']}": version for version in group["versions"]}
    versions = (version for group in kube.get("apis")["groups"] for version in group["versions"])
    assert list(roots) == ["api/v1", *(f"apis/{version['groupVersion']}" for version in versions)]
    for root, version in roots.items():
        entries = kube.get(root)["resources"]
        expected = [(entry["name"], entry["kind"], entry["verbs"], entry["namespaced"]) for entry in entries]
        assert [entry for resource in version["resources"] for entry in list_entries(resource)] == expected
    (deployments,) = (resource for resource in roots["apis/apps/v1"]["resources"] if "deploy" in resource["shortNames"])
    assert (deployments["singularResource"], deployments["categories"]) == ("deployment", ["all"])
    assert deployments["subresources"][0]["responseKind"] == {"group": "autoscaling", "version": "v1", "kind": "Scale"}


def test_only_explain_gets_schemas(kube):
    explain = {"kubectl-command": "kubectl explain"}
    assert kube.get("openapi/v3/apis/apps/v1")["components"]["schemas"] == {}
    schemas = kube.get("openapi/v3/apis/apps/v1", **explain)["components"]["schemas"]
    assert schemas["core.PodSpec"]["required"] == ["containers"]
    assert schemas["core.Toleration"]["properties"]["operator"]["enum"] == ["Equal", "Exists"]
    assert "ReadWriteOnce" in schemas["core.PersistentVolumeClaimSpec"]["properties"]["accessModes"]["items"]["enum"]
    assert schemas["core.PodSpec"]["properties"]["nodeSelector"]["additionalProperties"] == {"type": "string"}
    assert schemas["apps.StatefulSetSpec"]["required"] == ["selector", "template"]  # JSON always has serviceName too
    assert "no schema" in kube.send("GET", "openapi/v3/apis/apps.kruise.io/v1beta1", **explain)["Warning"]


@pytest.mark.parametrize(("version", "reported"), [("1.16", "1.31.4"), ("1.18.10", "1.31.4"), ("1.31.1", "1.31.1")])
def test_the_reported_version_is_one_that_has_the_served_apis(kube, cluster, version, reported):
    change_version(cluster.pk, version)
    about = kube.get("version")
    assert (about["gitVersion"], about["minor"]) == (f"v{reported}+podium", "31")
    assert about["podium"]["kube_version"].startswith(version)


def test_get_all_has_the_order_of_a_real_cluster(kube):
    groups = [group for path in ("api", "apis") for group in kube.get(path, accept=AGGREGATED)["items"]]
    resources = [resource for group in groups for resource in group["versions"][0]["resources"]]
    assert [resource["resource"] for resource in resources if "all" in resource["categories"]] == [
        "pods", "replicationcontrollers", "services", "daemonsets", "deployments", "replicasets", "statefulsets",
        "horizontalpodautoscalers", "cronjobs", "jobs",
    ]  # fmt: skip


def test_openapi_v2_has_definitions_in_json_only(kube):
    response = kube.send("GET", "openapi/v2", accept="application/json, */*")
    definitions = response.json()["definitions"]
    assert set(re.findall('"#/definitions/([^"]+)', response.text)) <= definitions.keys()
    kinds = definitions["io.k8s.api.autoscaling.v2.HorizontalPodAutoscaler"]["x-kubernetes-group-version-kind"]
    assert kinds == [{"group": "autoscaling", "version": "v2", "kind": "HorizontalPodAutoscaler"}]
    assert definitions["io.k8s.apimachinery.pkg.util.intstr.IntOrString"]["format"] == "int-or-string"
    assert definitions["io.kruise.apps.v1alpha1.CloneSet"]["properties"]["spec"] == {"type": "object"}
    protobuf = "application/com.github.proto-openapi.spec.v2@v1.0+protobuf"
    assert kube.send("GET", "openapi/v2", accept=protobuf).content == b"\x0a\x032.0"
