"""A change that `diagnose` calls a workaround is one in what-if too."""

import json

from scheduler.reports.what_if_text import format_markdown, list_lines
from tests.scheduler.commands import run, written
from tests.what_if.asking import ask
from tests.what_if.manifests import apart, deployment, node

NODES = [node("a1"), node("b1")]
WEB = deployment("web", 3, **apart("web"))


def test_both_commands_class_a_preferred_anti_affinity_alike(capsys, tmp_path):
    files = written(tmp_path, [*NODES, WEB])
    (finding,) = json.loads(run(capsys, "diagnose", *files, "--fixes", "-o", "json").out)["findings"]
    fewer, preferred = finding["alternatives"]
    assert (fewer["kind"], bool(fewer["drawbacks"])) == ("fewer-replicas", True)
    diagnosed = {"prefer" in fix["title"]: bool(fix["drawbacks"]) for fix in (finding["fix"], preferred)}
    result = ask(NODES, "apply", [WEB], fixes=True)
    assert {"prefer" in fix.title: fix.is_workaround for fix in result.fixes} == diagnosed == {False: False, True: True}
    fix, workaround = result.fixes
    lines = list_lines(result)
    assert lines.index(f"Fix: {fix.title}.") < (place := lines.index(f"Workaround: {workaround.title}."))
    assert workaround.drawbacks[0] in lines[place + 1]
    result.fixes = [workaround]
    assert "**Workaround:**" in format_markdown(result)
