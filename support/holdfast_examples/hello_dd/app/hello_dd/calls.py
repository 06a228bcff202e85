"""The client for calls between the store's services, with timeouts, retries, a circuit breaker and telemetry."""

import asyncio
import logging
import time
from collections.abc import Mapping
from contextlib import nullcontext
from dataclasses import dataclass
from typing import Any, Self, TypeVar

from aiohttp import ClientConnectorError, ClientError, ClientSession, TCPConnector
from opentelemetry import trace
from prometheus_client import Counter, Gauge
from pybreaker import CircuitBreaker, CircuitBreakerError, CircuitBreakerListener
from pydantic import BaseModel, ValidationError
from ref_common import calls, log
from ref_common.errors import ServiceError
from ref_common.sabotage import sabotaged
from tenacity import AsyncRetrying, retry_if_exception, stop_after_attempt, wait_random

from hello_dd import defects
from hello_dd.settings import StoreSettings

DISPLAY_NAMES = {"inventory": "stock service", "pricing": "price service"}  # the names in messages for customers
OUTCOMES = ("ok", "refused", "error", "timeout", "breaker_open")
ATTEMPTS = Counter("downstream_requests_total", "Attempts to call a service", ["dependency", "outcome"])
BREAKER = Gauge("circuit_breaker_state", "0 closed, 1 open, 2 half-open", ["dependency"])
TRACER = trace.get_tracer("service")
STATES = {"closed": 0, "open": 1, "half-open": 2}
RETRY_DELAY_S = (0.05, 0.15)  # the range of the random delay before a retry, so that callers do not all retry at once
KEEPALIVE_S = 4  # how long an idle connection may be reused; the services close theirs after 5 s
# The failure reason for each exception. The first match wins.
REASONS: tuple[tuple[type[Exception], str], ...] = (
    (CircuitBreakerError, "breaker_open"),
    (TimeoutError, "timeout"),
    (ClientConnectorError, "connect"),
    (ClientError, "cut"),
    (ValidationError, "garbled"),
)
# Failure reason -> the response's status, error code suffix and message. Any other reason becomes a 502.
ERROR_BY_REASON = {
    "breaker_open": (503, "unavailable", "is out of order"),
    "connect": (503, "unavailable", "cannot be reached"),
    "503": (503, "unavailable", "is not available"),
    "timeout": (504, "timeout", "did not answer in time"),
}
RETRYABLE_REASONS = {"connect", "cut", "502", "503", "504"}  # timeouts, 500s and malformed responses are not retried
M = TypeVar("M", bound=BaseModel)


class CallFailure(ServiceError):
    """A call to a service failed. `reason` is a reason such as "timeout", or the HTTP status as text."""

    def __init__(self, dependency: str, reason: str, retry_after_s: float = 1) -> None:
        status, code_suffix, problem = ERROR_BY_REASON.get(reason, (502, "error", "has failed"))
        headers = {"retry-after": f"{retry_after_s:.0f}"} if reason == "breaker_open" else None
        super().__init__(status, f"{dependency}_{code_suffix}", f"The {DISPLAY_NAMES[dependency]} {problem}.", headers)
        self.reason = reason


class _Error(BaseModel):
    code: str
    message: str
    details: dict[str, Any]


class _ErrorResponse(BaseModel):
    """The body of a service's 4xx response."""

    error: _Error


@dataclass(frozen=True)
class _Call:
    method: str
    route: str  # the pattern, for logs and traces
    path: str
    body: str | None
    headers: Mapping[str, str]


class Dependency:
    """A client for one downstream service.

    `timeout_s` applies to each attempt, and the circuit breaker is optional.
    """

    def __init__(
        self, name: str, url: str, timeout_s: float, attempts: int = 1, breaker: CircuitBreaker | None = None
    ) -> None:
        self.name, self.breaker = name, breaker
        self._url, self._timeout_s, self._attempts = url, timeout_s, attempts
        for outcome in OUTCOMES:
            ATTEMPTS.labels(name, outcome)  # export an explicit zero, since a missing series is ambiguous

    async def __aenter__(self) -> Self:
        self._session = ClientSession(connector=TCPConnector(limit=0, keepalive_timeout=KEEPALIVE_S))
        self._session._retry_connection = False  # aiohttp would otherwise retry a GET without it being counted
        return self

    async def __aexit__(self, *_: object) -> None:
        await self._session.close()

    async def call(
        self,
        response_model: type[M],
        method: str,
        route: str,
        *,
        until: float,
        body: BaseModel | None = None,
        query: str = "",
        headers: Mapping[str, str] | None = None,
        once: bool = False,
        **path_params: str,
    ) -> M:
        """Call the service, and return its response as a `response_model`.

        `until` is the deadline on the monotonic clock, `once` disables retries, and `path_params` fill in the route.
        Raises `ServiceError` for a 4xx response, and `CallFailure` for any other error.
        """
        attempts = AsyncRetrying(
            stop=stop_after_attempt(1 if once else self._attempts),
            wait=wait_random(*RETRY_DELAY_S),
            retry=retry_if_exception(
                lambda error: isinstance(error, CallFailure) and error.reason in RETRYABLE_REASONS
            ),
            reraise=True,
        )
        json_body = body.model_dump_json() if body else None
        call = _Call(method, route, route.format(**path_params) + query, json_body, headers or {})
        async for attempt in attempts:
            with attempt:
                return await self._attempt(response_model, call, until, attempt.retry_state.attempt_number)
        raise AssertionError("unreachable: the retry loop ended without a result or an exception")

    async def _attempt(self, response_model: type[M], call: _Call, deadline: float, attempt_number: int) -> M:
        """Make one attempt through the circuit breaker, record its outcome, and return the parsed response."""
        timeout_s = min(self._timeout_s, deadline - time.monotonic())
        if timeout_s <= 0:
            raise CallFailure(self.name, "timeout")  # the time was spent elsewhere, so the breaker does not count this
        try:
            with self.breaker.calling() if self.breaker else nullcontext():
                status, body = await self._send(call, timeout_s)
                if 400 <= status < 500 and sabotaged("any-error-is-a-failure"):
                    status = 502
                if status >= 500:
                    raise CallFailure(self.name, str(status))
                parsed = (response_model if status < 400 else _ErrorResponse).model_validate_json(body)
        except CallFailure as failure:
            self._record_failure(call, attempt_number, failure)
            raise
        except tuple(kind for kind, _ in REASONS) as error:
            failure_reason = next(reason for kind, reason in REASONS if isinstance(error, kind))
            call_failure = CallFailure(self.name, failure_reason, self.breaker.reset_timeout if self.breaker else 0)
            self._record_failure(call, attempt_number, call_failure)
            raise call_failure from error
        ATTEMPTS.labels(self.name, "refused" if isinstance(parsed, _ErrorResponse) else "ok").inc()
        if isinstance(parsed, _ErrorResponse):
            refusal = ServiceError(status, parsed.error.code, parsed.error.message)
            refusal.details = parsed.error.details
            raise refusal
        return parsed

    async def _send(self, call: _Call, timeout_s: float) -> tuple[int, bytes]:
        """Send one HTTP request in its own span, and return the response's status and body."""
        with TRACER.start_as_current_span(f"{call.method} {call.route}", kind=trace.SpanKind.CLIENT):
            headers = {"content-type": "application/json", **await self._context_headers(), **call.headers}
            if self.name == "pricing" and sabotaged("blocking-client"):
                return defects.blocking_request(call.method, self._url + call.path, call.body, headers, timeout_s)
            async with (
                asyncio.timeout(timeout_s),
                self._session.request(call.method, self._url + call.path, data=call.body, headers=headers) as response,
            ):
                return response.status, await response.read()

    async def _context_headers(self) -> dict[str, str]:
        """Return the headers that propagate the current request's IDs and trace context."""
        if self.name == "pricing" and sabotaged("no-ids-to-pricing"):
            return {}
        if sabotaged("shared-number"):
            return await defects.most_recent_headers(calls.headers())
        return calls.headers()

    def _record_failure(self, call: _Call, attempt_number: int, failure: CallFailure) -> None:
        """Count and log a failed attempt."""
        ATTEMPTS.labels(self.name, failure.reason if failure.reason in OUTCOMES else "error").inc()
        reason = "status" if failure.reason.isdigit() else failure.reason
        log_fields = {"dependency": self.name, "route": call.route, "attempt": attempt_number, "reason": reason}
        log.event("call_failed", failure.message, logging.WARNING, **log_fields)


class _BreakerListener(CircuitBreakerListener):
    def state_change(self, cb: CircuitBreaker, old_state: Any, new_state: Any) -> None:
        """Record a circuit breaker's new state in the metrics and the log."""
        BREAKER.labels(cb.name).set(STATES[new_state.name])
        if old_state.name != new_state.name:  # a late failure reopens a breaker that is already open
            log_fields = {"dependency": cb.name, "from": old_state.name, "to": new_state.name}
            log.event(
                "breaker", f"the circuit breaker for {cb.name} is now {new_state.name}", logging.WARNING, **log_fields
            )


def client_with_breaker(settings: StoreSettings, name: str, url: str) -> Dependency:
    """Return a client for a service, with a circuit breaker that opens after too many consecutive failures."""
    BREAKER.labels(name).set(STATES["closed"])
    breaker = CircuitBreaker(
        fail_max=settings.breaker_failures,
        reset_timeout=settings.breaker_pause_s,
        success_threshold=settings.breaker_successes,
        listeners=[_BreakerListener()],
        name=name,
        throw_new_error_on_trip=False,  # report the failure that opens the breaker like any other
    )
    return Dependency(name, url, settings.call_timeout_s, settings.retry_attempts, breaker)
