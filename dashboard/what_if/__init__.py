"""The What-if page, its results, and the comparison of two states."""
