"""Which side serves one request."""

from dataclasses import dataclass, field

from ref_common.errors import Refusal

from svetu.monolith import metrics
from svetu.monolith.client import Unanswered
from svetu.monolith.router import MICROSERVICE, MONOLITH, Decision
from svetu.settings import AWAY
from svetu.tokens import Customer


@dataclass
class Way:
    """As headers, log and figures tell it. A request that was refused before anything was decided has no reason."""

    customer: Customer = field(default_factory=Customer)
    decision: Decision = field(default_factory=Decision)
    served: str = MONOLITH
    fallback: str = ""
    may_fall_back: bool = True

    def go(self) -> None:
        """The request is sent where the router says; what can be answered without that is never counted."""
        metrics.ROUTES.labels(self.decision.side, self.decision.user_type).inc()
        metrics.REASONS.labels(self.decision.reason).inc()
        self.served = MICROSERVICE if self.decision.moved else MONOLITH

    def fall_back(self, failure: Unanswered) -> None:
        """The monolith answers in place of the service. Raises Refusal 503 if that is switched off."""
        if not self.may_fall_back:
            raise unavailable() from failure
        self.served, self.fallback = MONOLITH, failure.reason
        metrics.FALLBACKS.labels(failure.reason).inc()


def unavailable(code: str = "temporarily_unavailable") -> Refusal:
    """Nobody can answer, or nobody knows."""
    return Refusal(503, code, AWAY[code])
