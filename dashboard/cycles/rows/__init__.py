"""A cycle or a step as one row per node, for the board, a pod's page and lessons."""
