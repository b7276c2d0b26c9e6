"""Deprecated: changes the access mode of a claim that is in use. The search no longer suggests that."""

from collections.abc import Collection

from scheduler.engine.formatting import join_words
from scheduler.engine.framework import CycleContext
from scheduler.engine.framework.fixes.change import Edit, Effort, Fix, Patch, Put
from scheduler.engine.volumes.claims import claims_of
from scheduler.engine.volumes.fixes.storage_edits import VOLUME, claim_key

READ_WRITE_MANY = "ReadWriteMany"
_MODES = ("spec", "accessModes")


def suggest_claim_fixes(cycle: CycleContext, names: Collection[str]) -> list[Fix]:
    """Suggest changing the named ReadWriteOncePod claims and their volumes to ReadWriteMany."""
    edits, quoted_names = list[Edit](), list[str]()
    for claim in claims_of(cycle.pod.pod, cycle.snapshot):
        if claim.found is None or claim.name not in names:
            continue
        quoted_names.append(f"`{claim.name}`")
        edits.append(Patch(claim_key(claim.found), (Put(_MODES, [READ_WRITE_MANY]),)))
        volume = claim.found.spec.volume_name or ""
        if volume in cycle.snapshot.kind(VOLUME):
            edits.append(Patch((VOLUME, "", volume), (Put(_MODES, [READ_WRITE_MANY]),)))
    if not edits:
        return []
    noun = "claim" if len(quoted_names) == 1 else "claims"
    title = f"Change {noun} {join_words(quoted_names)} from ReadWriteOncePod to {READ_WRITE_MANY}"
    note = "The storage must support this mode. Access modes are immutable: recreate the claim."
    return [Fix("claim-modes", title, tuple(edits), Effort.SETTING, 3, note=note)]
