"""Keeps a stored cluster in step with a live one, by list and watch.

`streams` read the API server, one thread for each resource, and fill the `inbox`. The `session` takes batches from it,
and the `recorder` turns them into events. After any failure, the `watcher` starts a new session.
"""
