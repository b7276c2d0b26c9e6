"""Reads watches through Django's client, and keeps a cache of their events as an informer does."""

import json

import msgspec
from asgiref.sync import async_to_sync, sync_to_async

from scheduler import store
from scheduler.services.resources.profiles import profile_change
from tests.dashboard.kube.client import require_success


class Watch:
    """An open watch. Use it in a function that `run_watching` calls, which has the event loop that it needs."""

    def __init__(self, kube, path, query="", **headers):
        self.response = kube.send("GET", f"{path}?watch=true&{query}", **headers)
        assert self.response.status_code == 200, self.response.content
        self.chunks = self.response._iterator

    def read(self):
        """Return the events up to the present."""

        async def read_chunks():
            lines = b""
            while chunk := await anext(self.chunks, b""):
                lines += chunk
            return lines

        return [json.loads(line) for line in async_to_sync(read_chunks)().splitlines()]

    def close(self):
        async def close_chunks():
            await self.chunks.aclose()

        async_to_sync(close_chunks)()


def run_watching(function, *arguments):
    return async_to_sync(sync_to_async(function))(*arguments)


def watch(kube, path, query="", *changes, **headers):
    """Return the events at the start, and after each of the changes."""

    def read_batches():
        opened = Watch(kube, path, query, **headers)
        batches = [opened.read()]
        for change in changes:
            change()
            batches.append(opened.read())
        opened.close()
        return batches

    return run_watching(read_batches)


def get_version(manifest):
    return manifest["metadata"]["resourceVersion"]


def summarize(events):
    return [(event["type"], event["object"]["metadata"].get("name")) for event in events]


def locate(manifest):
    return manifest["metadata"].get("namespace"), manifest["metadata"]["name"]


class Informer:
    """Lists, and then applies each event, which must fit what it has."""

    def __init__(self, kube, path, query=""):
        self.kube, self.path, self.query = kube, path, query
        self.objects, self.version = self.list()
        self.watch = Watch(kube, path, f"{query}&resourceVersion={self.version}")

    def list(self):
        listed = require_success(self.kube.send("GET", f"{self.path}?{self.query}"))
        return {locate(item): item for item in listed["items"]}, get_version(listed)

    def reconnect(self):
        self.watch.close()
        self.watch = Watch(self.kube, self.path, f"{self.query}&resourceVersion={self.version}")

    def apply(self, events):
        for event in events:
            manifest, context = event["object"], (self.path, self.query, event)
            assert event["type"] != "ERROR", context
            assert int(get_version(manifest)) > int(self.version), context
            self.version, known = get_version(manifest), self.objects.pop(locate(manifest), None)
            assert (known is None) == (event["type"] == "ADDED"), context
            assert known is None or known["metadata"].get("uid") == manifest["metadata"].get("uid"), context
            if event["type"] != "DELETED":
                self.objects[locate(manifest)] = manifest


def switch_controllers(cluster_id, is_on):
    state = store.state_at(cluster_id)
    profile_change(cluster_id, state.configuration, settings=msgspec.structs.replace(state.settings, controllers=is_on))
