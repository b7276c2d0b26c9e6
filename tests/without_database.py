"""Hooks for the conftest.py of a folder in which no test needs a database."""


def pytest_ignore_collect(config):
    """Collecting these folders takes long, and the run on PostgreSQL would select nothing from them."""
    if config.getoption("skip_without_database"):
        return True
    return None  # False would overrule pytest's own reasons to ignore a path


def pytest_itemcollected(item):
    item.add_marker("without_database")
