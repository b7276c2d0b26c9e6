"""Applies one of a pending pod's fixes in a new branch."""

import msgspec
from django.http import HttpRequest, JsonResponse
from django.urls import reverse
from django.views.decorators.http import require_POST

from dashboard.common.branches import announce_branch, may_branch
from dashboard.common.views import refuse
from dashboard.compat.results import simulate_branch
from scheduler import services, store
from scheduler.analysis.workloads import find_pod_controller, find_top_owner, summarize_workload
from scheduler.engine.errors import Invalid, PluginError, Refused
from scheduler.fixes.plan import find_workload
from scheduler.models import Cluster

BODY_LIMIT = 1_000
NOT_ALLOWED = "Creating a branch requires permission to add and change clusters."


class FixRequest(msgspec.Struct, forbid_unknown_fields=True):
    fix: str
    seq: int
    play: bool = False


def _find_replacement(cluster: Cluster, seq: int, branch: Cluster, key: str) -> str:
    """Return the name of the pod to show on the branch: the workload's new pod, if the fix created one."""
    with store.reading(cluster.pk, seq) as before:
        pod = before.pods[key]
        workload = find_workload(before, pod)
        others = {one.key for one in summarize_workload(before, workload).pods} if workload else set()
    with store.reading(branch.pk) as after:
        pods = summarize_workload(after, workload).pods if workload else []
    return min(pods, key=lambda one: (one.key in others, one.key != key, bool(one.node_name)), default=pod).name


@require_POST
def fix_branch(request: HttpRequest, cluster: str, namespace: str, name: str) -> JsonResponse:
    """Create a branch with a fix applied, and return the pod's URL there as JSON.

    The request body is `{"fix": id, "seq": n}`, with values from fixes.json. With `"play": true`, the branch is run
    to its end, and the URL is that of its result.
    """
    if not may_branch(request):
        return refuse(NOT_ALLOWED, 403)
    if request.content_type != "application/json":
        return refuse("Content-Type must be application/json.", 415)
    if int(request.META.get("CONTENT_LENGTH") or 0) > BODY_LIMIT:
        return refuse(f"The request body exceeds {BODY_LIMIT} bytes.", 413)
    try:
        order = msgspec.json.decode(request.read(BODY_LIMIT + 1), type=FixRequest)
        row = Cluster.objects.only("pk").get(name=cluster)
        pod, actor = f"{namespace}/{name}", request.user.get_username()
        branch = services.fix_branch(row.pk, order.seq, pod, order.fix, actor=actor, named=order.play)
        if order.play:
            with store.reading(row.pk, order.seq) as before:
                workload = find_top_owner(before, find_pod_controller(before, before.pods[pod]))
            address = simulate_branch(request, branch, workload)
    except msgspec.DecodeError as error:
        return refuse(f"Invalid fix: {error}.", 400)
    except Cluster.DoesNotExist:
        return refuse(f"Cluster {cluster} not found.", 404)
    except LookupError as error:
        return refuse(str(error), 404)
    except Invalid as error:
        return refuse(f"{error}.", 400)
    except (Refused, PluginError) as error:
        return refuse(str(error), 409)
    if not order.play:
        announce_branch(request, cluster, branch)
        address = reverse("pod", args=(branch.name, namespace, _find_replacement(row, order.seq, branch, pod)))
    return JsonResponse({"ok": True, "cluster": branch.name, "seq": branch.seq, "address": address})
