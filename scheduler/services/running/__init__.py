"""Steps and runs a stored cluster, advances its clock, and loads scenarios."""
