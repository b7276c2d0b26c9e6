"""A fix as the data with which a question is asked again."""

from msgspec import Struct

from scheduler.engine.framework.fixes.change import Clone, Delete, Patch

ClusterEdit = Patch | Clone | Delete


class Amendment(Struct, frozen=True, omit_defaults=True):
    """What a fix changes: the question's `options`, the cluster beforehand (`edits`), or the release's manifests.

    It has only names and the changed fields, never a whole object, because results are shown unmasked.
    """

    title: str
    options: dict[str, bool | int] = {}
    edits: tuple[ClusterEdit, ...] = ()
    manifest_edits: tuple[Patch, ...] = ()
