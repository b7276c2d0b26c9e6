"""Writes the objects of YAML or JSON text to a stored cluster."""

from scheduler import store
from scheduler.engine.errors import Invalid
from scheduler.engine.events import Event
from scheduler.engine.objects import ObjectKey
from scheduler.engine.simulation.simulation import Simulation
from scheduler.manifests.edit_reader import EditText, InvalidText, read_edit
from scheduler.manifests.writes import Admitted, Verb, Writer
from scheduler.services.writing.commit import write


def read_text(cluster_id: int, body: bytes) -> EditText:
    """Parse a request's body. Raises `Invalid` if it is malformed or has no objects."""
    with store.reading(cluster_id) as state:
        version = state.settings.kube_version or ""
    text = read_edit("body", body, version)
    if text.problems:
        raise InvalidText(text.problems)
    if not text.entries:
        raise Invalid(" ".join(["contains no objects to apply.", *text.warnings]), "body")
    return text


def write_text(cluster_id: int, text: EditText, verb: Verb, actor: str) -> tuple[int, dict[ObjectKey, str]]:
    """Write all objects or none. Return the latest event number and each object's action. Raises `Invalid`, `Refused`.

    An action is "created", "merged", "replaced" or "unchanged".
    """
    writes: list[Admitted] = []

    def decide(state: Simulation) -> list[Event]:
        writer = Writer(state)
        writes[:] = text.write(writer, verb)
        return writer.finish()

    committed = write(cluster_id, decide, actor=actor)
    return committed.last_seq, {one.key: _name_action(one, verb) for one in writes}


def _name_action(admitted: Admitted, verb: Verb) -> str:
    if admitted.stored is None:
        return "created"
    if admitted.stored == admitted.manifest:
        return "unchanged"
    return "merged" if verb is Verb.APPLY else "replaced"
