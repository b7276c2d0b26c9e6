"""The annotations that say when and how a pod ends, because no container runs.

A pod with only a duration is deleted when that is over, which keeps a long trace small. One with an exit code as well
stays, as Succeeded or Failed. A Job or CronJob can have both, for those of its pods whose template lacks them.
"""

from collections.abc import Mapping

from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.objects.pods import DEADLINE_EXCEEDED, Pod
from scheduler.engine.objects.workloads import Workload
from scheduler.engine.values.integers import parse_whole_number

DURATION_ANNOTATION, EXIT_CODE_ANNOTATION = "podium.dev/duration", "podium.dev/exit-code"


def select_ending(annotations: Mapping[str, str]) -> dict[str, str]:
    return {name: annotations[name] for name in (DURATION_ANNOTATION, EXIT_CODE_ANNOTATION) if name in annotations}


def read_exit_code(annotations: Mapping[str, str]) -> int | None:
    """Return None if there is none, or it is not a number from 0 to 255."""
    code = parse_whole_number(annotations.get(EXIT_CODE_ANNOTATION, ""))
    return code if code is not None and code <= 255 else None


def read_job_ending(job: Workload) -> dict[str, str]:
    """Return the annotations with which the Job's pods end, or {} if they have no exit code."""
    metadata = read_field(job.pod_template.get("metadata"), Manifest, {})
    stated = read_field(metadata.get("annotations"), dict[str, str], {})
    ending = select_ending(job.annotations) | select_ending(stated)
    return {} if read_exit_code(ending) is None else ending


def find_exit_node(pod: Pod) -> str | None:
    """Return the node of a pod that has finished in a simulation, or None for any other pod."""
    return pod.node_name if pod.is_finished and has_simulated_exit(pod) else None


def has_simulated_exit(pod: Pod) -> bool:
    """Return whether a finished pod has ended by its annotations or at its deadline."""
    return EXIT_CODE_ANNOTATION in pod.annotations or (
        pod.status is not None and pod.status.reason == DEADLINE_EXCEEDED
    )
