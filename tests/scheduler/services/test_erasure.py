"""A deleted cluster leaves no Secret in SQLite's files."""

import gzip
import io
import sqlite3
import subprocess
from contextlib import closing
from pathlib import Path

import pytest
from django.db import connection

from config.backends import erasing
from scheduler import services
from scheduler.management.backups import write_backup
from scheduler.models import Cluster
from scheduler.services.resources.objects import objects_delete
from tests.scheduler.builders import a_cluster
from tests.sensitive import build_secret

pytestmark = [
    pytest.mark.django_db(transaction=True),
    pytest.mark.skipif(connection.vendor != "sqlite", reason="PostgreSQL has other files"),
]
VALUE = "erasedSecret"


def read_files():
    file = connection.settings_dict["NAME"]
    # Another process reads them, because closing a file here would release SQLite's locks on it.
    return subprocess.run(["cat", file, f"{file}-wal"], capture_output=True, check=True).stdout


@pytest.fixture
def cluster():
    """A cluster whose deleted Secret is in free pages too, as earlier releases left it."""
    created = a_cluster(1, 0, 0, "prod")
    connection.cursor().execute("PRAGMA secure_delete=OFF")
    services.objects_apply(created.pk, [build_secret(VALUE * 1000)])
    objects_delete(created.pk, [("Secret", "default", "app-keys")])
    connection.close()
    assert Cluster.objects.exists()
    return created


@pytest.mark.sweep
@pytest.mark.parametrize(
    "delete",
    [
        pytest.param(lambda cluster: services.cluster_delete(cluster.pk), id="service"),
        pytest.param(lambda cluster: services.cluster_create(cluster.name, [], replace=True), id="replacement"),
    ],
)
def test_no_byte_of_a_secret_outlives_its_cluster(cluster, delete, tmp_path):
    assert VALUE.encode() in read_files()
    delete(cluster)
    write_backup(Path(connection.settings_dict["NAME"]), backup := io.BytesIO(), lambda *_: None, tmp_path)
    assert VALUE.encode() not in read_files() + gzip.decompress(backup.getvalue())


def test_a_reader_that_prevents_it_causes_only_a_warning(cluster, monkeypatch, caplog):
    monkeypatch.setattr(erasing, "WAIT_SECONDS", 0)
    with closing(sqlite3.connect(connection.settings_dict["NAME"])) as reader:
        reader.executescript("BEGIN; SELECT * FROM scheduler_cluster")
        cluster.delete()
    assert not Cluster.objects.exists()
    assert "Deleted data may remain" in caplog.text
