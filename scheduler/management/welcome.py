"""The startup message that `podium up` prints once the web server responds."""

import shlex
from collections.abc import Iterator

from django.conf import settings

from config.hosts import is_loopback
from config.installation import BASE_DIR, PROGRAM
from scheduler.services.accounts.login_links import LIFETIME_MINUTES


def welcome(address: str, password: str | None, seconds: float, token: str = "") -> Iterator[str]:
    address = f"{settings.PODIUM_URL}/" if settings.PODIUM_URL else address
    yield ""
    yield f"Podium is ready at {address} (started in {seconds:.1f} s; files in {settings.DATA_DIR})"
    if token:
        yield ""
        yield f"  Open this link to log in. It works once, within {LIFETIME_MINUTES} minutes:"
        yield f"  {address}login/link/?token={token}"
    if password:
        yield ""
        yield f"  User name and password:  admin  {password}"
        yield f"  This password is shown only once. To change it: {PROGRAM} changepassword admin"
    activate_script = BASE_DIR / ".venv/bin/activate"
    if activate_script.exists():
        yield ""
        yield f"  For the podium command, run this in another terminal: source {shlex.quote(str(activate_script))}"
    if not is_loopback(settings.HOST):
        yield ""
        yield from exposed()
    yield ""
    yield "Press Ctrl-C to stop."


def exposed() -> Iterator[str]:
    """Yield the warning lines that describe who has access when HOST is reachable from other machines."""
    if settings.PODIUM_ANONYMOUS_READ == "everyone":
        yield f"HOST={settings.HOST}: reachable from other machines. Anyone can read; changes require a login."
    else:
        yield f"HOST={settings.HOST}: reachable from other machines. All access requires a login."
    names = [name for name in settings.ALLOWED_HOSTS if not is_loopback(name.strip("[]"))]
    if names:
        yield f"Allowed hosts: {', '.join(names)}. Without a TLS proxy, passwords are sent unencrypted."
    else:
        yield "Only localhost is allowed until you set ALLOWED_HOSTS to this machine's names or addresses."
