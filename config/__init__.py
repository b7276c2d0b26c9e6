"""Django settings, URL configuration and entry points."""

import os
lazy from typing import Any

__all__ = ["celery_app"]
__version__ = "0.11.0"

os.environ.setdefault("DJANGO_SETTINGS_MODULE", "config.settings")


def __getattr__(name: str) -> Any:
    """Import Celery on demand, because commands that only read files do not need it."""
    if name != "celery_app":
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    from config.celery import app

    return app
