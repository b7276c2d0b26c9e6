"""The page of a what-if result: its words, links and report, and asking the question again."""

import json

import pytest

from scheduler.models.what_if import WhatIfJob
from scheduler.what_if.wording.fit_errors import explain_fit_errors
from tests.dashboard.what_if.pages import PAGE, answer
from tests.what_if.manifests import deployment

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only, pytest.mark.usefixtures("cluster")]
SECRET = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "s"}, "stringData": {"a": "private"}}


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("message", "plain"),
    [
        (
            "Pending: 0/9 nodes are available: 4 Insufficient nvidia.com/gpu, 5 node(s) were unschedulable. More.",
            "Pending: Insufficient nvidia.com/gpu on 4 nodes. Other nodes: cordoned (5). More.",
        ),
        ("0/1 nodes are available: 1 node(s) were unschedulable.", "Cordoned on 1 node."),
        ('0/3 nodes are available: persistentvolumeclaim "a.b" not found.', 'Persistentvolumeclaim "a.b" not found.'),
        ("0/3 nodes are available: .", "0/3 nodes are available: ."),
    ],
)
def test_a_scheduler_message_is_put_in_plain_words(message, plain):
    assert explain_fit_errors(message) == plain


@pytest.mark.slow
def test_a_page_names_its_controls_and_the_json_keeps_the_flags(operator):
    job = answer(operator, kind="drain", selector="b1")
    page = operator.get(f"{PAGE}{job.pk}/").text
    assert ("the option “Delete pods without a controller”" in page, "--force" in page) == (True, False)
    assert "--force" in job.result["blockers"][0]["cause"]
    assert '<a href="/c/shop/pods/default/bare/">Pod default/bare</a>' in page


@pytest.mark.slow
def test_the_heading_has_the_condition_of_an_ok(operator):
    job = answer(operator, kind="drain", selector="a1", surge="1")
    job.result["condition"] = "Karpenter adds 1 node"
    job.save()
    assert "ok</span> if Karpenter adds 1 node: " in operator.get(f"{PAGE}{job.pk}/").text


@pytest.mark.slow
def test_only_objects_of_the_cluster_are_links(operator):
    job = answer(operator, kind="drain", selector="a1", surge="1")
    page = operator.get(f"{PAGE}{job.pk}/").text
    assert ("/nodes/a1/" in page, "a1-new-1" in page, "/nodes/a1-new-1/" in page) == (True, True, False)


@pytest.mark.slow
def test_the_report_has_the_pictures_and_the_cause_but_loads_nothing(operator):
    job = answer(operator, kind="apply", manifest=json.dumps(deployment("huge", 1, cpu="64")))
    report = operator.get(f"{PAGE}{job.pk}/report.html").getvalue().decode()
    for text in (
        'class="wall"',
        "It needs 64 cpu. No node has more than",
    ):
        assert text in report
    assert not any(text in report for text in ("<script", "href=", "@import"))


@pytest.mark.slow
def test_bricks_are_stored_for_the_page_but_are_not_in_the_json(operator):
    job = answer(operator, kind="outage", selector="a1")
    assert 'data-mark="would-arrive"' in operator.get(f"{PAGE}{job.pk}/").text
    assert "nodes" not in operator.get(f"{PAGE}{job.pk}/result.json").json()["pictures"]


@pytest.mark.slow
def test_a_result_from_before_pictures_still_opens(operator):
    job = answer(operator, kind="outage", selector="a1")
    del job.result["pictures"]
    job.save()
    page = operator.get(f"{PAGE}{job.pk}/")
    assert (page.context["answer"].map, "default/web" in page.text) == (None, True)
    assert operator.get(f"{PAGE}{job.pk}/report.html").status_code == 200


@pytest.mark.slow
@pytest.mark.parametrize(
    "fields",
    [
        {"kind": "drain", "selector": "a1 c1", "surge": "1", "force": "on"},
        {"kind": "profile", "strategy": "MostAllocated", "to_version": "1.35"},
        {"kind": "profile", "to": "apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration"},
        {"kind": "apply", "manifest": json.dumps(deployment("api", 1)), "tool": "helm3", "helm_release": "shop"},
        {"kind": "apply", "manifest": f"{json.dumps(deployment('api', 1))}\n---\n{json.dumps(SECRET)}"},
    ],
)
def test_an_unchanged_form_asks_the_same_question_again(operator, fields):
    job = answer(operator, **fields, seeds="1")
    page = operator.get(PAGE, {"edit": job.pk})
    assert (page.text.count("Run simulation"), "private" in page.text) == (1, False)
    (given,) = page.context["given"].values()
    response = operator.post(f"{PAGE}start/", given | {"edit": job.pk, "keep": list(page.context["documents"])})
    again = WhatIfJob.objects.first()
    for question in (job.question, again.question):
        for name in ("compressed_bytes", "defaulted"):
            question.get("release", {}).pop(name, None)
    assert (response.url, again.question) == (f"{PAGE}{job.pk + 1}/", job.question)


@pytest.mark.sweep
@pytest.mark.parametrize("number", ["0", "99", "x", "9" * 30])
def test_an_analysis_that_does_not_exist_cannot_be_edited(operator, number):
    assert operator.get(PAGE, {"edit": number}).status_code == 404
