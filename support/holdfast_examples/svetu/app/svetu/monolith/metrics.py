"""The monolith's Prometheus metrics for the rollout and the circuit breaker."""

from prometheus_client import REGISTRY, Counter, Gauge, Histogram
from pybreaker import CircuitBreaker, CircuitBreakerListener, CircuitBreakerState
from ref_common import log

ROUTES = Counter("marketplace_route_total", "Requests by where they were sent first", ["destination", "user_type"])
REASONS = Counter("marketplace_route_reason_total", "Requests by the rule that decided", ["reason"])
REQUEST_DURATION = Histogram(
    "marketplace_route_duration_seconds", "Time to the whole answer", ["destination", "operation"]
)
FALLBACKS = Counter("marketplace_fallback_total", "Answers in place of the service", ["reason"])
STATE = Gauge("marketplace_circuit_breaker_state", "0 closed, 1 half-open, 2 open")
TRIPS = Counter("marketplace_circuit_breaker_trips_total", "Times that it has opened")
RECOVERIES = Counter("marketplace_circuit_breaker_recoveries_total", "Times that it has closed again")
REJECTED = Counter("marketplace_circuit_breaker_rejected_requests_total", "Requests that it has kept from the service")
CONNECTED = Gauge("marketplace_microservice_connected", "1 while the connection stands")
PERCENT = Gauge("marketplace_rollout_percent", "The share that is in force")
INVITED = Gauge("marketplace_canary_users", "Customers who are invited")
SWITCHED_ON = Gauge("marketplace_feature_flag_enabled", "1 while the main switch is on")
STATES = {"closed": 0, "half-open": 1, "open": 2}


def hide_undocumented() -> None:
    """Stop exporting the metrics that the real monolith lacks, or never updates."""
    for metric in (REASONS, STATE, TRIPS, RECOVERIES, REJECTED, CONNECTED):
        REGISTRY.unregister(metric)


class BreakerListener(CircuitBreakerListener):
    """Reports the circuit breaker's state changes in the metrics and the log."""

    def state_change(
        self, _breaker: CircuitBreaker, old_state: CircuitBreakerState | None, new_state: CircuitBreakerState
    ) -> None:
        """Record a state change. Ignore a late failure that opens a breaker which is already open."""
        old = old_state.name if old_state else ""
        new = new_state.name
        if old == new:
            return
        STATE.set(STATES[new])
        if new == "open":
            TRIPS.inc()
        elif new == "closed":
            RECOVERIES.inc()
        log.event("breaker", f"the breaker is {new}", **{"from": old, "to": new})
