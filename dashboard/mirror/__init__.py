"""The pages of a mirror: its status, its agreement with the real scheduler, and the way to a branch."""
