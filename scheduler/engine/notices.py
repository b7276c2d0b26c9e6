"""Warnings about the manifests that a cluster was loaded from, and the record of which resources they cover."""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Literal

import msgspec

from scheduler.engine.objects.kinds import LISTED_KINDS, Kind

ListStatus = Literal["read", "not-served", "pending", "failed", "forbidden", "not-watched"]
CustomListStatus = ListStatus | Literal["incomplete"]
MAX_NOTICES = 20
NOT_CHECKED = "not-checked"
REDACTED_CODE = "redacted"
MISSPELT_KIND = "misspelt-kind"

_UNUSED_CONFIGURATION = "configuration-unused"
_COMPLETE = ("read", "not-served")
_LIST_MESSAGES: dict[ListStatus, str] = {
    "not-served": "The API server does not serve these resources as v1 (404). Results may differ without them.",
    "pending": "These resources have not been listed yet.",
    "failed": "The API server failed to list these resources, so they were not checked.",
    "forbidden": "The kubeconfig's user cannot list these resources (403 Forbidden). Results may differ without them.",
    "not-watched": "The kubeconfig's user cannot watch these resources (403 Forbidden). They may be out of date.",
}
_STORED_MESSAGES: dict[ListStatus, str] = {
    **_LIST_MESSAGES,
    "failed": "The API server failed to list these resources. Results may differ without them.",
}


@dataclass(frozen=True)
class Notice:
    """A non-fatal warning. It concerns `count` objects, and `objects` names the first few.

    Code should check `code`, never `message`. `is_omission` means that part of the cluster is missing from the
    simulation, which rules out the verdict `ok`.
    """

    message: str
    count: int = 0
    objects: tuple[str, ...] = ()
    code: str = ""
    is_omission: bool = False
    reason: str = ""  # why a scheduler configuration is not used. Up to 0.7.0, only `message` had that

    @property
    def is_gap(self) -> bool:
        """Whether the input may lack objects. Other omissions are in the input, but not simulated."""
        return self.code in ("partial-dump", "error-output") or self.code.startswith("list-")

    @property
    def may_hide_pods(self) -> bool:
        """Whether objects were lost by accident, so that nobody can say that no pod stays Pending."""
        return self.code in (MISSPELT_KIND, "list-failed")

    def __str__(self) -> str:
        """Return the warning as one line, even if a name in it has a line break."""
        more = f" and {self.count - len(self.objects)} more" if self.count > len(self.objects) else ""
        return (f"{self.message} ({', '.join(self.objects)}{more})" if self.objects else self.message).replace(
            "\n", " "
        )


class MinorNotice(Notice):
    """A notice that cannot make an answer wrong, so a terminal may only count it."""


UNREAD_AUTOSCALER_STATUS = Notice(
    "The ConfigMap kube-system/cluster-autoscaler-status could not be read, so node groups may autoscale unseen.",
    code="unread-autoscaler-status",
)


def build_omission(code: str, message: str) -> Notice:
    return Notice(message, code=code, is_omission=True)


def build_fallback(reason: str, invalid_profiles: Iterable[str] = ()) -> Notice:
    """Return the warning for a scheduler configuration that is not used."""
    names = tuple(invalid_profiles)
    message = f"{reason} Using the default profile instead{' of its own' if names else ''}."
    return Notice(message, len(names), names, _UNUSED_CONFIGURATION, is_omission=True, reason=reason)


def describe_unchecked(kinds: Iterable[Kind], reason: str) -> list[Notice]:
    """Return a warning that these kinds were not checked, and why. The list is empty if there are no kinds."""
    names = tuple(kind.resource for kind in kinds)
    return [Notice(f"These resources {reason}, and were not checked.", len(names), names, NOT_CHECKED)] if names else []


def format_omissions(notices: Iterable[Notice]) -> tuple[str, ...]:
    """Return the distinct texts of the notices that report data missing from the simulation."""
    return tuple(dict.fromkeys(str(notice) for notice in notices if notice.is_omission))


class CustomCoverage(msgspec.Struct, frozen=True, omit_defaults=True):
    """Which custom resources were read from an API server. Diagnoses quote them, but no verdict depends on them.

    `discovery` says whether the server was asked for its groups. `lists` has the outcome for each selected resource,
    and for `*.GROUP` if a group's resources are unknown. `unlisted_groups` have resources that were not selected.
    """

    discovery: Literal["read", "failed", "pending"]
    lists: dict[str, CustomListStatus] = {}
    unlisted_groups: tuple[str, ...] = ()

    @property
    def is_pending(self) -> bool:
        return "pending" in (self.discovery, *self.lists.values())

    def group_unread(self) -> dict[CustomListStatus, list[str]]:
        """Return the selected resources that were not read completely, by outcome."""
        unread: dict[CustomListStatus, list[str]] = {}
        for name, status in self.lists.items():
            if status not in _COMPLETE:
                unread.setdefault(status, []).append(name)
        return unread

    def merge(self, other: CustomCoverage) -> CustomCoverage:
        """Return the combined coverage of two inputs. What either lacks stays lacking."""
        unread = {name: status for name, status in self.lists.items() if status not in _COMPLETE}
        return CustomCoverage(
            other.discovery if self.discovery == "read" else self.discovery,
            self.lists | other.lists | unread,
            tuple(sorted({*self.unlisted_groups, *other.unlisted_groups})),
        )


class Coverage(msgspec.Struct, frozen=True, omit_defaults=True):
    """Which resources a cluster's input included or lacked.

    It is stored in the log, and written into dumps and exports. `lists` has the outcome of each list request to the API
    server, by resource; plain files have at most "events". `api_versions` are the group versions that the server had,
    if a dump recorded them. `read_at` is when Podium read the lists, in RFC 3339. `custom` is None if nothing is known
    about custom resources. `deleted` has the deleted objects that would otherwise seem to be omitted, and `not_found`
    those that the cluster reports as not found. `is_whole`: the user has said that plain files lack no kind.
    """

    lists: dict[str, ListStatus] = {}
    notices: tuple[Notice, ...] = ()
    api_versions: tuple[str, ...] = ()
    read_at: str = ""
    custom: CustomCoverage | None = None
    deleted: tuple[tuple[str, str, str], ...] = ()
    not_found: tuple[tuple[str, str, str], ...] = ()
    is_whole: bool = False

    def __bool__(self) -> bool:
        return any(msgspec.structs.astuple(self))

    def list_notices(self) -> list[Notice]:
        """Return the recorded notices, plus a notice for each reason why resources could not be listed."""
        return self._list_notices(_LIST_MESSAGES, ("pending", "failed"))

    def format_stored_omissions(self) -> tuple[str, ...]:
        """Return the sentences for `Settings.omissions`. Replaying derives them, so they can never change."""
        return format_omissions(self._list_notices(_STORED_MESSAGES, ("pending",)))

    def _list_notices(self, messages: dict[ListStatus, str], always_missed: tuple[ListStatus, ...]) -> list[Notice]:
        """`always_missed` are the outcomes that are an omission even for a supplementary kind."""
        resources: dict[ListStatus, list[str]] = {}
        unchecked = []
        for kind in LISTED_KINDS if self.lists else ():
            status = self.lists.get(kind.resource, "read")
            if status == "read" or kind.is_sample or (status == "not-served" and kind.is_optional):
                continue
            if kind.is_supplementary and status not in always_missed:
                unchecked += [] if kind.is_for_admission else [kind]
            else:
                resources.setdefault(status, []).append(kind.resource)
        missing = (
            Notice(messages[status], len(names), tuple(names), f"list-{status}", status not in _COMPLETE)
            for status, names in resources.items()
        )
        return [*missing, *describe_unchecked(unchecked, "could not be read"), *self.notices]

    @property
    def is_redacted(self) -> bool:
        return any(notice.code == REDACTED_CODE for notice in self.notices)

    @property
    def lacks_autoscaler_status(self) -> bool:
        return any(notice.code == UNREAD_AUTOSCALER_STATUS.code for notice in self.notices)

    @property
    def has_unused_configuration(self) -> bool:
        return any(notice.code == _UNUSED_CONFIGURATION for notice in self.notices)

    def describe_unused_configuration(self) -> str:
        """Return why the input's scheduler configuration is not used, or ""."""
        return next((one.reason or one.message for one in self.notices if one.code == _UNUSED_CONFIGURATION), "")

    def find_profile_error(self, scheduler_name: str) -> str:
        """Return the error of the input's scheduler configuration that has this profile, or ""."""
        unused = (notice for notice in self.notices if notice.code == _UNUSED_CONFIGURATION)
        return next((notice.reason or notice.message for notice in unused if scheduler_name in notice.objects), "")

    def is_complete(self, kind: Kind) -> bool:
        """Return whether the input is known to hold every object of this kind."""
        return self.lists.get(kind.resource) in _COMPLETE

    def add_notices(self, notices: Iterable[Notice]) -> Coverage:
        """Return a copy with these notices added. Beyond `MAX_NOTICES`, those about missing data take precedence."""
        unique = dict.fromkeys((*self.notices, *notices))
        kept = sorted(unique, key=lambda notice: not notice.is_omission)[:MAX_NOTICES]
        return msgspec.structs.replace(self, notices=tuple(kept))

    def add_omissions(self, notices: Iterable[Notice]) -> Coverage:
        """Return a copy with the notices about missing data (`is_omission`) added, unless it already reports them."""
        known = set(format_omissions(self.list_notices()))
        return self.add_notices(notice for notice in notices if notice.is_omission and str(notice) not in known)

    def add_stored_omissions(self, sentences: Iterable[str]) -> Coverage:
        """Return a copy with added notices about missing data, which earlier releases stored as plain sentences."""
        known = self.format_stored_omissions()
        return self.add_omissions(build_omission("stored", text) for text in sentences if text not in known)

    def merge(self, other: Coverage) -> Coverage:
        """Return the combined coverage of two inputs. A resource that is incomplete in either stays incomplete."""
        incomplete = {name: status for name, status in self.lists.items() if status not in _COMPLETE}
        versions = tuple(dict.fromkeys((*self.api_versions, *other.api_versions)))
        lists, read_at = self.lists | other.lists | incomplete, max(self.read_at, other.read_at)
        custom = self.custom.merge(other.custom) if self.custom and other.custom else self.custom or other.custom
        deleted = tuple(sorted({*self.deleted, *other.deleted}))
        not_found = tuple(sorted({*self.not_found, *other.not_found}))
        is_whole = self.is_whole or other.is_whole
        merged = Coverage(lists, self.notices, versions, read_at, custom, deleted, not_found, is_whole)
        return merged.add_notices(other.notices)
