"""Lesson pages and the lesson editor."""
