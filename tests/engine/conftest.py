"""No test in this folder may use a database."""

from tests.without_database import pytest_ignore_collect, pytest_itemcollected

__all__ = ["pytest_ignore_collect", "pytest_itemcollected"]
