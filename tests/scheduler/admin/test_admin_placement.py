"""The placement fields of pods and workloads, what they match, and the forms as the drawer requests them."""

import copy

import pytest
from django.contrib.auth.models import Group, User
from django.contrib.messages import get_messages

from scheduler.admin.form_fields.selector_text import (
    format_node_term,
    format_pod_selector,
    parse_node_term,
    parse_pod_selector,
)
from scheduler.models import Cluster, KubeObject, Node, Pod, UnitedDeployment
from scheduler.services.accounts.roles import create_roles
from tests.diagnosis.subset_cases import build_united
from tests.engine.workload_world import a_workload
from tests.scheduler.admin.admin_page import PLACEMENT, PREFERRED, REQUIRED, ZONE, errors, fields_of, opened, page
from tests.scheduler.builders import a_cluster, a_node, a_pod
from tests.what_if.manifests import deployment
from tests.what_if.scaled_workloads import autoscaler

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only, pytest.mark.usefixtures("plain_static")]


def add_workload(kind="Deployment", placement=PLACEMENT):
    """Return the row of a new workload, and the address of its form in the drawer."""
    manifest = a_workload("Job" if kind == "CronJob" else kind) | {"apiVersion": "apps/v1"}
    spec = manifest["spec"]["template"]["spec"]
    spec |= copy.deepcopy(placement)
    spec["containers"].append({"name": "proxy", "image": "proxy:1", "env": [{"name": "KEY", "value": "hunter2"}]})
    if placement:
        spec["affinity"]["nodeAffinity"][REQUIRED]["nodeSelectorTerms"].insert(0, {})
    if kind == "CronJob":
        cron = {"schedule": "@daily", "jobTemplate": {"spec": manifest["spec"]}}
        manifest |= {"apiVersion": "batch/v1", "kind": kind, "spec": cron}
    a_cluster(nodes=2, pods=0, bound=0, name="demo", more=[manifest])
    row = KubeObject.objects.get(kind=kind)
    return row, page(KubeObject, "change", row.pk) + "?_drawer=1"


def log_in(client, role):
    create_roles()
    user = User.objects.create_user(role)
    user.groups.add(Group.objects.get(name=role))
    client.force_login(user)


def test_the_drawer_refuses_new_replicas_outside_the_range_of_an_autoscaler(admin_client):
    a_cluster(nodes=0, pods=0, bound=0, name="demo", more=[deployment("web", 1), autoscaler(2)])
    url = page(KubeObject, "change", KubeObject.objects.get(kind="Deployment").pk)
    fields = opened(admin_client, url)
    assert admin_client.post(f"{url}?_drawer=1", fields).json()["last"] == 0
    fields["replicas"] = ["10"]
    assert "set it to 9 replicas" in errors(admin_client.post(f"{url}?_drawer=1", fields))["replicas"][0]
    assert admin_client.post(url, fields).status_code == 302


def test_selectors_read_back_as_they_were_typed():
    nodes = "a=1, b!=2, c in (x,y), d notin (x,y), e, !f, g>4, h<9, metadata.name=n1"
    assert format_node_term(parse_node_term(nodes)) == nodes
    assert parse_node_term(nodes)["matchFields"] == [{"key": "metadata.name", "operator": "In", "values": ["n1"]}]
    for pods in ("a=1, a=2, !b", "<all>", "<none>"):
        assert format_pod_selector(parse_pod_selector(pods)) == pods


@pytest.mark.sweep
@pytest.mark.parametrize("kind", ["Deployment", "CronJob"])
def test_an_operator_changes_only_the_edited_cells(client, kind):
    row, url = add_workload(kind)
    log_in(client, "operator")
    fields = opened(client, url)
    assert "hunter2" not in str(fields)
    assert b'name="requests-image"' in client.get(url).content
    assert client.post(url, fields).json()["last"] == 0
    fields["spread-maxSkew"][:2] = "3", "4"
    fields["requests-cpu_request"][1] = "50m"
    fields["node_affinity-nodes"][2] = "!spot"
    fields["pod_anti_affinity-weight"][0] = "10"

    response = client.post(url, fields)

    spec = (row.manifest["spec"].get("jobTemplate") or row.manifest)["spec"]["template"]["spec"]
    spec["topologySpreadConstraints"][0]["maxSkew"], spec["topologySpreadConstraints"][1]["maxSkew"] = 3, 4
    spec["containers"][1]["resources"] = {"requests": {"cpu": "50m"}}
    nodes, pods = spec["affinity"]["nodeAffinity"], spec["affinity"]["podAntiAffinity"]
    nodes[PREFERRED][0]["preference"] = {"matchExpressions": [{"key": "spot", "operator": "DoesNotExist"}]}
    pods[PREFERRED] = [{"weight": 10, "podAffinityTerm": pods.pop(REQUIRED)[0]}]
    assert KubeObject.objects.get(kind=kind).manifest["spec"] == row.manifest["spec"]
    assert response.json()["last"] == Cluster.objects.get().seq
    assert not list(get_messages(response.wsgi_request))
    assert client.post(url, fields).json()["last"] == 0
    fields["spread-maxSkew"][0] = "5"
    assert "Concurrent changes" in client.post(url, fields).text


def test_a_post_without_the_new_fields_erases_nothing_even_after_an_error(admin_client):
    row, _ = add_workload()
    url = page(KubeObject, "change", row.pk)

    assert admin_client.post(url, {"labels-key": "team", "labels-value": "a"}).status_code == 302
    refused = admin_client.post(url, {"labels-key": "team", "labels-value": "not valid"})
    assert admin_client.post(url, fields_of(refused) | {"labels-value": "b"}).status_code == 302

    saved = KubeObject.objects.get(pk=row.pk).manifest
    assert (saved["spec"], saved["metadata"]["labels"]) == (row.manifest["spec"], {"team": "b"})


def test_a_new_workload_spreads_its_own_pods_and_a_bad_rule_is_explained(admin_client):
    a_cluster(nodes=1, pods=0, bound=0)
    url = page(KubeObject, "add")
    fields = opened(admin_client, f"{url}?workload=Deployment") | {"name": "api", "spread-topologyKey": ZONE}

    refused = admin_client.post(url, fields | {"node_affinity-nodes": "zone in a"})
    assert "Row 1: node labels" in errors(refused)["node_affinity"][0]
    assert admin_client.post(url, fields).status_code == 302

    spec = KubeObject.objects.get(name="api").manifest["spec"]
    assert spec["selector"] == {"matchLabels": {"app": "api"}}
    assert spec["template"]["spec"]["topologySpreadConstraints"][0]["labelSelector"] == spec["selector"]


def test_an_incomplete_form_says_what_its_labels_match(admin_client):
    nodes = [
        a_node("open", zone="a", pool="web"),
        a_node("closed", zone="b", pool="web") | {"spec": {"unschedulable": True}},
        a_node("tainted", zone="c", pool="web") | {"spec": {"taints": [{"key": "gpu", "effect": "NoSchedule"}]}},
        a_node("other", zone="d"),
    ]
    cluster = a_cluster(nodes=0, pods=0, bound=0, more=[*nodes, a_pod("db-0")])
    fields = {"_hints": "all", "cluster": cluster.pk, "node_selector-key": "pool", "node_selector-value": "web"}
    fields |= {"subsets-nodes": ["zone=a", *(f"{ZONE}={zone}" for zone in "abcd"), "zone"]}
    fields |= {"spread-topologyKey": [ZONE, "rack", ZONE], "spread-pods": ["app=db", "", "app=absent"]}

    hints = admin_client.post(page(UnitedDeployment, "add"), fields).json()

    lines = {name: [(m["text"], m["note"], m["is_warning"]) for m in items] for name, items in hints["matches"].items()}
    taint = "1 has a taint with no toleration here"
    assert lines["node_selector"] == [("Matches 2 nodes", f"1 more is cordoned; {taint}", False)]
    assert lines["subsets"] == [
        ("Matches no node", "", True),
        ("Matches 1 node", "", False),
        ("Matches only 1 cordoned node", "", True),
        ("Matches 1 node", taint, True),
        ("Matches 1 node", "the node selector excludes 1", True),
        ("Incomplete", "Row 6: node labels: expected zone=a or zone=a,b, got “zone”", True),
    ]
    assert lines["spread"] == [
        ("The key is on 4 nodes, with 4 values", "the labels match 1 existing pod in default", False),
        ("No node has this topology key", "", True),
        ("No pod in default has these labels", "", True),
    ]
    assert hints["summaries"]["Topology spread"] == "by zone and rack"
    assert ["pool", "2 nodes + 1 cordoned", [["web", "2 nodes + 1 cordoned"]]] in hints["suggestions"]["node"]
    assert "No pod can run" in admin_client.post(page(Node, "add"), fields).json()["matches"]["allocatable"][0]["text"]


def test_a_subset_is_not_said_to_follow_the_fields_that_openkruise_ignores(admin_client):
    term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["one"]}]}
    united = build_united(a={"nodeSelectorTerm": term})
    a_cluster(nodes=0, pods=0, bound=0, more=[a_node("one"), a_node("other"), united])
    stored = UnitedDeployment.objects.get()
    url = page(UnitedDeployment, "change", stored.pk)
    hints = admin_client.post(url, opened(admin_client, url) | {"_hints": "all"}).json()
    assert hints["matches"]["subsets"][0]["text"] == "Matches 2 nodes"


def test_the_preview_simulates_and_writes_nothing(admin_client, monkeypatch):
    monkeypatch.setattr("scheduler.admin.editing.preview._MAX_SECONDS", float("inf"))
    _, url = add_workload(placement={})
    fields, seq = opened(admin_client, url) | {"_preview": "1"}, Cluster.objects.get().seq

    fits = admin_client.post(url, fields | {"replicas": "4"}).json()
    fails = admin_client.post(url, fields | {"requests-cpu_request": ["3", ""]}).json()

    assert (" would go to " in fits["text"], fits["is_warning"]) == (True, False)
    assert ("2 of 3" in fails["text"], fails["is_warning"]) == (True, True)
    assert Cluster.objects.get().seq == seq


@pytest.mark.slow
def test_the_drawer_refuses_a_viewer_and_the_past(client, admin_client):
    _, url = add_workload()
    log_in(client, "viewer")
    fields, seq = opened(admin_client, url) | {"replicas": "9"}, Cluster.objects.get().seq

    for address in (url, page(Pod, "add") + "?_drawer=1", page(Node, "change", "demo:node-0") + "?_drawer=1"):
        answers = [client.post(address, fields | {flag: "all"}) for flag in ("_save", "_hints", "_preview")]
        assert {answer.status_code for answer in (client.get(address), *answers)} == {403}
    assert admin_client.post(f"{url}&at=1", fields).status_code == 403
    assert "data-opens-drawer" in admin_client.get("/c/demo/uniteddeployments/").text
    assert "data-opens-drawer" not in admin_client.get("/c/demo/nodes/?at=1").text
    assert "metadata.name=node-0" in client.get(url.partition("?")[0]).text
    assert Cluster.objects.get().seq == seq
