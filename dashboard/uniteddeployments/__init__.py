"""OpenKruise UnitedDeployments."""
