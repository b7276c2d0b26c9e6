// @ts-check
// What a finished cycle did to a node.

/** @typedef {{cycle: number, node: string, victims: string[]}} Eviction */
/** @typedef {{number: number, pod: string, outcome: string, winner: string, evictions?: Eviction[]}} Cycle */

/** The preemption that this very cycle made. @param {Cycle | null} cycle */
export const findEviction = (cycle) => (cycle?.outcome === 'unschedulable' ? cycle.evictions?.find((eviction) => eviction.cycle === cycle.number) : undefined);
