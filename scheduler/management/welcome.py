"""What `up` prints once the web answers."""

from collections.abc import Iterator

from django.conf import settings

from config.hosts import is_loopback
from config.installation import PROGRAM
from scheduler.services.login_links import LIFETIME_MINUTES


def welcome(address: str, password: str | None, seconds: float, token: str = "") -> Iterator[str]:
    yield ""
    yield f"Podium is ready at {address} (started in {seconds:.1f} s; data in {settings.DATA_DIR})"
    if token:
        yield ""
        yield f"  Open this link to log in. It works once, within {LIFETIME_MINUTES} minutes:"
        yield f"  {address}login/link/?token={token}"
    if password:
        yield ""
        yield f"  User name and password:  admin  {password}"
        yield f"  This password is shown only now. To set another: {PROGRAM} changepassword admin"
    if not is_loopback(settings.HOST):
        yield ""
        yield from exposed()
    yield ""
    yield "Ctrl-C stops everything."


def exposed() -> Iterator[str]:
    """What a HOST means that other machines can reach."""
    if settings.PODIUM_ANONYMOUS_READ == "everyone":
        yield f"HOST={settings.HOST}: other machines can reach this. Anyone may read; changing anything needs a login."
    else:
        yield f"HOST={settings.HOST}: other machines can reach this. Everything needs a login, reading too."
    names = [name for name in settings.ALLOWED_HOSTS if not is_loopback(name.strip("[]"))]
    if names:
        yield f"It answers under {', '.join(names)}. Without TLS in front of it, passwords travel readable."
    else:
        yield "It answers under localhost alone until you set ALLOWED_HOSTS to this machine's names or addresses."
