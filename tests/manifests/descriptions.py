"""What `kubectl describe` printed for a real cluster, and the dump of that cluster."""

import gzip
from pathlib import Path

DATA = Path(__file__).parent.parent / "data/real-1.36"
NODES, PODS, DUMP = (
    gzip.decompress((DATA / f"{name}.gz").read_bytes()).decode()
    for name in ("describe-nodes.txt", "describe-pending.txt", "all.json")
)
NODE, POD = NODES.split("\n\n\n")[0], PODS.split("\n----")[0]
