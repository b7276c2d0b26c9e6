"""Ends an edit whose request has `?settle=1`: runs the cluster until it settles, and shows one result.

The run is stored. In it, pods stop at once, and Karpenter removes no nodes. It leaves alone what is stuck for a reason
that Podium does not simulate. For example, a pod that is Pending in the dump because a volume provisioner is broken
stays Pending, or any edit would seem to have fixed it.
"""

import logging
from contextlib import suppress
from urllib.parse import urlencode, urlsplit

from django.contrib import messages
from django.db import DatabaseError
from django.http import HttpRequest, HttpResponseBase
from django.shortcuts import redirect
from django.template.loader import render_to_string
from django.urls import reverse

from config.write_tracking import get_saved_writes
from dashboard.common.edits import render_undo_button
from dashboard.common.links import find_surviving_url, get_object_url
from dashboard.load import SETTLE
from scheduler import services, store
from scheduler.compat.settled_edits import RunTooLong, settle_edit
from scheduler.engine.errors import PodiumError
from scheduler.models import Cluster
from scheduler.selectors.edits import load_edits

_log = logging.getLogger(__name__)
WAIT_SECONDS = 3.0
"""A longer run starts again on a page that shows its progress."""


def asks_to_settle(request: HttpRequest) -> bool:
    return bool(request.GET.get(SETTLE))


def settle_and_redirect(request: HttpRequest, cluster: Cluster, head: int, address: str) -> HttpResponseBase:
    """Run the edit that ends at event `head`, and show its result at `address`."""
    actor = request.user.get_username()
    is_running = cluster.wanted == Cluster.Wanted.RUNNING
    try:
        if is_running:
            services.controllers_switch(cluster.pk, actor, on=True)
            messages.success(request, "Saved. The running simulation continues with this edit.")
        else:
            settle_edit(cluster.pk, head, actor, WAIT_SECONDS)
    except RunTooLong:
        return redirect(f"{reverse('edit-run', args=(cluster.name, head))}?{urlencode({'next': address})}")
    except PodiumError as error:
        messages.warning(request, f"The edit is saved, but was not simulated. {error}")
    except DatabaseError as error:
        messages.warning(request, report_unsaved_run(error))
    else:
        if not is_running:
            announce_outcome(request, cluster, address)
    with suppress(DatabaseError):  # the message must outlast an outage
        address = find_surviving_url(cluster, address)
    return redirect(address)


def report_unsaved_run(error: DatabaseError) -> str:
    """Log the error that ended the run of a saved edit, and return a message for the user."""
    _log.error("Cannot save the run of an edit", exc_info=error)
    outcome = "may not have been" if get_saved_writes().is_uncertain else "was not"
    return f"The edit is saved, but {outcome} simulated. The database failed; see the server log."


def announce_outcome(request: HttpRequest, cluster: Cluster, address: str) -> None:
    """Show the last edit's outcome with its Undo, unless the page at `address` has it as its heading."""
    log = load_edits(cluster.pk, store.identity_of(cluster.pk)[1])
    edit, outcome = log.last, log.outcome
    if edit is None or outcome is None:
        return
    key = outcome.workload
    if key and key[0] not in ("Pod", "UnitedDeployment") and get_object_url(cluster, key) == urlsplit(address).path:
        return
    context = {"edit": edit, "undo": render_undo_button(edit.first_seq, edit.end_seq)}
    level = messages.INFO if outcome.verdict == "ok" else messages.WARNING
    messages.add_message(request, level, render_to_string("compat/_edit_outcome.html", context), extra_tags="neutral")
