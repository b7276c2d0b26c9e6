"""Unusual names and quantities, and objects that hold such a quantity."""

from tests.what_if.manifests import deployment, pod

QUANTITIES = {" 100m ": True, "100m ": True, "\xa0100m\u2003": True, "\t100m": False, "100m\n": False, "100 m": False}
NAMES = ["Web_PDB", "-a b?c#d&é:<b>'$(x)`"]


def build_object(kind, field="containers", **fields):
    manifest = pod("web", "", "100m") if kind == "Pod" else deployment("web", 1)
    manifest.pop("status", None)
    manifest["metadata"] = {"name": "web", "namespace": "default"}
    spec = manifest["spec"].get("template", manifest)["spec"]
    spec[field] = [{"name": field.lower(), "image": "app:1", **fields}]
    return manifest
