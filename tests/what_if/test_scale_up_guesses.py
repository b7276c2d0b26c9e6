"""`scale-up` tries each guess about a release, as `apply` does."""

import pytest

from tests.what_if.asking import ask
from tests.what_if.installed_objects import install
from tests.what_if.manifests import deployment, node, priority_class, quota, running


def release(manifest):
    """Return the manifest as Helm renders it."""
    labels = {"app.kubernetes.io/managed-by": "Helm", "app.kubernetes.io/instance": "shop"}
    return manifest | {"metadata": manifest["metadata"] | {"labels": labels}}


def ask_with(dropped, manifest, **options):
    objects = [node("a"), *running(install(release(deployment("web", 1))), "a"), *dropped]
    return ask(objects, "scale-up", [release(manifest)], like=["a"], **options)


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("dropped", "manifest", "kept"),
    [
        (quota({"pods": "2"}), deployment("web", 6), "fails"),
        (priority_class("high", 9), deployment("web", 6, priorityClassName="high"), "ok"),
    ],
)
def test_a_verdict_that_depends_on_what_helm_deletes_is_unknown(dropped, manifest, kept):
    objects = [install(release(dropped)), priority_class("other", 1)]
    assert ask_with(objects, manifest, scope="partial").verdict == kept
    result = ask_with(objects, manifest)
    assert (result.verdict, result.candidates[0].verdict) == ("unknown", "unknown")


def test_the_nodes_suffice_under_every_guess():
    result = ask_with(running(install(release(deployment("old", 1, "3"))), "a"), deployment("web", 4))
    assert (result.verdict, result.nodes_added) == ("ok", 1)
