"""The Problems page, the workloads list, and the cluster's report on the pod pages."""

import json
from dataclasses import replace
from importlib import import_module

import pytest
from django.db.migrations.loader import MigrationLoader
from django.template.loader import render_to_string
from django.utils.html import strip_tags

from dashboard.common.findings import present_finding
from scheduler import services, store
from scheduler.analysis.causes.root_causes import Link, Remedy, RootCause
from scheduler.diagnosis.findings import Finding, Symptom
from scheduler.diagnosis.problem_nodes import mark_problem_nodes
from scheduler.diagnosis.suggestions import merge_remedies
from scheduler.manifests.files.sources import Source
from scheduler.manifests.parsing.describe import SOURCE_ANNOTATION
from scheduler.models import Pod
from scheduler.selectors.problems import get_remedies, load_diagnosis
from scheduler.services.loading.imports import DEMOS, cluster_import
from tests.dashboard.pods.pod_page import read_pod_page
from tests.dashboard.what_if.pages import read_heading
from tests.diagnosis.finding_cases import QUIET
from tests.diagnosis.subset_cases import build_node, build_united
from tests.fixes import fix_cases
from tests.scheduler.builders import a_node, a_pod
from tests.scheduler.commands import run
from tests.scheduler.management.builders import NODE, PINNED, REAL, edit, own, report
from tests.what_if.manifests import deployment, running

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]


@pytest.mark.slow
@pytest.mark.database
def test_every_pending_pod_of_a_real_cluster_is_listed(browser):
    cluster_import("real", [Source(name, REAL / name) for name in ("all.json.gz", "events.json.gz")])
    response = browser.get("/c/real/problems/")
    problems = {problem.title: problem for problem in response.context["diagnosis"].problems}
    unbound = [
        key
        for one in problems.values()
        if one.diagnosis.outcome not in ("not-started", "not-ready")
        for key in one.pods
    ]
    assert sorted(unbound) == (REAL / "pending-pods.txt").read_text().split()
    assert all(f'href="/c/real/pods/{key}/"' in response.text for key in unbound)
    assert all(row.finding.status != "unexplained" for row in response.context["rows"])
    capped = problems["Deployment limited/capped"]
    assert (capped.ready, capped.desired, capped.affected) == (4, 8, 4)
    assert "exceeded quota: quota" in capped.diagnosis.reason
    assert "ExternalProvisioning" in response.text
    assert "Kubelet stopped posting node status" in response.text
    assert len(browser.get("/c/real/problems/?q=limited/").context["rows"]) == 1
    titles = [row.finding.title for row in response.context["rows"]]
    assert titles[1] == "Node `small-40` is NotReady"
    unimportant = next(place for place, title in enumerate(titles) if "batch/filler`" in title)  # priority -10
    assert titles.index("ResourceQuota `limited/quota` is exhausted") < unimportant
    assert "By its name" not in response.text  # waiting-for-provisioner is not the provisioner


@pytest.mark.slow
def test_page_suggests_the_fix_that_the_command_does(browser, capsys):
    services.cluster_create("c", [NODE, *(a_pod(name, "3") for name in "abc")])
    (finding,) = json.loads(run(capsys, "diagnose", "--cluster", "c", "--fixes", "-o", "json").out)["findings"]
    address = f"/c/c/problems/{finding['id']}/fix/"
    assert address in browser.get("/c/c/problems/").text
    remedy = browser.get(address).context["row"].remedies[0]
    assert (remedy.title, remedy.risk) == (finding["fix"]["title"], finding["fix"]["risk"])
    assert "**2** nodes" in remedy.title
    assert ">Preview</a>" in browser.get(address).text  # it needs no right to create branches
    assert "This problem has changed" in browser.get("/c/c/problems/gone/fix/").text


@pytest.fixture
def autoscaled():
    return DEMOS["autoscaled"]("autoscaled")


@pytest.mark.slow
def test_counters_and_the_map_lead_to_their_findings(browser, autoscaled):
    response = browser.get("/c/autoscaled/problems/")
    assert [counter.number for counter in response.context["counters"]] == [0, 3, 4, 2]
    with store.reading(autoscaled.pk) as state:
        nodes = mark_problem_nodes(state, response.context["diagnosis"].findings)
    assert response.text.count('class="wall-note">#') == 4
    badges = {"general-c-06": "1", "batch-a-01": "2", "batch-b-02": "2", "general-b-04": "3"}
    assert {node.name: node.note for node in nodes if node.note} == {
        name: f"#{number}" for name, number in badges.items()
    }
    for counter, numbers in (("nodes", [1, 3]), ("pending", [2, 4]), ("down", [])):
        assert [row.number for row in browser.get(f"/c/autoscaled/problems/?show={counter}").context["rows"]] == numbers
    assert '<dt>problems</dt><dd class="mono no">3</dd>' in browser.get("/").text


def test_a_searched_fix_that_replaces_a_remedy_keeps_the_risks_of_both():
    own = Remedy("Uncordon", "high", ("Ask first.",), ("kubectl uncordon n1",))
    searched = Remedy("Uncordon n1", "low", ("Evicts pods.",), own.commands, result="Fits.", works=True)
    finding = Finding("Cordoned", (Symptom(("Node", "", "n1"), RootCause("Cordoned.", remedies=(own,))),))
    (merged,) = merge_remedies(finding, [searched])
    assert (merged.works, merged.risk, merged.risks) == (True, "high", ("Ask first.", "Evicts pods."))


def test_releasing_the_pods_of_a_lost_node_is_no_help_without_room():
    lost = edit(NODE, status={"conditions": [{"type": "Ready", "status": "Unknown"}]})
    *owners, pod = running(deployment("web", 1, "1"), "n1")
    pod["status"] = {"phase": "Running", "conditions": [{"type": "Ready", "status": "False"}]}
    cluster = services.cluster_create("c", [lost, *owners, pod, a_pod("bare", nodeName="n1")])
    remedies = get_remedies(cluster, load_diagnosis(cluster).findings[0])
    assert [(remedy.works, "out of service" in remedy.title) for remedy in remedies] == [
        (True, False),
        (None, False),
        (False, True),
    ]
    assert remedies[1].result == "1 of 1 replica would be scheduled, but Pod default/bare would be down."
    assert remedies[1].commands == ("kubectl delete node/n1",)
    assert ["No controller recreates `default/bare`." in remedy.risks for remedy in remedies] == [False, True, True]


@pytest.mark.slow
def test_the_report_stands_alone_and_has_the_map_and_the_tried_fixes(browser, autoscaled):
    response = browser.get("/c/autoscaled/problems/report.html")
    page = b"".join(response).decode()
    assert 'filename="autoscaled-problems.html"' in response["Content-Disposition"]
    assert page.count('class="wall-node"') == 8
    assert "6 of 6 replicas would be scheduled" in page
    assert not any(text in page for text in ("<script", "<link", 'href="/'))


@pytest.mark.slow
def test_the_report_of_a_large_cluster_lists_its_marked_nodes(browser):
    cordoned = a_node("cordoned") | {"spec": {"unschedulable": True}}
    services.cluster_create("c", [cordoned, *(a_node(f"n{number}") for number in range(60))])
    page = b"".join(browser.get("/c/c/problems/report.html")).decode()
    assert "cordoned" in page.partition("List the marked nodes")[2].partition("</details>")[0]


@pytest.mark.slow
def test_unfinished_dry_run_promises_nothing(browser, monkeypatch):
    monkeypatch.setattr("scheduler.selectors.problems.DRY_RUN_STEPS", 1)
    services.cluster_create("c", [NODE, *(a_pod(name, "2") for name in "abc")])
    page = browser.get("/c/c/problems/").text
    assert "Problems cannot be ruled out." in page
    assert "The simulation was cut short. Still to come: the scheduling of 2 pods." in page


@pytest.mark.slow
@pytest.mark.parametrize(
    ("pod", "sentence", "reason"),
    [
        (a_pod("web", "9"), "is unschedulable", "Unschedulable: Insufficient cpu"),
        (PINNED, "is Pending on `n1`", "Not started"),
        (report(a_pod("web"), "<payroll>", "SchedulerError"), "reported SchedulerError", "Reported SchedulerError"),
        (edit(a_pod("web"), metadata={"annotations": SOURCE_ANNOTATION}), "is unknown", "Unknown"),
    ],
)
def test_pod_pages_give_the_reason_before_any_attempt(browser, pod, sentence, reason):
    services.cluster_create("c", [NODE, own(pod, "StatefulSet", "web")])
    data = read_pod_page(browser, "c", "web")
    assert (data.row.status, data.owner) == ("ContainerCreating" if pod is PINNED else "Pending", "StatefulSet/web")
    assert sentence in data.sentence
    assert "fits" not in data.now
    assert reason in browser.get("/c/c/pods/").text
    assert f"{data.diagnosis.reason},StatefulSet/web" in b"".join(browser.get("/c/c/pods.csv")).decode()
    assert "payroll" not in browser.get("/c/c/pods/default/web/issue.md").text
    assert not any("<payroll>" in browser.get(f"/c/c/{page}/").text for page in ("problems", "pods/default/web"))


@pytest.mark.database
def test_migration_corrects_pending_pods_stored_as_running():
    services.cluster_create("c", [NODE, PINNED, a_pod("runs", nodeName="n1")])
    Pod._base_manager.update(phase="Running", status="Running")
    apps = MigrationLoader(None).project_state().apps
    import_module("scheduler.migrations.0011_pending_on_node").correct_phases(apps, None)
    assert dict(Pod.objects.values_list("name", "status")) == {"web": "Pending", "runs": "Running"}


@pytest.mark.slow
def test_the_first_fixes_on_the_page_work_together_and_a_workaround_says_its_cost(browser):
    sites = [fix_cases.pod(name, nodeSelector={"site": name}) for name in "xy"]
    manifests = [fix_cases.node(), fix_cases.node("b"), *sites, fix_cases.pod("z", affinity=fix_cases.near("w"))]
    cluster = services.cluster_create("c", [manifest | {"apiVersion": "v1"} for manifest in manifests])
    findings = load_diagnosis(cluster).findings
    third, second, first = (get_remedies(cluster, finding)[0] for finding in reversed(findings))
    assert [first.title, second.title] == ["Label `a` with `site=x`", "Label `b` with `site=y`"]
    page = browser.get("/c/c/what-if/fix/", {"finding": findings[2].id, "remedy": third.id, "event": cluster.seq})
    assert read_heading(page) == "ok default/z would go to a."
    assert "Drawback: It then runs without a nearby pod with app=w." in strip_tags(page.text)


@pytest.mark.slow
def test_a_stateful_set_that_starts_in_order_is_no_problem():
    database = fix_cases.workload("StatefulSet", replicas=3) | {"apiVersion": "apps/v1"}
    cluster = services.cluster_create("c", [fix_cases.node() | {"apiVersion": "v1"}, database])
    for _ in range(6):
        services.take_step(cluster.pk)
        cluster.refresh_from_db()
        assert {finding.status for finding in load_diagnosis(cluster).findings} <= {"waiting"}


@pytest.mark.slow
def test_the_fix_of_one_subset_partly_fixes_its_workload(browser):
    cluster = services.cluster_create("c", [build_node("c1"), build_united()])
    for _ in range(4):
        services.take_step(cluster.pk)
    cluster.refresh_from_db()
    finding = load_diagnosis(cluster).findings[0]
    query = {"finding": finding.id, "remedy": get_remedies(cluster, finding)[0].id, "event": cluster.seq}
    assert read_heading(browser.get("/c/c/what-if/fix/", query)) == "fails default/ud would have 2 of 4 replicas ready."


@pytest.mark.slow
def test_a_note_is_not_called_a_root_cause(browser):
    services.cluster_create("c", QUIET["bunched"][0])
    page = browser.get("/c/c/problems/").text
    assert "It has 2 of its 2 pods on " in page
    assert '"cause-kind">Note<' in page
    assert "Root cause" not in page


def test_only_a_fix_that_was_simulated_takes_the_place_of_the_advice():
    finding = Finding("Cordoned", (Symptom(("Node", "", "n1"), RootCause("Cordoned.", "Ask its owner.")),))
    for works, advice in ((True, ""), (None, "Ask its owner."), (False, "Ask its owner.")):
        assert present_finding(finding, "", tried=[Remedy("Uncordon", works=works)]).next_step == advice


def test_the_rule_that_holds_pending_pods_is_told_if_the_chain_is_about_others():
    lost = Symptom(("StatefulSet", "a", "db"), RootCause("Lost."), state="missing")
    spread = RootCause("Lost.", path=(Link("Its spread counts the lost zone.", "simulated"),))
    held = Symptom(("Deployment", "a", "web"), spread, state="Pending", pods=("a/web-1",))
    example = present_finding(Finding("Lost", (lost, held)), "", tried=[]).pending_example
    assert example == (("Pod", "a", "web-1"), "Its spread counts the lost zone.")
    assert present_finding(Finding("Lost", (held, lost)), "", tried=[]).pending_example is None


def test_a_chain_leaves_out_what_its_cause_says():
    owner, preempted = ("Deployment", "a", "web"), Link("Pod `a/web-1` was preempted.")
    text = f"{preempted.text} It fits nowhere."
    cause = RootCause(text, title="It lost a pod", subject=owner, path=(preempted,), quotes=(preempted.text,))
    row = present_finding(Finding(cause.title, (Symptom(owner, cause),)), "", tried=[])
    assert ([step.link.text for step in row.chain], row.short_chain) == ([cause.text], [])

    longer = cause.prepend(Link("It waits for a claim."))
    row = present_finding(Finding(cause.title, (Symptom(owner, longer),)), "", tried=[])
    assert [step.before for step in row.short_chain] == ["It waits for a claim.", "Deployment "]


def test_a_link_that_only_names_the_node_of_the_title_is_not_drawn():
    link = Link("It would fit on `n1` but for a cordon or a temporary taint.", nodes=("n1",))
    for node, undrawn in (("n1", [link]), ("n2", [])):
        cause = RootCause("It is cordoned.", subject=("Node", "", node), path=(link,))
        row = present_finding(Finding("Cordoned", (Symptom(("Deployment", "a", "web"), cause),)), "", tried=[])
        assert (row.undrawn_links, bool(row.short_chain)) == (undrawn, not undrawn)


def test_a_searched_fix_names_its_workload_if_the_finding_has_others():
    cause, web, db = RootCause("Lost."), ("Deployment", "a", "web"), ("StatefulSet", "a", "db")
    fix = Remedy("Relax the spread", workload=web, pod="a/web-1", short_result="3 of 3 fit.")
    for subjects, result in (([web], "3 of 3 fit."), ([db, web], "`web`: 3 of 3 fit.")):
        finding = Finding("Lost", tuple(Symptom(subject, cause, affected=1) for subject in subjects))
        assert present_finding(finding, "", tried=[fix]).remedies[0].short_result == result


def test_the_line_of_a_fix_has_its_drawback_and_leaves_its_other_risks_to_a_selection():
    fix = Remedy("Relax", risks=("Restarts pods.",), result="It fits.", works=True).add_drawbacks(
        ["They share a zone."]
    )
    line, _, rest = render_to_string("common/_fix.html", {"fix": fix, "key": "a"}).partition("</summary>")
    assert ["They share a zone." in part for part in (line, rest)] == [True, False]
    assert ["Restarts pods." in part for part in (line, rest)] == [False, True]
    untried = render_to_string("common/_fix.html", {"fix": replace(fix, result="", works=None), "key": "a"})
    assert "Not tried." in untried.partition("</summary>")[0]


def test_a_kind_that_the_input_lacks_is_named_once(browser):
    cluster_import("bare", [Source("bare.json", content=json.dumps(a_node("n1")).encode())])
    assert browser.get("/c/bare/problems/").text.count("horizontalpodautoscalers") == 1
