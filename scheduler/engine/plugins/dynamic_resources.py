"""Allocates devices for ResourceClaims. Not simulated: a pod with claims is rejected as unsupported.

Source: v1.34.1 plugins/dynamicresources.
"""

from __future__ import annotations

import numpy as np

from scheduler.engine.framework import (
    SKIP,
    CycleContext,
    Int64Array,
    Nodes,
    Plugin,
    PostFilterResult,
    PreFilterResult,
    ScoreContext,
    Status,
    Step,
    Verdict,
    error,
    unresolvable,
    unschedulable,
)
from scheduler.engine.framework.checks import with_verdict
from scheduler.engine.framework.cluster_event import NODE, POD, Action
from scheduler.engine.framework.hints import Registration, on_event

NOT_MODELLED = unresolvable("resource claims are not modelled by this simulator")


class DynamicResources(Plugin):
    name = "DynamicResources"

    def pre_filter(self, cycle: CycleContext) -> PreFilterResult:
        cycle.state[self.name] = True
        return PreFilterResult(NOT_MODELLED if cycle.pod.pod.spec.resource_claims else SKIP)

    def without_pre_filter(self, cycle: CycleContext) -> Status:
        return error("not found")

    def filter(self, cycle: CycleContext, nodes: Nodes) -> Verdict:
        """Never asked: PreFilter skips pods without claims, and refuses the others."""
        return Verdict.where(np.ones(len(nodes), np.bool_), NOT_MODELLED)

    def explain_filter(self, cycle: CycleContext, row: int) -> list[Step]:
        return self.explain_pre_filter(cycle)

    def explain_pre_filter(self, cycle: CycleContext) -> list[Step]:
        claims = len(cycle.pod.pod.spec.resource_claims or ())
        modelled = Step("resource claims", "none", (claims,), not claims, "of the pod")
        return with_verdict([modelled], [("resource claims", NOT_MODELLED.message)])

    def post_filter(self, cycle: CycleContext) -> PostFilterResult:
        """Without its PreFilter state this fails, as the original does when an earlier algorithm ended PreFilter."""
        if self.name not in cycle.state:
            return PostFilterResult(error("not found"))
        if cycle.pod.pod.spec.resource_claims:
            return PostFilterResult(NOT_MODELLED)
        return PostFilterResult(unschedulable("no new claims to deallocate"))

    def score(self, cycle: ScoreContext, nodes: Nodes) -> Int64Array:
        return np.zeros(len(nodes), np.int64)

    def explain(self, cycle: ScoreContext, row: int) -> list[Step]:
        return [Step("score", "value", (0,), 0, "the pod has no prioritized device requests")]

    @staticmethod
    def events_to_register() -> tuple[Registration, ...]:
        return (
            on_event(NODE, Action.ADD | Action.UPDATE_NODE_LABEL | Action.UPDATE_NODE_ALLOCATABLE),
            on_event("ResourceClaim", Action.ADD | Action.UPDATE),
            on_event(POD, Action.UPDATE_POD_GENERATED_RESOURCE_CLAIM),
            on_event("DeviceClass", Action.ADD | Action.UPDATE),
            on_event("ResourceSlice", Action.ADD | Action.UPDATE),
        )
