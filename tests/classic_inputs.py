"""Configurations and objects for the tests of Kubernetes 1.16 and 1.17."""

from tests.scheduler.builders import a_node, a_pod

SPREAD = [{"maxSkew": 1, "topologyKey": "absent", "whenUnsatisfiable": "DoNotSchedule", "labelSelector": {}}]
PACKING = {"name": "NodeResourcesFit", "args": {"scoringStrategy": {"type": "MostAllocated"}}}
POLICY = {"kind": "Policy", "apiVersion": "v1", "priorities": [{"name": "MostRequestedPriority", "weight": 2}]}
UNEVEN = [a_node("empty"), a_node("used"), a_pod("running", cpu="2", nodeName="used"), a_pod("p")]
