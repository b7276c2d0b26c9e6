"""Opens a what-if result as a branch, runs a branch to its end, and finds a result's branch again."""

from collections.abc import Callable
from hashlib import sha256

import msgspec

from scheduler import store
from scheduler.analysis.caveats import format_title
from scheduler.analysis.settling import play_to_end
from scheduler.compat.what_if_branch import start_branch
from scheduler.engine.errors import Refused
from scheduler.engine.objects.sensitive_values import MASK, has_sensitive_values
from scheduler.models import Cluster
from scheduler.models.replay import Replay
from scheduler.models.what_if import WhatIfJob
from scheduler.services.analyses.what_if import read_case, unmask_case
from scheduler.services.loading.branch import BranchEdit, cluster_branch
from scheduler.services.resources.clusters import cluster_delete
from scheduler.services.writing.commit import write
from scheduler.services.writing.settling import MAX_STEPS
from scheduler.what_if.run import Step


def open_replay(parent: Cluster, identity: tuple[str | int, ...], create_branch: Callable[[], Cluster]) -> Replay:
    """Return the replay of the result with this identity. An existing branch is left as it is."""
    replays, key = Replay.objects.select_related("branch"), sha256(ascii(identity).encode()).hexdigest()
    if replay := replays.filter(parent=parent.pk, key=key).first():
        return replay
    branch = create_branch()
    branch.refresh_from_db()
    fields = {"branch": branch, "start_seq": branch.seq}
    replay, is_new = replays.get_or_create(parent_id=parent.pk, key=key, defaults=fields)
    if not is_new:  # a concurrent request was faster
        cluster_delete(branch.pk)
    return replay


def open_branch(job: WhatIfJob, target: str = "", actor: str = "", *, named: bool = False) -> Cluster:
    """Create a paused branch of the cluster with the job's what-if change applied and no pod scheduled yet.

    `target` selects one of the analyzed failure domains or profiles. With `named`, the branch is named after the
    question. Raises Refused.
    """
    question, steps = read_case(job, target)
    if not steps and job.verdict == "unknown":
        raise Refused("This analysis made no change that a branch could repeat.")
    _check_placeholders(job, steps)
    question, steps = unmask_case(job, question, steps)
    title = f"{job.title} ({target})" if target else job.title
    inputs, change = question.autoscaler_inputs, f"{question.kind} {target}" if named else ""
    edit = BranchEdit(
        lambda state: start_branch(state, steps, "what-if", inputs, question.scenario), title, f"What-if: {title}"[:120]
    )
    return cluster_branch(job.cluster_id, job.seq, actor=actor, change=change, edit=edit)


def _check_placeholders(job: WhatIfJob, steps: list[Step]) -> None:
    """Raise Refused if the steps update an object with masked values while its stored version has sensitive values too.

    The masks come from a masked download, or from a job that dropped its values. Whether the two were equal decides
    whether pods are replaced, and is not known. A mirror stores no such values, but its branches can.
    """
    keys = [step.key for step in steps if step.action == "update" and MASK.encode() in msgspec.json.encode(step.body)]
    if not keys:
        return
    with store.reading(job.cluster_id, job.seq) as state:
        for key in keys:
            stored = state.get_manifest(key) if state.cluster.get(*key) else {}
            has_values, has_masks = has_sensitive_values(stored), MASK.encode() in msgspec.json.encode(stored)
            if has_values and not (has_masks or job.drops_values):
                raise Refused(
                    f"The release would replace values of {format_title(key)} with {MASK}. "
                    "Give the real values, or edit it in a branch."
                )
            if job.drops_values and (has_values or has_masks):
                raise Refused(
                    f"When this analysis ended, it dropped the sensitive values of {format_title(key)}, so a branch "
                    "could play out differently. Create a branch and apply the release to it instead."
                )


def settle_branch(cluster_id: int, actor: str = "") -> int:
    """Play the cluster's scenario and schedule its pods, in at most `MAX_STEPS`. Return its latest event."""
    return write(cluster_id, lambda state: play_to_end(state, MAX_STEPS), actor, is_step=True).last_seq
