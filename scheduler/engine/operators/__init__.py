"""Reads which pods a custom resource asks its operator for."""
