"""Commits events to the log, updates the tables, notifies browsers, and reads what was stored."""
