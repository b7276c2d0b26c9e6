"""Importing a cluster."""
