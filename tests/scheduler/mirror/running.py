"""A watcher in a thread of the test."""

import threading
import time
from contextlib import contextmanager

from django.db import connection

from scheduler.manifests.live.kubeconfig import context_of
from scheduler.mirror.watcher import Watcher


def wait_until(condition):
    deadline = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.05)


@contextmanager
def watching(api, mirror):
    """Gives the lines that the watcher prints."""
    lines = []
    watcher = Watcher(mirror.pk, context_of(str(api.kubeconfig)), lines.append)

    def run():
        try:
            watcher.run()
        finally:
            connection.close()

    thread = threading.Thread(target=run)
    thread.start()
    try:
        yield lines
    finally:
        watcher.stop()
        thread.join()
