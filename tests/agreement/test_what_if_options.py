"""The command, the API and the page accept and reject the same what-if options, with the same message."""

import json
import re
from typing import get_args

import pytest
from django.core.management import CommandError

from dashboard.api.v1 import what_if as api
from scheduler import services
from scheduler.models.what_if import WhatIfJob
from scheduler.what_if.analysis import SOLVERS
from scheduler.what_if.question import COMMON_OPTIONS, OPTIONS, USAGES, Kind
from tests.agreement.what_if_entry_points import ask_everywhere
from tests.dashboard.roles import ApiClient
from tests.scheduler.assistant_client import Assistant
from tests.scheduler.commands import run
from tests.what_if.manifests import deployment, running, zoned_nodes

pytestmark = [pytest.mark.django_db, pytest.mark.usefixtures("plain_static")]
DRAIN = {"kind": "drain", "nodes": ["a1"]}
CONFIGURATION = {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration"}
EXTENDER = {"extenders": [{"urlPrefix": "http://extender.example", "filterVerb": "filter"}]}
LABELS = {
    "selector": "Nodes",
    "like": "Nodes to copy",
    "to": "Configuration",
    "to_version": "Version",
    "max_steps": "Step limit",
    "seeds": "Runs",
}


@pytest.fixture
def cluster():
    return services.cluster_create("shop", [*zoned_nodes(), *running(deployment("web", 2), "a1", "b1")])


def build_arguments(body, folder):
    arguments = [body["kind"]]
    for name, value in body.items():
        flag = "--" + {"nodes": "node"}.get(name, name).replace("_", "-")
        if name in ("manifest", "to"):
            (folder / name).write_text(value)
            arguments += [flag, folder / name]
        elif name != "kind":
            arguments += [flag, *value] if isinstance(value, list) else [flag if value is True else f"{flag}={value}"]
    return arguments


def build_form(body):
    """The page has one field for a selector or node names."""
    form = {name: " ".join(value) if isinstance(value, list) else value for name, value in body.items()}
    return {"selector" if name == "nodes" else name: value for name, value in form.items()}


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("body", "option", "status"),
    [
        (DRAIN | {"surge": -1}, "surge", 2),
        (DRAIN | {"surge": 1_001}, "surge", 1),
        (DRAIN | {"seeds": -1}, "seeds", 2),
        (DRAIN | {"seeds": 51}, "seeds", 1),
        (DRAIN | {"max_steps": 10**9 + 1}, "max_steps", 1),
        (DRAIN | {"max_steps": 10**18}, "max_steps", 1),
        (DRAIN | {"group_by": "absent"}, "group_by", 1),
        ({"kind": "drain", "nodes": ["a1", "z9"]}, "nodes", 1),
        ({"kind": "drain", "selector": "pool in"}, "selector", 1),
        ({"kind": "scale-down", "selector": "a=" + "b" * 9_999}, "selector", 1),
        ({"kind": "outage", "each": "zone\0"}, "each", 1),
        ({"kind": "scale-up", "like": ["a1"] * 21}, "like", 1),
        ({"kind": "profile", "to_version": "latest"}, "to_version", 1),
        ({"kind": "apply", "manifest": json.dumps(deployment("web", 1)), "namespace": "Shop"}, "namespace", 1),
    ],
)
def test_a_bad_option_gets_one_message(capsys, tmp_path, admin_client, admin_user, cluster, body, option, status):
    response = ApiClient(admin_user).send("/clusters/shop/what-if", body)
    assert response.status_code == 400
    (detail,) = response.json()["details"]
    assert detail["field"] == option
    page = admin_client.post("/c/shop/what-if/start/", build_form(body))
    assert page.status_code == 400
    (form,) = page.context["given"].values()
    assert form["error"] == f"{LABELS.get(option, option.replace('_', ' ').capitalize())}: {detail['message']}"
    assert not WhatIfJob.objects.exists()
    assert f"{option}: {detail['message']}" in Assistant("--cluster", "shop").get_error("what_if", **body)
    try:
        ran = run(capsys, "what_if", *build_arguments(body, tmp_path), "--cluster", "shop")
        code, printed = ran.status, ran.err
    except CommandError as error:
        code, printed = error.returncode, str(error)
    assert code == status
    assert f"--{option.replace('nodes', 'node').replace('_', '-')}: {detail['message']}" in printed


@pytest.mark.slow
@pytest.mark.parametrize(
    ("body", "verdict"),
    [
        (DRAIN | {"surge": 1_000, "seeds": 2, "max_steps": 10**9, "group_by": "kubernetes.io/hostname"}, "ok"),
        (DRAIN | {"surge": 0, "seeds": 0, "max_steps": 1, "force": True}, "unknown"),
        ({"kind": "scale-up", "like": ["a1"] * 20, "seeds": 1}, "ok"),
        ({"kind": "profile", "to": json.dumps(CONFIGURATION), "seeds": 1}, "ok"),
        ({"kind": "profile", "to": json.dumps(CONFIGURATION | EXTENDER), "seeds": 1}, "unknown"),
    ],
)
def test_an_option_at_its_limit_gives_one_result(capsys, tmp_path, admin_client, admin_user, cluster, body, verdict):
    arguments = build_arguments(body, tmp_path)
    results = ask_everywhere(capsys, admin_client, admin_user, cluster, arguments, body, build_form(body))
    # Where a pod lands is left out: the command loads the objects afresh, so it draws other tie-breaks.
    answers = [
        (result["verdict"], result["question"], result["seeds"], {row["label"] for row in result["allocation"]})
        for result in results.values()
    ]
    assert answers == [answers[0]] * 3
    assert answers[0][0] == verdict


@pytest.mark.slow
def test_every_question_has_a_usage_a_solver_and_a_form(admin_client, cluster):
    pages = "".join(admin_client.get("/c/shop/what-if/", {"question": kind}).text for kind in get_args(Kind))
    forms = re.findall(r'name="kind" value="([^"]+)"', pages)
    assert set(get_args(Kind)) == set(USAGES) == set(SOLVERS) == set(forms)
    assert {*COMMON_OPTIONS, *(name for usage in USAGES.values() for name in usage.options)} == set(OPTIONS)


def test_the_schema_and_the_form_state_the_limit_that_is_enforced(admin_client, cluster):
    assert api.Question.model_json_schema()["properties"]["surge"]["maximum"] == 1_000
    assert 'name="surge" type="number" min="0" max="1000"' in admin_client.get("/c/shop/what-if/?question=drain").text
