"""A frame is all that a page shows of one moment."""
