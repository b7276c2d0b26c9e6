"""Suggested fixes as data, and the helpers that plugins use to build them."""
