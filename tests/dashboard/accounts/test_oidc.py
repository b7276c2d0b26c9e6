"""Single sign-on against an OpenID Connect provider on loopback."""

import runpy
from urllib.parse import parse_qs, urlsplit

import pytest
import requests
from django.contrib.auth.models import Group, User
from django.core.exceptions import ImproperlyConfigured
from django.test import Client
from joserfc.jwk import KeySet, RSAKey

from dashboard.accounts import oidc
from tests.dashboard.roles import ApiClient, create_user

# The provider, not the client, uses deprecated parts of Authlib.
pytestmark = [pytest.mark.django_db, pytest.mark.filterwarnings("ignore::authlib.deprecate.AuthlibDeprecationWarning")]


@pytest.fixture(scope="module")
def provider():
    from oidc_provider_mock import run_server_in_thread  # slow to import

    with pytest.MonkeyPatch.context() as patch, run_server_in_thread(require_nonce=True) as server:
        patch.setenv("AUTHLIB_INSECURE_TRANSPORT", "1")  # for the provider, which is built on Authlib too
        patch.setenv("NO_PROXY", "localhost")
        yield f"http://localhost:{server.server_port}"


@pytest.fixture(autouse=True)
def configured(settings, provider):
    settings.PODIUM_OIDC_ISSUER = provider
    settings.PODIUM_OIDC_CLIENT_ID, settings.PODIUM_OIDC_CLIENT_SECRET = "podium", "secret"
    settings.PODIUM_OIDC_GROUPS = [("sre", "operator"), ("staff", "viewer"), ("payments", "payments")]
    oidc._create_client.cache_clear()


def authorize(client, subject="1", name="ann", groups=("sre",), next_page="", **tampered):
    """Returns the callback URL that the provider sends the browser to."""
    url = urlsplit(client.get("/login/oidc/", {"next": next_page})["Location"])
    query = {**parse_qs(url.query), **tampered}
    assert query["code_challenge_method"] == ["S256"]
    claims = {"preferred_username": name, "groups": groups}
    requests.put(f"http://{url.netloc}/users/{subject}", json=claims, timeout=5).raise_for_status()
    address = url._replace(query="").geturl()
    return requests.post(address, {"sub": subject}, params=query, allow_redirects=False, timeout=5).headers["Location"]


def get_refusal(client, callback):
    page = client.get(callback, follow=True)
    assert not page.context["user"].is_authenticated
    return str(*page.context["messages"])


def list_groups():
    return sorted(User.objects.get().groups.values_list("name", flat=True))


def test_a_login_creates_the_user_and_later_ones_update_only_mapped_groups(browser):
    assert "/login/oidc/?next=/learn/" in browser.get("/login/?next=/learn/").text
    assert browser.get(authorize(browser, groups=["sre", "payments", "admin"], next_page="/learn/")).url == "/learn/"
    assert browser.get("/import/").status_code == 200
    assert browser.session.get_expiry_age() == pytest.approx(12 * 3600, abs=60)
    assert list_groups() == ["operator", "payments"]
    User.objects.get().groups.add(Group.objects.create(name="local"))
    assert browser.get(authorize(browser, name="renamed", groups="staff", next_page="//example.com")).url == "/"
    assert list_groups() == ["local", "viewer"]
    assert not User.objects.get(username="ann").has_usable_password()


def test_losing_every_mapped_group_ends_sessions_and_tokens(browser):
    browser.get(authorize(browser))
    api, other = ApiClient(User.objects.get()), Client(SERVER_NAME="localhost")
    assert "not in a group" in get_refusal(other, authorize(other, groups=[]))
    assert (api.get("/clusters").status_code, browser.get("/tokens/").status_code, list_groups()) == (401, 302, [])


def test_a_star_admits_everybody_who_is_not_deactivated(browser, settings):
    assert "not in a group" in get_refusal(browser, authorize(browser, groups=["other"]))
    assert not User.objects.exists()
    settings.PODIUM_OIDC_GROUPS = [("*", "viewer")]
    browser.get(authorize(browser, groups=None))
    assert list_groups() == ["viewer"]
    User.objects.update(is_active=False)
    assert "deactivated" in get_refusal(browser, authorize(browser))


@pytest.mark.parametrize(("name", "text"), [("Admin", "another account"), ("<b>", "cannot be used")])
def test_a_user_name_never_takes_over_an_account(browser, name, text):
    create_user("admin", "admin")
    assert text in get_refusal(browser, authorize(browser, name=name))
    assert list_groups() == ["admin"]


@pytest.mark.parametrize("parameter", ["state", "nonce"])
def test_an_answer_to_another_login_is_refused(browser, caplog, parameter):
    assert get_refusal(browser, authorize(browser, **{parameter: "other"})) == oidc.FAILED
    assert parameter in caplog.text


def test_a_callback_works_once(browser):
    callback = authorize(browser)
    browser.get(callback)
    browser.logout()
    assert get_refusal(browser, callback) == oidc.FAILED


def test_a_token_signed_with_another_key_is_refused(browser, monkeypatch, caplog):
    callback, client = authorize(browser), oidc._get_client()
    key = RSAKey.generate_key(2048, {"kid": client.fetch_jwk_set()["keys"][0]["kid"]})
    monkeypatch.setattr(client, "fetch_jwk_set", lambda *args, **kwargs: KeySet([key]).as_dict(private=False))
    assert get_refusal(browser, callback) == oidc.FAILED
    assert "signature" in caplog.text


def test_a_failing_provider_leaves_the_password_login(browser, settings):
    settings.PODIUM_OIDC_ISSUER += "/missing"
    assert get_refusal(browser, "/login/oidc/") == oidc.FAILED
    settings.PODIUM_OIDC_ISSUER = ""
    assert "single sign-on" not in browser.get("/login/").text
    assert browser.get("/login/oidc/").status_code == 404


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
