"""The monolith's way to the listings service: one connection, one patience for all attempts, and a breaker."""

import asyncio
import json
import time
from collections.abc import Awaitable, Callable
from typing import Any, Self

import grpc
from google.protobuf.message import Message
from google.protobuf.message_factory import GetMessageClass
from pybreaker import CircuitBreaker, CircuitBreakerError
from ref_common import calls
from ref_common.errors import Refusal
from ref_common.pages import invalid
from ref_common.sabotage import sabotaged

from svetu.messages import METHODS, NAME
from svetu.monolith import metrics
from svetu.settings import Monolith
from svetu.tokens import Customer

CONNECTED_S = 0.1  # for which a publication waits for a connection; without one nothing is sent
PING_MS, ANSWER_MS = 5000, 2000  # between two looks at a connection that is silent, and for the answer
READS = ("GetListing", "ListListings", "SearchListings")
# What the service refuses, as the monolith tells it. These are answers, no failures.
REFUSED = {
    grpc.StatusCode.INVALID_ARGUMENT: (400, "invalid_request"),
    grpc.StatusCode.UNAUTHENTICATED: (401, "unauthorized"),
    grpc.StatusCode.PERMISSION_DENIED: (403, "permission_denied"),
    grpc.StatusCode.NOT_FOUND: (404, "listing_not_found"),
    grpc.StatusCode.ALREADY_EXISTS: (409, "key_conflict"),
}
REASONS = {grpc.StatusCode.UNAVAILABLE: "unavailable", grpc.StatusCode.DEADLINE_EXCEEDED: "timeout"}


class Unanswered(Exception):
    """The service could not answer; `sent` if it may have done what it was asked for."""

    def __init__(self, reason: str, sent: bool) -> None:
        super().__init__(reason)
        self.reason, self.sent = reason, sent


class Listings:
    """The service. `async with` opens the connection, `watch` keeps it."""

    def __init__(self, settings: Monolith) -> None:
        self._settings = settings
        self._breaker = CircuitBreaker(
            fail_max=settings.marketplace_cb_failure_threshold,
            reset_timeout=settings.marketplace_cb_timeout,
            success_threshold=settings.marketplace_cb_success_threshold,
            exclude=[_is_answer],
            listeners=[metrics.Watch()],
            throw_new_error_on_trip=False,  # the last failure is told like the others
        )

    async def __aenter__(self) -> Self:
        pause_ms = int(self._settings.marketplace_grpc_reconnect_backoff * 1000)
        options = {
            "grpc.service_config": json.dumps(_retries(self._settings)),
            "grpc.initial_reconnect_backoff_ms": pause_ms,
            "grpc.min_reconnect_backoff_ms": pause_ms,
            "grpc.max_reconnect_backoff_ms": pause_ms,  # else it grows to two minutes
            "grpc.keepalive_time_ms": PING_MS,
            "grpc.keepalive_timeout_ms": ANSWER_MS,
            "grpc.keepalive_permit_without_calls": 1,
            "grpc.http2.max_pings_without_data": 0,  # no limit
        }
        self._channel = grpc.aio.insecure_channel(self._settings.listings_grpc_url, options=list(options.items()))
        self._methods = {
            method.name: self._channel.unary_unary(
                f"/{NAME}/{method.name}",
                GetMessageClass(method.input_type).SerializeToString,
                GetMessageClass(method.output_type).FromString,
            )
            for method in METHODS
        }
        return self

    async def __aexit__(self, *_: object) -> None:
        await self._channel.close()

    async def watch(self) -> None:
        """Connect also when nobody asks, and say whether the connection stands; returns when that changes."""
        state = self._channel.get_state(try_to_connect=True)
        metrics.CONNECTED.set(state is grpc.ChannelConnectivity.READY)
        await self._channel.wait_for_state_change(state)

    async def ask(
        self,
        method: str,
        message: Message,
        customer: Customer,
        before: Callable[[], Awaitable[None]] | None = None,
        **beside: str,
    ) -> tuple[Any, dict[str, str]]:
        """The reply and what came beside it. Raises Refusal as the service has refused, or Unanswered.

        With `before` nothing is sent without a connection, and not before this is done.
        """
        until = time.monotonic() + self._settings.marketplace_microservice_timeout
        metadata = calls.headers() | {name.replace("_", "-"): value for name, value in beside.items()}
        if customer.authorization and not sabotaged("drop-token"):
            metadata["authorization"] = customer.authorization
        try:
            with self._breaker.calling():
                if before:
                    await self._connected()
                    await before()
                call = self._methods[method](
                    message, timeout=until - time.monotonic(), metadata=tuple(metadata.items())
                )
                return await call, {name: str(value) for name, value in await call.trailing_metadata()}
        except CircuitBreakerError:
            metrics.REJECTED.inc()
            raise Unanswered("breaker_open", sent=False) from None
        except grpc.aio.AioRpcError as error:
            if error.code() in REFUSED:
                raise _refusal(error) from error
            raise Unanswered(REASONS.get(error.code(), "error"), sent=True) from error

    async def _connected(self) -> None:
        try:
            async with asyncio.timeout(CONNECTED_S):
                await self._channel.channel_ready()
        except TimeoutError:
            raise Unanswered("unavailable", sent=False) from None


def _retries(settings: Monolith) -> dict[str, Any]:
    """gRPC's own way to try again, within the patience for the whole request."""
    if settings.marketplace_retry_max_attempts == 1:
        return {}
    service = {"service": NAME}
    every = settings.marketplace_retry_methods == "all"
    policy = {
        "maxAttempts": settings.marketplace_retry_max_attempts,
        "initialBackoff": "0.05s",
        "maxBackoff": "0.2s",
        "backoffMultiplier": 2,
        "retryableStatusCodes": ["UNAVAILABLE", "CANCELLED"],
    }
    # An instance that ends cancels the calls that arrive in its last moment. It has not begun them, so a change
    # may be sent again, too.
    of_changes = policy if every else policy | {"retryableStatusCodes": ["CANCELLED"]}
    reads = [service | {"method": method} for method in READS]
    return {"methodConfig": [{"name": reads, "retryPolicy": policy}, {"name": [service], "retryPolicy": of_changes}]}


def _is_answer(error: BaseException) -> bool:
    """Whether the breaker takes it for a success: the service has refused, or the trouble is the monolith's own."""
    if isinstance(error, grpc.aio.AioRpcError):
        return error.code() in REFUSED and not sabotaged("breaker-counts-refusals")
    return not isinstance(error, Unanswered)


def _refusal(error: grpc.aio.AioRpcError) -> Refusal:
    status, code = REFUSED[error.code()]
    told = error.details() or ""
    if status != 400:
        return Refusal(status, code, told)
    pairs = [part.partition(": ") for part in told.split("; ")]
    return invalid(*({"field": field, "reason": reason} for field, _, reason in pairs), status=status)
