"""The lanes: a whole run in one picture."""
