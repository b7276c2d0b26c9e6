"""Forms for the parameters of the admin's bulk actions: taint, clone, scale and drain."""

from typing import Any

from django import forms
from django.core.exceptions import ValidationError

from scheduler.admin import form_errors
from scheduler.admin.columns import TaintRows
from scheduler.admin.rows import Rows

MAX_COPIES = 500


class TaintForm(forms.Form):
    taints = TaintRows(help_text="Replaces a taint with the same key and effect.", initial=Rows())

    def clean_taints(self) -> list[dict[str, Any]]:
        field = self.fields["taints"]
        assert isinstance(field, TaintRows)
        try:
            made: list[dict[str, Any]] = field.written(self.cleaned_data["taints"] or Rows(), [])
        except ValidationError as error:
            form_errors.mark(field.widget, error)
            raise
        if not made:
            raise ValidationError("Required value: enter at least one taint.")
        return made


class CopiesForm(forms.Form):
    copies = forms.IntegerField(
        min_value=1, max_value=MAX_COPIES, initial=1, help_text="Number of copies of each object."
    )


class ReplicasForm(forms.Form):
    replicas = forms.IntegerField(min_value=0, max_value=1_000_000)


class DrainForm(forms.Form):
    ignore_budgets = forms.BooleanField(
        required=False,
        label="Ignore disruption budgets",
        help_text="Also delete pods protected by a PodDisruptionBudget, like kubectl drain --disable-eviction.",
    )
    # The page asks for grace periods. A program that posts without this field gets an immediate drain.
    graceful = forms.BooleanField(required=False, initial=True, widget=forms.HiddenInput)
