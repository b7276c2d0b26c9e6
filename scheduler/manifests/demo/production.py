"""The `outage` demo: a generated dump of a healthy EKS cluster, with Karpenter, HPAs, Rollouts and operators."""

from pathlib import Path

OUTAGE_NAME = "outage"  # users give the name `production` to their own clusters
PRODUCTION_DUMP = Path(__file__).with_name("production-cluster.json.gz")
