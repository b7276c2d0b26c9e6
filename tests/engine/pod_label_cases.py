"""Workloads of one pod, and the name and labels that Kubernetes 1.34.3 gives it. `*` is a hash, UID or suffix."""

from fnmatch import fnmatchcase

from tests.what_if.manifests import workload

INDEX, REVISION = "batch.kubernetes.io/job-completion-index", "controller-revision-hash"
INDEXED = {"completionMode": "Indexed", "completions": 1}
LONG = "x" * 60


def list_job_labels(name):
    labels = {"job-name": name, "controller-uid": "*"}
    return labels | {f"batch.kubernetes.io/{key}": value for key, value in labels.items()}


def build(kind, name, **fields):
    manifest = workload(kind, name, cpu="1m")
    return manifest | {"spec": manifest["spec"] | fields}


MANUAL = build("Job", "manual", manualSelector=True, selector={"matchLabels": {"app": "manual"}}, **INDEXED)
ORDINAL = {"statefulset.kubernetes.io/pod-name": "db-10", "apps.kubernetes.io/pod-index": "10"}
DAEMON = {REVISION: "*", "pod-template-generation": "1"}
CASES = [
    (build("Job", "plain"), "plain-?????", list_job_labels("plain")),
    (build("Job", "indexed", **INDEXED), "indexed-0-?????", list_job_labels("indexed") | {INDEX: "0"}),
    (build("Job", "once", completionMode="Indexed"), "once-0-?????", list_job_labels("once") | {INDEX: "0"}),
    (build("Job", LONG, **INDEXED), f"{LONG[:55]}-0-?????", list_job_labels(LONG) | {INDEX: "0"}),
    (MANUAL, "manual-0-?????", {INDEX: "0"}),
    (build("Deployment", "web"), "web-*-?????", {"pod-template-hash": "*"}),
    (build("StatefulSet", "db", ordinals={"start": 10}), "db-10", ORDINAL | {REVISION: "db-*"}),
    (build("DaemonSet", "agent"), "agent-?????", DAEMON),
    (build("DaemonSet", f"{LONG}d"), f"{LONG[:58]}?????", DAEMON),
]


def check_pod(case, name, labels):
    _, name_pattern, patterns = case
    assert fnmatchcase(name, name_pattern)
    assert labels.keys() == {"app", *patterns}
    assert all(fnmatchcase(labels[key], pattern) for key, pattern in patterns.items()), labels
