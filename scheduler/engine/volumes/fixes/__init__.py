"""Suggested fixes for claims and volumes, shared by the volume plugins."""
