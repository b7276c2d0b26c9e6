"""`manage.py explain --fixes`: changes that were tried, as a table and as JSON."""

import json
import re

from tests.scheduler.commands import run, written
from tests.scheduler.management.shop import NODES, a_pod


def explained(capsys, tmp_path, *objects, json_of=""):
    more = ["-o", "json", "--pod", json_of] if json_of else ["--verbose"]
    return run(capsys, "explain", *written(tmp_path, [*NODES, *objects]), "--fixes", *more)


def test_the_table_tells_each_change_with_what_came_of_it(capsys, tmp_path):
    ran = explained(capsys, tmp_path, a_pod("big", cpu="5"), a_pod("fine"))
    big, fine = ran.out.split("─" * 80)
    told = big.split("Suggested fixes")[1].splitlines()
    assert told[0] == " (1 change simulated, 1 effective)"
    assert told[1] == "  fits  Reduce CPU request to 4"
    assert re.fullmatch(
        "        Would be scheduled to [abc], one of 2 feasible nodes", told[2]
    )  # recreated, it follows "fine"
    assert told[3].endswith("it needs a larger machine than any in the cluster.")
    assert told[4].startswith("        Risk: medium. Cuts the cpu request by 20%, from 5 to 4.")
    commands = told[told.index("        Commands:") + 1 :]
    assert commands[0].endswith("> pod_shop_big.backup.json) &&")
    assert "| kubectl create --dry-run=server -f -" in commands[1]
    assert commands[2].endswith("| kubectl replace --force -f -")
    assert commands[3] == "        YAML of Pod big:"
    assert "          +        cpu: '4'" in told
    assert fine.endswith("Suggested fixes\n  The pod is already schedulable.\n")
    arm = explained(capsys, tmp_path, a_pod("arm", nodeSelector={"kubernetes.io/arch": "arm64"})).out
    assert "        No commands. Add nodes through your provider or autoscaler." in arm.splitlines()


def test_none_found_is_said(capsys, tmp_path):
    ran = run(capsys, "explain", *written(tmp_path, [a_pod("big")]), "--fixes")
    assert "  No suggested fixes." in ran.out.splitlines()


def test_json_has_the_change_itself(capsys, tmp_path):
    report = json.loads(explained(capsys, tmp_path, a_pod("big", cpu="5"), json_of="shop/big").out)
    fix = report["fixes"][0]
    assert (fix["kind"], fix["outcome"], fix["feasible"]) == ("request", "fits", 3)
    assert fix["node"] in "abc"
    assert fix["edits"] == [
        {
            "type": "patch",
            "key": ["Pod", "shop", "big"],
            "puts": [{"path": ["spec", "containers", 0, "resources", "requests", "cpu"], "value": "4"}],
        }
    ]
