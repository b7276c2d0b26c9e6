"""Arguments, presets and YAML on the page of the profiles."""

from typing import Annotated, Literal

import msgspec
import pytest
import yaml

from dashboard.profiles.fields import IN_TREE
from dashboard.profiles.form import fill_form
from dashboard.profiles.presets import list_presets
from scheduler import services, store
from scheduler.engine import plugins
from scheduler.engine.config import DEFAULT_DOCUMENT
from scheduler.engine.config.args_types import ARGS
from scheduler.engine.framework import Plugin
from scheduler.models import Event, Pod
from scheduler.services.edits.edit_summaries import summarize_command
from tests.dashboard.profiles.profile_forms import TWO, forms_of, saved, saved_configuration
from tests.scheduler.builders import a_cluster, a_node, a_pod

PAGE = "/c/demo/profiles/"
FIT = "0-NodeResourcesFit-scoringStrategy"
HEAD = yaml.safe_dump(DEFAULT_DOCUMENT)


class QuietArgs(msgspec.Struct, frozen=True, rename="camel"):
    most_decibels: Annotated[int, msgspec.Meta(ge=0, description="Of a node.")] = 50
    share: float = 0.5
    strict: bool = False
    mode: Literal["on", "night"] = "night"
    label: str = "quiet"
    zones: tuple[str, ...] = ("a",)


class Quiet(Plugin):
    name = "Quiet"
    Args = QuietArgs


@pytest.fixture
def quiet(monkeypatch):
    known = {**plugins.registry(), "Quiet": Quiet}
    monkeypatch.setattr(plugins, "registry", lambda: known)


def errors(typed):
    form = forms_of({})[1][0]
    fill_form(form, typed)
    assert {one.name: one.text for one in form.arguments}.items() >= typed.items()
    return {one.name: one.error for one in form.arguments if one.error}


def test_every_argument_of_kube_scheduler_has_a_field():
    for name, args in ARGS.items():
        wanted = set(args.__struct_encode_fields__) - {"apiVersion", "kind", "shape"}  # its feature gate is off
        assert {field.path.partition(".")[0] for field in IN_TREE[name]} == wanted


def test_only_what_was_changed_is_written(quiet):
    untouched = {one.name: one.text for form in forms_of(TWO)[1] for one in form.arguments}
    assert saved_configuration(TWO, untouched) == TWO
    typed = {f"{FIT}.resources": "cpu = 3, example.com/gpu", "1-percentageOfNodesToScore": ""}
    first, second = saved_configuration(TWO, untouched | typed)["profiles"]
    resources = [{"name": "cpu", "weight": 3}, {"name": "example.com/gpu", "weight": 1}]
    assert first["pluginConfig"] == [
        {"name": "NodeResourcesFit", "args": {"scoringStrategy": {"type": "LeastAllocated", "resources": resources}}}
    ]
    assert second == {"schedulerName": "two"}


def test_an_added_algorithm_has_a_field_for_each_argument(quiet):
    typed = {"mostDecibels": "7", "share": "0.25", "strict": "true", "mode": "'on'", "label": "12", "zones": "- x\n- z"}
    made = saved_configuration({}, {f"0-Quiet-{key}": text for key, text in typed.items()})
    profiles, forms = forms_of(made)
    assert msgspec.convert(profiles[0].args("Quiet"), QuietArgs) == QuietArgs(7, 0.25, True, "on", "12", ("x", "z"))
    group = next(one for one in forms[0].groups if one.plugin == "Quiet")
    assert {one.field.path: one.text for one in group.arguments} == typed
    assert "share" not in saved(made, {"0-Quiet-share": ""}).first.args("Quiet")


@pytest.mark.parametrize(
    ("name", "typed", "told"),
    [
        ("0-percentageOfNodesToScore", "101", "not in valid range"),
        ("0-percentageOfNodesToScore", "²", "not a whole number"),
        (f"{FIT}.type", "Fullest", "Unsupported value"),
        (f"{FIT}.resources", "cpu=101", "weight of cpu"),
        (f"{FIT}.resources", "cpu: 2", "name=weight"),
        (f"{FIT}.resources", "cpu 2", "name=weight"),
        (f"{FIT}.requestedToCapacityRatio", "50=1, 10=2", "increasing order"),
        ("0-NodeResourcesFit-ignoredResourceGroups", "a/b", "can't contain '/'"),
        ("0-InterPodAffinity-hardPodAffinityWeight", "9" * 20, "Expected `int`"),
        ("0-NodeAffinity-addedAffinity", "required: 1", "unknown field"),
        ("0-NodeAffinity-addedAffinity", "a: 1\nb: ]", "Line 2: malformed YAML"),
        ("0-DynamicResources-filterTimeout", "soon", "invalid duration"),
        ("0-Quiet-mostDecibels", "-1", ">= 0"),
        ("0-Quiet-share", ".nan", ""),
    ],
)
def test_a_fault_is_told_at_its_field(quiet, name, typed, told):
    found = errors({name: typed})
    assert list(found) == [name]
    assert told in found[name]


def test_faults_of_all_stages_are_told_at_once_where_they_can_be_mended():
    typed = {f"{FIT}.type": "RequestedToCapacityRatio", "0-PodTopologySpread-defaultConstraints": "- maxSkew: 1"}
    assert list(errors(typed)) == [
        f"{FIT}.requestedToCapacityRatio",
        "0-PodTopologySpread-defaultingType",
        "0-PodTopologySpread-defaultConstraints",
    ]


def test_a_high_weight_and_nulls_of_a_file_do_not_stand_in_the_way():
    heavy = {"plugins": {"score": {"enabled": [{"name": "ImageLocality", "weight": 500}]}}, "pluginConfig": None}
    after = saved({**DEFAULT_DOCUMENT, "profiles": [heavy]}, {f"{FIT}.type": "MostAllocated"})
    assert after.first.weight("ImageLocality") == 500


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("name", "node"),
    [("Default", "empty"), ("Bin packing", "full"), ("Packing with headroom", "half"), ("Spreading", "empty")],
)
def test_a_preset_sends_a_pod_where_it_says(admin_client, name, node):
    more = [a_node(one, cpu="10", memory="10Gi") for one in ("empty", "half", "full")]
    more += [a_pod(one, cpu=f"{used}", memory=f"{used}Gi", nodeName=one) for one, used in (("half", 5), ("full", 8))]
    cluster = a_cluster(nodes=0, pods=0, bound=0, name="demo", more=[*more, a_pod("new", cpu="1", memory="1Gi")])
    fields = next(one.fields for one in list_presets() if one.name == name)
    assert fields.keys() == list_presets()[0].fields.keys()
    assert admin_client.post(PAGE, {f"0-{key}": text for key, text in fields.items() if text}).status_code == 302
    services.cycle_step(cluster.pk)
    assert Pod.objects.get(name="new").node_name == node


def test_a_saved_preset_is_named_unless_it_was_altered(admin_client):
    cluster = a_cluster(nodes=1, pods=0, bound=0, name="demo")
    presets = {preset.name: preset.fields for preset in list_presets()}
    weight = next(name for name, text in presets["Bin packing"].items() if text == "5")
    for fields, title in [
        *((presets[name], f"Chose the preset {name}") for name in ("Bin packing", "Spreading", "Default")),
        (presets["Bin packing"] | {weight: "7"}, "Set the scoring strategy to MostAllocated, and changed 2 weights"),
    ]:
        assert admin_client.post(PAGE, {f"0-{key}": text for key, text in fields.items() if text}).status_code == 302
        cluster.refresh_from_db()
        assert summarize_command(cluster, [cluster.edits.latest("first_seq")]) == title


@pytest.mark.slow
def test_pasted_yaml_is_saved_and_can_be_downloaded_as_at_any_event(admin_client, client, django_user_model):
    cluster = a_cluster(nodes=1, pods=1, name="demo")
    pasted = {"document": yaml.safe_dump(TWO)}
    client.force_login(django_user_model.objects.create_user("reader"))
    assert client.post(PAGE, pasted).status_code == 403
    assert admin_client.post(f"{PAGE}?at=1", pasted).status_code == 403
    assert admin_client.post(PAGE, pasted | {"base": "older"}).status_code == 400
    assert admin_client.post(PAGE, pasted).status_code == 302
    with store.reading(cluster.pk) as simulation:
        assert list(simulation.profiles.by_name) == ["default-scheduler", "one", "two"]
    now, then = (yaml.safe_load(admin_client.get("/c/demo/profiles.yaml", {"at": at}).getvalue()) for at in ("", 1))
    del now["profiles"][0]
    assert (now, then["profiles"]) == (TWO, [{"schedulerName": "default-scheduler"}])


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("text", "told"),
    [
        ("", "Paste a configuration"),
        ("a: ]", "Line 1: malformed YAML"),
        ("apiVersion: v1\nkind: Pod", 'no kind "Pod"'),
        (HEAD + "profiles:\n- percentageOfNodesToScore: 200", "Line 4: profiles[0].percentageOfNodesToScore"),
        (HEAD + "profile: []", "Line 3: strict decoding error"),
        (HEAD + "profiles:\n- schedulerName: " + "x" * 300, "253"),
        (HEAD + 'profiles:\n- schedulerName: "a\\0"', ""),
        (HEAD + f"podInitialBackoffSeconds: {2**62}\npodMaxBackoffSeconds: {2**62}", "292 years"),
    ],
    ids=range(8),
)
def test_wrong_yaml_stays_in_its_field_and_changes_nothing(admin_client, text, told):
    a_cluster(nodes=1, pods=0, name="demo")
    document = admin_client.post(PAGE, {"document": text}).context["document"]
    assert document.text == text
    assert told in document.errors[0]
    assert not Event.objects.filter(kind="ProfileChanged").exists()
