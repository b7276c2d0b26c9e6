"""What differs between Django 5.2 and 6.1. For the markup of the admin, see static/css/admin-django6.css."""

from typing import Any

import django
from django.db import models

# A `ModelForm` calls `validate_constraints()` after `full_clean()`. In 5.2, it leaves that to `full_clean()`.
FORMS_DEFER_CONSTRAINTS = django.VERSION >= (6,)
# 5.2 has no fetch modes.
FETCH_PEERS: Any = getattr(models, "FETCH_PEERS", object())


def build_location_options(action_location: Any) -> dict[str, Any]:
    """Return the keywords that tell the admin whether actions are for a list or a form. 5.2 takes none."""
    return {} if action_location is None else {"action_location": action_location}
