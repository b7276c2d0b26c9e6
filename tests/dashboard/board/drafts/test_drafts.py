"""What a typed number is refused for, what Try makes of it, and who may do which."""

import pytest

from scheduler import services, store
from scheduler.models import Cluster
from scheduler.services.loading.imports import DEMOS
from scheduler.services.resources.objects import manifest_of
from tests.dashboard.board.drafts.drafting import SETTINGS, fetch_preview, post_try, read_boxes
from tests.dashboard.roles import create_user, log_in
from tests.engine.workload_world import a_united_deployment
from tests.scheduler.playing import read_head
from tests.what_if.manifests import deployment, node, pod, priority_class, running

pytestmark = pytest.mark.django_db
FIRST = f"{SETTINGS}|first-backoff"


def create_shop(*others):
    united = a_united_deployment(2, name="united")
    united["spec"]["topology"] = {"subsets": [{"name": "near", "minReplicas": 2, "maxReplicas": 2}, {"name": "far"}]}
    return services.cluster_create("shop", [node("n"), pod("big", cpu="9"), united, *others])


def take_steps(cluster, number):
    for _ in range(number):
        services.take_step(cluster.pk)
    return read_head(cluster)


def list_titles(cluster):
    return [edit.title for edit in services.edits_list(cluster.pk)]


def test_a_bad_value_is_explained_and_not_tried(admin_client):
    cluster = create_shop()
    for name, text, error in (
        ("Node//n|cpu", "1,5", 'cpu: "1,5" is not a quantity. Use 1.5.'),
        ("Node//n|cpu", "500 m", 'cpu: "500 m" is not a quantity. Use 500m.'),
        ("Node//n|cpu", "", "cpu: Enter a value."),
        ("Node//n|cpu", "-1", "cpu: It cannot be less than 0."),
        ("Node//n|cpu", "1e99", "cpu: It is too large."),
        ("Node//n|cpu", "4000m", "There is nothing to change: the cluster is so already."),
        ("Node//n|memory", "2GB", 'memory: "2GB" is not a quantity. Use 2G or 2Gi.'),
        ("Node//n|memory", "500m", 'memory: "500m" counts thousandths of a byte. Use 500M or 500Mi.'),
        ("Node//n|memory", "32", 'memory: "32" counts bytes. Use 32Mi or 32Gi.'),
        ("Pod/default/big|requests.app.cpu", "", "cpu request: Enter a value."),
        ("Node//gone|cpu", "1", "Node `gone` does not exist at that moment."),
        ("Node//n|disk", "1", "This value no longer exists."),
        ("Secret/a/b|c", "1", "Secret `a/b` does not exist at that moment."),
        ("cpu", "1", "This is not a value that can be changed."),
        ("Pod/default/big|priority", "1,000", 'priority: "1,000" is not a whole number. Use 1000.'),
        ("Pod/default/big|priority", "1500000000", "Must be a number from -2147483648 to 1000000000."),
        (FIRST, "11", "The first backoff cannot exceed the longest, 10 s."),
        (
            "UnitedDeployment/default/united|max.near",
            "1",
            "near: minReplicas must be less than or equal to maxReplicas.",
        ),
    ):
        assert fetch_preview(admin_client, cluster, {name: text})["error"] == error
        assert post_try(admin_client, cluster, {name: text}).json()["error"] == error
    assert read_head(cluster) == cluster.seq


def test_several_numbers_make_one_edit_that_has_both_values(admin_client):
    manifest = node("large")
    manifest["status"] = {"allocatable": {"cpu": "3900m", "pods": "9"}, "capacity": {"cpu": "4", "pods": "9"}}
    cluster = create_shop(manifest)
    post_try(admin_client, cluster, {"Node//large|cpu": "7.9", "UnitedDeployment/default/united|max.near": ""})
    assert list_titles(cluster) == ["large: cpu 3.9 → 7.9; united: maximum of near 2 → ∞"]
    status = manifest_of(cluster.pk, ("Node", "", "large"))["status"]
    assert (status["allocatable"]["cpu"], status["capacity"]["cpu"]) == ("7.9", "8")


@pytest.mark.sweep
@pytest.mark.parametrize(("value", "name"), [("100", "high"), ("7", "priority-7")])
def test_a_priority_gets_a_class_in_a_replacement_or_the_owners_template(admin_client, value, name):
    cluster = create_shop(priority_class("high", 100), *running(deployment("api", 1), "n"))
    owned = next(key for key in store.state_at(cluster.pk).pods if "api" in key)
    for key, note in (("default/big", "replaces the pod."), (owned, "changes the pod template of Deployment `api`.")):
        assert fetch_preview(admin_client, cluster, {f"Pod/{key}|priority": value})["note"].endswith(note)
        assert post_try(admin_client, cluster, {f"Pod/{key}|priority": value}).json()["ok"]
    spec = store.state_at(cluster.pk).pods["default/big"].spec
    assert (spec.priority, spec.priority_class_name) == (int(value), name)
    template = manifest_of(cluster.pk, ("Deployment", "default", "api"))["spec"]["template"]["spec"]
    assert list_titles(cluster) == [f"big: priority 0 → {value}", f"api: priority 0 → {value}"]
    services.edit_switch(cluster.pk, 1, on=False)
    own = manifest_of(cluster.pk, ("PriorityClass", "", template["priorityClassName"]))
    assert (template.get("priority"), own["value"]) == (None, int(value))


def test_each_replacement_of_a_pod_keeps_only_its_own_number_when_another_is_switched(admin_client):
    cluster = create_shop()
    post_try(admin_client, cluster, {"Pod/default/big|priority": "20"})
    post_try(admin_client, cluster, {"Pod/default/big|requests.app.cpu": "3"})
    for number, on, numbers in ((1, False, (0, "3")), (1, True, (20, "3")), (2, False, (20, "9"))):
        services.edit_switch(cluster.pk, number, on=on)
        spec = manifest_of(cluster.pk, ("Pod", "default", "big"))["spec"]
        assert (spec.get("priority", 0), spec["containers"][0]["resources"]["requests"]["cpu"]) == numbers


def test_numbers_that_cannot_share_an_edit_are_refused_and_no_earlier_edit_is_lost(admin_client):
    cluster = create_shop(*running(deployment("api", 2), "n", "n"))
    services.controllers_switch(cluster.pk, on=True)
    take_steps(cluster, 6)
    pods = store.state_at(cluster.pk).pods
    both = {f"Pod/{key}|requests.app.cpu": "2" for key in pods if "api" in key}
    assert "share a template" in fetch_preview(admin_client, cluster, both)["error"]
    post_try(admin_client, cluster, {"Node//n|cpu": "8"})
    assert fetch_preview(admin_client, cluster, {FIRST: "2", "Node//n|cpu": "4"})["error"].startswith("Change `n` in")

    services.objects_delete(cluster.pk, [("Pod", *next(key for key in pods if "united" in key).split("/"))])
    take_steps(cluster, 6)
    assert post_try(admin_client, cluster, {FIRST: "2"}).json()["ok"]
    assert {edit.state for edit in services.edits_list(cluster.pk)} == {"applied"}


@pytest.mark.parametrize(("limit", "typed", "then"), [("1", "500m", "500m"), ("2", "3", "3"), ("4", "3", "4")])
def test_a_limit_follows_its_request_only_if_it_must(admin_client, limit, typed, then):
    manifest = pod("two", cpu="1")
    (container,) = manifest["spec"]["containers"]
    manifest["spec"]["containers"] = [{"name": "side", "image": "side:1"}, container]
    container["resources"]["limits"] = {"cpu": limit}
    cluster, name = create_shop(manifest), f"Pod/default/two|requests.{container['name']}.cpu"
    assert read_boxes(admin_client, cluster, "pod:default/two")[name] == "1"
    post_try(admin_client, cluster, {name: typed})
    resources = manifest_of(cluster.pk, ("Pod", "default", "two"))["spec"]["containers"][1]["resources"]
    assert (resources["requests"]["cpu"], resources["limits"]["cpu"]) == (typed, then)


@pytest.mark.slow
def test_a_backoff_repeats_the_run_up_to_the_shown_time_however_often_it_changes(admin_client):
    cluster = DEMOS["tour"]()
    take_steps(cluster, 6)
    shown = store.state_at(cluster.pk)
    for seconds in (5, 1, 3):
        assert fetch_preview(admin_client, cluster, {FIRST: str(seconds)})["note"].endswith("from the start.")
        assert post_try(admin_client, cluster, {FIRST: str(seconds)}).json()["repeats"] == "run"
        state = store.state_at(cluster.pk)
        assert state.profiles.initial_backoff_seconds == seconds
        assert 0 <= state.now_us - shown.now_us <= state.settings.cycle_us
    assert [round(edit.seconds, 3) for edit in services.edits_list(cluster.pk)] == [0, 0, 0]


def test_the_cycles_pod_is_shown_and_repeated_with_its_new_preference(admin_client):
    cluster, texts = DEMOS["tour"](), {"Pod/shop/checkout|podAffinity.1": "90"}
    seen = take_steps(cluster, 1)
    take_steps(cluster, 2)
    assert fetch_preview(admin_client, cluster, texts, seen, 1)["parts"]["preview"]["attempt"]["winner"] == "node-c1"
    assert set(fetch_preview(admin_client, cluster, texts, seen, 1, hide="1")) == {"title", "note", "branches"}
    post_try(admin_client, cluster, texts, seen, 1)
    state = store.state_at(cluster.pk)
    assert (state.pods["shop/checkout"].node_name, state.pods["shop/mailer"].node_name) == ("node-c1", "")


def test_try_notices_another_users_change(admin_client):
    cluster = create_shop()
    services.nodes_cordon(cluster.pk, ["n"], "mira", cordoned=True)
    answer = post_try(admin_client, cluster, {"Node//n|cpu": "9"}, cluster.seq, head=cluster.seq).json()
    assert answer["error"] == "The cluster was changed by mira in the meantime, so nothing was saved."
    assert post_try(admin_client, cluster, {"Node//n|cpu": "9"}, head=answer["head"]).json()["ok"]


def test_a_viewer_previews_but_does_not_try():
    cluster, texts = create_shop(), {"Node//n|cpu": "16"}
    viewer = log_in(create_user("vera"))
    assert fetch_preview(viewer, cluster, texts)["sentence"].startswith("`default/big` would")
    assert post_try(viewer, cluster, texts).status_code == 403
    assert (Cluster.objects.count(), read_head(cluster)) == (1, cluster.seq)
