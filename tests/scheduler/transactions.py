"""Rolls back to a savepoint, and writes from several threads at once."""

import threading
from contextlib import contextmanager

from django.db import connection, transaction


def in_threads(*works) -> list[BaseException]:
    """Run all at the same moment, each with a connection of its own; what they raised."""
    raised: list[BaseException] = []
    start = threading.Barrier(len(works))

    def run(work):
        try:
            start.wait()
            work()
        except BaseException as fault:
            raised.append(fault)
        finally:
            connection.close()

    threads = [threading.Thread(target=run, args=(work,)) for work in works]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    return raised


@contextmanager
def roll_back_to_savepoint():
    point = connection.savepoint()
    try:
        yield
    finally:
        transaction.savepoint_rollback(point)
