"""View models of a scheduling cycle."""
