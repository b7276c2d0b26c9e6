"""Forms that edit a manifest both through individual fields and as YAML, and keep the two in sync.

A form compares three manifests: `base`, the stored object when the page was opened; `drawn`, what the fields showed
(equal to `base` until the user switches between rows and YAML); and the currently stored object. A field counts as
edited if it differs from `drawn`. Another user has saved in the meantime if `base` differs from the stored object.

Everything sent to the browser comes from `visible`, the stored object as this user may see it. Masked values are
restored in `result` last, after the form has been redrawn.
"""

import copy
from collections.abc import Iterable, Sequence
from itertools import islice
from typing import TYPE_CHECKING, Any

from django import forms
from django.core.exceptions import ValidationError
from django.http import QueryDict

from scheduler import store
from scheduler.admin import form_errors
from scheduler.admin.fields import YamlField, to_yaml
from scheduler.admin.history import MAX_LINES, diff
from scheduler.admin.packing import packed, unpacked
from scheduler.admin.paths import Path, dotted, found, put
from scheduler.admin.rows import Rows, RowsField
from scheduler.engine.errors import Invalid
from scheduler.engine.objects import key_of
from scheduler.engine.state.autoscalers import find_autoscaler
from scheduler.manifests.fields import refused_fields
from scheduler.manifests.sensitive import mask_values, restore_values
from scheduler.models import Cluster
from scheduler.services import merge
from scheduler.services.admit import Admission, InvalidObject, kind_of
from scheduler.services.workloads import explain_replica_override
from scheduler.store.visibility import reveal_values

if TYPE_CHECKING:  # Django's class is not subscriptable at runtime
    ModelForm = forms.ModelForm[Any]
else:
    ModelForm = forms.ModelForm

TWICE = "This field and the YAML were changed to different values. Revert one of the changes."
DAMAGED = "The submitted form is incomplete. Reload the page and repeat your change."
OTHER_NAME = "Kind, namespace and name cannot be changed; add a new object instead."


class ManifestForm(ModelForm):
    """Base form for editing a manifest. `parts` maps each form field to its path in the manifest."""

    manifest = YamlField(
        required=False,
        label="Manifest",
        help_text="The complete manifest. Existing unknown fields are kept; new unknown fields are rejected.",
    )
    base = forms.CharField(required=False, widget=forms.HiddenInput)
    drawn = forms.CharField(required=False, widget=forms.HiddenInput)

    kind = ""
    api_version = "v1"
    parts: dict[str, Path] = {}
    masked = False  # the user may not view sensitive values
    checking = False  # only sync the rows and the YAML; do not save
    is_in_drawer = False
    has_preview = False  # the drawer simulates a change before it is saved
    fault = ""  # the error of the preceding save attempt

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self.stored: dict[str, Any] = (self.instance.manifest if self.instance.pk else None) or {}
        self.visible = mask_values(self.stored) if self.masked else self.stored
        self.edited: list[str] = []
        self.theirs: list[tuple[str, str]] = []  # diff of another user's concurrent edit
        self.in_yaml: list[str] = []  # validation errors, with their YAML line numbers
        self.before = self._sent("base", self.visible)
        self.shown = self._sent("drawn", self.before or {})
        for name, path in self.parts.items():
            if name in self.fields and (self.stored or name not in self.initial):
                self.initial[name] = found(self.visible, path)
        self.initial.update(manifest=self.visible, base=packed(self.visible), drawn="")

    def _sent(self, name: str, otherwise: dict[str, Any]) -> dict[str, Any] | None:
        text = self.data.get(name, "") if self.is_bound else ""
        return unpacked(text) if text else otherwise

    # --- submitted data ---------------------------------------------------------------------------------------------

    def is_valid(self) -> bool:
        return super().is_valid() and not self.checking

    def full_clean(self) -> None:
        """Validate, then fill in the fields that the request left out: shown empty, the next save would erase them."""
        super().full_clean()
        if self.is_bound and isinstance(self.data, QueryDict):
            self._fill_fields(self.shown or {}, [name for name in self.parts if self._is_omitted(name)])

    def _is_omitted(self, name: str) -> bool:
        return name not in self.fields or self.fields[name].widget.value_omitted_from_data(self.data, self.files, name)

    def read_rows(self, name: str) -> Any:
        """Return the manifest value of a table field without validating the form. Raises `ValidationError`."""
        drawn = found(self.shown or {}, self.parts[name])
        return drawn if self._is_omitted(name) else self._value(name, self[name].data, drawn)[0]

    def read_namespace(self) -> str:
        return str(found(self.stored, ("metadata", "namespace")) or self.data.get("namespace", "").strip() or "default")

    def clean(self) -> dict[str, Any]:
        cleaned = super().clean() or {}
        cluster = self.instance.cluster if self.instance.pk else cleaned.get("cluster")
        if self.before is None or self.shown is None:
            raise ValidationError(DAMAGED)
        if self.fault:
            self.add_error(None, self.fault)
        written = self._written(cleaned)
        if self.errors or not isinstance(cluster, Cluster):
            return cleaned
        self.result = self.assembled(cleaned, written)
        if not self.errors:
            self._check_identity()
        if not self.errors and self.before != self.visible:
            self._merge_concurrent_edit()
        elif self.checking and not self.errors:
            self.show(self.result)
        if not self.errors:
            self._restore_masked_values()
            self._check(cluster)
        if self.is_in_drawer and not self.errors:
            self._check_replicas(cluster)
        return cleaned

    def _restore_masked_values(self) -> None:
        """Replace masked placeholders in the result with the stored values.

        This runs for every user, because a user who sees the real values may still paste a masked export.
        """
        try:
            self.result = restore_values(self.result, self.stored)
        except Invalid as error:
            self.in_yaml.append(form_errors.format_error_with_line(error, self.data.get("manifest", "")))
            raise ValidationError({"manifest": self.in_yaml[-1]}) from error

    def _written(self, cleaned: dict[str, Any]) -> dict[str, Any]:
        """Return the new manifest value of each edited field, by field name."""
        made = {}
        for name, path in self.parts.items():
            if name not in cleaned or self._is_omitted(name):
                continue
            try:
                value, before = self._value(name, cleaned[name], found(self.shown or {}, path))
            except ValidationError as error:
                form_errors.mark(self.fields[name].widget, error)
                self.add_error(name, error)
                continue
            if value != before:
                made[name] = value
        self.edited = list(made)
        return made

    def _value(self, name: str, sent: Any, drawn: Any) -> tuple[Any, Any]:
        field = self.fields[name]
        if isinstance(field, RowsField):
            return field.written(sent or Rows(), drawn), drawn
        return sent, field.to_python(drawn)

    def assembled(self, cleaned: dict[str, Any], written: dict[str, Any]) -> dict[str, Any]:
        """Return the submitted YAML manifest with the edited fields merged in. Conflicts become form errors."""
        manifest = copy.deepcopy(cleaned["manifest"] or self.shown or {})
        if manifest != self.shown:
            self.edited.append("manifest")
        manifest.setdefault("apiVersion", self.api_version)
        if self.kind:
            manifest.setdefault("kind", self.kind)
        for name, value in written.items():
            path = self.parts[name]
            sides = (found(self.shown or {}, path), value, found(manifest, path))
            empty: Any = {} if isinstance(value, dict) else None
            both, clashes = merge.merge_edits(*(empty if side is None else side for side in sides))
            if clashes:
                self.add_error(name, TWICE)
            put(manifest, path, both)
        return manifest

    # --- validation -------------------------------------------------------------------------------------------------

    def _check_identity(self) -> None:
        try:
            kind = kind_of(self.result)
            key = key_of(kind, self.result)
        except Invalid as error:
            raise ValidationError({"manifest": str(error)}) from error
        except (AttributeError, TypeError):
            return  # malformed; reported with the other validation errors
        if self.kind and kind != self.kind:
            raise ValidationError({"manifest": f"kind must be {self.kind}, not {kind}."})
        if self.instance.pk and key != key_of(kind_of(self.stored), self.stored):
            raise ValidationError({"manifest": OTHER_NAME})

    def _check(self, cluster: Cluster) -> None:
        """Validate the result as the API server would, and attach each error to the matching field."""
        text = self.data.get("manifest") or to_yaml(self.result)
        errors = [*refused_fields(self.result, self.stored), *self.list_admission_errors(cluster)]
        for one, located in zip(errors, form_errors.format_errors_with_lines(errors, text), strict=True):
            name = self.field_of(one.path)
            if name != "manifest":
                form_errors.mark_path(self.fields[name].widget, self[name].value(), self.parts[name], one)
            self.in_yaml.append(located)
            self.add_error(name, located if name == "manifest" else form_errors.format_error_with_line(one, ""))

    def _check_replicas(self, cluster: Cluster) -> None:
        """Refuse a new number of replicas that the workload's autoscaler would undo, as Scale does."""
        old, new = (found(manifest, ("spec", "replicas")) for manifest in (self.stored, self.result))
        if old != new and isinstance(new, int | None):
            with store.reading(cluster.pk) as simulation:
                autoscaler = find_autoscaler(simulation, key_of(kind_of(self.result), self.result))
            if text := explain_replica_override(autoscaler, 1 if new is None else new):
                self.add_error(self.field_of("spec.replicas"), text)

    def list_admission_errors(self, cluster: Cluster) -> Sequence[Invalid]:
        try:
            with reveal_values(), store.reading(cluster.pk) as simulation:  # as the write itself will
                admission = Admission(simulation)
                admission.apply(self.result) if self.instance.pk else admission.create(self.result)
        except InvalidObject as error:
            return error.faults
        except Invalid as error:
            return (error,)
        return ()

    def field_of(self, path: str) -> str:
        """Return the name of the form field that edits this manifest path, or "manifest" if only the YAML does."""
        near = [
            name
            for name, place in self.parts.items()
            if name in self.fields and form_errors.is_below(path, dotted(place))
        ]
        return max(near, key=lambda name: len(self.parts[name]), default="manifest")

    def _merge_concurrent_edit(self) -> None:
        """Merge in another user's concurrent edit, redisplay the form, and ask the user to review and save again."""
        base = self.before or {}
        whole, clashes = merge.merge_edits(base, self.result, self.visible)
        self.result = whole
        self.show(whole)
        self.theirs = list(islice(diff(base, self.visible), MAX_LINES))
        self.add_error(None, form_errors.describe_conflict(merge.changed_paths(base, self.visible), clashes))

    # --- rendering --------------------------------------------------------------------------------------------------

    def show(self, manifest: dict[str, Any]) -> None:
        """Refill the fields and the YAML from `manifest`. Keep the YAML text if it already parses to `manifest`."""
        data = self._fill_fields(manifest, self.parts)
        if self.cleaned_data.get("manifest") != manifest:
            data["manifest"] = to_yaml(manifest)
        data["base"], data["drawn"] = packed(self.visible), packed(manifest)

    def _fill_fields(self, manifest: dict[str, Any], names: Iterable[str]) -> QueryDict:
        data = QueryDict(mutable=True)
        data.update(self.data)  # copies every value of multi-valued keys
        for name in names:
            field, value = self.fields.get(name), found(manifest, self.parts[name])
            if isinstance(field, RowsField):
                field.widget.write(data, name, field.rows(value))
            elif isinstance(field, forms.BooleanField):
                data.pop(name, None)
                if value:
                    data[name] = "on"
            elif field is not None:
                data[name] = "" if value is None else str(value)
        self.data = data
        return data

    @property
    def unread(self) -> str:
        """The panel ("yaml" or "rows") whose invalid input prevents syncing the other panel, or "" if there is none."""
        if not self.checking or hasattr(self, "result"):
            return ""
        return "yaml" if "manifest" in self.errors else "rows"

    @property
    def changed_data(self) -> list[str]:  # known after cleaning
        return self.edited

    def _post_clean(self) -> None:
        """Skip Django's model update and validation, because the row is written from the resulting event."""
