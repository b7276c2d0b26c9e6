"""Sets Django up with a temporary SQLite database, for scripts that measure in their own process."""

import os
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from scripts.support import ROOT
from scripts.support.processes import stop_on_sigterm


def use_settings(settings: dict[str, str], checkout: Path = ROOT) -> None:
    """Give this process and its children these settings, in place of the user's own database, broker and address."""
    for name in ("REDIS_URL", "DATABASE_URL", "SECRET_KEY", "HOST", "PORT"):
        os.environ.pop(name, None)
        os.environ.pop(f"PODIUM_{name}", None)
    os.environ |= {"DJANGO_SETTINGS_MODULE": "config.settings", **settings}
    sys.path.insert(0, str(checkout))


@contextmanager
def temporary_site(checkout: Path = ROOT) -> Iterator[None]:
    """Set Django up with a migrated database in a temporary directory, which is deleted after the block."""
    with stop_on_sigterm(), tempfile.TemporaryDirectory(prefix="podium-measure-") as home:
        use_settings({"PODIUM_HOME": home, "SECRET_KEY": "measure"}, checkout)
        import django
        from django.core.management import call_command

        django.setup()
        call_command("migrate", verbosity=0)
        yield
