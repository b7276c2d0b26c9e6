"""Why a pod is Pending, judged by every filter on every node and not only by the first failure."""
