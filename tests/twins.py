"""Two clusters that differ only in their sensitive values, and releases that try to tell them apart."""

import json

from scheduler.engine.objects.field_sets import LAST_APPLIED
from tests.what_if.admission_objects import SPARES_ITSELF, policy, webhook, with_container
from tests.what_if.manifests import deployment, node, running
from tests.what_if.scaled_workloads import an_autoscaler

FIRST, SECOND = "madeup42", "another-value"
PERMISSION = "scheduler.view_sensitive_values"
IS_FIRST = "object.spec.containers.exists(c, has(c.env) && c.env[0].value.startsWith('m'))"
PROBE = policy(f"!{IS_FIRST}", "pods")


def add_values(manifest, secret):
    return with_container(manifest, env=[{"name": "PASSWORD", "value": secret}], args=[f"--token={secret}"])


def build_web(secret, **options):
    return add_values(deployment("web", 1, **options), secret)


def build_db(secret, **options):
    """It fills its node, so that any rollout fails."""
    return add_values(deployment("db", 1, 16, **options), secret)


def build_cluster(secret):
    web = build_web(secret)
    web["metadata"]["annotations"] = {LAST_APPLIED: json.dumps(web)}
    return [node("a"), node("b"), node("large", cpu=16), *running(web, "a"), *running(build_db(secret), "large")]


def build_dead_webhook():
    """It has no backend, and so refuses the pods of the first cluster."""
    conditions = [{"name": "first", "expression": IS_FIRST}]
    return [deployment("gate", 0), *webhook(matchConditions=conditions, objectSelector=SPARES_ITSELF)]


RELEASES = {
    "policy": [*PROBE, an_autoscaler(2)],
    "condition": [*policy("false", "pods", matchConditions=[{"name": "a", "expression": IS_FIRST}]), an_autoscaler(2)],
    "guess": [build_db(FIRST)],
}
