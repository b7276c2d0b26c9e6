"""The benchmark of everyday actions on large clusters."""
