"""The `production` demo: a generated dump of a healthy EKS cluster, with Karpenter, HPAs, Rollouts and operators."""

from pathlib import Path

PRODUCTION_NAME = "production"
PRODUCTION_DUMP = Path(__file__).with_name("production-cluster.json.gz")
