"""One provisioning round of Karpenter v1.14.1, which packs pods by its own rules and decides which nodes to request.

`planner` runs the round, and `results` has what it returns. `state.provisioning` is the entry point.
"""
