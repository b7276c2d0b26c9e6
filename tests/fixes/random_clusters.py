"""Seeded clusters in which the pod or workload `x` needs a fix."""

from tests.engine.scenario import with_metadata
from tests.fixes.fix_cases import APART, CASES, HOST, IN_TWO_ZONES, PORT, TAINT, ZONE, node, pod, spread, workload

RULES = [
    {},
    {"affinity": APART},
    {"ports": PORT},
    {"nodeSelector": {"pool": "batch"}},
    spread(),
    {"affinity": IN_TWO_ZONES, **spread(nodeAffinityPolicy="Ignore")},
]
SEEDS = ("label of another workload", "unused volume", "no device class", "spread over a zone that it cannot use")


def generate_cluster(rng, seed):
    """Return random nodes and neighbours, around a case for the first seeds and around a random workload otherwise."""
    nodes = []
    for name in "def"[: rng.randint(1, 3)]:
        spec = rng.choice([{}, {}, {"taints": TAINT}, {"unschedulable": True}])
        labels = {HOST: name, ZONE: rng.choice("abc"), "pool": rng.choice(["general", "batch"])}
        nodes.append(with_metadata(node(name, rng.choice("24"), **spec), labels=labels))
    rivals = [pod(f"rival-{number}", rng.choice("349")) for number in range(rng.randint(0, 3))]
    if seed < len(SEEDS):
        return [*CASES[SEEDS[seed]][0], *(found | {"spec": {"taints": TAINT}} for found in nodes), *rivals]
    kind, cpu = rng.choice(["Deployment", "StatefulSet"]), rng.choice("123")
    own = workload(kind, cpu=cpu, replicas=rng.randint(3, 4), **rng.choice(RULES))
    return [*nodes, workload(name="w", replicas=rng.randint(1, 3)), own, *rivals]
