"""A page gets the changes against its base, and only against a base that is its own to have."""

import json
import random
import subprocess

import pytest
from django.conf import settings

from dashboard.board.frames import bases
from dashboard.board.frames.changes import diff_frames
from dashboard.board.frames.schemas import Rights
from scheduler import services
from scripts.support.frame_changes import apply_patch
from tests.dashboard.board.frames.fetching import fetch
from tests.dashboard.roles import create_user, log_in
from tests.scheduler.builders import a_cluster

pytestmark = pytest.mark.django_db
APPLY = """
import { applyChanges } from './static/js/board/frames/frame-changes.js';
import { json } from 'node:stream/consumers';
console.log(JSON.stringify((await json(process.stdin)).map((pair) => applyChanges(...pair))));
"""


def build_value(chance, depth=3):
    kind = chance.choice((dict, list, str) if depth else (str, int))
    if kind is dict:
        return {key: build_value(chance, depth - 1) for key in ("new", "parts", "keys", "old")}
    if kind is list:
        return [build_value(chance, depth - 1) for _ in range(5)]
    return "".join(f"<i title='🙂 {str(chance.randrange(9)) * 50}'></i>" for _ in range(5)) if kind is str else 2


def change_value(chance, value):
    if chance.random() < 0.1 or isinstance(value, int):
        return build_value(chance, 1)
    if isinstance(value, str):
        return value.replace(str(chance.randrange(9)), chance.choice(("<b>", "x")), 1)
    keys = [key for key in (value if isinstance(value, dict) else range(len(value))) if chance.random() < 0.9]
    keys = keys[::-1] if chance.random() < 0.3 else keys
    changed = {key: change_value(chance, value[key]) if chance.random() < 0.4 else value[key] for key in keys}
    return changed if isinstance(value, dict) else list(changed.values())


def test_the_browser_and_the_scripts_put_any_changes_together(monkeypatch):
    monkeypatch.setattr("dashboard.board.frames.changes._MIN_PATCHED_BYTES", 50)
    chance = random.Random(1)
    old = [{"id": "a", "part": build_value(chance)} for _ in range(60)]
    new = [{"id": "b", "part": change_value(chance, frame["part"])} for frame in old]
    pairs = [(before, diff_frames(before, after)) for before, after in zip(old, new, strict=True)]
    command = ["node", "--input-type=module", "--eval", APPLY]
    done = subprocess.run(command, input=json.dumps(pairs), cwd=settings.BASE_DIR, capture_output=True, text=True)
    assert json.loads(done.stdout) == [apply_patch(*pair) for pair in pairs] == new


def test_a_base_counts_only_for_its_cluster_and_its_rights(admin_client):
    cluster, _ = a_cluster(2, 2, 0, "demo"), a_cluster(2, 2, 0, "other")
    base, reader = fetch(admin_client), log_in(create_user("reader", "viewer"))
    services.take_step(cluster.pk)
    changes = admin_client.get("/c/demo/frame.json", {"path": "/c/demo/", "base": base["id"]}).json()
    assert ("frame" in changes, "zones" in changes["parts"], changes["base"]) == (False, False, base["id"])
    assert apply_patch(base, changes) == fetch(admin_client)
    for client, name, frame_id in (
        (reader, "demo", base["id"]),
        (admin_client, "other", base["id"]),
        (reader, "demo", "?"),
    ):
        assert fetch(client, name=name, base=frame_id) == fetch(client, name=name)


def test_large_frames_are_forgotten_sooner():
    for size, is_kept in ((100, True), (1_000_000, False)):
        frames = ({"cluster_id": 0, "key": str(number), "status": "x" * size} for number in range(17))
        first, *_ = [bases.keep_frame(frame, Rights())["id"] for frame in frames]
        assert (bases.find_base(0, Rights(), first) is not None) == is_kept
