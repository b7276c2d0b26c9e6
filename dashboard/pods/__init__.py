"""Pods, and why each is Pending or on its node."""
