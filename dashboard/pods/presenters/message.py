"""The message of a refusal as kube-scheduler of a chosen version prints it."""

from dashboard.pods.schemas import Form
from scheduler.engine.cycle.decision import Decision
from scheduler.engine.framework.reasons import strip_deallocation_note

FORMS: dict[Form, str] = {"1.33": "before 1.34 (approximate)", "1.34": "v1.34.1", "1.37": "v1.37 (approximate)"}
DEFAULT: Form = "1.34"


def messages(decision: Decision, *, has_version: bool = False) -> dict[Form, str]:
    """Return the message by form. If the cluster's version is known, every form is the exact message."""
    message = decision.message
    if not message:
        return {}
    if has_version:
        return dict.fromkeys(FORMS, message)
    plain = strip_deallocation_note(message)
    newest = f"{plain} {_placement(decision)}" if decision.nominated_node and decision.victims else plain
    return {"1.33": plain, "1.34": message, "1.37": newest}


def _placement(decision: Decision) -> str:
    found = f"found a potential placement for pod on node {decision.nominated_node}"
    return f"preemption: {found}, preempting {len(decision.victims)} victims"


def form_of(asked: str) -> Form:
    """The form that an address asks for, else that of the version that is modelled."""
    return next((form for form in FORMS if form == asked), DEFAULT)
