"""Finds what an attempt failed for only because the input omits it."""

from msgspec.structs import replace

from scheduler.engine.cluster.listing import REFERENCED_KINDS, Listing, is_from_server
from scheduler.engine.cluster.listing import STORAGE_KINDS as STORAGE_KINDS
from scheduler.engine.cycle.schedule_one import Cycle
from scheduler.engine.framework.failures import Party
from scheduler.engine.volumes.claims import claim_name


def is_omitted_party(cycle: Cycle, party: Party) -> bool:
    """Return whether a plugin has found an object missing that the cluster may have."""
    kind, _, name = party.key
    if party.role != "missing" or kind not in REFERENCED_KINDS or cycle.settings is None:
        return False
    if not name and not is_from_server(cycle.pod.pod):  # a manifest that needs some volume should bring one
        return False
    return Listing(cycle.snapshot.objects, cycle.settings.get_coverage()).is_omitted(*party.key)


def filter_without_claims(cycle: Cycle) -> Cycle:
    """Run the filters on all nodes for the cycle's pod, less its PersistentVolumeClaims."""
    pod = cycle.pod.pod
    volumes = [volume for volume in pod.spec.volumes or () if claim_name(pod, volume) is None]
    bare = replace(pod, spec=replace(pod.spec, volumes=tuple(volumes)))
    trial = Cycle(cycle.snapshot, cycle.profile, bare, nominated=cycle.nominated, percentage=100, now_us=cycle.now_us)
    trial.checks_gang, trial.settings = False, cycle.settings
    return trial.run_filters()
