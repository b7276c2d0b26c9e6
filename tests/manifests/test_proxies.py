"""Which proxy the environment names for a server. The answers follow the source of Go's httpproxy."""

import pytest

from scheduler.manifests.live.proxies import find_environment_proxy


@pytest.fixture(autouse=True)
def proxy(monkeypatch):
    for name in ("http_proxy", "https_proxy", "no_proxy"):
        monkeypatch.delenv(name, raising=False)
        monkeypatch.delenv(name.upper(), raising=False)
    monkeypatch.setenv("https_proxy", "http://proxy.test")


@pytest.mark.parametrize(
    ("no_proxy", "direct", "proxied"),
    [
        ("", "localhost 127.0.0.1:6443 [::1] [::ffff:127.0.0.1]", "a.test a.test. 10.0.0.1"),
        ("a.test, * ", "b.test 10.0.0.1", ""),
        ("A.test", "a.test b.A.TEST:6443", "ba.test a.test.b"),
        (".a.test,*.b.test", "x.a.test x.y.b.test", "a.test b.test"),
        ("*a.test,a.*,https://a.test,:443,[]:443", "", "a.test ba.test"),
        ("a.test:443,.b.test:6443,c.test:", "a.test x.a.test:443 x.b.test:6443 c.test:1", "a.test:6443 x.b.test"),
        ("10.0.0.1/8, fd00::/8", "10.1.2.3:6443 [fd00::1]:6443 [::ffff:10.0.0.1]", "11.1.2.3 a.test"),
        ("10.0.0.1:443,fd00:0::1,[fd00::2]:6443", "10.0.0.1 [fd00::1] [fd00::2]:6443", "10.0.0.1:6443 [fd00::2]"),
        (".0.1,0.1,10.*,10.0.0.0/255.0.0.0,10.0.0.0/33", "", "10.0.0.1"),
        ("bücher.test,.xn--mnchen-3ya.test", "xn--bcher-kva.test a.münchen.test", "bucher.test"),
    ],
)
def test_no_proxy_and_loopback_are_reached_directly(monkeypatch, no_proxy, direct, proxied):
    monkeypatch.setenv("no_proxy", no_proxy)
    hosts = f"{direct} {proxied}".split()
    assert [host for host in hosts if find_environment_proxy(f"https://{host}")] == proxied.split()


def test_a_variable_in_upper_case_wins_unless_it_is_empty(monkeypatch):
    monkeypatch.setenv("no_proxy", "a.test")
    monkeypatch.setenv("NO_PROXY", "b.test")
    monkeypatch.setenv("HTTPS_PROXY", "")
    servers = "https://a.test", "https://b.test", "http://a.test"
    assert list(map(find_environment_proxy, servers)) == ["http://proxy.test", "", ""]
