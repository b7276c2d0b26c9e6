import json

import pytest
from django.core.management.base import CommandError

from scheduler import services, store
from scheduler.engine.config import DEFAULT_DOCUMENT
from scheduler.models import Cluster
from scheduler.what_if.analysis import Analysis
from scheduler.what_if.question import Question
from tests.scheduler.commands import run, written
from tests.what_if.manifests import ZONE, deployment, pod, running, zoned_nodes

pytestmark = pytest.mark.above_the_store

OBJECTS = [*zoned_nodes(), *running(deployment("web", 3), "a1", "b1", "c1"), pod("bare", "b1")]
CUSTOM_SCHEDULER = {
    "apiVersion": "kubescheduler.config.k8s.io/v1",
    "kind": "KubeSchedulerConfiguration",
    "profiles": [{"plugins": {"multiPoint": {"enabled": [{"name": "Coscheduling"}]}}}],
}


@pytest.fixture
def ask(capsys, tmp_path):
    return lambda question, *options: run(
        capsys, "what_if", question, *written(tmp_path, OBJECTS), "--seeds=1", "--no-fixes", *options
    )


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("arguments", "status"),
    [
        (["outage", "--selector", f"{ZONE}=a"], 0),
        (["outage", "--each", ZONE], 3),
        (["outage", "--node", "a1", "--max-steps", "1"], 3),
        (["drain", "--selector", f"{ZONE}=a", "--surge", "1"], 0),
        (["scale-up", "--like", "a1", "b1"], 0),
        (["scale-down"], 0),
        (["profile", "--to-version", "1.36"], 0),
    ],
)
def test_every_question_has_the_same_shape(ask, arguments, status):
    ran = ask(*arguments, "-o", "json")
    result = json.loads(ran.out)
    assert (ran.status, result["verdict"] == "ok") == (status, not status)
    assert (type(result["nodes_added"]), type(result["nodes_removed"])) == (int, list)
    assert {"before", "after", "cause"} <= result["workloads"][0].keys()
    assert "no version was set" in result["assumptions"][0]


@pytest.mark.sweep
@pytest.mark.parametrize(("form", "start"), [("table", "fails: "), ("markdown", "# fails: "), ("html", "<!doctype")])
def test_the_formats_lead_with_the_verdict(ask, form, start):
    out = ask("outage", "--each", ZONE, "-o", form).out
    assert out.startswith(start)
    assert "Pod default/bare" in out
    assert not any(text in out for text in ("<script", "<link", "src="))


def test_a_manifest_without_a_namespace_goes_into_the_given_one(ask, tmp_path):
    release = deployment("web", 9)
    del release["metadata"]["namespace"]
    (tmp_path / "release.json").write_text(json.dumps(release))
    assert ask("apply", "--manifest", tmp_path / "release.json").status == 0
    assert ask("apply", "--manifest", tmp_path / "release.json", "-n", "other").status == 3


def test_an_unknown_plugin_rules_out_ok(ask, tmp_path):
    (tmp_path / "to.json").write_text(json.dumps(CUSTOM_SCHEDULER))
    assert ask("profile", "--to", tmp_path / "to.json").out.startswith("unknown: ")
    assert ask("outage", "--node", "a1", "--config", tmp_path / "to.json").out.startswith("unknown: ")


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["drain", "--selector", "pool=none"], 'error: --selector: no node matches "pool=none"'),
        (["drain", "--selector", ""], "error: --selector: must not be empty"),
        (["scale-down", "--selector", ""], "error: --selector: must not be empty"),
        (["scale-up", "--like", "z9"], 'error: --like: node "z9" not found'),
        (["apply", "--manifest", "absent.yaml"], "error: absent.yaml"),
    ],
)
def test_bad_input_is_an_error(ask, arguments, message):
    ran = ask(*arguments)
    assert (ran.status, ran.out) == (1, "")
    assert message in ran.err


@pytest.mark.parametrize("arguments", [["outage"], ["profile"], ["drain", "--node", "a1", "--surge", "-1"], ["other"]])
def test_incomplete_options_are_a_usage_error(ask, arguments):
    with pytest.raises(CommandError):
        ask(*arguments)


@pytest.mark.django_db
def test_a_stored_cluster_is_read_and_not_changed(capsys):
    cluster = services.cluster_create("shop", OBJECTS)
    seq = cluster.seq
    assert run(capsys, "what_if", "drain", "--cluster", "shop", "--node", "a1").out.startswith("ok: Node a1 can be")
    cluster.refresh_from_db()
    assert cluster.seq == seq


@pytest.mark.sweep
@pytest.mark.django_db
@pytest.mark.parametrize(
    ("extra", "options", "reason"),
    [
        (CUSTOM_SCHEDULER, [], 'Plugin "Coscheduling" is unknown'),
        (CUSTOM_SCHEDULER, ["--anonymise"], "cannot be anonymised"),
        ({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "empty"}}, ["--skip-invalid"], "Invalid input"),
    ],
)
def test_a_stored_cluster_and_its_branches_remember_what_the_import_left_out(capsys, tmp_path, extra, options, reason):
    assert run(capsys, "import_cluster", "shop", *written(tmp_path, [*OBJECTS, extra]), *options).status == 0
    branch = services.cluster_branch(Cluster.objects.get().pk)
    store.forget()
    with store.reading(branch.pk) as simulation:
        result = Analysis(simulation, Question("scale-down", seeds=1)).answer()
    assert result.verdict == "unknown"
    assert reason in result.unknowns[0]


@pytest.mark.sweep
@pytest.mark.django_db
@pytest.mark.parametrize(("version", "is_accepted"), [("1.36", False), ("1.37", True)])
def test_a_configuration_is_checked_for_the_version_of_a_stored_cluster(capsys, tmp_path, version, is_accepted):
    services.cluster_create("shop", OBJECTS)
    storage = {"name": "VolumeBinding", "args": {"shape": [{"utilization": 0, "score": 10}]}}
    (config := tmp_path / "c.json").write_text(
        json.dumps(DEFAULT_DOCUMENT | {"profiles": [{"pluginConfig": [storage]}]})
    )
    source = ("--cluster", "shop", "--config", str(config), "--kube-version", version)
    result = run(capsys, "what_if", "drain", "--node", "a1", *source)
    assert (result.out.startswith("ok"), "unexpected field `shape`" in result.err) == (is_accepted, not is_accepted)
