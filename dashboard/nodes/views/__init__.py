"""Node pages and actions."""
