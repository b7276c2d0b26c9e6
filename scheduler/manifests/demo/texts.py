"""What each demo says about itself."""

from typing import NamedTuple

from scheduler.manifests.demo import AUTOSCALED_NAME, CLASSIC_NAME, DEMO_NAME, ROLLOUT_NAME
from scheduler.manifests.demo.lab import LAB_NAME
from scheduler.manifests.demo.production import OUTAGE_NAME
from scheduler.manifests.demo.tour import TOUR_NAME


class _DemoText(NamedTuple):
    summary: str  # for the cluster menu
    description: str  # stored with the cluster


DEMO_TEXTS = {
    DEMO_NAME: _DemoText("Why pods are Pending", ""),
    ROLLOUT_NAME: _DemoText(
        "A UnitedDeployment in three zones", "Run this cluster to see a UnitedDeployment create pods in three zones."
    ),
    AUTOSCALED_NAME: _DemoText(
        "Karpenter adds nodes",
        "Run this cluster to see Karpenter add nodes. Its instance types and prices are made up.",
    ),
    CLASSIC_NAME: _DemoText(
        "The scheduler of Kubernetes 1.16",
        "Step this cluster on the board to see the scheduler of Kubernetes 1.16 break a tie.",
    ),
    TOUR_NAME: _DemoText(
        "Scores, a tie, a preemption",
        "Step through scoring, a tie, a growing backoff, a preemption and a UnitedDeployment.",
    ),
    LAB_NAME: _DemoText("Empty nodes for kubectl", "Four empty nodes to try kubectl on."),
    OUTAGE_NAME: _DemoText(
        "A made-up cluster of 30 nodes",
        "A made-up EKS cluster at rest. Select a workload, node or zone to try a change.",
    ),
}


def summarize_demo(name: str, description: str) -> str:
    """Return a demo's summary, or "" if it is stored under a name that is not its own."""
    text = DEMO_TEXTS.get(name)
    return text.summary if text and text.description == description else ""
