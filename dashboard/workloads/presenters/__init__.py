"""Turns a workload into what its pages show."""
