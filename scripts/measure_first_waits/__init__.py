"""The benchmark of what a new process does first with a large cluster."""
