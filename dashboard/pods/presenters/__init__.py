"""View models of a pod."""
