"""Scheduling cycles."""
