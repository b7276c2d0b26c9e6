"""Sets Django up with a temporary SQLite database, for scripts that measure in their own process."""

import os
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]


@contextmanager
def temporary_site(checkout: Path = ROOT) -> Iterator[None]:
    """Set Django up with a migrated database in a temporary directory, which is deleted after the block."""
    with tempfile.TemporaryDirectory(prefix="podium-measure-") as home:
        os.environ |= {"PODIUM_HOME": home, "DJANGO_SETTINGS_MODULE": "config.settings", "SECRET_KEY": "measure"}
        for name in ("REDIS_URL", "DATABASE_URL"):
            os.environ.pop(name, None)
            os.environ.pop(f"PODIUM_{name}", None)
        sys.path.insert(0, str(checkout))
        import django
        from django.core.management import call_command

        django.setup()
        call_command("migrate", verbosity=0)
        yield
