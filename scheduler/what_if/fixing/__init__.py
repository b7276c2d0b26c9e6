"""Proposes fixes for a what-if result, and tries each by asking the question again."""
