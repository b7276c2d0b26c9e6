"""Turns a model's `save()`, `update()` and `delete()` into edits."""
