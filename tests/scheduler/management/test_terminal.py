"""What the commands print on a terminal, and that a pipe gets none of it."""

import io
import json
import re
from contextlib import suppress

import pytest
from django.core.management import call_command
from rich.cells import cell_len

from scheduler.management.progress import CLEAR
from scheduler.management.terminal import Terminal
from scheduler.reports import what_if_text
from scheduler.reports.tables import align_columns
from scheduler.reports.text import Verbatim, draw_bar
from scheduler.what_if.result import Result, SuggestedFix
from tests.scheduler.management.screen import COLOUR, Screen
from tests.what_if.asking import format_table

WIDTH = 60
ZONE = "topology.kubernetes.io/zone"
MESSAGE = (
    "0/2 nodes are available: 2 Insufficient cpu. no new claims to deallocate, "
    "preemption: 0/2 nodes are available: 2 Preemption is not helpful for scheduling."
)
OUTAGE = ("what_if", "outage", "-l", f"{ZONE}=a", "--verbose", "--no-fixes")


def build_object(kind, name, metadata=(), **fields):
    version = "apps/v1" if kind == "ReplicaSet" else "v1"
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name, **dict(metadata)}, **fields}


def build_workload(name, cpu, nodes, message=MESSAGE):
    labels, spec = {"app": name}, {"containers": [{"name": "main", "resources": {"requests": {"cpu": cpu}}}]}
    template = {"metadata": {"labels": labels}, "spec": spec}
    owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": name, "uid": name, "controller": True}
    replicas = {"replicas": len(nodes), "selector": {"matchLabels": labels}, "template": template}
    yield build_object("ReplicaSet", name, {"uid": name}, spec=replicas)
    for number, node in enumerate(nodes):
        refused = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": message}
        status = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
        metadata = {"labels": labels, "ownerReferences": [owner], "uid": f"{name}-{number}"}
        status = status if node else {"phase": "Pending", "conditions": [refused]}
        yield build_object("Pod", f"{name}-{number}", metadata, spec=spec | {"nodeName": node}, status=status)


@pytest.fixture(autouse=True)
def narrow(monkeypatch):
    monkeypatch.setenv("COLUMNS", str(WIDTH))
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.delenv("NO_COLOR", raising=False)


@pytest.fixture
def run(tmp_path):
    def call(*arguments, stream=Screen, message=MESSAGE, more=()):
        status = {"allocatable": {"cpu": "4", "pods": "9"}, "conditions": [{"type": "Ready", "status": "True"}]}
        objects = [build_object("Node", zone, {"labels": {ZONE: zone}}, status=status) for zone in "ab"]
        objects += [*build_workload("big", "9", ["", "", ""], message), *build_workload("web", "1", ["a", "b"]), *more]
        objects += [build_object("Secret", "key"), build_object("ConfigMap", "settings")]
        (path := tmp_path / "cluster.json").write_text(json.dumps(objects))
        output = stream()
        with suppress(SystemExit):
            call_command(*arguments, "-f", str(path), stdout=output, stderr=output)
        return output.getvalue()

    return call


def list_visible(output):
    return [COLOUR.sub("", line.rpartition(CLEAR)[2]) for line in output.split("\n")]


def fit(*lines, stream=Screen):
    return list(Terminal(stream(), no_color=True).format_lines(lines))


@pytest.mark.sweep
@pytest.mark.parametrize("command", [("diagnose", "--fixes"), ("explain", "--fixes"), ("simulate",), OUTAGE])
def test_only_commands_are_wider_than_the_terminal_and_a_pipe_is_plain_and_unwrapped(run, command):
    shown, piped = list_visible(run(*command)), run(*command, stream=io.StringIO)
    assert all(line in piped.split("\n") and "kubectl" in line for line in shown if len(line) > WIDTH)
    assert not any(re.match(r"(Reading|Explaining) \d", line) for line in shown)
    assert not re.search("[\x1b\r█░■]|--show-notes", piped)
    assert max(map(len, piped.split("\n"))) > 2 * WIDTH


def test_verdicts_and_diffs_are_coloured_unless_colour_is_off(run, monkeypatch):
    coloured = run("explain", "--fixes", "--verbose")
    assert "\x1b[32mfits\x1b[0m" in coloured
    assert re.search(r"\x1b\[31m +- +cpu: '9'", coloured)
    assert not COLOUR.search(run("explain", "--no-color"))
    monkeypatch.setenv("NO_COLOR", "1")
    assert not COLOUR.search(run("explain"))


@pytest.mark.parametrize("command", ["diagnose", "explain"])
def test_a_clusters_text_is_neither_markup_nor_escape_codes(run, command):
    output = run(command, "--no-color", message="[red]x[/red]:smile:\x1b]0;title\x07\x9b2J").replace(CLEAR, "")
    assert "[red]x[/red]:smile:" in output
    assert not re.search("[\x1b\x07\x9b]", output)
    assert fit("a\x1b[2Jb", Verbatim("a\x1b[2Jb"), *align_columns([["a\x1b[2Jb"]], indent="")) == [r"a\u001b[2Jb"] * 3


def test_equal_replicas_are_explained_once_and_another_workload_by_itself(run):
    more = list(build_workload("other", "9", [""]))
    shown = " ".join(" ".join(list_visible(run("explain", more=more))).split())
    assert "3 pods share this explanation: default/big-0 (shown), default/big-1 and default/big-2." in shown
    assert re.findall(r"(\S+) is unschedulable", shown) == ["default/big-0", "default/other-0"]
    assert run("explain", more=more, stream=io.StringIO).count(" is unschedulable") == 2


def test_a_brief_answer_has_the_schedulers_message_only_if_none_was_reported(run):
    assert "Scheduler message" not in run("explain", "--fixes")
    assert "Scheduler message" in run("explain", "--fixes", message="")


def test_the_schedulers_message_is_repeated_only_if_it_differs_from_the_reported_one(run):
    assert "Scheduler message" not in run("explain")
    assert "Scheduler message" in run("explain", message="0/1 nodes are available: 1 Insufficient cpu.")


def test_minor_notes_are_folded_and_those_that_may_change_the_answer_are_not(run):
    folded, shown = (
        " ".join(list_visible(run("simulate", *flag, more=[build_object("Podd", "typo")])))
        for flag in ((), ("--show-notes",))
    )
    assert ("skipped: 1 Secret" in folded, "skipped: 1 Secret" in shown) == (False, True)
    assert "--show-notes" in folded
    assert "skipped: 1 Podd" in folded
    assert "No pods found in namespace kube-system" in folded


def test_an_outage_shows_its_zones_and_its_recovery_and_a_diagnosis_its_replicas(run):
    shown = "\n".join(list_visible(run(*OUTAGE)))
    assert re.search(r"a +1 → 0 +x +1 lost\n +b +1 → 1 +■\n", shown)
    assert re.search(r"0s +░+ +0/1\s.*█+ +1/1", shown, re.DOTALL)
    assert "default/big 0/3  ░░░\n" in run("diagnose", "--verbose")
    assert (draw_bar(1, 100, 4), draw_bar(99, 100, 4)) == ("█░░░", "███░")


def test_a_what_if_starts_with_its_verdict_and_its_commands_get_their_own_lines():
    command = f"kubectl scale deployment/{'x' * WIDTH} --replicas=2"
    result = Result("fails", "Down.", fixes=[SuggestedFix("Scale", "low", [], [command, command])])
    lines = fit(*what_if_text.list_lines(result, on_terminal=True, verbose=True))
    assert (lines[0], lines[-2:]) == ("fails: Down.", [f"    {command} &&", f"    {command}"])
    assert format_table(result, verbose=True).endswith(f"Command: {command} && {command}")


def test_a_command_in_a_sentence_stays_on_one_line():
    command = "kubectl logs deployment/web --namespace shop --previous --container main"
    assert fit(f"   Next:     Run {command}. Then retry.")[1].strip() == f"{command}."


@pytest.mark.parametrize("width", [20, 40, 60, 100])
def test_a_table_fits_any_width_and_loses_no_text(monkeypatch, width):
    monkeypatch.setenv("COLUMNS", str(width))
    rows = [["name", "pods", "cause"], ["n" * 50, "12", "日本語 " * 30 + "a/b=" * 30]]
    lines = fit(*align_columns(rows, right=(1,)))
    assert max(map(cell_len, lines)) <= width
    assert sorted("".join(lines).replace(" ", "")) == sorted("".join(map("".join, rows)).replace(" ", ""))


def test_an_ascii_terminal_gets_substitutes():
    class Ascii(Screen):
        encoding = "ascii"

    assert fit("└─ 1 → 0 █░ é", stream=Ascii) == ["`- 1 -> 0 #. ?"]
