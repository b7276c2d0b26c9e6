"""What an export says of the objects that its cluster lacks."""

import json

import pytest

from tests.scheduler.commands import run, written
from tests.what_if.manifests import mounting, node, pod


@pytest.mark.django_db
def test_an_object_that_was_reported_as_not_found_stays_so_through_exports(capsys, tmp_path):
    message = '0/1 nodes are available: persistentvolumeclaim "absent" not found.'
    condition = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": message}
    needy = pod("needy", **mounting("absent")) | {"status": {"phase": "Pending", "conditions": [condition]}}
    files = written(tmp_path, [node("a"), needy])
    for name in ("first", "again"):
        assert run(capsys, "import_cluster", name, *files).status == 0
        export = run(capsys, "export_cluster", name, "-o", "json").out
        assert json.loads(export)["podium"]["coverage"]["not_found"] == [["PersistentVolumeClaim", "default", "absent"]]
        (tmp_path / "export.json").write_text(export)
        files = ["-f", tmp_path / "export.json"]
