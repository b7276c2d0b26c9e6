"""What the cluster reported and what the simulation finds, by pod and by workload. Names are in backticks."""
