"""Clusters to begin with, shipped with Podium. Where each comes from stands in its file's first lines."""

from dataclasses import dataclass
from pathlib import Path

from scheduler.manifests.sources import Source


@dataclass(frozen=True)
class Sample:
    """`file` is None for what is made by code."""

    slug: str
    title: str
    text: str
    facts: str
    file: str | None = None

    @property
    def source(self) -> Source | None:
        return Source(self.file, Path(__file__).with_name(self.file)) if self.file else None


SAMPLES = (
    Sample(
        "demo",
        "Demo cluster",
        "Six node pools in three zones. 18 pending pods show common scheduling problems: 17 in ActiveQ, 1 "
        "gated. One more uses another scheduler.",
        "60 nodes · 411 pods",
    ),
    Sample(
        "rollout",
        "UnitedDeployment rollout",
        "With controllers enabled, a UnitedDeployment creates, moves and updates pods across three zones.",
        "6 nodes · 8 replicas",
    ),
    Sample(
        "gke-5-nodes",
        "Five small nodes, one pod pending",
        "A real cluster, including the message its scheduler reported for the pending pod.",
        "5 nodes · 42 pods",
        "gke-5-nodes-real-pending.yaml",
    ),
    Sample(
        "gpu-90-nodes",
        "Ninety nodes of a GPU cluster",
        "Twelve pending pods, with scores recorded from kube-scheduler v1.34.1.",
        "90 nodes · 272 pods",
        "openb-slice-90-nodes.yaml.gz",
    ),
)
BY_SLUG = {sample.slug: sample for sample in SAMPLES}
