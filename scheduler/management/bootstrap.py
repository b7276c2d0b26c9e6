"""Prepares an installation: migrations, static files and, on the first start, an
administrator and the demo clusters.
"""

import hashlib
import os
import secrets
from collections.abc import Callable
from pathlib import Path

import django
from django.apps import apps
from django.conf import settings
from django.contrib.auth import get_user_model
from django.contrib.staticfiles.finders import get_finders
from django.core.management import call_command
from django.db import connection
from django.db.migrations.recorder import MigrationRecorder

from config.private_files import lock_file
from scheduler.engine.errors import PodiumError
from scheduler.management.database import refuse_foreign_database
from scheduler.management.migration_state import not_migrated
from scheduler.manifests.demo import DEMO_NAME
from scheduler.manifests.demo.production import OUTAGE_NAME
from scheduler.models import Cluster
from scheduler.services.accounts.login_links import create_token
from scheduler.services.loading.imports import DEMOS, demo_create
from scheduler.services.loading.production_demo import create_production
from scheduler.services.writing.projection.new_columns import has_pending_rebuilds

ADMIN = "admin"
PASSWORD_BYTES = 9  # 12 characters
FINGERPRINT = "podium-fingerprint"


def migrate() -> bool:
    """Apply or finish migrations, and return whether there were any. Raises `StartError` for a foreign database."""
    refuse_foreign_database()
    if not has_pending_rebuilds() and not (has_unapplied_migrations() and not_migrated()):
        return False
    call_command("migrate", interactive=False, verbosity=0)
    return True


def has_unapplied_migrations() -> bool:
    return not _migrations_on_disk() <= set(MigrationRecorder(connection).applied_migrations())


def _migrations_on_disk() -> set[tuple[str, str]]:
    """Return the (app, name) of each migration file without importing it, which would slow startup tenfold."""
    return {
        (config.label, file.stem)
        for config in apps.get_app_configs()
        for file in Path(config.path, "migrations").glob("[0-9]*.py")
    }


def collect_static(say: Callable[[str], None]) -> bool:
    """Run `collectstatic` if any static file has changed since the last run."""
    mark = settings.STATIC_ROOT / FINGERPRINT
    found = _fingerprint()
    with lock_file(settings.STATIC_ROOT.with_suffix(".lock")):
        previous = mark.read_text() if mark.exists() else ""
        if previous == found:
            return False
        say("Collecting static files.")
        mark.unlink(missing_ok=True)
        # After an interrupted run, Django would take a half-written file for up to date.
        call_command("collectstatic", interactive=False, verbosity=0, clear=not previous)
        mark.write_text(found)
    return True


def _fingerprint() -> str:
    digest = hashlib.blake2b(django.__version__.encode(), digest_size=16)
    for finder in get_finders():
        for name, storage in finder.list([]):
            stat = os.stat(storage.path(name))
            digest.update(f"{name}\0{stat.st_mtime_ns}\0{stat.st_size}\n".encode())
    return digest.hexdigest()


def is_new_installation() -> bool:
    """Return whether `first_start` has yet to create the demos."""
    has_admin = get_user_model().objects.filter(is_superuser=True).exists()
    return not has_admin and not DEMOS.keys() <= set(Cluster.objects.values_list("name", flat=True))


def first_start(say: Callable[[str], None]) -> str | None:
    """Create the demo clusters and the administrator unless a superuser exists. Return the
    password if one was generated.

    The administrator is created last, so that an interrupted first start is repeated.
    """
    users = get_user_model()
    if users.objects.filter(is_superuser=True).exists():
        return None
    create_demo(say)
    given = os.environ.get("PODIUM_ADMIN_PASSWORD", "")
    password = given or secrets.token_urlsafe(PASSWORD_BYTES)
    users.objects.create_superuser(username=ADMIN, email="", password=password)
    return None if given else password


def create_admin_token() -> str:
    """Return a login token for `admin`, or "" if that account is gone, inactive or no longer a superuser."""
    admin = get_user_model().objects.filter(username=ADMIN, is_active=True, is_superuser=True).first()
    return create_token(admin) if admin is not None else ""


def create_demo(say: Callable[[str], None]) -> None:
    """Create the demo clusters that do not exist."""
    if not Cluster.objects.filter(name=DEMO_NAME).exists():
        say("First start: creating the demo clusters.")
        demo_create()
    for name, create in DEMOS.items():
        if not Cluster.objects.filter(name=name).exists():
            create()


def add_production_demo(say: Callable[[str], None]) -> None:
    """Create the largest demo, unless its name is taken. Podium can start without it."""
    if Cluster.objects.filter(name=OUTAGE_NAME).exists():
        return
    try:
        create_production()
    except PodiumError as error:
        say(f"warning: The demo {OUTAGE_NAME} was not created. {error}")
