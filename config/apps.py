"""Django's admin with our own site."""

from django.contrib.admin import apps

import config.celery  # noqa: F401 - creates the Celery application when Django starts


class AdminConfig(apps.AdminConfig):
    default_site = "config.admin_site.PodiumAdminSite"
