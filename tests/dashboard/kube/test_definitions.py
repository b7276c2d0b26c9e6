"""CustomResourceDefinitions add kinds that do nothing. `tests/cluster/labs/custom-kinds.txt` has real answers."""

from io import StringIO

import pytest
from django.core.management import call_command

from scheduler import store
from scheduler.engine.objects import merge_patch
from scheduler.engine.objects.sensitive_values import MASK
from scheduler.engine.state import definitions
from scheduler.engine.validation.definitions import validate_definition
from scheduler.models import KubeObject
from scheduler.models.edit import Edit
from scheduler.services.edits.undo import undo, undo_to
from scheduler.services.loading.branch import cluster_branch
from scheduler.services.resources.objects import objects_delete
from tests.dashboard.kube.client import (
    CONFIG_MAPS,
    DEPLOYMENTS,
    PODS,
    KubeClient,
    build_definition,
    build_deployment,
    require_success,
)
from tests.dashboard.kube.watches import Watch, run_watching, summarize, switch_controllers
from tests.dashboard.roles import create_user
from tests.scheduler.builders import store_unchecked
from tests.sensitive import CANARY

DEFINITIONS = "apis/apiextensions.k8s.io/v1/customresourcedefinitions"
BACKUPS, DEFINED = "apis/example.com/v1/namespaces/default/backups", f"{DEFINITIONS}/backups.example.com"


def build(name, **spec):
    return {"metadata": {"name": name}, "spec": spec}


def own(manifest, *owners):
    fields = ("apiVersion", "kind", "name", "uid")
    references = [{name: (owner | owner["metadata"])[name] for name in fields} for owner in owners]
    return merge_patch(manifest, {"metadata": {"ownerReferences": references}})


def list_names(kube, path):
    return [item["metadata"]["name"] for item in kube.get(path)["items"]]


def read_seq(kube):
    return store.identity_of(kube.cluster.pk)[1]


def test_a_definition_is_established_and_its_names_are_served(kube):
    names = {"plural": "copies", "singular": "copy", "shortNames": ["cp"], "categories": ["all"]}
    response = kube.send("POST", DEFINITIONS, build_definition(**names))
    assert "runs no operator" in response["Warning"]
    assert [(item["type"], item["status"]) for item in response.json()["status"]["conditions"]] == [
        ("NamesAccepted", "True"),
        ("Established", "True"),
    ]
    entry = kube.get("apis/example.com/v1")["resources"][0]
    assert [entry[field] for field in ("name", "singularName", "shortNames", "categories")] == list(names.values())
    require_success(kube.patch(f"{DEFINITIONS}/copies.example.com", {"spec": {"names": {"shortNames": ["bk"]}}}))
    assert kube.get("apis/example.com/v1")["resources"][0]["shortNames"] == ["bk"]


def test_a_schema_is_served_but_kept_out_of_the_state(kube):
    definition = build_definition()
    kube.create(DEFINITIONS, definition)
    definition["spec"]["versions"][0]["schema"] = {"openAPIV3Schema": {"description": "long"}}
    require_success(kube.patch(DEFINED, definition, "merge"))
    assert kube.get(DEFINED)["spec"]["versions"] == definition["spec"]["versions"]
    (held,) = store.state_at(kube.cluster.pk).objects("CustomResourceDefinition")
    assert held.spec["versions"] == [{"name": "v1", "served": True, "storage": True}]


def test_every_served_version_has_the_same_objects(kube):
    definition = build_definition(versions=("v1", "next", "v3alpha1", "v2", "v3beta2", "v3beta10", "v9"))
    definition["spec"]["versions"][-1]["served"] = False
    kube.create(DEFINITIONS, definition)
    versions = [version["version"] for version in kube.get("apis/example.com")["versions"]]
    assert versions == ["v2", "v1", "v3beta10", "v3beta2", "v3alpha1", "next"]
    created = kube.create(BACKUPS, build("nightly", keep=7))
    assert kube.get(f"{BACKUPS.replace('v1', 'v2')}/nightly") == created | {"apiVersion": "example.com/v2"}
    assert kube.send("GET", BACKUPS.replace("v1", "v9")).status_code == 404


def test_a_cluster_scoped_object_has_no_namespace(kube):
    path = "apis/example.com/v1/backups"
    kube.create(DEFINITIONS, build_definition(scope="Cluster"))
    answers = [kube.create(path, build(name)) for name in "ab"]
    answers.append(require_success(kube.patch(f"{path}/a", build("a", keep=1), "merge")))
    page = kube.get(f"{path}?limit=1")
    answers += page["items"] + kube.get(f"{path}?limit=1&continue={page['metadata']['continue']}")["items"]
    places = [(item["metadata"].get("namespace"), item["metadata"]["name"]) for item in answers]
    assert places == [(None, name) for name in "abaab"]
    assert kube.send("GET", BACKUPS).status_code == 404
    require_success(kube.send("DELETE", path))
    assert list_names(kube, path) == []


@pytest.mark.parametrize(("scope", "path"), [("Namespaced", BACKUPS), ("Cluster", "apis/example.com/v1/backups")])
def test_writing_back_what_was_read_changes_nothing(kube, scope, path):
    kube.create(DEFINITIONS, build_definition(scope=scope, versions=("v1", "v2")))
    kube.create(path, build("nightly", keep=7))
    seq = read_seq(kube)
    for address in (DEFINED, f"{path}/nightly", f"{path.replace('v1', 'v2')}/nightly"):
        require_success(kube.send("PUT", address, kube.get(address)))
    require_success(kube.send("DELETE", f"{DEFINED}?dryRun=All"))
    assert read_seq(kube) == seq


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["Gateway", "Deployment", "Node", "Secret", "Lease", "Event", "ClusterRole", "Pod"])
def test_kinds_of_one_name_keep_their_objects_apart(kube, kind):
    paths = {group: f"apis/{group}/v1/namespaces/default/{kind.lower()}s" for group in ("b.io", "a.io", "c.io")}
    rows = KubeObject.objects.count()
    for group, path in paths.items():
        kube.create(DEFINITIONS, build_definition(kind, group))
        applied = {"apiVersion": f"{group}/v1", "kind": kind}
        for spec in ({"first": 1}, {"group": group}):
            body = applied | build("web", **spec)
            require_success(kube.send("PATCH", f"{path}/web?fieldManager=me", body, "application/apply-patch+yaml"))
    assert KubeObject.objects.filter(kind=kind).count() == (kind == "Gateway")
    for group, path in paths.items():
        assert [(item["kind"], item["spec"]) for item in kube.get(path)["items"]] == [(kind, {"group": group})]
        assert kube.print_table(path) == [{"Name": "web", "Age": "0s"}]
        require_success(kube.send("DELETE", f"{DEFINITIONS}/{kind.lower()}s.{group}"))
    assert KubeObject.objects.count() == rows


@pytest.mark.django_db(transaction=True)
def test_a_watch_gets_the_deletions_and_ends_with_its_definition(kube, prompt_watches):
    path = "apis/example.com/v1/backups"
    kube.create(DEFINITIONS, build_definition(scope="Cluster"))

    def follow():
        watch = Watch(kube, path)
        assert watch.read() == []
        kube.create(path, build("nightly"))
        kube.patch(f"{path}/nightly", build("nightly", keep=1), "merge")
        assert summarize(watch.read()) == [("ADDED", "nightly"), ("MODIFIED", "nightly")]
        kube.send("DELETE", DEFINED)
        assert summarize(watch.read()) == [("DELETED", "nightly")]
        assert watch.chunks.ag_frame is None

    run_watching(follow)


def test_custom_writes_are_inert_and_go_back_with_undo_and_branches(kube, cluster):
    start = read_seq(kube)
    kube.create(DEFINITIONS, build_definition())
    kube.create(BACKUPS, build("nightly"))
    created = read_seq(kube)
    kube.send("DELETE", DEFINED)
    assert list(Edit.objects.filter(first_seq__gt=start).values_list("is_inert", flat=True)) == [True] * 3
    assert kube.send("GET", BACKUPS).status_code == 404
    branch = cluster_branch(cluster.pk, created)
    assert list_names(KubeClient(create_user("bob", "admin"), branch), BACKUPS) == ["nightly"]
    undo(cluster.pk)
    assert list_names(kube, BACKUPS) == ["nightly"]
    undo_to(cluster.pk, start, "ada", read_seq(kube))
    assert kube.send("GET", BACKUPS).status_code == 404


def test_what_custom_objects_own_goes_with_their_definition(kube, cluster):
    switch_controllers(cluster.pk, True)
    kube.create(DEFINITIONS, build_definition())
    backup = kube.create(BACKUPS, own(build("nightly"), kube.create(DEPLOYMENTS, build_deployment("operator"))))
    kube.create(DEPLOYMENTS, own(build_deployment("agent"), backup))
    objects_delete(cluster.pk, [("CustomResourceDefinition", "", "backups.example.com")])
    assert list_names(kube, DEPLOYMENTS) == ["operator"]
    assert not Edit.objects.latest("first_seq").is_inert


def test_a_simulated_kind_ignores_its_definition(kube):
    group, path = "apis/apps.kruise.io/v1alpha1", "apis/apps.kruise.io/v1alpha1/namespaces/default/clonesets"
    served = kube.get(group)
    response = kube.send("POST", DEFINITIONS, build_definition("CloneSet", "apps.kruise.io", versions=("v1alpha1",)))
    assert "itself simulates clonesets.apps.kruise.io" in response["Warning"]
    assert kube.get(group) == served
    kube.create(path, build("web", **build_deployment("web")["spec"]))
    assert "keeps 1 object that" in kube.send("DELETE", f"{DEFINITIONS}/clonesets.apps.kruise.io")["Warning"]
    kube.run()
    assert len(list_names(kube, PODS)) == 2


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("spec", "field"),
    [
        ({"group": "other.io"}, "metadata.name"),
        ({"scope": "Global"}, "spec.scope"),
        ({"names": {"kind": "A/b"}}, "spec.names.kind"),
        ({"names": {"shortNames": ["bk"] * 33}}, "spec.names.shortNames"),
        ({"versions": []}, "spec.versions"),
        ({"versions": 3}, "spec.versions"),
    ],
)
def test_a_malformed_definition_is_refused_and_defines_nothing_if_it_is_stored(kube, spec, field):
    definition = merge_patch(build_definition(), {"spec": spec})
    assert [cause["field"] for cause in kube.send("POST", DEFINITIONS, definition).json()["details"]["causes"]] == [
        field
    ]
    groups = kube.get("apis")
    store_unchecked(kube.cluster.pk, [definition])
    assert kube.get("apis") == groups
    assert "status" not in kube.get(DEFINED)
    require_success(kube.send("DELETE", DEFINED))


def test_a_definition_is_judged_beside_the_others(kube, monkeypatch):
    monkeypatch.setattr(definitions, "MAX_DEFINITIONS", 1)
    kube.create(DEFINITIONS, build_definition())
    assert kube.send("POST", DEFINITIONS, build_definition()).status_code == 409
    assert "already in use" in kube.send("POST", DEFINITIONS, build_definition(plural="copies")).text
    assert "Podium allows 1 def" in kube.send("POST", DEFINITIONS, build_definition("Restore")).text
    for spec in ({"scope": "Cluster"}, {"names": {"kind": "Copy"}}):
        assert "field is immutable" in kube.patch(DEFINED, {"spec": spec}).text


def test_a_quota_counts_custom_objects_under_their_own_name(kube):
    kube.create(DEFINITIONS, build_definition("Secret", plural="backups"))
    hard = {"count/backups.example.com": "1", "secrets": "0"}
    kube.create("api/v1/namespaces/default/resourcequotas", build("few", hard=hard))
    assert [kube.send("POST", BACKUPS, build(name)).status_code for name in "ab"] == [201, 403]


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("kind", "fields"),
    [
        ("Secret", {"data": {"key": CANARY}}),
        ("NodeClass", {"spec": {"advancedNetworking": CANARY}}),
        ("Backup", {"spec": {"extraEnv": [{"name": "KEY", "value": CANARY}], "env": {"KEY": CANARY}}}),
    ],
)
def test_a_custom_object_is_masked_alike_everywhere(kube, cluster, client, kind, fields):
    kube.create(DEFINITIONS, build_definition(kind, plural="backups"))
    kube.create(BACKUPS, build("created") | fields)
    kube.create(BACKUPS, build("patched"))
    require_success(kube.patch(f"{BACKUPS}/patched", fields, "merge"))
    viewer = create_user("eve", "viewer")
    client.force_login(viewer)
    downloads = [client.get(f"/c/lab/{name}").getvalue().decode() for name in ("objects.json", "events.jsonl")]
    for text in (str(KubeClient(viewer, cluster).get(BACKUPS)), *downloads):
        assert "patched" in text
        assert CANARY not in text


def test_custom_objects_follow_roles_and_masking(kube, cluster):
    kube.create(DEFINITIONS, build_definition())
    kube.create(BACKUPS, build("nightly", env=[{"name": "KEY", "value": CANARY}]))
    viewer = KubeClient(create_user("eve", "viewer"), cluster)
    assert viewer.get(f"{BACKUPS}/nightly")["spec"]["env"] == [{"name": "KEY", "value": "<masked>"}]
    assert viewer.send("POST", DEFINITIONS, build_definition("Restore")).status_code == 403


@pytest.mark.slow
def test_an_export_with_the_deepest_schema_can_be_imported(kube, tmp_path):
    definition, schema = build_definition(), {"type": "object"}
    for _ in range(41):
        schema = {"properties": {"args": schema}}
    definition["spec"]["versions"][0]["schema"] = {"openAPIV3Schema": {"properties": {"args": schema}}}
    assert "more than 90 levels" in kube.send("POST", DEFINITIONS, definition).text
    definition["spec"]["versions"][0]["schema"] = {"openAPIV3Schema": {"items": schema}}
    for code in (201, 200):
        response = kube.send("PATCH", f"{DEFINED}?fieldManager=me", definition, "application/apply-patch+yaml")
        assert response.status_code == code
    kube.create(BACKUPS, build("nightly"))
    call_command("export_cluster", "lab", stdout=(exported := StringIO()))
    (path := tmp_path / "lab.yaml").write_text(exported.getvalue())
    call_command("import_cluster", "copy", "-f", str(path))
    assert KubeObject.objects.get(cluster__name="copy", kind="Backup").name == "nightly"


def test_a_flood_of_versions_is_refused_before_it_is_read(kube):
    response = kube.send("POST", DEFINITIONS, merge_patch(build_definition(), {"spec": {"versions": [{}] * 350_000}}))
    (cause,) = response.json()["details"]["causes"]
    assert (response.status_code, cause["field"]) == (422, "spec.versions")


def test_versions_beyond_the_limit_add_no_errors():
    few, many = (list(validate_definition(build("flood", versions=[{}] * number))) for number in (33, 1_000))
    assert len(few) == len(many)


def test_a_generation_counts_changes_outside_the_metadata_and_the_status(kube):
    kube.create(DEFINITIONS, build_definition())
    answers = [kube.create(BACKUPS, build("a", keep=1))]
    for change in ({"spec": {"keep": 2}}, {"metadata": {"labels": {"a": "b"}}}, {"size": 1}):
        answers.append(require_success(kube.patch(f"{BACKUPS}/a", change, "merge")))
    assert [answer["metadata"]["generation"] for answer in answers] == [1, 2, 2, 3]


def test_a_write_of_the_status_changes_nothing_else(kube):
    kube.create(DEFINITIONS, build_definition())
    created, status = kube.create(BACKUPS, build("a", keep=1)), {"status": {"replicas": 1}}
    others = {"metadata": {"labels": {"a": "b"}}, "spec": {"keep": 2}, "size": 1}
    answer = require_success(kube.patch(f"{BACKUPS}/a/status", others | status, "merge"))
    created["metadata"]["resourceVersion"] = answer["metadata"]["resourceVersion"]
    assert answer == created | status


@pytest.mark.sweep
@pytest.mark.parametrize(("first", "second"), ["ab", "ba"])
def test_owners_that_differ_only_in_their_group_keep_their_dependents_apart(kube, cluster, first, second):
    switch_controllers(cluster.pk, True)
    paths, owners = {group: BACKUPS.replace("example", group) for group in "ab"}, []
    for group, path in paths.items():
        kube.create(DEFINITIONS, build_definition(group=f"{group}.com"))
        owners.append(kube.create(path, build("main")))
        kube.create(CONFIG_MAPS, own({"metadata": {"name": group}}, owners[-1]))
    kube.create(CONFIG_MAPS, own({"metadata": {"name": "shared"}}, *owners))
    kube.send("DELETE", f"{paths[first]}/main")
    assert list_names(kube, CONFIG_MAPS) == [second, "shared"]
    kube.send("DELETE", f"{paths[second]}/main")
    assert list_names(kube, CONFIG_MAPS) == []


def test_a_kind_that_is_stored_with_its_group_may_have_the_longest_names(kube):
    group, name = ".".join(["g" * 61] * 4), "n" * 253
    kube.create(DEFINITIONS, build_definition("Job", group))
    path = f"apis/{group}/v1/namespaces/default/jobs"
    dependent = own({"metadata": {"name": "owned"}}, kube.create(path, build(name)))
    dependent["metadata"]["ownerReferences"][0]["controller"] = True
    kube.create(CONFIG_MAPS, dependent)
    assert KubeObject.objects.get(name="owned").controller.name == name
    require_success(kube.send("DELETE", f"{path}/{name}"))


def test_a_command_warns_of_its_new_kinds_once(kube):
    def warns(session, *names):
        return "Warning" in kube.send("POST", DEFINITIONS, build_definition(*names), **{"kubectl-session": session})

    assert warns("first", "CloneSet", "apps.kruise.io")
    assert [warns("first", "Backup"), warns("first", "Restore"), warns("second", "Plan")] == [True, False, True]


def test_a_definition_does_not_make_the_built_in_kind_of_the_same_name_inert(kube):
    kube.create(DEFINITIONS, build_definition("Deployment"))
    start = read_seq(kube)
    kube.create("apis/example.com/v1/namespaces/default/deployments", build("custom"))
    kube.create(DEPLOYMENTS, build_deployment("built-in"))
    edits = Edit.objects.filter(first_seq__gt=start).order_by("first_seq")
    assert [edit.is_inert for edit in edits] == [True, False]


def test_a_masked_write_keeps_the_values_of_a_custom_resource(kube):
    kube.create(DEFINITIONS, build_definition())
    spec = {"replicas": 1, "pin": 4711, "targets": [{"url": f"{CANARY}-a"}, {"url": f"{CANARY}-b"}], "keys": [CANARY]}
    kube.create(BACKUPS, build("daily", **spec))
    masked, path = KubeClient(create_user("otto", "operator"), kube.cluster), f"{BACKUPS}/daily"
    seen = masked.get(path)
    assert seen["spec"] == {"replicas": 1, "pin": MASK, "targets": [{"url": MASK}] * 2, "keys": [MASK]}
    answers = [require_success(masked.send("PUT", path, merge_patch(seen, {"spec": {"replicas": 2}})))]
    applied = {"apiVersion": "example.com/v1", "kind": "Backup", **build("daily", **seen["spec"] | {"replicas": 3})}
    answers.append(
        require_success(
            masked.send("PATCH", f"{path}?fieldManager=otto&force=true", applied, "application/apply-patch+yaml")
        )
    )
    assert CANARY not in str(answers)
    assert masked.patch(path, {"spec": {"targets": [{"url": MASK}]}}, "merge").status_code == 422
    assert masked.send("POST", BACKUPS, build("copy", **seen["spec"])).status_code == 422
    assert kube.get(path)["spec"] == spec | {"replicas": 3}
