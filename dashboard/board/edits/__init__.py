"""A snapshot and its edits: their runs, their list, and Reset."""
