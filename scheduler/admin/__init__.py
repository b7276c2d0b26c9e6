"""The admin site: every model, with forms for people who run clusters."""

from scheduler.admin import access, clusters, log, nodes, objects, people, pods, profiles, united

__all__ = ["access", "clusters", "log", "nodes", "objects", "people", "pods", "profiles", "united"]
