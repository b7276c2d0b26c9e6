"""The board at rest and in a forecast: the picture of the cluster, and the lists of workloads beside it."""
