"""The device allocator's interface in earlier releases, which knew only of devices that are held exclusively."""

from collections.abc import Container
from typing import Any, cast

from scheduler.engine.cluster.devices import Pool
from scheduler.engine.cluster.state import ClusterState
from scheduler.engine.objects.resource import AllocationResult, ResourceClaim
from scheduler.engine.plugins.dynamic_resources import allocation
from scheduler.engine.plugins.dynamic_resources.allocator import DeviceSearch
from scheduler.engine.plugins.dynamic_resources.requests import Alternative
from scheduler.engine.plugins.dynamic_resources.selection import Choice
from scheduler.engine.plugins.dynamic_resources.supply import Supply
from scheduler.engine.plugins.dynamic_resources.unsupported import check_readable
from scheduler.engine.versions import DEFAULT_BEHAVIOR, Behavior


class Allocator(DeviceSearch):
    def __init__(
        self, requests: list[list[Alternative]], pools: list[Pool], busy: Container[str], behavior: Behavior
    ) -> None:
        supply = Supply(ClusterState().snapshot(), {}, behavior)
        supply.holders = cast(Any, busy)
        supply.inventory.slices = {one.name: one for pool in pools for one in pool.slices}
        super().__init__(requests, pools, supply)


def build_allocation(claim: ResourceClaim, choices: list[Choice]) -> AllocationResult:
    own = (one.device.location.node_name for one in choices if one.alternative.claim is claim)
    return allocation.build_allocation(claim, choices, next(filter(None, own), ""), DEFAULT_BEHAVIOR)


def check_claim(claim: ResourceClaim) -> None:
    check_readable(claim)
