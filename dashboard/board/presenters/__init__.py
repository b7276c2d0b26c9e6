"""Reads the cluster's clock, counts and queues at one event, and whether a pod fits."""
