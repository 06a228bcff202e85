"""How a system rejects a request, and the base class for attempts that it must reject."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

lazy from holdfast.observer.clients.http import HttpResponse


@dataclass(frozen=True, slots=True)
class RejectionReason:
    """The response by which a system rejects a request for one reason."""

    text: str  # the words after "the request is refused because"
    status: int
    json_fields: Mapping[str, object] = field(default_factory=dict)  # required values, by a path such as "error.code"
    status_by_path: Mapping[str, int] = field(default_factory=dict)  # URL path -> the status that it uses instead
    alternatives: Sequence[RejectionReason] = ()  # other responses with the same meaning

    def matches(self, answer: HttpResponse) -> bool:
        """Return whether an HTTP response has the status and JSON fields expected for this kind of rejection."""
        expected_status = self.status_by_path.get(answer.path, self.status)
        if answer.status == expected_status and all(
            answer.json_field(name) == value for name, value in self.json_fields.items()
        ):
            return True
        return any(alternative.matches(answer) for alternative in self.alternatives)


QUOTA_EXCEEDED = RejectionReason("it needs too much", 403)
# The rejections by Kubernetes itself, which apply to every system.
KUBERNETES_REJECTIONS = {QUOTA_EXCEEDED.text: QUOTA_EXCEEDED}


class Forbidden:
    """Base class for an attempt that the platform must reject. The step "refused because ..." judges it."""

    def title(self) -> str:
        """Name the forbidden operation that the test attempted, for use at the start of a failure message."""
        raise NotImplementedError

    def complaints(self, reason: RejectionReason) -> Sequence[str]:
        """Return a message for each forbidden request that was not rejected with the error that `reason` describes."""
        raise NotImplementedError
