"""Views of the workloads feature."""
