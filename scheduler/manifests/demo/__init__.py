"""Generates the demo cluster deterministically. Each of its pending pods demonstrates one scheduling concept."""

from scheduler.manifests.demo.autoscaled import AUTOSCALED_NAME, autoscaled_manifests
from scheduler.manifests.demo.build import demo_manifests
from scheduler.manifests.demo.classic import CLASSIC_NAME, CLASSIC_VERSION, build_classic_manifests
from scheduler.manifests.demo.lessons import LESSON
from scheduler.manifests.demo.rollout import ROLLOUT_NAME, rollout_manifests

__all__ = [
    "AUTOSCALED_NAME",
    "CLASSIC_NAME",
    "CLASSIC_VERSION",
    "DEMO_NAME",
    "LESSON",
    "ROLLOUT_NAME",
    "autoscaled_manifests",
    "build_classic_manifests",
    "demo_manifests",
    "rollout_manifests",
]

DEMO_NAME = "demo"
