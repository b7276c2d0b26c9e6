"""Reads what a pod's page shows."""


def read_pod_page(client, name, pod, **query):
    """Return the `PodPage` from which the page of `default/POD` is rendered once the queue's dry run has ended."""
    response = client.get(f"/c/{name}/pods/default/{pod}/", {"wait": 1, **query})
    assert response.status_code == 200
    return response.context["one"]
