"""View models of a cluster's event log."""
