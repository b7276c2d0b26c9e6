"""The page of each node pool."""
