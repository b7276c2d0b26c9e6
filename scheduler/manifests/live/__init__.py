"""Reading a live cluster. Only `api` imports the Kubernetes client, and only when a cluster is read."""
