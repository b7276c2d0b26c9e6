"""Creates, changes and deletes clusters, their profiles and their Kubernetes objects."""
