"""View models of the scheduling queue."""
