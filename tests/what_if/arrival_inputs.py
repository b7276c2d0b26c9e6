"""Pod specs and the header of a trace, for questions about arriving pods."""

from tests.what_if.manifests import ZONE

NEAR_DB = [{"topologyKey": ZONE, "labelSelector": {"matchLabels": {"app": "db"}}}]
SPECS = [
    *[{}] * 6,
    {"priorityClassName": "high"},
    {"schedulerName": "other"},
    {"nodeName": "a1"},
    {"tolerations": [{"key": "brief", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 5}]},
    {"affinity": {"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": NEAR_DB}}},
    {"schedulingGates": [{"name": "example.com/wait"}]},
]
HEADER = "name,arrival,duration,cpu,memory,gpu,workload\n"
