"""The form fields that pods and pod templates share: node selector, spread, affinity, tolerations and priority."""

from typing import Any

from django import forms

from scheduler.admin.columns import SelectorRows, TolerationRows
from scheduler.admin.forms import ManifestForm
from scheduler.admin.paths import Path, found, put
from scheduler.admin.rule_rows import NodeAffinityRows, PodAffinityRows, PodAntiAffinityRows, SpreadRows, TopologyRows
from scheduler.engine.objects.base import Manifest

_AFFINITIES = ("node_affinity", "pod_affinity", "pod_anti_affinity")
_SPEC_PATHS = {
    "node_selector": ("nodeSelector",),
    "spread": ("topologySpreadConstraints",),
    "node_affinity": ("affinity", "nodeAffinity"),
    "pod_affinity": ("affinity", "podAffinity"),
    "pod_anti_affinity": ("affinity", "podAntiAffinity"),
    "tolerations": ("tolerations",),
    "priority_class": ("priorityClassName",),
}


def fold_fields(title: str, *names: str) -> tuple[str, Any]:
    """Return a fieldset that starts closed, with a summary of its values beside the title."""
    return title, {"fields": names, "classes": ("summarized",)}


PLACEMENT_FOLDS = (
    fold_fields("Topology spread", "spread"),
    fold_fields("Affinity", *_AFFINITIES),
    fold_fields("Tolerations", "tolerations"),
    fold_fields("Priority class", "priority_class"),
)


def locate_placement(pod_path: Path) -> dict[str, Path]:
    """Return the manifest path of each shared field, for the pod or template at `pod_path`."""
    return {name: (*pod_path, "spec", *path) for name, path in _SPEC_PATHS.items()}


class PlacementForm(ManifestForm):
    """Base form for a manifest with a pod or template at `pod_path`. Its `parts` include `locate_placement`'s."""

    pod_path: Path = ()

    node_selector = SelectorRows()
    spread = SpreadRows(label="Topology spread", help_text="The defaults are a skew of 1 and DoNotSchedule.")
    node_affinity = NodeAffinityRows(
        help_text="A node must match one of the required rules. A weight of 1 to 100 makes a rule a preference."
    )
    pod_affinity = PodAffinityRows()
    pod_anti_affinity = PodAntiAffinityRows(label="Pod anti-affinity")
    tolerations = TolerationRows(help_text="Exists takes no value; Gt and Lt take an integer.")
    priority_class = forms.CharField(
        required=False, max_length=253, widget=forms.TextInput({"data-suggests": "priority key", "autocomplete": "off"})
    )

    def read_pod_labels(self) -> Any:
        """Return the labels that the pods will have. A new template gets `app=NAME`."""
        labels = found(self.shown or {}, (*self.pod_path, "metadata", "labels"))
        return labels if self.shown else {"app": self.data.get("name", "").strip()}

    def _value(self, name: str, sent: Any, drawn: Any) -> tuple[Any, Any]:
        self.prepare_field(name)
        return super()._value(name, sent, drawn)

    def prepare_field(self, name: str) -> None:
        """Give a field the pod's labels, if its blank selectors stand for them."""
        if isinstance(field := self.fields[name], TopologyRows):
            labels = self.read_pod_labels()
            field.own_labels = labels if isinstance(labels, dict) else None

    def field_of(self, path: str) -> str:
        name = super().field_of(path)
        return "manifest" if name in _SPEC_PATHS and self._is_omitted(name) else name

    def assembled(self, cleaned: dict[str, Any], written: dict[str, Any]) -> Manifest:
        manifest = super().assembled(cleaned, written)
        if "priority_class" in written:
            put(manifest, (*self.pod_path, "spec", "priority"), None)
        affinity = (*self.pod_path, "spec", "affinity")
        if written.keys() & _AFFINITIES and not found(manifest, affinity):
            put(manifest, affinity, None)
        return manifest
