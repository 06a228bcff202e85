"""Calls to the store's own services through one function: time limit, breaker, second attempt, span, figure, log."""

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
from ref_common.errors import Refusal
from ref_common.sabotage import sabotaged
from tenacity import AsyncRetrying, retry_if_exception, stop_after_attempt, wait_random

from hello_dd import defects
from hello_dd.settings import Store

CALLED = {"inventory": "stock service", "pricing": "price service"}  # what customers read
OUTCOMES = ("ok", "refused", "error", "timeout", "breaker_open")
ATTEMPTS = Counter("downstream_requests_total", "Attempts to call a service", ["dependency", "outcome"])
BREAKER = Gauge("circuit_breaker_state", "0 closed, 1 open, 2 half-open", ["dependency"])
STATES = {"closed": 0, "open": 1, "half-open": 2}
PAUSE_S = (0.05, 0.15)  # before the second attempt; at random, so that not everybody comes back at the same moment
KEPT_S = 4  # for which an idle connection may be used again; the services close theirs after 5
# Why an attempt has failed: the first that fits.
REASONS: tuple[tuple[type[Exception], str], ...] = (
    (CircuitBreakerError, "breaker_open"),
    (TimeoutError, "timeout"),
    (ClientConnectorError, "connect"),
    (ClientError, "cut"),
    (ValidationError, "garbled"),
)
# What the caller is told of it: status, ending of the code, sentence. Everything else has simply failed.
TOLD = {
    "breaker_open": (503, "unavailable", "is out of order"),
    "connect": (503, "unavailable", "cannot be reached"),
    "503": (503, "unavailable", "is not available"),
    "timeout": (504, "timeout", "did not answer in time"),
}
AGAIN = {"connect", "cut", "502", "503", "504"}  # who is late, fails by itself or talks nonsense is left alone
M = TypeVar("M", bound=BaseModel)


class Failure(Refusal):
    """A service has not done its work. `why` is a reason, or the status that it answered with."""

    def __init__(self, dependency: str, why: str, pause_s: float = 1) -> None:
        status, ending, sentence = TOLD.get(why, (502, "error", "has failed"))
        headers = {"retry-after": f"{pause_s:.0f}"} if why == "breaker_open" else None
        super().__init__(status, f"{dependency}_{ending}", f"The {CALLED[dependency]} {sentence}.", headers)
        self.why = why


class _Error(BaseModel):
    code: str
    message: str
    details: dict[str, Any]


class _Refused(BaseModel):
    """What a service answers with a status from 400 to 499."""

    error: _Error


@dataclass(frozen=True)
class _Call:
    method: str
    route: str  # the pattern, for logs and traces
    path: str
    body: str | None
    headers: Mapping[str, str]


class Dependency:
    """One of the services. `limit_s` is the longest wait for an answer; without a breaker it is always called."""

    def __init__(
        self, name: str, url: str, limit_s: float, attempts: int = 1, breaker: CircuitBreaker | None = None
    ) -> None:
        self.name, self.breaker = name, breaker
        self._url, self._limit_s, self._attempts = url, limit_s, attempts
        for outcome in OUTCOMES:
            ATTEMPTS.labels(name, outcome)  # a figure that is missing could be read as zero

    async def __aenter__(self) -> Self:
        self._session = ClientSession(connector=TCPConnector(limit=0, keepalive_timeout=KEPT_S))
        self._session._retry_connection = False  # it would send a GET again by itself, uncounted
        return self

    async def __aexit__(self, *_: object) -> None:
        await self._session.close()

    async def ask(
        self,
        into: type[M],
        method: str,
        route: str,
        *,
        until: float,
        body: BaseModel | None = None,
        query: str = "",
        headers: Mapping[str, str] | None = None,
        once: bool = False,
        **names: str,
    ) -> M:
        """The answer in the shape `into`, at `until` (monotonic clock) at the latest.

        `names` are put into the route. Raises Refusal as the service has refused, or Failure.
        """
        attempts = AsyncRetrying(
            stop=stop_after_attempt(1 if once else self._attempts),
            wait=wait_random(*PAUSE_S),
            retry=retry_if_exception(lambda error: isinstance(error, Failure) and error.why in AGAIN),
            reraise=True,
        )
        sent = body.model_dump_json() if body else None
        call = _Call(method, route, route.format(**names) + query, sent, headers or {})
        async for attempt in attempts:
            with attempt:
                return await self._attempt(into, call, until, attempt.retry_state.attempt_number)
        raise AssertionError("every attempt returns or raises")

    async def _attempt(self, into: type[M], call: _Call, until: float, number: int) -> M:
        limit_s = min(self._limit_s, until - time.monotonic())
        if limit_s <= 0:
            raise Failure(self.name, "timeout")  # the time was spent elsewhere: no word against this service
        try:
            with self.breaker.calling() if self.breaker else nullcontext():
                status, answer = await self._exchange(call, limit_s)
                if 400 <= status < 500 and sabotaged("any-error-is-a-failure"):
                    status = 502
                if status >= 500:
                    raise Failure(self.name, str(status))
                read = (into if status < 400 else _Refused).model_validate_json(answer)
        except Failure as failure:
            self._note(call, number, failure)
            raise
        except tuple(kind for kind, _ in REASONS) as error:
            why = next(reason for kind, reason in REASONS if isinstance(error, kind))
            told = Failure(self.name, why, self.breaker.reset_timeout if self.breaker else 0)
            self._note(call, number, told)
            raise told from error
        ATTEMPTS.labels(self.name, "refused" if isinstance(read, _Refused) else "ok").inc()
        if isinstance(read, _Refused):
            refusal = Refusal(status, read.error.code, read.error.message)
            refusal.details = read.error.details
            raise refusal
        return read

    async def _exchange(self, call: _Call, limit_s: float) -> tuple[int, bytes]:
        """Status and body; a span for each attempt."""
        with trace.get_tracer("service").start_as_current_span(
            f"{call.method} {call.route}", kind=trace.SpanKind.CLIENT
        ):
            headers = {"content-type": "application/json", **await self._numbers(), **call.headers}
            if self.name == "pricing" and sabotaged("blocking-client"):
                return defects.blocking(call.method, self._url + call.path, call.body, headers, limit_s)
            async with (
                asyncio.timeout(limit_s),
                self._session.request(call.method, self._url + call.path, data=call.body, headers=headers) as response,
            ):
                return response.status, await response.read()

    async def _numbers(self) -> dict[str, str]:
        """The numbers and the trace of the present request."""
        if self.name == "pricing" and sabotaged("no-ids-to-pricing"):
            return {}
        if sabotaged("shared-number"):
            return await defects.latest(calls.headers())
        return calls.headers()

    def _note(self, call: _Call, number: int, failure: Failure) -> None:
        ATTEMPTS.labels(self.name, failure.why if failure.why in OUTCOMES else "error").inc()
        reason = "status" if failure.why.isdigit() else failure.why
        told = {"dependency": self.name, "route": call.route, "attempt": number, "reason": reason}
        log.event("call_failed", failure.message, logging.WARNING, **told)


class _Watch(CircuitBreakerListener):
    def state_change(self, cb: CircuitBreaker, old_state: Any, new_state: Any) -> None:
        """Show the change in figures and log."""
        BREAKER.labels(cb.name).set(STATES[new_state.name])
        if old_state.name != new_state.name:  # a late failure opens what is open
            told = {"dependency": cb.name, "from": old_state.name, "to": new_state.name}
            log.event("breaker", f"{cb.name} is {new_state.name}", logging.WARNING, **told)


def behind_breaker(settings: Store, name: str, url: str) -> Dependency:
    """A service that is left alone for a while after too many failures in a row."""
    BREAKER.labels(name).set(STATES["closed"])
    breaker = CircuitBreaker(
        fail_max=settings.breaker_failures,
        reset_timeout=settings.breaker_pause_s,
        success_threshold=settings.breaker_successes,
        listeners=[_Watch()],
        name=name,
        throw_new_error_on_trip=False,  # the fifth failure is told like the others
    )
    return Dependency(name, url, settings.call_timeout_s, settings.retry_attempts, breaker)
