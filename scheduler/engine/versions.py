"""How kube-scheduler's default behavior differs between Kubernetes versions. No other code compares version numbers."""

import re
from collections.abc import Iterable
from functools import lru_cache
from typing import Any

import msgspec

from scheduler.engine.errors import Invalid

DEFAULT_VERSION = "1.34.1"
RECORDED_PATCHES = {16: 6, 17: 5, 31: 4, 32: 3, 33: 4, 34: 3, 35: 6, 36: 3, 37: 3}
"""The supported minor versions, each with the patch release that Podium follows. See docs/evidence/accuracy.md."""
_VERSION = re.compile(r"v?1\.([0-9]{1,3})(?:\.([0-9]{1,4}))?(?:[-+][\w.+-]*)?")


class Behavior(msgspec.Struct, frozen=True):
    """Flags for the kube-scheduler behavior that differs between Kubernetes versions.

    The defaults are those of 1.31.
    """

    version: str = ""
    # Feature gates of the queue
    queueing_hints: bool = False
    pop_from_backoff: bool = False
    async_preemption: bool = False
    # Messages
    names_untolerated_taint: bool = True
    counts_excluded_nodes: bool = False
    legacy_volume_affinity_message: bool = True
    legacy_read_write_once_pod_message: bool = True
    reports_preemption_result: bool = False
    reports_no_deallocation: bool = True
    # Filters
    oversized_request_is_unresolvable: bool = False
    sidecar_host_ports: bool = False
    portworx_always_migrated: bool = False
    node_declared_features: bool = False
    requires_csi_driver: bool = False
    # Scores
    scores_running_sidecars: bool = False
    balance_skips_best_effort: bool = False
    balance_scores_change: bool = False
    image_volumes: bool = False
    image_volumes_raise_bound: bool = False
    scores_storage: bool = False
    equal_tie_chances: bool = True
    # Dynamic resource allocation
    dynamic_resources: bool = False
    dynamic_resources_weight: int = 0
    requires_complete_device_pools: bool = False
    all_devices_loses_subrequest: bool = True
    extended_resources_from_devices: bool = False
    sorts_device_pools: bool = False
    explains_selector_errors: bool = False
    compacts_device_config: bool = False
    # Device features that are on by default from 1.36. Before, an object that uses one shows that it is on.
    allocations_keep_tolerations: bool = False
    taint_rule_needs_selector: bool = False  # #141648
    counters_per_slice: bool = True
    counter_slices_reach_all_nodes: bool = False
    leaks_counters: bool = True  # #140431
    crashes_on_all_partitions: bool = False  # #138885
    charges_counters_per_share: bool = True  # #134103
    shares_hold_counters: bool = False  # #139040
    recharges_empty_shares: bool = True  # #140437
    checks_capacity_by_position: bool = True  # #133706
    revisits_devices: bool = True
    all_devices_skips_full_ones: bool = True  # #140769
    may_round_capacity_to_fractions: bool = False
    distinct_compares_devices: bool = True  # #135022
    distinct_keeps_one_per_request: bool = True  # #140600
    # Queue and configuration
    activates_preemptor_without_victims: bool = True
    extended_affinity_hints: bool = False
    any_anti_affinity_term_wakes: bool = False
    gated_pods_hold_nominations: bool = False
    placement_extension_points: bool = False
    # API server
    relaxed_service_names: bool = False
    defaults_pod_resources_last: bool = False
    has_toleration_comparisons: bool = False
    # kube-controller-manager
    node_monitor_grace_seconds: int = 40
    stateful_set_max_unavailable: bool = False
    # cluster-autoscaler, whose minor versions follow those of Kubernetes
    evicts_old_system_pods: bool = False
    awaits_completion: bool = False
    expands_by_least_waste: bool = False
    measures_nodes_by_devices: bool = False
    # 1.16 and 1.17, which have their own plugins (`plugins.classic`) and queue rules
    is_classic: bool = False
    max_node_score: int = 100
    has_priority_functions: bool = False
    reports_every_reason: bool = True
    reads_topology_labels: bool = True
    backoff_memory: int = 0
    """After how many times the maximum backoff a pod's failures are forgotten; 0 means never."""
    # The API server and controllers again. New fields go last, because callers may pass them by position.
    replaces_unready_stateful_pods: bool = False
    has_mutating_policies: bool = False
    ended_nominations_wake: bool = False  # #129058
    accepts_env_files: bool = False
    accepts_image_volumes: bool = False
    accepts_certificate_volumes: bool = False
    may_recreate_stateful_sets: bool = False
    counts_resizes_by_pod: bool = False
    keeps_pod_level_resources: bool = False
    copies_topology_labels: bool = False
    refuses_infeasible_resizes: bool = False
    resizes_init_containers: bool = False
    resizes_pods: bool = False

    @property
    def minor_version(self) -> str:
        """The version without its patch release, such as `1.16`."""
        return self.version.rpartition(".")[0]


_CLASSIC: dict[int, dict[str, Any]] = {
    16: {
        "is_classic": True,
        "max_node_score": 10,
        "has_priority_functions": True,
        "reads_topology_labels": False,
        "backoff_memory": 1,
    },
    17: {"is_classic": True, "reports_every_reason": False, "backoff_memory": 2},
}
"""How these minor versions differ from 1.31. No later version inherits it."""
_CHANGES: dict[tuple[int, int], dict[str, Any]] = {
    (32, 0): {
        "queueing_hints": True,
        "counts_excluded_nodes": True,
        "scores_running_sidecars": True,
        "node_monitor_grace_seconds": 50,
    },
    (33, 0): {
        "pop_from_backoff": True,
        "resizes_pods": True,
        "async_preemption": True,
        "ended_nominations_wake": True,
        "legacy_volume_affinity_message": False,
        "balance_skips_best_effort": True,
        "evicts_old_system_pods": True,
        "expands_by_least_waste": True,
    },
    (34, 0): {
        "legacy_read_write_once_pod_message": False,
        "oversized_request_is_unresolvable": True,
        "sidecar_host_ports": True,
        "dynamic_resources": True,
        "keeps_pod_level_resources": True,
    },
    (34, 2): {"names_untolerated_taint": False, "activates_preemptor_without_victims": False},
    (35, 0): {
        "equal_tie_chances": False,
        "measures_nodes_by_devices": True,
        "dynamic_resources_weight": 2,
        "has_toleration_comparisons": True,
        "accepts_env_files": True,
        "accepts_image_volumes": True,
        "copies_topology_labels": True,
        "requires_complete_device_pools": True,
        "allocations_keep_tolerations": True,
        "counters_per_slice": False,
        "counter_slices_reach_all_nodes": True,
        "crashes_on_all_partitions": True,
        "charges_counters_per_share": False,
        "checks_capacity_by_position": False,
        "distinct_compares_devices": False,
        "stateful_set_max_unavailable": True,
    },
    (35, 4): {"stateful_set_max_unavailable": False},
    (35, 6): {"crashes_on_all_partitions": False},
    (36, 0): {
        "sorts_device_pools": True,
        "has_mutating_policies": True,
        "revisits_devices": False,
        "crashes_on_all_partitions": True,
        "portworx_always_migrated": True,
        "node_declared_features": True,
        "balance_scores_change": True,
        "image_volumes": True,
        "all_devices_loses_subrequest": False,
        "extended_resources_from_devices": True,
        "extended_affinity_hints": True,
        "placement_extension_points": True,
        "relaxed_service_names": True,
        "awaits_completion": True,
        "refuses_infeasible_resizes": True,
        "resizes_init_containers": True,
    },
    (36, 2): {"crashes_on_all_partitions": False, "shares_hold_counters": True},
    (36, 3): {"leaks_counters": False},
    (37, 0): {
        "explains_selector_errors": True,
        "compacts_device_config": True,
        "counter_slices_reach_all_nodes": False,
        "recharges_empty_shares": False,
        "all_devices_skips_full_ones": False,
        "may_round_capacity_to_fractions": True,
        "distinct_keeps_one_per_request": False,
        "reports_preemption_result": True,
        "reports_no_deallocation": False,
        "requires_csi_driver": True,
        "image_volumes_raise_bound": True,
        "scores_storage": True,
        "any_anti_affinity_term_wakes": True,
        "gated_pods_hold_nominations": True,
        "defaults_pod_resources_last": True,
        "stateful_set_max_unavailable": True,
        "replaces_unready_stateful_pods": True,
        "accepts_certificate_volumes": True,
        "may_recreate_stateful_sets": True,
        "counts_resizes_by_pod": True,
    },
    (37, 1): {"taint_rule_needs_selector": True},
}
"""The changes to `Behavior`, by the (minor, patch) release that introduced them."""
LIMITED_APIS = {
    **dict.fromkeys(("apps/v1beta1", "apps/v1beta2"), range(16)),
    **dict.fromkeys(("extensions/v1beta1", "networking.k8s.io/v1beta1", "scheduling.k8s.io/v1beta1"), range(22)),
    **dict.fromkeys(("admissionregistration.k8s.io/v1beta1", "apiextensions.k8s.io/v1beta1"), range(22)),
    **dict.fromkeys(("apiregistration.k8s.io/v1beta1", "rbac.authorization.k8s.io/v1beta1"), range(22)),
    **dict.fromkeys(("coordination.k8s.io/v1beta1", "storage.k8s.io/v1beta1"), range(22)),
    **dict.fromkeys(("autoscaling/v2beta1", "batch/v1beta1", "policy/v1beta1"), range(25)),
    **dict.fromkeys(("discovery.k8s.io/v1beta1", "node.k8s.io/v1beta1"), range(25)),
    **dict.fromkeys(("autoscaling/v2beta2", "flowcontrol.apiserver.k8s.io/v1beta1"), range(26)),
    "flowcontrol.apiserver.k8s.io/v1beta2": range(29),
    "flowcontrol.apiserver.k8s.io/v1beta3": range(32),
    "storage.k8s.io/v1 CSINode": range(17, 1000),
    "storage.k8s.io/v1 CSIDriver": range(18, 1000),
    **dict.fromkeys(("networking.k8s.io/v1 Ingress", "networking.k8s.io/v1 IngressClass"), range(19, 1000)),
    "node.k8s.io/v1": range(20, 1000),
    **dict.fromkeys(("policy/v1", "batch/v1 CronJob", "discovery.k8s.io/v1"), range(21, 1000)),
    "autoscaling/v2": range(23, 1000),
    "storage.k8s.io/v1 CSIStorageCapacity": range(24, 1000),
    "flowcontrol.apiserver.k8s.io/v1": range(29, 1000),
    "resource.k8s.io/v1": range(34, 1000),
    "resource.k8s.io/v1 DeviceTaintRule": range(37, 1000),
}
"""The minor versions that serve Kubernetes' long-standing kinds, or the named one, in these API versions."""
_OLDEST_SERVED = 31
_NEWER_DIFFERENCES = "Its changes to scheduling, and the features that it turns on by default, are not simulated."
_OLDEST_UNPINNED, _NEWEST_UNPINNED = (31, 4), (36, 3)
"""The oldest and newest version of the releases that did not store which version they simulated."""


def parse_version(text: str) -> tuple[int, int]:
    """Return (minor, patch) of `1.36`, `1.36.3` or `v1.33.4-eks-abc`. Raises Invalid."""
    if (match := _VERSION.fullmatch(text.strip())) is None:
        raise Invalid(f"{text[:40]!r} is not a Kubernetes version such as 1.36 or 1.36.3")
    return int(match[1]), int(match[2]) if match[2] else RECORDED_PATCHES.get(int(match[1]), 0)


def is_api_served(api_version: str, version: str) -> bool:
    """Return False if `LIMITED_APIS` rules out the API version for this Kubernetes version."""
    return api_version not in LIMITED_APIS or parse_version(version)[0] in LIMITED_APIS[api_version]


def get_served_version(version: str) -> str:
    """Return the version that Podium's Kubernetes API reports. It has none of the API versions of older releases."""
    return normalize_version(version if parse_version(version)[0] >= _OLDEST_SERVED else f"1.{_OLDEST_SERVED}")


def normalize_version(text: str) -> str:
    return "1.{}.{}".format(*parse_version(text))


def find_newest_version(texts: Iterable[object]) -> str:
    """Return the newest of the valid version strings, or "".

    For kubelet versions, the control plane is at least that new.
    """
    readable = {text for text in texts if isinstance(text, str) and _VERSION.fullmatch(text)}
    return normalize_version(max(readable, key=parse_version)) if readable else ""


@lru_cache(maxsize=64)
def get_behavior(version: str) -> Behavior:
    """Return the behavior of a version, or of the next supported one, or else of the newest. Raises Invalid."""
    minor, patch = parse_version(version)
    if minor not in RECORDED_PATCHES:
        minor = min((known for known in RECORDED_PATCHES if known > minor), default=max(RECORDED_PATCHES))
        patch = RECORDED_PATCHES[minor]
    changes = {
        name: value for since, fields in _CHANGES.items() if since <= (minor, patch) for name, value in fields.items()
    }
    return Behavior(f"1.{minor}.{patch}", **changes, **_CLASSIC.get(minor, {}))


@lru_cache(maxsize=64)
def get_unpinned_behavior(version: str) -> Behavior:
    """Return the behavior of a version in settings that do not say what it is simulated as. Raises Invalid."""
    minor, patch = parse_version(version)
    if not _OLDEST_UNPINNED[0] <= minor <= _NEWEST_UNPINNED[0]:
        minor, patch = _OLDEST_UNPINNED if minor < _OLDEST_UNPINNED[0] else _NEWEST_UNPINNED
    return get_behavior(f"1.{minor}.{patch}")


def describe_unsupported(version: str) -> str:
    """Return a warning if this Kubernetes version is unsupported and is simulated as another one, else ""."""
    minor, _ = parse_version(version)
    if minor in RECORDED_PATCHES:
        return ""
    detail = _NEWER_DIFFERENCES if minor > max(RECORDED_PATCHES) else "Results can differ."
    return f"Kubernetes {version} is not supported and is simulated as {get_behavior(version).version}. {detail}"


CLASSIC_VERSIONS = tuple(f"1.{minor}" for minor in _CLASSIC)
DEFAULT_BEHAVIOR = get_behavior(DEFAULT_VERSION)
NEWEST_BEHAVIOR = get_behavior(f"1.{max(RECORDED_PATCHES)}")
"""The newest version's behavior.

It accepts every valid configuration, so it can check one whose version is unknown.
"""
