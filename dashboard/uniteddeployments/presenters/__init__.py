"""View models of a UnitedDeployment."""
