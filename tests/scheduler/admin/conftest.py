"""One database is enough for the tests of the admin site."""


def pytest_itemcollected(item):
    item.add_marker("above_the_store")
