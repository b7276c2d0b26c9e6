"""Admission errors, which carry a reason code in addition to the API server's message."""

from enum import StrEnum

from scheduler.engine.admission.requests import Request
from scheduler.engine.errors import Invalid


class RejectionCode(StrEnum):
    QUOTA_EXCEEDED = "quota-exceeded"
    QUOTA_NEEDS_RESOURCES = "quota-needs-resources"
    LIMIT_RANGE = "limit-range"
    NO_PRIORITY_CLASS = "no-priority-class"
    POD_SECURITY = "pod-security"
    WEBHOOK_DOWN = "webhook-down"
    WEBHOOK_MAY_MATCH = "webhook-may-match"
    POLICY = "admission-policy"
    OTHER = "other"


class Rejected(Invalid):
    """Raised when an admission plugin rejects an object.

    `detail` is the message without `pods "web" is forbidden: `.
    """

    def __init__(
        self, message: str, path: str = "", code: RejectionCode = RejectionCode.OTHER, detail: str = ""
    ) -> None:
        super().__init__(message, path)
        self.code, self.detail = code, detail or str(self)


class Denied(Rejected):
    """Raised when an admission policy denies a request. `denial` is the policy's part of the message."""

    def __init__(self, request: Request, denial: str) -> None:
        group, _, plural = request.resource
        resource = f"{plural}.{group}" if group else plural
        super().__init__(f'{resource} "{request.name}" is forbidden: {denial}', "", RejectionCode.POLICY, denial)
        self.request = request

    @property
    def clause(self) -> str:
        """Return a clause about the workload whose controller has sent the request."""
        kind = self.request.manifest["kind"]
        verb = "" if self.request.operation == "CREATE" else f"to {self.request.operation.lower()} "
        return f"the API server refuses {verb}its {'pods' if kind == 'Pod' else kind}"

    def describe_for_owner(self) -> str:
        return f"{self.clause}: {self.detail}"


_API_SERVER_PHRASES = {
    "exceeded quota: ": RejectionCode.QUOTA_EXCEEDED,
    "failed quota: ": RejectionCode.QUOTA_NEEDS_RESOURCES,
    "no PriorityClass with name": RejectionCode.NO_PRIORITY_CLASS,
    "violates PodSecurity ": RejectionCode.POD_SECURITY,
}


def get_rejection_code(error: Invalid) -> RejectionCode:
    return error.code if isinstance(error, Rejected) else RejectionCode.OTHER


def decode_rejection(message: str) -> Rejected:
    """Parse a real API server's admission error, as a controller quotes it in a condition or an Event."""
    detail = message.rpartition("is forbidden: ")[2]
    code = next((code for phrase, code in _API_SERVER_PHRASES.items() if phrase in detail), RejectionCode.OTHER)
    return Rejected(message, code=code, detail=detail)
