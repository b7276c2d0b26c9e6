"""Carries out the writes of Kubernetes clients, such as kubectl and a user's own scheduler."""
