"""The template tags and filters of the pages and the admin."""
