"""What-if analyses that run in the background."""
