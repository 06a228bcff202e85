"""Tracks which backend serves one request."""

from dataclasses import dataclass, field

from ref_common.errors import ServiceError

from svetu.monolith import metrics
from svetu.monolith.client import ServiceCallFailed
from svetu.monolith.router import MICROSERVICE, MONOLITH, Decision
from svetu.settings import OUTAGE_MESSAGES
from svetu.tokens import Customer


@dataclass
class RequestRouting:
    """How one request was routed, for the response headers, the log and the metrics.

    If the request is rejected before the router has decided, the decision's reason is empty.
    """

    customer: Customer = field(default_factory=Customer)
    decision: Decision = field(default_factory=Decision)
    served_by: str = MONOLITH
    fallback: str = ""
    may_fall_back: bool = True

    def record_dispatch(self) -> None:
        """Record that the request goes to the chosen backend. Requests that never get this far are not counted."""
        metrics.ROUTES.labels(self.decision.side, self.decision.user_type).inc()
        metrics.REASONS.labels(self.decision.reason).inc()
        self.served_by = MICROSERVICE if self.decision.moved else MONOLITH

    def fall_back(self, failure: ServiceCallFailed) -> None:
        """Record that the monolith responds in place of the service.

        Raises ServiceError 503 if fallback is disabled.
        """
        if not self.may_fall_back:
            raise unavailable() from failure
        self.served_by, self.fallback = MONOLITH, failure.reason
        metrics.FALLBACKS.labels(failure.reason).inc()


def unavailable(code: str = "temporarily_unavailable") -> ServiceError:
    """Return the 503 error for this code, which is "temporarily_unavailable" or "outcome_unknown"."""
    return ServiceError(503, code, OUTAGE_MESSAGES[code])
