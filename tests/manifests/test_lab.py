"""The demo `lab`."""

from scheduler.manifests.demo.lab import build_lab_manifests


def test_a_node_has_the_beta_labels_that_a_real_one_gets():
    labels = build_lab_manifests(0)[0]["metadata"]["labels"]
    for name in ("kubernetes.io/os", "kubernetes.io/arch"):
        assert labels[f"beta.{name}"] == labels[name]
