"""The metadata that a dump or export stores about its cluster, in the List's `podium` field.

kubectl ignores that field, and programs that read `items` see only real objects.
"""

from typing import Annotated, Any

import msgspec

from scheduler.engine.errors import Invalid
from scheduler.engine.notices import Coverage
from scheduler.engine.objects.base import read_field
from scheduler.engine.settings import Autoscaling, Settings
from scheduler.engine.simulation.autoscaler_inputs import validate_autoscaling
from scheduler.engine.versions import normalize_version
from scheduler.manifests.limits import MIB

RECORD_FIELD = "podium"
FORMAT = 1
MAX_BYTES = MIB


class Record(msgspec.Struct, frozen=True, omit_defaults=True):
    """A dump's metadata: the Kubernetes version, what could not be read, and a stored cluster's own settings."""

    format: int
    kube_version: str = ""
    kube_version_source: Annotated[str, msgspec.Meta(max_length=100)] = ""
    coverage: Coverage = Coverage()
    configuration: dict[str, Any] = {}
    autoscaling: Autoscaling | None = None
    grace_periods: bool = True


def build_record(settings: Settings, configuration: dict[str, Any]) -> Record | None:
    """Return the record for a cluster's export, or None if there is nothing to record."""
    version, source = settings.kube_version or "", settings.kube_version_source or ""
    grace_periods = settings.grace_periods is not False
    record = Record(
        FORMAT, version, source, settings.get_coverage(), configuration, settings.autoscaling or None, grace_periods
    )
    return record if version or record.coverage or configuration or record.autoscaling or not grace_periods else None


def parse_record(value: Any) -> Record:
    """Parse a dump's `podium` field. Raises `Invalid` if it is malformed, as ignoring it could hide missing objects."""
    try:
        text = msgspec.json.encode(value)
        if len(text) > MAX_BYTES or b"\\u0000" in text:
            raise Invalid(f"must be no more than {MAX_BYTES // MIB} MiB, without null characters")
        if isinstance(value, dict) and read_field(value.get("format"), int, FORMAT) > FORMAT:
            raise Invalid("was written by a newer Podium. Upgrade first")
        record = msgspec.json.decode(text, type=Record)
        if record.kube_version:
            normalize_version(record.kube_version)
        if record.autoscaling:
            validate_autoscaling(record.autoscaling)
    except (msgspec.MsgspecError, Invalid, RecursionError, OverflowError) as error:
        raise Invalid(str(error), RECORD_FIELD) from None
    return record
