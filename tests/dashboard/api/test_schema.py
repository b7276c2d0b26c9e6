"""A small, seeded schemathesis sample of every operation. scripts/fuzz_api.py runs the full set against a server."""

import pytest
from django.core.signals import request_finished, request_started
from django.core.wsgi import get_wsgi_application
from django.db import close_old_connections, transaction
from hypothesis import HealthCheck, Phase, given, seed
from hypothesis import settings as hypothesis_settings

from scheduler import services, store
from tests.dashboard.imports.import_page import home, sent  # noqa: F401 - fixtures
from tests.sampling import IS_FULL
from tests.scheduler.builders import a_pod

EXAMPLES = 2
KNOWN = {"cluster": "demo", "kind": "Pod", "namespace": "default", "name": "web", "number": 1}


@pytest.fixture
def application(db):
    """Like Django's test client, it keeps the connection of the test's transaction open."""
    for signal in (request_started, request_finished):
        signal.disconnect(close_old_connections)
    yield get_wsgi_application()
    for signal in (request_started, request_finished):
        signal.connect(close_old_connections)


@pytest.mark.slow
def test_generated_requests_get_the_documented_responses(api, cluster, application):
    import schemathesis  # slow to import
    from schemathesis.specs.openapi.checks import (
        content_type_conformance,
        response_schema_conformance,
        status_code_conformance,
    )

    checks = [schemathesis.checks.not_a_server_error, status_code_conformance]
    checks += [content_type_conformance, response_schema_conformance]
    services.objects_apply(cluster.pk, [a_pod("web")])
    services.cycle_step(cluster.pk)
    schema, succeeded = schemathesis.openapi.from_wsgi("/api/v1/openapi.json", application), set()
    schema.config.analysis.constants.enabled = IS_FULL  # parses the application's source
    for operation in (result.ok() for result in schema.get_all_operations()):

        @seed(25)
        @hypothesis_settings(
            max_examples=EXAMPLES,
            deadline=None,
            database=None,
            phases=[Phase.generate],
            suppress_health_check=list(HealthCheck),
        )
        @given(operation.as_strategy())
        def check(case):
            case.path_parameters = {name: KNOWN[name] for name in case.path_parameters or ()}
            with transaction.atomic():
                response = case.call_and_validate(headers={"Authorization": f"Bearer {api.token}"}, checks=checks)
                transaction.set_rollback(True)
            store.forget()
            succeeded.update([case.operation.label] if response.status_code < 300 else [])

        check()
    assert len(succeeded) >= 15, succeeded
