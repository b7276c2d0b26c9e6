"""Each variable reaches its setting. The tests of a feature change the setting itself."""

import runpy

from tests.services import ROOT

# The variable's text, and the setting's value.
VARIABLES = {
    "HOST": ("127.0.0.2", "127.0.0.2"),
    "CSRF_TRUSTED_ORIGINS": ("https://a.example,https://b.example", ["https://a.example", "https://b.example"]),
    "PODIUM_TRUSTED_PROXIES": ("10.0.0.0/8,127.0.0.1", ["10.0.0.0/8", "127.0.0.1"]),
    "PODIUM_PROXY_CA_FILE": ("authority.pem", "authority.pem"),
    "PODIUM_MAX_UPLOAD_MIB": ("211", 211),
    "PODIUM_MAX_WATCHES": ("44", 44),
    "PODIUM_EXPENSIVE_REQUESTS": ("29", 29),
    "PODIUM_ANONYMOUS_READ": ("everyone", "everyone"),
    "PODIUM_LOGIN_ATTEMPTS": ("23", 23),
    "PODIUM_METRICS_TOKEN": ("word", "word"),
    "PODIUM_KUBECONFIG": ("absent", "absent"),
    "PODIUM_KEEP_ANNOTATIONS": ("a,example.com/*", ["a", "example.com/*"]),
    "PODIUM_OIDC_ISSUER": ("https://login.invalid/", "https://login.invalid"),
    "PODIUM_OIDC_CLIENT_ID": ("podium", "podium"),
    "PODIUM_OIDC_CLIENT_SECRET": ("secret", "secret"),
    "PODIUM_OIDC_GROUPS": ("platform=admin", [("platform", "admin")]),
    "PODIUM_OIDC_SCOPES": ("openid groups", "openid groups"),
    "PODIUM_OIDC_GROUPS_CLAIM": ("teams", "teams"),
    "PODIUM_OIDC_USERNAME_CLAIM": ("nickname", "nickname"),
    "PODIUM_OIDC_SESSION_HOURS": ("31", 31),
}


def test_each_variable_reaches_its_setting(monkeypatch):
    for name, (text, _) in VARIABLES.items():
        monkeypatch.setenv(name, text)
    # The settings import `config.auth`, which has read its variables already.
    found = runpy.run_path(str(ROOT / "config/settings.py")) | runpy.run_path(str(ROOT / "config/auth.py"))
    assert {name: found[name] for name in VARIABLES} == {name: value for name, (_, value) in VARIABLES.items()}
