"""Single sign-on against an OpenID Connect provider on loopback."""

import runpy
import threading

import pytest
import requests
from django.contrib.auth.models import Group, User
from django.core.exceptions import ImproperlyConfigured
from django.test import Client
from joserfc.jwk import RSAKey

from dashboard.accounts import oidc
from tests.dashboard.oidc_provider import CLIENT_ID, SECRET, Provider
from tests.dashboard.roles import ApiClient, create_user

pytestmark = pytest.mark.django_db


@pytest.fixture(scope="module")
def provider():
    with Provider() as server:
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        yield server
        server.shutdown()


@pytest.fixture
def authorize(settings, provider, monkeypatch):
    """A function that starts a login and returns the callback URL to which the provider sends the browser."""
    monkeypatch.setenv("no_proxy", "127.0.0.1")
    settings.PODIUM_OIDC_ISSUER = provider.issuer
    settings.PODIUM_OIDC_CLIENT_ID, settings.PODIUM_OIDC_CLIENT_SECRET = CLIENT_ID, SECRET
    settings.PODIUM_OIDC_GROUPS = [("sre", "operator"), ("staff", "viewer"), ("payments", "payments")]

    def start(client, name="ann", next_page="", **claims):
        claims = {"sub": "1", "preferred_username": name, "groups": ["sre"], **claims}
        provider.claims = {key: value for key, value in claims.items() if value is not None}
        provider.userinfo = {"sub": "1"}
        address = client.get("/login/oidc/", {"next": next_page})["Location"]
        return requests.get(address, allow_redirects=False, timeout=5).headers["Location"]

    return start


def get_refusal(client, callback):
    page = client.get(callback, follow=True)
    assert not page.context["user"].is_authenticated
    return str(*page.context["messages"])


def list_groups():
    return sorted(User.objects.get().groups.values_list("name", flat=True))


def test_a_login_creates_the_user_and_later_ones_update_only_mapped_groups(browser, authorize):
    assert "/login/oidc/?next=/learn/" in browser.get("/login/?next=/learn/").text
    assert browser.get(authorize(browser, groups=["sre", "payments", "admin"], next_page="/learn/")).url == "/learn/"
    assert browser.get("/import/").status_code == 200
    assert browser.session.get_expiry_age() == pytest.approx(12 * 3600, abs=60)
    assert list_groups() == ["operator", "payments"]
    User.objects.get().groups.add(Group.objects.create(name="local"))
    assert browser.get(authorize(browser, name="renamed", groups="staff", next_page="//example.com")).url == "/"
    assert list_groups() == ["local", "viewer"]
    assert not User.objects.get(username="ann").has_usable_password()


def test_losing_every_mapped_group_ends_sessions_and_tokens(browser, authorize):
    browser.get(authorize(browser))
    api, other = ApiClient(User.objects.get()), Client(SERVER_NAME="localhost")
    assert "not in a group" in get_refusal(other, authorize(other, groups=[]))
    assert (api.get("/clusters").status_code, browser.get("/tokens/").status_code, list_groups()) == (401, 302, [])


def test_a_star_admits_everybody_who_is_not_deactivated(browser, authorize, settings):
    assert "not in a group" in get_refusal(browser, authorize(browser, groups=["other"]))
    assert not User.objects.exists()
    settings.PODIUM_OIDC_GROUPS = [("*", "viewer")]
    browser.get(authorize(browser, groups=None))
    assert list_groups() == ["viewer"]
    User.objects.update(is_active=False)
    assert "deactivated" in get_refusal(browser, authorize(browser))


@pytest.mark.parametrize(("name", "text"), [("Admin", "another account"), ("<b>", "cannot be used")])
def test_a_user_name_never_takes_over_an_account(browser, authorize, name, text):
    create_user("admin", "admin")
    assert text in get_refusal(browser, authorize(browser, name=name))
    assert list_groups() == ["admin"]


@pytest.mark.parametrize(
    "claim", [{"nonce": "other"}, {"nonce": None}, {"aud": "other"}, {"iss": "https://example.com"}, {"exp": 1}]
)
def test_a_token_for_another_login_client_or_time_is_refused(browser, authorize, provider, caplog, claim):
    callback = authorize(browser)
    provider.claims |= claim
    assert get_refusal(browser, callback) == oidc.FAILED
    assert next(iter(claim)) in caplog.text


def test_a_callback_only_works_in_the_browser_that_started_the_login(browser, authorize):
    callback = authorize(browser)
    assert get_refusal(Client(SERVER_NAME="localhost"), callback) == oidc.FAILED
    assert browser.get(callback).url == "/"


def test_a_token_signed_with_another_key_is_refused(browser, authorize, provider, monkeypatch, caplog):
    monkeypatch.setattr(provider, "signing_key", RSAKey.generate_key(2048))
    assert get_refusal(browser, authorize(browser)) == oidc.FAILED
    assert "signature" in caplog.text


def test_missing_groups_come_from_the_userinfo_of_the_same_subject(browser, authorize, provider):
    callback = authorize(browser, groups=None)
    provider.userinfo = {"sub": "2", "groups": ["staff"]}
    assert get_refusal(browser, callback) == oidc.FAILED
    callback = authorize(browser, groups=None)
    provider.userinfo = {"sub": "1", "groups": ["staff"]}
    browser.get(callback)
    assert list_groups() == ["viewer"]


def test_a_failing_provider_leaves_the_password_login(browser, authorize, settings):
    settings.PODIUM_OIDC_ISSUER += "/missing"
    assert get_refusal(browser, "/login/oidc/") == oidc.FAILED
    settings.PODIUM_OIDC_ISSUER = ""
    assert "single sign-on" not in browser.get("/login/").text
    assert "not configured" in get_refusal(browser, "/login/oidc/")


@pytest.mark.parametrize(
    ("name", "value", "text"),
    [
        ("ISSUER", "http://example.com", "https://"),
        ("GROUPS", "", "also needs"),
        ("GROUPS", "sre", "PROVIDER_GROUP=PODIUM_GROUP"),
        ("SCOPES", "openid,email", "separated by spaces"),
    ],
)
def test_an_unsafe_configuration_stops_the_start(monkeypatch, settings, name, value, text):
    for key, setting in {"ISSUER": "https://example.com", "CLIENT_ID": "a", "GROUPS": "*=viewer", name: value}.items():
        monkeypatch.setenv(f"PODIUM_OIDC_{key}", setting)
    with pytest.raises(ImproperlyConfigured, match=text):
        runpy.run_path(settings.BASE_DIR / "config" / "auth.py")
