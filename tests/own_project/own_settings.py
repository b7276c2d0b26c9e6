"""The settings of a user's project, as docs/reference/python-api.md describes them, with Django's own ENGINE."""

import os

from config.settings import *  # noqa: F403
from config.settings import DATABASES, INSTALLED_APPS

INSTALLED_APPS = [*INSTALLED_APPS, "notes"]
ROOT_URLCONF = "notes.urls"

_vendor = DATABASES["default"]["ENGINE"].rpartition(".")[2]
DATABASES["default"]["ENGINE"] = f"django.db.backends.{_vendor}"
if _vendor == "postgresql":  # the tests that start this project have their database on the same server
    DATABASES["default"]["TEST"] = {"NAME": f"test_notes_{os.getpid()}"}
