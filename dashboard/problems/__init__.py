"""The Problems page and the list of workloads."""
