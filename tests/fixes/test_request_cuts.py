"""How a smaller request is chosen, and shared among a pod's containers."""

import pytest

from scheduler.engine.framework.fixes.manifests import apply_puts
from scheduler.engine.framework.fixes.requests import lowered
from scheduler.engine.objects import decode
from tests.engine.builders import a_node, a_pod
from tests.fixes.searching import find_fixes


@pytest.mark.parametrize(
    ("before", "total", "after"),
    [([900, 100], 300, [200, 100]), ([500, 500], 900, [400, 500]), ([800, 400, 400], 400, [200, 100, 100])],
)
def test_no_container_is_starved_to_spare_another(before, total, after):
    def build_pod(sizes):
        containers = [{"name": "c", "resources": {"requests": {"memory": f"{size}Mi"}}} for size in sizes]
        return {"metadata": {"name": "p"}, "spec": {"containers": containers}}

    puts, _ = lowered(decode("Pod", build_pod(before)), {"memory": total * 2**20})
    assert apply_puts(build_pod(before), puts) == build_pod(after)


def test_a_request_is_cut_no_further_than_all_pending_pods_need():
    nodes = [a_node(f"n{at}", cpu=cpu) for at, cpu in enumerate(("7", "5", "4"))]
    titles = [tried.fix.title for tried in find_fixes([*nodes, *(a_pod(f"p{at}", cpu="8") for at in range(3))])]
    assert [title for title in titles if title.startswith("Reduce")] == ["Reduce CPU request to **4**"]


def test_a_cut_of_a_sum_is_not_taken_for_the_request_of_one_container():
    sidecar = {"name": "proxy", "image": "a", "restartPolicy": "Always", "resources": {"requests": {"cpu": "200m"}}}
    migration = {"name": "migrate", "image": "a", "resources": {"requests": {"cpu": "4"}}}
    fixes = find_fixes([a_node(cpu="4"), a_pod(cpu="100m", initContainers=[sidecar, migration])])
    assert "Reduce total CPU request from 4200m to **4**" in [tried.fix.title for tried in fixes]
