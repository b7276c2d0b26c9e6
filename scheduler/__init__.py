"""The simulator: its engine, its stored clusters and its commands."""
