"""The form for a new Deployment."""

from collections.abc import Iterable
from typing import Any

from django import forms

from dashboard.workloads.views.edit import MAX_REPLICAS
from scheduler.engine.errors import Invalid
from scheduler.engine.validation import validate
from scheduler.engine.validation.creation import validate_new_object
from scheduler.engine.volumes.zones import ZONE
from scheduler.manifests.form_wording import describe_fault, locate_fault

_POD = "spec.template.spec"
_FIELDS_BY_PATH = {
    "metadata.namespace": "namespace",
    "metadata": "name",
    "spec.selector": "name",
    "spec.template.metadata": "name",
    "spec.replicas": "replicas",
    f"{_POD}.nodeSelector": "node_selector",
    f"{_POD}.containers[0].image": "image",
    f"{_POD}.containers[0].resources.requests[cpu]": "cpu",
    f"{_POD}.containers[0].resources.requests[memory]": "memory",
}


class DeploymentForm(forms.Form):
    """Reads the fields. The API server's rules are left to the engine's validation and admission."""

    name = forms.CharField(max_length=63)
    namespace = forms.CharField(max_length=63, initial="default")
    image = forms.CharField(max_length=500, initial="nginx")
    replicas = forms.IntegerField(min_value=0, max_value=MAX_REPLICAS, initial=3)
    cpu = forms.CharField(label="CPU request", max_length=40, initial="250m", required=False)
    memory = forms.CharField(label="Memory request", max_length=40, initial="256Mi", required=False)
    node_selector = forms.CharField(label="Node selector (optional), as key=value", max_length=1_000, required=False)
    zone_spread = forms.ChoiceField(
        label="Spread over zones",
        choices=(("", "No constraint"), ("ScheduleAnyway", "Preferred"), ("DoNotSchedule", "Required")),
        required=False,
    )

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        for name, field in self.fields.items():
            field.widget.attrs |= {"class": "select" if name == "zone_spread" else "input", "autocomplete": "off"}
        self.fields["node_selector"].widget.attrs["list"] = "pool-labels"

    def clean_node_selector(self) -> dict[str, str]:
        selector: dict[str, str] = {}
        for pair in self.cleaned_data["node_selector"].replace(",", " ").split():
            key, equals, value = pair.partition("=")
            if not equals or selector.setdefault(key, value) != value:
                raise forms.ValidationError("Enter key=value pairs, separated by commas, with each key once.")
        return selector

    def build_manifest(self) -> dict[str, Any]:
        data = self.cleaned_data
        labels, requests = {"app": data["name"]}, {name: data[name] for name in ("cpu", "memory") if data[name]}
        pod: dict[str, Any] = {
            "containers": [{"name": "app", "image": data["image"], "resources": {"requests": requests}}]
        }
        if data["node_selector"]:
            pod["nodeSelector"] = data["node_selector"]
        if data.get("zone_spread"):
            rule = {"maxSkew": 1, "topologyKey": ZONE, "whenUnsatisfiable": data["zone_spread"]}
            pod["topologySpreadConstraints"] = [rule | {"labelSelector": {"matchLabels": dict(labels)}}]
        return {
            "apiVersion": "apps/v1",
            "kind": "Deployment",
            "metadata": {"name": data["name"], "namespace": data["namespace"]},
            "spec": {
                "replicas": data["replicas"],
                "selector": {"matchLabels": dict(labels)},
                "template": {"metadata": {"labels": labels}, "spec": pod},
            },
        }

    def clean(self) -> None:
        """Apply the API server's checks of a pod template, which storing a workload leaves to its controller."""
        if not self.errors:
            manifest = self.build_manifest()
            pod = {"metadata": {"name": "pod"}, "spec": manifest["spec"]["template"]["spec"]}
            self.add_rejections(error.prefix_path("spec.template") for error in validate("Pod", pod))
            self.add_rejections(validate_new_object("Deployment", manifest))

    def add_rejections(self, errors: Iterable[Invalid]) -> None:
        """Show each field's first error beside it, and the others above the form."""
        for error in errors:
            name = next((name for path, name in _FIELDS_BY_PATH.items() if error.path.startswith(path)), None)
            if name is None:
                self.add_error(None, locate_fault(error))
            elif name not in self.errors:
                self.add_error(name, describe_fault(error))
