"""A whole import without its names: every verdict and score stays what it was."""

from scheduler.engine.objects import KINDS
from scheduler.manifests.anonymize.names import Names
from scheduler.manifests.anonymize.objects import Anonymiser
from scheduler.manifests.reading import TOLD_EVERY, Reader
from scheduler.manifests.unknown import UnknownFields

NOTE = (
    "Anonymised: names, labels and images are replaced; env, args and other free text are dropped. "
    "Amounts, ports, times and the shape of the cluster remain."
)
UNREAD = "no algorithm reads it, so anonymising leaves it out"
WITHHELD = "left out as invalid; the reason could hold names"


def anonymise_objects(reader: Reader) -> None:
    """Of a reader that has checked what it read. Its report no longer quotes objects either."""
    for key in [key for key in reader.entries if key[0] not in KINDS]:
        reader.leave_out(key, UNREAD)
    names = Names(reader.entries)
    for done, entry in enumerate(reader.entries.values()):
        if done % TOLD_EVERY == 0:
            reader.progress("Checking names", done, len(reader.entries))
        names.see(entry.manifest)
    reader.rewrite("Anonymising objects", Anonymiser(names).manifest)
    reader.unknown = UnknownFields()
    reader.report.faults.withhold(WITHHELD)
    reader.report.notes.append(NOTE)
