"""Tests of what a user sees read frames and live pages, so old routes occur only in their own tests."""

import re

import pytest
from django.urls import reverse

from tests.dashboard.compat.old_routes import OLD_ROUTES
from tests.services import ROOT

OWN_TESTS = ("dashboard/compat/", "release/", "browser/test_compat.py")
VISIT_EVERY_ROUTE = ("dashboard/test_linked_routes.py", "dashboard/test_masked_twins.py", "dashboard/test_masking.py")
NAME_FILES_OF_DUMPS = ("manifests/",)  # such as pods/shop/web.json

_OLD_BOARD = r"BoardConsumer|BoardSnapshot|build_snapshot|board_state|build_cluster_view|build_tiles|encode_update"
_SEGMENT = r"""[^/\s"']+"""
_PLACEHOLDER = "987"


def build_path_pattern(route):
    path = reverse(route.name, kwargs=dict.fromkeys(route.parameters, _PLACEHOLDER))
    path = path.removeprefix(f"/c/{_PLACEHOLDER}").removeprefix("/")
    return re.escape(path).replace(f"pods/{_PLACEHOLDER}", r"pods/[\w-]+").replace(_PLACEHOLDER, _SEGMENT)


@pytest.fixture(scope="module")
def old_route():
    paths = "|".join(map(build_path_pattern, OLD_ROUTES.values()))
    patterns = (
        rf"""(?:/c/{_SEGMENT}/|\*\*/|"/|"|'|\}})(?:{paths})(?=["'?*{{])""",
        rf"""reverse\("(?:{"|".join(OLD_ROUTES)})["]""",
        rf"""ws/c/{_SEGMENT}/["?]""",
        "settle=1",
        rf"(?:{_OLD_BOARD})\b",
    )
    return re.compile("|".join(patterns))


@pytest.mark.parametrize(
    ("source", "is_old"),
    [
        ('f"/c/{cluster.name}/status/wait/?page=lanes"', True),
        ('f"{base}state.json"', True),
        ('"pods/default/web.json"', True),
        ('"/learn/hint/journey.json"', True),
        ('reverse("pod-fix", args=names)', True),
        ('"/ws/c/demo/"', True),
        ('"/ws/c/demo/frames/"', False),
        ('"/c/demo/edits/compare/"', False),
        ('"/c/demo/mirror/status/"', False),
        ('f"/c/demo/pods/{key}/story.json"', False),
        ('f"/import/{job.pk}/state.json"', False),
    ],
)
def test_an_old_route_is_recognized(old_route, source, is_old):
    assert bool(old_route.search(source)) is is_old


def test_no_other_test_uses_an_old_route(old_route):
    tests, exempt = ROOT / "tests", (*OWN_TESTS, *VISIT_EVERY_ROUTE, *NAME_FILES_OF_DUMPS)
    names = [path.relative_to(tests).as_posix() for path in tests.rglob("*.py")]
    uses = {name: old_route.findall((tests / name).read_text()) for name in names if not name.startswith(exempt)}
    assert len(uses) > 100
    assert {name: found for name, found in uses.items() if found} == {}, "Read a frame with frames/fetching.py."
