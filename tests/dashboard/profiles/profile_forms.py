"""Sends the forms of a configuration's profiles, as a browser would."""

from dashboard.profiles.form import apply_forms, build_form, fill_form
from scheduler.engine.profile import Profiles

TWO = {
    "apiVersion": "kubescheduler.config.k8s.io/v1",
    "kind": "KubeSchedulerConfiguration",
    "podMaxBackoffSeconds": 30,
    "profiles": [{"schedulerName": "one"}, {"schedulerName": "two", "percentageOfNodesToScore": 100}],
}


def forms_of(configuration):
    profiles = list(Profiles.from_configuration(configuration))
    return profiles, [build_form(profile, index) for index, profile in enumerate(profiles)]


def posted(forms, **changes):
    """What the browser would send of untouched forms, with these changes; None takes a field away."""
    sent = {}
    for line in (line for form in forms for line in form.lines):
        sent |= {f"{line.field}-on": "on"} if line.enabled else {}
        sent |= {f"{line.field}-position": str(line.position), f"{line.field}-weight": line.weight}
    sent |= {name.replace("__", "-"): value for name, value in changes.items()}
    return {name: value for name, value in sent.items() if value is not None}


def saved(configuration, changes):
    return Profiles.from_configuration(saved_configuration(configuration, changes))


def saved_configuration(configuration, changes):
    profiles, forms = forms_of(configuration)
    sent = posted(forms) | changes
    for form in forms:
        fill_form(form, {name: value for name, value in sent.items() if value is not None})
    assert not any(form.wrong for form in forms)
    return apply_forms(configuration, forms, profiles)
