"""Resolve unquoted YAML scalars.

kubectl reads YAML 1.1, where `yes` is a boolean and `1_000` and `1e3` are numbers. Podium does the same in fields that
take a boolean or a number. Elsewhere, where the API server would reject the object, these words remain strings.
"""

import math
import re
from typing import Any

from scheduler.engine.patterns import compile_lazily

_WORDS: dict[str, Any] = {
    "": None, "~": None, "null": None, "Null": None, "NULL": None,
    "true": True, "True": True, "TRUE": True, "false": False, "False": False, "FALSE": False,
}  # fmt: skip
_INTEGER = compile_lazily(r"[-+]?(?:0|[1-9][0-9]*)", re.ASCII)
_BASED = compile_lazily(r"0x[0-9a-fA-F]+|0o[0-7]+|0[0-7]+", re.ASCII)
_FLOAT = compile_lazily(r"[-+]?(?:[0-9]+\.[0-9]*|\.[0-9]+)(?:[eE][-+]?[0-9]+)?", re.ASCII)
_FIRST = frozenset("0123456789+-.~nNtTfF")
_LONGEST = 40
_LEGACY_BOOLEANS = {
    spelling: word in ("y", "yes", "on")
    for word in ("y", "yes", "on", "n", "no", "off")
    for spelling in (word, word.title(), word.upper())
}
_LEGACY_INTEGER = compile_lazily(r"[-+]?(?:0[xX][0-9a-fA-F]+|0[oO][0-7]+|0[bB][01]+|(?P<octal>0[0-7]*)|[1-9][0-9]*)")
_LEGACY_FLOAT = compile_lazily(r"[-+]?(?:\.[0-9]+|[0-9]+(?:\.[0-9]*)?)(?:[eE][-+]?[0-9]+)?")
LABEL_MAPS = frozenset({"labels", "annotations", "nodeSelector", "matchLabels", "selector"})
_STRING_MAPS = LABEL_MAPS | {"data", "parameters", "volumeAttributes", "options"}
_QUANTITY_MAPS = frozenset(
    {
        "requests",
        "limits",
        "capacity",
        "allocatable",
        "overhead",
        "podFixed",
        "hard",
        "used",
        "default",
        "defaultRequest",
        "min",
        "max",
    }
)
_BOOLEAN_FIELDS = frozenset(
    """
    adminAccess allNodes allocateLoadBalancerNodePorts allowMultipleAllocations allowPrivilegeEscalation
    allowVolumeExpansion attachRequired attached automountServiceAccountToken bindsToNode blockOwnerDeletion
    chapAuthDiscovery chapAuthSession controller enableContentionProfiling enableProfiling enableServiceLinks
    globalDefault hostIPC hostNetwork hostPID hostProcess hostUsers ignorable ignorePreferredTermsOfExistingPods
    ignoredByScheduler leaderElect manualSelector optional paused perDeviceNodeSelection podInfoOnMount privileged
    publishNotReadyAddresses readOnly readOnlyRootFilesystem ready recursiveReadOnlyMounts requiresRepublish
    reserveUnschedulablePods runAsNonRoot seLinuxMount setHostnameAsFQDN shareProcessNamespace sslEnabled started stdin
    stdinOnce storageCapacity suspend tty unschedulable userNamespaces
    """.split()  # noqa: SIM905
)
_INTEGER_FIELDS = frozenset(
    """
    Port active activeDeadlineSeconds availableReplicas backoffLimit backoffLimitPerIndex collisionCount completions
    containerPort count currentHealthy currentNumberScheduled currentReplicas defaultMode deletionGracePeriodSeconds
    desiredHealthy desiredNumberScheduled disruptionsAllowed errorCode exitCode expectedPods expirationSeconds failed
    failedJobsHistoryLimit failureThreshold fsGroup fullyLabeledReplicas generation gid healthCheckNodePort hostPort
    initialDelaySeconds lun maxExpirationSeconds maxFailedIndexes maxReplicas maxSkew maxSurge maxUnavailable
    minAvailable minDomains minReadySeconds minReplicas nodeAllocatableUpdatePeriodSeconds nodePort numberAvailable
    numberMisscheduled numberReady numberUnavailable observedGeneration parallelism partition percentageOfNodesToScore
    periodSeconds port priority progressDeadlineSeconds ready readyReplicas replicas resourceSliceCount restartCount
    revisionHistoryLimit runAsGroup runAsUser seconds signal sizeBytes start startingDeadlineSeconds succeeded
    succeededCount successThreshold successfulJobsHistoryLimit terminating terminatingReplicas
    terminationGracePeriodSeconds timeoutSeconds tolerationSeconds ttlSecondsAfterFinished unavailableReplicas
    updatedNumberScheduled updatedReplicas weight
    """.split()  # noqa: SIM905
)


def resolve(text: str) -> Any:
    """Return the Python value of an unquoted YAML scalar. Numbers that JSON cannot represent remain strings."""
    if text and (text[0] not in _FIRST or len(text) > _LONGEST):
        return text
    if text in _WORDS:
        return _WORDS[text]
    if _INTEGER.fullmatch(text):
        return _bounded(int(text), text)
    if _FLOAT.fullmatch(text):
        return _resolve_float(text)
    if _BASED.fullmatch(text):
        return _bounded(int(text, 16 if text[1] == "x" else 8), text)
    return text


def resolve_legacy(text: str) -> Any:
    """Return kubectl's reading of a scalar that `resolve` leaves as a string."""
    if text[:1] not in "0123456789+-." or len(text) > _LONGEST:
        return _LEGACY_BOOLEANS.get(text, text)
    digits = text.replace("_", "")
    if match := _LEGACY_INTEGER.fullmatch(digits):
        return _bounded(int(digits, 8 if match["octal"] else 0), text)
    return _resolve_float(digits) if _LEGACY_FLOAT.fullmatch(digits) else text


def resolve_standard(text: str) -> Any:
    """Return the value outside a manifest of a scalar that `resolve` leaves as a string. `n` and `1e3` are strings."""
    value = resolve_legacy(text)
    return value if len(text) > 1 and (isinstance(value, bool) or "e" not in text.lower()) else text


def field_accepts(parent: str, key: str, value: Any) -> bool:
    """Return whether the field `key` takes this boolean or number. `parent` is empty at the top level of an object."""
    if parent in _STRING_MAPS:
        return False
    if isinstance(value, bool):
        return key in _BOOLEAN_FIELDS
    return key in _INTEGER_FIELDS or parent in _QUANTITY_MAPS or (key == "value" and not parent)


def _resolve_float(text: str) -> int | float | str:
    """Parse a float, returning an int for a whole number as kubectl's conversion to JSON does, or the text if
    infinite.
    """
    number = float(text)
    if not math.isfinite(number):
        return text
    return int(number) if number.is_integer() and abs(number) < 2**53 else number


def _bounded(number: int, text: str) -> int | str:
    return number if -(2**63) <= number < 2**64 else text
