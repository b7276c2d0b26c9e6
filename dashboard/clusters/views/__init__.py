"""Pages about a cluster as a whole."""
