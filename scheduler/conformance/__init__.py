"""Run conformance vectors (recorded upstream test cases) through the engine and report in the recorded format."""

from scheduler.conformance.adaptive import run_adaptive_vector
from scheduler.conformance.cycles import nominated_pods, run_cycle_vector
from scheduler.conformance.queue import run_queue_vector
from scheduler.conformance.sequence import run_retry_vector, run_sequence_vector
from scheduler.conformance.united_deployment import comparable, run_united_deployment_vector

__all__ = [
    "comparable",
    "nominated_pods",
    "run_adaptive_vector",
    "run_cycle_vector",
    "run_queue_vector",
    "run_retry_vector",
    "run_sequence_vector",
    "run_united_deployment_vector",
]
