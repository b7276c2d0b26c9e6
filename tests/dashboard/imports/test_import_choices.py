"""The import page's choices: a live cluster, rescheduling, anonymising."""

# ruff: noqa: F401, F811
import json

import pytest

from scheduler.models import Event, Job, QueueEntry
from scheduler.services.loading.import_jobs import job_run
from tests.dashboard.imports.import_page import BAD, GOOD, a_file, browser, home, post, sent, user
from tests.manifests.api_server import PODS, TOKEN, api
from tests.manifests.descriptions import NODE, POD
from tests.manifests.reading import as_zip
from tests.scheduler.builders import a_node, a_pod
from tests.sensitive import CANARY, build_pod

pytestmark = pytest.mark.django_db


@pytest.fixture
def offered(api, settings):
    settings.PODIUM_KUBECONFIG = str(api.kubeconfig)
    return api


def imported(browser, **fields):
    """The text of the job's page, once it has ended."""
    job, response = post(browser, **fields)
    job_run(job.pk)
    return browser.get(response.url).text


def stored():
    return str([*Job.objects.values(), *Event.objects.values()])


@pytest.mark.parametrize(("setting", "words"), [("", "To enable it"), ("/nonexistent", "cannot be read")])
def test_only_the_operator_names_a_kubeconfig(browser, api, settings, setting, words):
    settings.PODIUM_KUBECONFIG = setting
    job, response = post(browser, context="prod", kubeconfig=str(api.kubeconfig))
    assert job is None
    assert words in response.text


@pytest.mark.parametrize("fields", [{"context": "other"}, {"context": "prod", "text": GOOD}])
def test_an_unknown_context_or_two_sources_are_refused(browser, offered, fields):
    job, response = post(browser, **fields)
    assert (job, response.status_code) == (None, 400)


@pytest.mark.slow
def test_a_context_becomes_a_cluster_and_its_credentials_stay_behind(browser, offered):
    text = imported(browser, context="prod", pods="reschedule")
    assert "Requeued 5 scheduled pods." in text
    assert QueueEntry.objects.filter(cluster__name="prod").count() == 5
    assert TOKEN not in text + browser.get("/import/").text + stored()


@pytest.mark.slow
def test_the_report_tells_overfull_and_unknown_nodes_by_their_stand_ins(browser, offered):
    offered.lists[PODS] = [a_pod("payroll-1", cpu="9", nodeName="n1"), a_pod("payroll-2", nodeName="gone")]
    text = imported(browser, context="prod", anonymise="on")
    assert "more than 100 %: 1." in text
    assert "Pods bound to a missing node" in text
    assert "payroll" not in text + stored()


def test_what_an_anonymised_import_leaves_out_is_not_quoted(browser):
    items = [a_node("n1"), a_pod("payroll-1", cpu="payroll"), a_pod("payroll-2", payroll=1)]
    text = imported(browser, text=json.dumps({"kind": "List", "items": items}), anonymise="on", skip_invalid="on")
    assert "1 invalid object skipped" in text
    assert "payroll" not in text + stored()


def test_an_uploaded_kubeconfig_is_neither_used_nor_kept_nor_shown(browser, api, home):
    config = {"apiVersion": "v1", "kind": "Config", **json.loads(api.kubeconfig.read_text())}
    text = imported(browser, text=json.dumps(config))
    assert "a kubeconfig is not imported" in text
    assert TOKEN not in text + stored()
    assert api.asked == list((home / "uploads").iterdir()) == []


def test_mended_text_is_still_anonymised(browser):
    assert '<input type="hidden" name="anonymise"' in imported(browser, text=BAD, anonymise="on")


def test_the_home_page_leads_to_ones_own_import_while_it_runs(browser, admin_client):
    job, response = post(browser, text=GOOD)
    assert response.url in browser.get("/").text
    assert response.url not in admin_client.get("/").text
    job_run(job.pk)
    assert response.url not in browser.get("/").text


def test_a_redacted_import_keeps_no_value_in_its_report_or_upload(browser, home):
    wrong = {"spec": build_pod(cpu="much")["spec"], "apiVersion": "v1", "kind": "Pod", "metadata": {"name": "wrong"}}
    source = json.dumps({"kind": "List", "items": [wrong, build_pod()]})
    text = imported(browser, text=source, redact="on", skip_invalid="on")
    assert "dropped from 1 object" in text
    assert CANARY not in text + stored()
    assert list((home / "uploads").iterdir()) == []


def test_corrected_text_is_still_redacted(browser):
    assert '<input type="hidden" name="redact"' in imported(browser, text=BAD, redact="on")


def test_an_uploaded_archive_with_describe_text_is_imported(browser):
    archive = as_zip({"nodes.txt": NODE, "pod.txt": POD, "Makefile": "all:"})
    text = imported(browser, file=a_file(archive, "bundle.zip"))
    assert "kubectl describe omits affinity" in text
    assert "bundle.zip/Makefile" in text
    assert QueueEntry.objects.count() == 1


@pytest.mark.parametrize("anonymise", ["", "on"])
def test_a_pasted_message_is_drawn_and_nothing_is_stored(browser, anonymise):
    text = "pod/web  0/3 nodes are available: 1 Insufficient cpu, 2 <b>acme</b> refuses."
    job, response = post(browser, text=text, anonymise=anonymise)
    assert (job, response.status_code, "1 lacks cpu" in response.text) == (None, 200, True)
    assert "<b>acme" not in response.text
    assert ("acme" in response.text) != bool(anonymise)
