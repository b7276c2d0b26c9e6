"""Python API lists the public names, and its calls fit their functions."""

import inspect
import re
from pathlib import Path

from scheduler import models, services
from scheduler.engine import framework

PAGE = (Path(__file__).parents[2] / "docs/reference/python-api.md").read_text()
# Podium's own code imports these from the packages too.
INTERNAL_SERVICES = set(
    """
    NOTHING_TO_REDO Busy Committed Redoable Stepped Undoable clock_advance cluster_delete cluster_reset controllers_step
    controllers_switch cycle_step_phase event_step node_clone nodes_cordon objects_change objects_delete
    pods_activate profile_change redoable run_speed scenario_cancel scenario_load undo_to undoable undoables
    """.split()  # noqa: SIM905
)
INTERNAL_FRAMEWORK = {"IN_TREE", "check_plugin_class"}


def read_table(heading):
    return PAGE.partition(f"\n| {heading} |")[2].partition("\n\n")[0]


def test_the_services_are_listed_with_their_parameters():
    calls = dict(re.findall(r"^\| `(\w+)\((.*?)\)`", read_table("Service"), re.MULTILINE))
    assert calls.keys() == set(services.__all__) - INTERNAL_SERVICES
    for name, parameters in calls.items():
        listed = re.findall(r"\w+", parameters)
        assert [one for one in inspect.signature(getattr(services, name)).parameters if one in listed] == listed


def test_the_names_for_plugins_are_listed():
    assert set(re.findall(r"`(\w+)`", read_table("For"))) == set(framework.__all__) - INTERNAL_FRAMEWORK


def test_the_listed_models_exist():
    listed = re.findall(r"`(\w+)`", re.search(r"`scheduler.models` has (.*?)\. ", PAGE)[1])
    assert "Pod" in listed
    assert [getattr(models, name)._meta.object_name for name in listed] == listed


def test_the_example_plugins_import_only_the_framework():
    root = Path(__file__).parents[2]
    for path in (
        "docs/develop/plugins.md",
        "docs/examples/quiet_nodes.py",
        "scheduler/management/newplugin/algorithm.py.txt",
    ):
        assert set(re.findall(r"from (scheduler[\w.]*) import", (root / path).read_text())) == {framework.__name__}
