"""Pod pages."""
