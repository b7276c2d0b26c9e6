"""View helpers and formatting that every feature uses."""
