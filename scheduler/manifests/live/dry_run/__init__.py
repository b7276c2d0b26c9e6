"""Asks an API server about a release, with requests that store nothing."""
