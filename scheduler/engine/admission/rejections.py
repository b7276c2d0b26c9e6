"""Admission errors, which carry a reason code in addition to the API server's message."""

from enum import StrEnum

from scheduler.engine.errors import Invalid


class RejectionCode(StrEnum):
    QUOTA_EXCEEDED = "quota-exceeded"
    QUOTA_NEEDS_RESOURCES = "quota-needs-resources"
    LIMIT_RANGE = "limit-range"
    NO_PRIORITY_CLASS = "no-priority-class"
    POD_SECURITY = "pod-security"
    WEBHOOK_DOWN = "webhook-down"
    WEBHOOK_MAY_MATCH = "webhook-may-match"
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
