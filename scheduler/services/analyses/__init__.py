"""Runs what-if questions as background jobs, and stores their results."""
