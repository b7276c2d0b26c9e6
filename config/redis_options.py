"""The options of a Redis URL. redis-py passes any name to its connections, which fail only when they are first used."""

import re
import ssl
from collections.abc import Callable
from typing import Any, NamedTuple
from urllib.parse import SplitResult, parse_qsl, urlencode

_FALSE = "0|f|false|n|no"  # as in redis-py
_FLAG = "|".join(ssl.VerifyFlags.__members__)


class _Value(NamedTuple):
    pattern: str
    description: str
    parse: Callable[[str], Any] = str


def _parse_flags(text: str) -> list[ssl.VerifyFlags]:
    return [ssl.VerifyFlags[name] for name in re.findall(r"\w+", text)]


_TEXT = _Value("(?s).*", "text")
_NUMBER = _Value("[0-9]{1,10}", "a whole number")
_SECONDS = _Value(r"(?=.*[1-9])[0-9]{0,8}(\.[0-9]*)?", "a positive number of seconds")
_BOOLEAN = _Value(
    f"(?i){_FALSE}|1|t|true|y|yes|on", "true or false", lambda text: not re.fullmatch(_FALSE, text.lower())
)
_FLAGS = _Value(rf"\[? *({_FLAG})( *, *({_FLAG}))* *\]?", "names such as VERIFY_X509_STRICT", _parse_flags)
_SOCKET_OPTIONS = {
    **dict.fromkeys(("username", "password", "encoding_errors"), _TEXT),
    **dict.fromkeys(("client_name", "lib_name", "lib_version"), _Value("[!-~]+", "ASCII text without spaces")),
    **dict.fromkeys(("db", "health_check_interval", "max_connections"), _NUMBER),
    **dict.fromkeys(("socket_timeout", "socket_connect_timeout"), _SECONDS),
    **dict.fromkeys(("retry_on_timeout", "legacy_responses"), _BOOLEAN),
    "encoding": _Value("(?i)utf[-_]?8", "utf-8"),
    "protocol": _Value("2|3", "2 or 3"),
    "socket_read_size": _Value("[1-9][0-9]{0,8}", "a positive number of bytes"),
}
_TCP_OPTIONS = {**_SOCKET_OPTIONS, "socket_keepalive": _BOOLEAN}
_TLS_OPTIONS = {
    **dict.fromkeys(("ssl_ca_certs", "ssl_ca_data", "ssl_ca_path", "ssl_ciphers"), _TEXT),
    **dict.fromkeys(("ssl_certfile", "ssl_keyfile", "ssl_password"), _TEXT),
    **dict.fromkeys(("ssl_include_verify_flags", "ssl_exclude_verify_flags"), _FLAGS),
    "ssl_cert_reqs": _Value("required|optional|none", "required, optional or none"),
    "ssl_check_hostname": _BOOLEAN,
    "ssl_min_version": _Value("771|772", "771 (TLS 1.2) or 772 (TLS 1.3)", int),
}
_OPTIONS = {"unix": _SOCKET_OPTIONS, "redis": _TCP_OPTIONS, "rediss": _TCP_OPTIONS | _TLS_OPTIONS}


def normalize_options(url: SplitResult) -> str:
    """Return the query with Celery's spellings as redis-py's. Raises `ValueError`, which quotes no value."""
    options: dict[str, str] = {}
    for given, value in parse_qsl(url.query):
        if "@" in given:
            raise ValueError("percent-encode the password")
        name = "db" if given == "virtual_host" else given
        if name == "ssl_cert_reqs":
            value = value.lower().removeprefix("cert_")
        expected = _OPTIONS[url.scheme].get(name)
        if expected is None:
            raise ValueError(f"the option {given!r} {_explain_refusal(name)}")
        if not re.fullmatch(expected.pattern, value):
            raise ValueError(f"the option {given!r} must be {expected.description}")
        if options.setdefault(name, value) != value:
            raise ValueError(f"the option {name!r} has two values")
    return urlencode(options, safe="/")


def _explain_refusal(name: str) -> str:
    if schemes := [f"{scheme}://" for scheme, options in _OPTIONS.items() if name in options]:
        return f"needs {' or '.join(schemes)}"
    if name == "global_keyprefix":
        return "is not supported. Give Podium its own database number instead"
    return "is not supported"


def parse_tls_options(query: str) -> dict[str, Any]:
    """Return the TLS options of a normalized query as arguments of a connection."""
    return {name: _TLS_OPTIONS[name].parse(value) for name, value in parse_qsl(query) if name in _TLS_OPTIONS}
