"""Tells a developer's own code from Podium's and from installed libraries."""

import sysconfig
from functools import cache
from pathlib import Path

from django.apps import AppConfig, apps

PACKAGES = ("config", "scheduler", "dashboard")


@cache
def is_library(path: str) -> bool:
    if {"site-packages", "dist-packages"}.intersection(Path(path).parts):
        return True
    return Path(path).is_relative_to(sysconfig.get_path("stdlib"))


def list_own_apps() -> list[AppConfig]:
    return [app for app in apps.get_app_configs() if app.name not in PACKAGES and not is_library(app.path)]
