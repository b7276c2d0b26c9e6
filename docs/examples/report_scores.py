"""Writes the scores in kube-scheduler's log to the pods that it binds, and prints the rest of the log.

kube-scheduler ... --vmodule=schedule_one=10 2>&1 | python report_scores.py KUBECONFIG
"""

import json
import re
import sys
from collections import defaultdict
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor

from kubernetes import client, config

PREFIX = "kube-scheduler-simulator.sigs.k8s.io/"
LINE = re.compile(r'schedule_one\.go:\d+\] "([^"]*)"(.*)')
FIELD = re.compile(r'(\w+)="?((?<=")[^"]*|\S+)')


def read_bindings(log: Iterable[str]) -> Iterator[tuple[str, str, dict[str, dict[str, str]]]]:
    """Yield each bound pod, with its node and its scores by node and plugin."""
    scores: dict[str, dict[str, dict[str, str]]] = defaultdict(lambda: defaultdict(dict))
    extended = set()  # the pods that an extender has scored
    for line in log:
        message, rest = match.groups() if (match := LINE.search(line)) else ("", "")
        fields = dict(FIELD.findall(rest))
        pod, node = fields.get("pod", ""), fields.get("node", "")
        if message == "Plugin scored node for pod":
            scores[pod][node][fields["plugin"]] = fields["score"]
        elif message == "Extender scored node for pod":
            extended.add(pod)
        elif message == "Calculated node's final score for pod":
            if pod in extended:  # the log has an extender's score without its weight, so take it from the total
                scores[pod][node]["Extenders"] = str(int(fields["score"]) - sum(map(int, scores[pod][node].values())))
        else:
            print(line, end="", flush=True)
        if message == "Successfully bound pod to node" and pod in scores:
            yield pod, node, scores[pod]
        if message in ("Attempting to schedule pod", "Successfully bound pod to node"):
            scores.pop(pod, None)
            extended.discard(pod)


def annotate_pod(api: client.CoreV1Api, pod: str, node: str, scores: dict[str, dict[str, str]]) -> None:
    """The log has no UID. With `nodeName`, a namesake that is not on this node refuses the patch."""
    namespace, name = pod.split("/")
    metadata = {"annotations": {PREFIX + "finalscore-result": json.dumps(scores, separators=(",", ":"))}}
    try:
        api.patch_namespaced_pod(name, namespace, {"metadata": metadata, "spec": {"nodeName": node}})
    except Exception as error:  # the thread would hide it
        print(f"No scores for {pod}: {error}", file=sys.stderr)


if __name__ == "__main__":
    config.load_kube_config(sys.argv[1])
    api = client.CoreV1Api()
    with ThreadPoolExecutor(1) as writer:  # kube-scheduler waits while its log is not read
        for binding in read_bindings(sys.stdin):
            writer.submit(annotate_pod, api, *binding)
