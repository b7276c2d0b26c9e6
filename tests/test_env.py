"""Settings from the environment: a bad value is one clear sentence."""

from pathlib import Path

import kombu
import pytest
import redis
from django.core.exceptions import ImproperlyConfigured

from config import env
from scheduler.management.preflight import without_password

FILE = Path("/data/podium.sqlite3")


def test_without_an_address_the_database_is_a_file_with_wal():
    database = env.env_database("NO_SUCH_URL", FILE)
    assert database["NAME"] == str(FILE)
    assert "journal_mode=WAL" in database["OPTIONS"]["init_command"]
    assert "synchronous=normal" in database["OPTIONS"]["init_command"]


def test_a_power_cut_can_be_outlived(monkeypatch):
    monkeypatch.setenv("DATABASE_SYNC", "FULL")
    assert "synchronous=full" in env.sqlite(FILE)["OPTIONS"]["init_command"]


def test_a_postgresql_address_is_read(monkeypatch):
    monkeypatch.setenv("DB", "postgresql://ada:p%40ss@db.example:5433/podium?sslmode=require")
    database = env.env_database("DB", FILE)
    assert (database["USER"], database["PASSWORD"], database["HOST"]) == ("ada", "p@ss", "db.example")
    assert (database["PORT"], database["NAME"]) == ("5433", "podium")
    assert database["OPTIONS"]["sslmode"] == "require"


def test_a_socket_directory_is_a_host(monkeypatch):
    monkeypatch.setenv("DB", "postgresql://podium@:5544/postgres?host=/run/pg")
    assert env.env_database("DB", FILE)["HOST"] == "/run/pg"


@pytest.mark.parametrize(
    ("url", "message"),
    [
        pytest.param("mysql://x/y", "must begin with sqlite:// or postgresql://", id="scheme"),
        pytest.param("postgresql://host/", "has no database name", id="no name"),
        pytest.param("postgresql://host:port/x", "not a valid URL", id="port"),
        pytest.param("sqlite://file", "use sqlite:///", id="slashes"),
    ],
)
def test_a_bad_database_address_is_told(url, message, monkeypatch):
    monkeypatch.setenv("DB", url)
    with pytest.raises(ImproperlyConfigured, match=message):
        env.env_database("DB", FILE)


@pytest.mark.parametrize(
    ("read", "value", "message"),
    [
        pytest.param(lambda: env.env_bool("X"), "maybe", "not a boolean", id="boolean"),
        pytest.param(lambda: env.env_int("X", 1), "many", "not an integer", id="number"),
        pytest.param(lambda: env.env_int("X", 1, 0, 9), "10", "between 0 and 9", id="range"),
        pytest.param(lambda: env.env_choice("X", ("normal", "full")), "off", "one of normal, full", id="choice"),
        pytest.param(lambda: env.env_redis("X"), "http://x", "must begin with redis://", id="redis"),
    ],
)
def test_a_bad_value_is_told(read, value, message, monkeypatch):
    monkeypatch.setenv("X", value)
    with pytest.raises(ImproperlyConfigured, match=message):
        read()


@pytest.mark.parametrize(
    "url",
    [
        "redis://cache",
        "redis://cache:7000/2?health_check_interval=5",
        "redis://cache/1?db=3&password=p%40ss%2F",
        "rediss://ada:p%40ss@cache:7000?db=3&ssl_ca_certs=/ca.pem",
        "redis://[::1]:7000/0?username=ada&password=x",
    ],
)
def test_celery_and_redis_py_connect_to_the_same_database(url):
    expected, broker = redis.connection.parse_url(url), kombu.Connection(env.broker_url(url))
    assert broker.hostname == expected["host"]
    assert (broker.userid, broker.password) == (expected.get("username"), expected.get("password"))
    assert (broker.port, int(broker.virtual_host)) == (expected.get("port"), expected.get("db", 0))


def test_celery_gets_a_socket_in_its_own_form():
    assert env.broker_url("unix:///r.sock?db=4&password=p%40") == "redis+socket://:p%40@/r.sock?virtual_host=4"


def test_celery_verifies_a_tls_server_unless_the_url_says_otherwise():
    assert env.build_broker_tls("redis://cache") is None
    assert env.build_broker_tls("rediss://cache?ssl_ca_certs=/ca.pem&db=1") == {
        "ssl_cert_reqs": "required",
        "ssl_check_hostname": True,
        "ssl_ca_certs": "/ca.pem",
    }
    assert env.build_broker_tls("rediss://cache?ssl_cert_reqs=none")["ssl_cert_reqs"] == "none"


@pytest.mark.parametrize(
    "url", ["redis://:secret@cache", "redis://cache?db=1&password=secret", "redis://a:se@cret@cache"]
)
def test_a_redis_password_is_masked(url):
    assert "cret" not in without_password(url)


def test_only_the_web_server_pools_its_connections(monkeypatch):
    monkeypatch.setenv("DB", "postgresql://db/podium")
    monkeypatch.setenv("DATABASE_POOL_SIZE", "7")
    monkeypatch.setenv("_PODIUM_WEB", "False")
    assert "pool" not in env.env_database("DB", FILE)["OPTIONS"]
    monkeypatch.setenv("_PODIUM_WEB", "True")
    assert env.env_database("DB", FILE)["OPTIONS"]["pool"]["max_size"] == 7


@pytest.mark.parametrize(
    "url", ["podium.example.com", "https://a/b?c", "https://a//b", "https://a/../b", "https://u@a/"]
)
def test_a_bad_public_url_is_refused(monkeypatch, url):
    monkeypatch.setenv("X", url)
    with pytest.raises(ImproperlyConfigured, match="must look like"):
        env.env_public_url("X")
