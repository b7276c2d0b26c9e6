"""Subclasses of Django's database backends, which report failed commits."""
