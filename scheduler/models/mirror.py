"""A stored cluster that follows a live one."""
