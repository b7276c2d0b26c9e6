"""An import that waits for another, which holds SQLite's write lock."""

from contextlib import ExitStack

import pytest
from django.db import OperationalError, connection

from scheduler.models import Job
from scheduler.services.loading import import_jobs, job_files
from tests.dashboard.imports.import_page import home  # noqa: F401

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.sqlite_only, pytest.mark.usefixtures("home")]


@pytest.mark.slow
def test_it_outlasts_the_lock_at_its_claim_and_while_it_waits(monkeypatch):
    arguments = {"sample": "tour", "replace": False}
    job, writes = Job.objects.create(kind=import_jobs.KIND, cluster_name="late", arguments=arguments), []

    def pass_only_the_second_write(execute, sql, *rest):
        if sql.startswith("UPDATE"):
            writes.append(sql)
            if len(writes) != 2:
                raise OperationalError("database is locked")
        return execute(sql, *rest)

    with ExitStack() as other_import:
        assert other_import.enter_context(job_files.try_lock(import_jobs._get_import_lock_path()))
        other_import.enter_context(connection.execute_wrapper(pass_only_the_second_write))
        monkeypatch.setattr(import_jobs.time, "sleep", lambda seconds: other_import.close())
        import_jobs.job_run(job.pk)
    assert Job.objects.values_list("state", "attempt").get() == ("done", 1)
