"""Each option of a read is followed or refused, and the pages of a list are of one version."""

from string import Template

import pytest

from scheduler.services.resources.clusters import cluster_reset
from tests.dashboard.kube.client import CONFIG_MAPS, DEPLOYMENTS, PODS, build_deployment, build_pod
from tests.dashboard.kube.read_cases import CASES, PARTIAL, PARTIAL_LIST, TABLE, build_config_map, describe_answer
from tests.dashboard.kube.watches import get_version, watch


@pytest.mark.slow
def test_each_option_is_followed_or_refused(kube):
    first, _ = (kube.create(CONFIG_MAPS, build_config_map(name)) for name in "ab")
    values = {"OLD": get_version(first), "TOKEN": kube.get(f"{CONFIG_MAPS}?limit=1")["metadata"]["continue"]}
    for case in CASES:
        response = kube.send("GET", CONFIG_MAPS + Template(case.path).substitute(values), accept=case.accept)
        assert describe_answer(response.status_code, response.json()) == case.answer, case


@pytest.mark.slow
@pytest.mark.parametrize("path", ["api/v1/pods", "api/v1/nodes", "api/v1/namespaces", DEPLOYMENTS])
def test_later_pages_and_an_exact_version_have_what_the_first_page_saw(kube, path):
    start = kube.cluster.seq
    for name in ("b", "d", "d-1"):
        kube.create(PODS, build_pod(name, "900"))
        kube.create("api/v1/namespaces", {"metadata": {"name": name}})
        kube.create(DEPLOYMENTS, build_deployment(name, 1))
    kube.run()
    whole, page = kube.get(path), kube.get(f"{path}?limit=1")
    changes = [
        lambda: kube.create(PODS, build_pod("c")),
        lambda: [kube.send("DELETE", address) for address in (f"{PODS}/d", f"{DEPLOYMENTS}/d", "api/v1/nodes/node-1")],
        kube.run,
        lambda: cluster_reset(kube.cluster.pk, start),
    ]
    for change in changes:
        change()
        assert kube.get(f"{path}?resourceVersionMatch=Exact&resourceVersion={get_version(whole)}") == whole
    items = page["items"]
    while token := page["metadata"].get("continue"):
        page = kube.get(f"{path}?limit=1&continue={token}")
        items += page["items"]
    assert (items, get_version(page)) == (whole["items"], get_version(whole))


def test_a_write_is_answered_as_asked_or_not_made(kube):
    codes = [kube.send("POST", CONFIG_MAPS, build_config_map("a"), accept=form).status_code for form in ("a/b", TABLE)]
    assert (codes, kube.get(CONFIG_MAPS)["items"]) == ([406, 406], [])
    assert (
        describe_answer(200, kube.create(CONFIG_MAPS, build_config_map("a"), accept=PARTIAL))
        == "PartialObjectMetadata a"
    )


@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize(("accept", "kind"), [(PARTIAL, "PartialObjectMetadata"), (TABLE, "Table")])
def test_a_watch_and_its_bookmarks_have_the_accepted_form(kube, prompt_watches, accept, kind):
    kube.create(CONFIG_MAPS, build_config_map("a"))
    (events,) = watch(kube, CONFIG_MAPS, "allowWatchBookmarks=true", accept=accept)
    assert [(event["type"], event["object"]["kind"]) for event in events] == [("ADDED", kind), ("BOOKMARK", kind)]


def test_a_deleted_collection_is_answered_as_asked(kube):
    kube.create(CONFIG_MAPS, build_config_map("a"))
    response = kube.send("DELETE", CONFIG_MAPS, accept=PARTIAL_LIST)
    assert describe_answer(response.status_code, response.json()) == "PartialObjectMetadataList a"
