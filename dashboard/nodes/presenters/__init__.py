"""View models of nodes."""
