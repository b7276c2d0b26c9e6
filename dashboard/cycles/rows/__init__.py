"""The board's main picture: one row per node, from its pods to its score."""
