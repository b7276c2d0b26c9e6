"""Real clients against `podium up`. CI replays a sample of the labs, and TEST_FULL all of them."""

import json
import os
import re
import subprocess
import sys
import time
from base64 import b64decode
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
import requests

from scripts.support import ROOT
from scripts.support.client import Board
from scripts.support.server import run_server
from tests.agreement.drain_cases import CASES as DRAIN_CASES
from tests.cluster.transcripts import LABS, Command, Shell, read_lab

IS_FULL = bool(os.environ.get("TEST_FULL"))
SAMPLE = ["drain-budget", "rollout-undo", "mistyped", "node-selector", "preemption", "quota", "spread", "taints"]
SAMPLE += ["finished-job", "job-fields"]
SAMPLE += ["same-name", "controller-events", "events-api", "stored-kinds", "definitions"]
SAMPLE += ["server-side", "server-side-conflicts", "explain", "bound-replicas"]
SAMPLE += ["set-upgrade", "progress-deadline", "proxy", "hand-made-volume", "revision-defaults"]
SAMPLE += ["kept-default", "empty-budget", "reused-revision", "finalizers"]
NAMES = sorted(path.stem for path in LABS.glob("*.txt")) if IS_FULL else SAMPLE
DRAINS = list(DRAIN_CASES) if IS_FULL else ["healthy", "cordoned", "budgeted", "lost"]
URGENT = """kubectl run urgent --image=app --override-type=strategic --overrides='{"spec": {"schedulerName": "mine",
    "priorityClassName": "high", "containers": [{"name": "urgent", "resources": {"requests": {"cpu": "8"}}}]}}'"""
SCORES = r"{.metadata.annotations.kube-scheduler-simulator\.sigs\.k8s\.io/finalscore-result}"
AWAIT_SCORES = f"kubectl wait pods --selector=app=web --for=jsonpath='{SCORES}' --timeout=120s"
SET_UP = """
import contextlib, io, json, sys
from django.core.management import call_command
configs = {}
for name, file in %r.items():
    if file:
        with contextlib.redirect_stdout(sys.stderr):
            call_command("import_cluster", name, "-f", file, "--controllers")
    call_command("kubeconfig", name, stdout=(text := io.StringIO()))
    configs[name] = text.getvalue()
print(json.dumps(configs))
"""


@pytest.fixture(scope="module")
def server():
    with run_server(ROOT) as running:
        yield running


def run_podium(server, *arguments):
    done = subprocess.run([sys.executable, "manage.py", *arguments], cwd=ROOT, env=server.env, capture_output=True)
    assert done.stdout, done.stderr
    return json.loads(done.stdout)


@pytest.fixture(scope="module")
def shells(server, binaries, tmp_path_factory):
    """One process makes all the clusters, as each would take seconds to start."""
    files = dict.fromkeys(NAMES, str(LABS / "cluster.yaml")) | {"autoscaled": "", "lab": ""}
    for case in DRAINS:
        files[case] = str(server.home / f"{case}.json")
        Path(files[case]).write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": DRAIN_CASES[case][0]}))
    script = SET_UP % files
    configs = run_podium(server, "shell", "--verbosity=0", "--command", script)
    return {name: Shell(binaries, tmp_path_factory.mktemp(name), text) for name, text in configs.items()}


@pytest.fixture(scope="module")
def replays(shells):
    """The labs mostly wait, so several run at once."""
    with ThreadPoolExecutor(4) as pool:
        yield {name: pool.submit(list, map(shells[name].replay, read_lab(name))) for name in NAMES}


@pytest.mark.parametrize("name", NAMES)
def test_a_lab_prints_what_it_did_on_a_real_cluster(replays, name):
    for command, printed in zip(read_lab(name), replays[name].result(), strict=True):
        assert printed == command.expected, command.text


DRAIN = "kubectl drain a --force --ignore-daemonsets --delete-emptydir-data --timeout=5s"
LIST_STAYING = "kubectl get pods --field-selector=spec.nodeName=a --output=name"


def drain_node(shell, staying):
    """Return the pods that are left. kubectl need not wait for those that are stopping."""
    assert "evicting pod default/db-0" in shell.run(DRAIN)
    return shell.replay(Command(LIST_STAYING, True, sorted(f"pod/{name}" for name in staying)))


@pytest.fixture(scope="module")
def drains(shells):
    with ThreadPoolExecutor(4) as pool:
        yield {case: pool.submit(drain_node, shells[case], DRAIN_CASES[case][1]) for case in DRAINS}


@pytest.mark.skipif(not IS_FULL, reason="It starts an API server, and tests no code of Podium.")
def test_a_real_drain_leaves_the_same_pods_on_a_lost_node(control_plane, binaries, tmp_path):
    objects, staying = DRAIN_CASES["lost"]
    control_plane.kubectl("create", "serviceaccount", "default")
    control_plane.apply(*objects)
    shell = Shell(binaries, tmp_path, control_plane.kubeconfig.read_text())
    assert drain_node(shell, staying) == sorted(f"pod/{name}" for name in staying)


@pytest.mark.parametrize("case", DRAINS)
def test_kubectl_drain_removes_the_pods_that_the_pages_do(drains, case):
    assert drains[case].result() == sorted(f"pod/{name}" for name in DRAIN_CASES[case][1])


def start_without_races(start_scheduler):
    """Return the commands that start kube-scheduler, so that it and Podium score each later pod in the same state.

    Pods and their owners reach it through separate watches, and it spreads a pod only if it knows the owner. So the
    owners exist first, without pods. A pod's turn can pass while it starts, so one pod waits for that alone.
    """
    files = f"docs/examples/web.yaml {LABS}/own-scheduler.yaml"
    return [
        f"for file in {files}; do sed 's/replicas: .*/replicas: 0/' $file | kubectl apply -f -; done",
        "kubectl rollout status deployment web",
        start_scheduler,
        """kubectl run first --image=app --overrides='{"spec": {"schedulerName": "mine"}}'""",
        "kubectl wait --for=condition=Ready pod/first --timeout=120s",
    ]


def get_totals(cycle):
    """Return the totals that the scheduler reported, and Podium's."""
    own = dict(zip(cycle["rows"]["names"], cycle["rows"]["totals"], strict=True))
    return cycle["node_rows"]["reported"]["totals"], own


@pytest.mark.parametrize("program", ["python", "kube-scheduler"])
def test_an_own_scheduler_works_as_its_guide_says(server, binaries, tmp_path, program):
    name, shell = f"own-{program}", Shell(binaries, tmp_path, "")
    *steps, real_scheduler = re.findall(
        r"^    (\S.*)", (ROOT / "docs/guides/own-scheduler.md").read_text(), re.MULTILINE
    )
    (tmp_path / "docs").symlink_to(ROOT / "docs")
    shell.env |= server.env | {"HOME": str(tmp_path), "PATH": f"{Path(sys.executable).parent}:{shell.env['PATH']}"}
    lines = ["set -e", f'podium() {{ python "{ROOT}/manage.py" "$@"; }}', "trap 'kill $(jobs -p)' EXIT"]
    if program == "python":
        lines += ["podium demo lab --lab", *steps]
    else:  # with the same configuration on both sides, and then claims and a preemption
        options = "--controllers --own-scheduler mine --config docs/examples/kube-scheduler.yaml"
        lines += [f"podium import_cluster lab {options} -f {LABS}/cluster.yaml"]
        for step in steps:
            lines += start_without_races(real_scheduler) if step.endswith("&") else [step]
        lines += [f"kubectl apply -f {LABS}/own-scheduler.yaml", "kubectl rollout status statefulset db", AWAIT_SCORES]
        lines += [URGENT, "kubectl wait --for=condition=Ready pod/urgent --timeout=120s", "kubectl get events"]
    printed = shell.run(re.sub(r"(?<=\s)lab(?=\s)", name, "\n".join(lines)))
    assert not printed[-1].startswith("[exit"), "\n".join(printed)
    assert (tmp_path / "lab.html").stat().st_size
    board = Board(server, name)
    agreed, compared = re.search(r"best nodes for (\d+) of (\d+)", board.get("profiles/").text).groups()
    if program == "python":
        reported = board.get("cycles/1.json").json()["node_rows"]["reported"]["totals"]
        assert (compared, reported["node-1"]) == ("6", 8000)
    else:
        for number in range(1, 8):  # `first`, and the six pods of `web`
            reported, own = get_totals(board.get(f"cycles/{number}.json").json())
            assert reported == own, number
        assert int(agreed) == int(compared) >= 10
        assert any("Preempted by pod" in line for line in printed)


def test_podium_reads_itself_and_its_fixes_work_as_typed(server, shells):
    shell = shells["autoscaled"]
    stored = run_podium(server, "diagnose", "--cluster", "autoscaled", "--fixes", "-o", "json")["findings"]
    served = run_podium(server, "diagnose", "--kubeconfig", str(shell.kubeconfig), "-o", "json")["findings"]
    assert [finding["title"] for finding in served] == [finding["title"] for finding in stored]
    remedies = (remedy for finding in stored for remedy in finding["remedies"][:1])
    commands = [command for remedy in remedies for command in remedy["commands"] if command.startswith("kubectl")]
    assert commands
    for command in commands:
        assert "[exit 1]" not in (printed := shell.run(command)), (command, printed)


def test_a_step_releases_a_wait_in_the_paused_context(server, shells):
    shell, paused = shells["lab"], "kubectl --context podium-lab-paused"
    assert shell.run(f"{paused} run slow --image=nginx") == ["pod/slow created"]
    with ThreadPoolExecutor(1) as pool:
        waiting = pool.submit(shell.run, f"{paused} wait --for=condition=Ready pod/slow --timeout=120s")
        assert shell.run(f"{paused} get pod slow --no-headers") == ["slow 0/1 Pending 0 AGE"]
        while Board(server, "lab").send("next")["has_stepped"]:
            pass
        assert waiting.result() == ["pod/slow condition met"]


def test_no_pod_is_left_waiting_when_a_run_ends_as_it_is_written(shells, tmp_path):
    shell = shells["lab"]
    config = json.loads(shell.kubeconfig.read_text())
    cluster = config["clusters"][0]["cluster"]
    (authority := tmp_path / "authority.pem").write_bytes(b64decode(cluster["certificate-authority-data"]))
    http, pods = requests.Session(), f"{cluster['server']}/api/v1/namespaces/default/pods"
    http.trust_env, http.verify = False, str(authority)
    http.headers["Authorization"] = f"Bearer {config['users'][0]['user']['token']}"
    for number in range(500 if IS_FULL else 3):
        http.patch(f"{cluster['server']}/api/v1/nodes/node-1", **build_label_patch(number)).raise_for_status()
        time.sleep(number % 40 / 400)  # the first write's run ends about now
        pod = {"metadata": {"name": "pair"}, "spec": {"containers": [{"name": "app", "image": "app"}]}}
        http.post(pods, json=pod).raise_for_status()
        deadline = time.monotonic() + 60
        while "nodeName" not in http.get(f"{pods}/pair").json()["spec"]:
            assert time.monotonic() < deadline, number
        http.delete(f"{pods}/pair", json={"gracePeriodSeconds": 0}).raise_for_status()


def build_label_patch(number):
    headers = {"Content-Type": "application/merge-patch+json"}
    return {"json": {"metadata": {"labels": {"round": str(number)}}}, "headers": headers}
