"""Reads `--instance-types` files (`files`), and completes them with what a cluster shows (`catalog`)."""
