"""The list of cycles and the page of one."""
