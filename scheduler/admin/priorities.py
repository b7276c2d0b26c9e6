"""The form for a PriorityClass, and the class that stands for a priority given as a number.

The API server refuses a pod whose `spec.priority` is not that of its class, also one made from a template.
"""

from django import forms

from scheduler.admin.forms import ManifestForm
from scheduler.engine.admission.admission import SYSTEM_PRIORITIES
from scheduler.engine.objects import PriorityClass
from scheduler.engine.objects.base import Manifest
from scheduler.engine.state.state import SimulationState
from scheduler.manifests.drafts import choose_name, list_names
from scheduler.models import KubeObject

_KIND, _API_VERSION = "PriorityClass", "scheduling.k8s.io/v1"
_LOWEST, _HIGHEST = -(2**31), 1_000_000_000


def choose_priority_class(state: SimulationState | None, value: int) -> tuple[str, list[Manifest]]:
    """Return the name of a class for a typed number, and its manifest if it is new. Raises `ValidationError`."""
    names = list_names(state, _KIND)
    if str(value) in names:
        return str(value), []
    classes = [item for item in state.objects(_KIND) if isinstance(item, PriorityClass)] if state else []
    values = SYSTEM_PRIORITIES | {item.name: item.value for item in classes if item.preemption_policy != "Never"}
    if matching := [name for name in values if values[name] == value]:
        return min(matching), []
    if not _LOWEST <= value <= _HIGHEST:
        raise forms.ValidationError(f"Enter a class, or a number from {_LOWEST} to {_HIGHEST}.")
    name = f"priority-{value}" if value >= 0 else f"priority-minus{value}"
    if name in names:
        name = choose_name(name, names)
    return name, [_build_class(name, value)]


def _build_class(name: str, value: int) -> Manifest:
    return {"apiVersion": _API_VERSION, "kind": _KIND, "metadata": {"name": name}, "value": value}


class NewPriorityClassForm(ManifestForm):
    kind = _KIND
    api_version = _API_VERSION
    parts = {"name": ("metadata", "name"), "value": ("value",), "preemption_policy": ("preemptionPolicy",)}

    name = forms.CharField(max_length=253)
    value = forms.IntegerField(
        min_value=_LOWEST, max_value=_HIGHEST, help_text="Pods with a higher value are scheduled first."
    )
    preemption_policy = forms.ChoiceField(
        required=False,
        choices=[("", "Default"), ("PreemptLowerPriority", "PreemptLowerPriority"), ("Never", "Never")],
        help_text="By default, a pod that fits nowhere may evict pods of lower priority.",
    )

    class Meta:
        model = KubeObject
        fields = ("cluster",)

    def build_draft(self, state: SimulationState | None) -> Manifest:
        return _build_class(choose_name("class", list_names(state, _KIND)), 1000)
