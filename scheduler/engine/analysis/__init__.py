"""What-if analyses. Each works on a fork or a snapshot and leaves the simulation unchanged."""
