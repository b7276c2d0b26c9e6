"""A dump with a UnitedDeployment that OpenKruise stores, and cannot reconcile."""

import json
from html import unescape

import pytest

from scheduler.manifests.sources import Source
from scheduler.services.loading.imports import cluster_import
from tests.dashboard.board.edits.forecasting import finish_run
from tests.dashboard.board.frames.fetching import fetch
from tests.dashboard.board.table.reading import read_causes
from tests.diagnosis.subset_cases import COUNTS_ERROR, build_changed_dump

pytestmark = pytest.mark.django_db


@pytest.mark.parametrize(
    ("spec", "error"),
    [
        ({"replicas": 0}, COUNTS_ERROR.format("greater", 0)),
        ({"replicas": 5}, COUNTS_ERROR.format("less", 5)),
        ({"template": {}}, "no workload template"),
    ],
)
def test_it_imports_and_the_pages_give_the_error(admin_client, tmp_path, spec, error):
    (path := tmp_path / "dump.json").write_text(json.dumps({"kind": "List", "items": build_changed_dump(**spec)}))
    cluster = cluster_import("demo", [Source(path.name, path)]).cluster
    for page in ("uniteddeployments/default/ud/", "problems/"):
        assert error in unescape(admin_client.get(f"/c/demo/{page}").text), page
    assert "1 UnitedDeployment: it cannot be reconciled." in admin_client.get("/c/demo/uniteddeployments/").text
    assert error in read_causes(fetch(admin_client))["ud"]
    finish_run(cluster)
    assert error in read_causes(fetch(admin_client))["ud"]
