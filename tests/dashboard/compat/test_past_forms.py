"""The released forms, opened at an earlier event."""

from django.db import connection
from django.test.utils import CaptureQueriesContext

from scheduler import services
from tests.scheduler.builders import a_cluster


def test_no_form_of_the_past_writes_or_opens_a_transaction(admin_client):
    cluster = a_cluster(2, 0, 0, "demo")
    services.node_delete(cluster.pk, "node-1")
    with CaptureQueriesContext(connection) as queries:
        for path in ("nodes/node-1/edit/", "workloads/new/"):
            assert admin_client.get(f"/c/demo/{path}", {"at": cluster.seq}).status_code == 200
    assert {query["sql"].split()[0] for query in queries} <= {"SELECT", "WITH", "DECLARE"}
