"""One database is enough to compare the entry points."""


def pytest_itemcollected(item):
    item.add_marker("above_the_store")
