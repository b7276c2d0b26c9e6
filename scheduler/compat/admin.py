"""Deprecated: a message that the admin's forms no longer show."""

TWICE = "This field and the YAML were changed to different values. Revert one of the changes."
