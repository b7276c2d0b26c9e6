"""The login form, which limits guessing, and the form for a new API token."""

import math
from typing import Any

from django import forms
from django.contrib.auth.forms import AuthenticationForm
from django.core.exceptions import NON_FIELD_ERRORS, ValidationError

from dashboard.accounts.throttling import WINDOW_SECONDS, Attempt
from scheduler.services.accounts.tokens import DEFAULT_DAYS, MAX_NAME_LENGTH

TOO_MANY = f"Too many failed login attempts. Try again in {math.ceil(WINDOW_SECONDS / 60)} minutes."


class LoginForm(AuthenticationForm):
    """A rate-limited login form. An attempt is counted before the password is checked, so
    parallel guesses are limited too.
    """

    error_messages = {
        **AuthenticationForm.error_messages,
        "invalid_login": "Incorrect username or password. Both are case-sensitive.",
    }

    @property
    def must_wait(self) -> bool:
        """Whether the login was rejected because of too many failed attempts."""
        return self.has_error(NON_FIELD_ERRORS, "too_many")

    def clean(self) -> dict[str, Any]:
        address = (self.request.META.get("REMOTE_ADDR") or "") if self.request is not None else ""
        attempt = Attempt(address, str(self.cleaned_data.get("username", "")))
        if not attempt.count_and_check():
            raise ValidationError(TOO_MANY, code="too_many")
        cleaned: dict[str, Any] = super().clean()
        attempt.record_success()
        return cleaned


class TokenForm(forms.Form):
    name = forms.CharField(
        label="What it is for",
        max_length=MAX_NAME_LENGTH,
        widget=forms.TextInput({"class": "input", "autocomplete": "off"}),
    )
    days = forms.TypedChoiceField(
        label="Expires",
        choices=[*((days, f"In {days} days") for days in (7, 30, DEFAULT_DAYS, 365)), (0, "Never")],
        coerce=int,
        initial=DEFAULT_DAYS,
        widget=forms.Select({"class": "select"}),
    )
