"""View models of the board."""
