"""Podium's files stay private, other applications' databases stay untouched, and a full disk gives one line."""

import gzip
import os
import resource
import shutil
import signal
import sqlite3
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path

import pytest
from django.core.exceptions import ImproperlyConfigured
from django.core.management import CommandError
from django.db import DatabaseError, OperationalError, connection

from config.private_files import PrivateConnection, load_secret_key
from scheduler.management import bootstrap
from scheduler.management.backups import save_backup, use_database
from scheduler.management.commands.up import Command as Up
from scheduler.management.database import describe_foreign_tables, refuse_foreign_database
from scheduler.management.storage_errors import describe_storage_error
from scheduler.management.workspaces import create_workspace
from tests.services import ROOT

BACKUP = ROOT / "tests/release/data/02-d33e0473/backup.sqlite3.gz"

sqlite_only = pytest.mark.skipif(connection.vendor != "sqlite", reason="about SQLite files")
STOCK_DJANGO = "CREATE TABLE django_migrations (id); CREATE TABLE auth_user (id); INSERT INTO auth_user VALUES (1);"


def run_podium(home, *arguments, max_file_bytes=None, stdout=subprocess.PIPE, **variables):
    def limit_files():
        if max_file_bytes is not None:
            resource.setrlimit(resource.RLIMIT_FSIZE, (max_file_bytes, max_file_bytes))

    return subprocess.run(
        [sys.executable, "-B", ROOT / "manage.py", *arguments],
        env={**os.environ, "DATABASE_URL": "", "PODIUM_HOME": str(home), **variables},
        preexec_fn=limit_files,
        stdout=stdout,
        stderr=subprocess.PIPE,
        text=True,
        timeout=120,
    )


def get_error_line(result):
    assert result.returncode == 1, result.stderr
    (line,) = result.stderr.splitlines()
    assert line.startswith("error: ")
    return line


def create_database(file, script):
    with closing(sqlite3.connect(file)) as database:
        database.executescript(script)
    file.chmod(0o644)
    return file


def get_modes(directory):
    return {file.name: file.stat().st_mode & 0o777 for file in directory.glob("podium.sqlite3*")}


@pytest.fixture(scope="module")
def restored(tmp_path_factory):
    """A data directory that others can enter, with the last release's backup in it."""
    home = tmp_path_factory.mktemp("restored")
    home.chmod(0o755)
    result = run_podium(home, "restore", BACKUP)
    assert result.returncode == 0, result.stderr
    return home


@pytest.fixture
def unpacked(tmp_path_factory):
    """A data directory with the same backup, unpacked but not migrated, which saves seconds."""
    home = tmp_path_factory.mktemp("unpacked")
    (home / "podium.sqlite3").write_bytes(gzip.decompress(BACKUP.read_bytes()))
    return home


@pytest.fixture
def home(restored, tmp_path):
    return Path(shutil.copytree(restored, tmp_path / "home"))


@pytest.mark.slow
def test_a_restored_database_is_private(restored):
    assert get_modes(restored) == {"podium.sqlite3": 0o600}


@pytest.mark.slow
def test_an_existing_database_and_its_side_files_become_private(home):
    (home / "podium.sqlite3").chmod(0o644)
    with closing(sqlite3.connect(home / "podium.sqlite3")) as earlier_release:
        earlier_release.executescript("PRAGMA journal_mode=WAL; SELECT * FROM auth_user;")
        assert set(get_modes(home).values()) == {0o644}
        assert "Token 999 not found" in get_error_line(run_podium(home, "token", "revoke", "999"))
        assert get_modes(home) == dict.fromkeys(("podium.sqlite3", "podium.sqlite3-wal", "podium.sqlite3-shm"), 0o600)


def test_a_new_database_is_private_from_the_start(tmp_path):
    with closing(sqlite3.connect(tmp_path / "podium.sqlite3", factory=PrivateConnection)) as database:
        database.executescript("PRAGMA journal_mode=WAL; CREATE TABLE a (b);")
        assert list(get_modes(tmp_path).values()) == [0o600] * 3


@pytest.mark.slow
@pytest.mark.parametrize(
    "arguments", [["up"], ["createsuperuser", "--no-input", "--username=a", "--email=a@b.example"]]
)
def test_another_applications_database_is_left_as_it_is(tmp_path, arguments):
    file = create_database(tmp_path / "shop.db", STOCK_DJANGO)
    before = file.read_bytes()
    line = get_error_line(run_podium(tmp_path / "home", *arguments, DATABASE_URL=f"sqlite:///{file}"))
    assert f"SQLite file {file} (from DATABASE_URL) has another application's tables ('auth_user'" in line
    assert (file.read_bytes(), file.stat().st_mode & 0o777) == (before, 0o644)


@sqlite_only
@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize(
    ("script", "is_foreign"),
    [
        pytest.param("", False, id="empty"),
        pytest.param("CREATE TABLE django_migrations (id); CREATE TABLE auth_user (id);", False, id="interrupted"),
        pytest.param(STOCK_DJANGO, True, id="Django without applications"),
        pytest.param("CREATE TABLE django_migrations (id); CREATE TABLE scheduler_event (id);", True, id="like ours"),
    ],
)
def test_only_an_empty_or_half_set_up_database_is_migrated_unasked(tmp_path, script, is_foreign):
    with use_database(create_database(tmp_path / "other.db", script)):
        assert bool(describe_foreign_tables()) is is_foreign
        if is_foreign:
            with pytest.raises(CommandError, match="Nothing was changed"):
                bootstrap.migrate()


@pytest.mark.django_db(transaction=True)
def test_the_configured_database_is_foreign_without_podiums_tables():
    refuse_foreign_database()
    with connection.cursor() as cursor:
        cursor.execute("ALTER TABLE scheduler_event RENAME TO shop_event")
        try:
            assert "has another application's tables" in describe_foreign_tables()
        finally:
            cursor.execute("ALTER TABLE shop_event RENAME TO scheduler_event")


@pytest.mark.slow
def test_a_secret_key_that_does_not_fit_leaves_no_file(tmp_path):
    assert str(tmp_path / "secret-key") in get_error_line(run_podium(tmp_path, "migrate", max_file_bytes=0))
    assert not (tmp_path / "secret-key").exists()


def test_an_empty_secret_key_is_replaced_once(tmp_path):
    (file := tmp_path / "secret-key").touch()
    with ThreadPoolExecutor(4) as threads:
        (key,) = set(threads.map(load_secret_key, [file] * 4))
    assert (len(key), file.read_text(), file.stat().st_mode & 0o777) == (67, key, 0o600)
    with pytest.raises(ImproperlyConfigured, match="absent/secret-key"):
        load_secret_key(tmp_path / "absent" / "secret-key")


def test_a_file_that_is_no_database_is_one_line(tmp_path):
    (file := tmp_path / "podium.sqlite3").write_bytes(b"not a database" * 99)
    error = DatabaseError("file is not a database")
    with closing(sqlite3.connect(file)) as database, pytest.raises(sqlite3.DatabaseError) as raised:
        database.execute("SELECT * FROM sqlite_master")
    error.__cause__ = raised.value
    assert describe_storage_error(error).endswith("file is not a database.")


@pytest.mark.slow
def test_a_write_to_a_full_disk_is_one_line_and_stores_nothing(home):
    create_database(home / "podium.sqlite3", "PRAGMA journal_mode=WAL;")
    line = get_error_line(run_podium(home, "token", "create", "admin", "--name=late", max_file_bytes=1000))
    assert "Check the free space" in line
    with closing(sqlite3.connect(home / "podium.sqlite3")) as database:
        assert database.execute("PRAGMA integrity_check").fetchall() == [("ok",)]
        assert database.execute("SELECT * FROM scheduler_apitoken WHERE name = 'late'").fetchall() == []


@pytest.mark.slow
@pytest.mark.skipif(not os.path.exists("/dev/full"), reason="needs /dev/full")
def test_output_to_a_full_disk_is_one_line(home):
    with open("/dev/full", "w") as full:
        line = get_error_line(run_podium(home, "token", "list", stdout=full))
    assert line == "error: Cannot write: No space left on device."


def test_up_keeps_running_when_the_login_link_cannot_be_stored(monkeypatch, capsys):
    def fail():
        raise OperationalError("database or disk is full")

    monkeypatch.setattr(bootstrap, "create_admin_token", fail)
    assert Up().create_login_token() == ""
    assert capsys.readouterr().out == "warning: Cannot store a login link: database or disk is full.\n"


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGHUP, signal.SIGINT])
def test_a_terminated_backup_leaves_nothing_behind(unpacked, tmp_path, number):
    handler = signal.signal(number, lambda *_: pytest.fail("the backup did not handle the signal"))
    try:
        with pytest.raises(SystemExit) as end:
            save_backup(unpacked / "podium.sqlite3", tmp_path / "backup.gz", lambda *_: signal.raise_signal(number))
    finally:
        signal.signal(number, handler)
    assert (end.value.code, list(tmp_path.iterdir())) == (128 + number, [])


def test_the_next_backup_removes_abandoned_directories_but_not_running_ones(unpacked, tmp_path):
    with create_workspace(tmp_path) as running:
        for parent in (unpacked, tmp_path):
            (parent / ".podium-backup-killed").mkdir()
            (parent / ".podium-backup-killed" / "snapshot").write_text("unmasked")
        (tmp_path / ".podium-backup-link").symlink_to(unpacked)
        save_backup(unpacked / "podium.sqlite3", tmp_path / "backup.gz", lambda *_: None)
        assert set(tmp_path.rglob(".podium-backup-*")) == {running, tmp_path / ".podium-backup-link"}
    assert gzip.decompress((tmp_path / "backup.gz").read_bytes()).startswith(b"SQLite")
