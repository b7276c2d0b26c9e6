"""Manages users, roles and tokens, and decides who may see or change a cluster."""
