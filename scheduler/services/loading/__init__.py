"""Imports, branches and hands out clusters, saves teaching cases, and prunes a mirror's history."""
