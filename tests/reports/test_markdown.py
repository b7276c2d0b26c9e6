"""Text from a cluster stays text in Markdown."""

import html
import re
import shutil
import subprocess

import pytest

from scheduler import services
from scheduler.reports.markdown import escape_markdown, escape_sentence, format_code_block
from scheduler.reports.what_if_text import format_markdown
from scheduler.what_if.result import ObjectProblem, Result
from tests.dashboard.roles import create_user, log_in
from tests.what_if.manifests import node, pod

pytestmark = pytest.mark.above_the_store

LINKS = ["https://example.com/auto", "www.example.com", "me@example.com", "@octocat", "#123", "org/repo#1", "GH-1"]
MIXED = ["`me@example.com", "a|https://example.com|b", "[a](https://example.com)", "<https://example.com>\\", "*@a*`"]


@pytest.mark.parametrize("link", LINKS)
def test_what_would_become_a_link_is_code(link):
    assert escape_markdown(f"See {link}.") == f"See `{link}`."
    assert escape_sentence(f"**See** `{link}` or {link}") == f"**See** `{link}` or `{link}`"


@pytest.mark.skipif(not shutil.which("cmark-gfm"), reason="needs cmark-gfm")
@pytest.mark.parametrize("text", [*LINKS, *MIXED])
def test_cmark_gfm_shows_the_text_unchanged_and_without_links(text):
    report = format_markdown(
        Result("fails", text, text, unknowns=[text], blockers=[ObjectProblem("Pod", "", "a", text)])
    )
    command = ["cmark-gfm", "-e", "autolink", "-e", "table", "-e", "strikethrough"]
    page = subprocess.run(command, input=report, capture_output=True, text=True, check=True).stdout
    assert "<a " not in page
    assert html.unescape(re.sub("</?code>", "", page)).count(text) == 4
    assert not re.search("[@#]", re.sub("<code>.*?</code>", "", page))


def test_a_code_block_cannot_be_closed_by_its_text():
    assert format_code_block("a\n```\nb\n") == "````\na\n```\nb\n````"


@pytest.mark.django_db
def test_a_pods_text_for_an_issue_has_no_links():
    resource = {"www.k8s.io/gpu": "1"}  # public names are not anonymized
    manifest = pod("web")
    manifest["spec"]["containers"][0]["resources"] = {"requests": resource, "limits": resource}
    services.cycle_step(services.cluster_create("shop", [node("a"), manifest]).pk)
    text = log_in(create_user("vera")).get("/c/shop/pods/default/web/issue.md").text
    assert "Insufficient `www.k8s.io/gpu` |" in text
    assert "www." not in re.sub("(?s)```.*?```|`[^`]+`", "", text)
