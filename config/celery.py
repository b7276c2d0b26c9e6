"""The Celery application. Workers run map and reduce tasks, and bounded jobs."""

import sys

from celery import Celery

# Celery puts the working directory first on the import path, where a user's `scheduler.py` would replace our package.
_import_path = list(sys.path)
app = Celery("podium")
sys.path[:] = _import_path
app.config_from_object("django.conf:settings", namespace="CELERY")
app.autodiscover_tasks(["scheduler.execution", "scheduler.services"])
