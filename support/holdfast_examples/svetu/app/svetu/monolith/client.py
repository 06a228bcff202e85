"""The monolith's gRPC client for the listings service, with retries, one deadline per request and a circuit
breaker.
"""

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
from ref_common.errors import ServiceError
from ref_common.pages import invalid_request_error
from ref_common.sabotage import sabotaged

from svetu.messages import GRPC_SERVICE_NAME, METHODS
from svetu.monolith import metrics
from svetu.settings import MonolithSettings
from svetu.tokens import Customer

CONNECT_TIMEOUT_S = 0.1  # how long a request to publish waits for a connection; without one, it is not sent
PING_INTERVAL_MS = 5000  # the interval between keepalive pings on an idle connection
PING_TIMEOUT_MS = 2000  # the timeout of each ping
READS = ("GetListing", "ListListings", "SearchListings")
# The HTTP status and error code for each way in which the service rejects a request. None of these is a failure.
REJECTIONS = {
    grpc.StatusCode.INVALID_ARGUMENT: (400, "invalid_request"),
    grpc.StatusCode.UNAUTHENTICATED: (401, "unauthorized"),
    grpc.StatusCode.PERMISSION_DENIED: (403, "permission_denied"),
    grpc.StatusCode.NOT_FOUND: (404, "listing_not_found"),
    grpc.StatusCode.ALREADY_EXISTS: (409, "key_conflict"),
}
FALLBACK_REASONS = {grpc.StatusCode.UNAVAILABLE: "unavailable", grpc.StatusCode.DEADLINE_EXCEEDED: "timeout"}


class ServiceCallFailed(Exception):
    """A call to the listings service failed. `sent` is true if the service may still have carried it out."""

    def __init__(self, reason: str, sent: bool) -> None:
        super().__init__(reason)
        self.reason, self.sent = reason, sent


class ListingsClient:
    """A client for the listings service. `async with` opens the channel, and `watch` keeps it connected."""

    def __init__(self, settings: MonolithSettings) -> None:
        self._settings = settings
        self._breaker = CircuitBreaker(
            fail_max=settings.marketplace_cb_failure_threshold,
            reset_timeout=settings.marketplace_cb_timeout,
            success_threshold=settings.marketplace_cb_success_threshold,
            exclude=[_counts_as_success],
            listeners=[metrics.BreakerListener()],
            throw_new_error_on_trip=False,  # report the failure that opens the breaker like any other
        )

    async def __aenter__(self) -> Self:
        backoff_ms = int(self._settings.marketplace_grpc_reconnect_backoff * 1000)
        options = {
            "grpc.service_config": json.dumps(_retry_config(self._settings)),
            "grpc.initial_reconnect_backoff_ms": backoff_ms,
            "grpc.min_reconnect_backoff_ms": backoff_ms,
            "grpc.max_reconnect_backoff_ms": backoff_ms,  # else it grows to two minutes
            "grpc.keepalive_time_ms": PING_INTERVAL_MS,
            "grpc.keepalive_timeout_ms": PING_TIMEOUT_MS,
            "grpc.keepalive_permit_without_calls": 1,
            "grpc.http2.max_pings_without_data": 0,  # no limit
        }
        self._channel = grpc.aio.insecure_channel(self._settings.listings_grpc_url, options=list(options.items()))
        self._methods = {
            method.name: self._channel.unary_unary(
                f"/{GRPC_SERVICE_NAME}/{method.name}",
                GetMessageClass(method.input_type).SerializeToString,
                GetMessageClass(method.output_type).FromString,
            )
            for method in METHODS
        }
        return self

    async def __aexit__(self, *_: object) -> None:
        await self._channel.close()

    async def watch(self) -> None:
        """Connect even when idle, export the connection's state as a metric, and return when that state changes."""
        state = self._channel.get_state(try_to_connect=True)
        metrics.CONNECTED.set(state is grpc.ChannelConnectivity.READY)
        await self._channel.wait_for_state_change(state)

    async def call_method(
        self,
        method: str,
        message: Message,
        customer: Customer,
        before_send: Callable[[], Awaitable[None]] | None = None,
        **extra_metadata: str,
    ) -> tuple[Any, dict[str, str]]:
        """Call a gRPC method on behalf of a customer, and return the reply and its trailing metadata.

        If `before_send` is given, first wait for a connection, then await it, and only then send the call. Raises
        ServiceError if the service rejects the call, and ServiceCallFailed if the call fails.
        """
        deadline = time.monotonic() + self._settings.marketplace_microservice_timeout
        metadata = calls.headers() | {name.replace("_", "-"): value for name, value in extra_metadata.items()}
        if customer.authorization and not sabotaged("drop-token"):
            metadata["authorization"] = customer.authorization
        try:
            with self._breaker.calling():
                if before_send:
                    await self._wait_for_connection()
                    await before_send()
                call = self._methods[method](
                    message, timeout=deadline - time.monotonic(), metadata=tuple(metadata.items())
                )
                return await call, {name: str(value) for name, value in await call.trailing_metadata()}
        except CircuitBreakerError:
            metrics.REJECTED.inc()
            raise ServiceCallFailed("breaker_open", sent=False) from None
        except grpc.aio.AioRpcError as error:
            if error.code() in REJECTIONS:
                raise _to_http_error(error) from error
            raise ServiceCallFailed(FALLBACK_REASONS.get(error.code(), "error"), sent=True) from error

    async def _wait_for_connection(self) -> None:
        """Wait briefly for the channel to connect. Raises ServiceCallFailed if it does not."""
        try:
            async with asyncio.timeout(CONNECT_TIMEOUT_S):
                await self._channel.channel_ready()
        except TimeoutError:
            raise ServiceCallFailed("unavailable", sent=False) from None


def _retry_config(settings: MonolithSettings) -> dict[str, Any]:
    """Return the gRPC service config that enables retries. All attempts share the request's deadline."""
    if settings.marketplace_retry_max_attempts == 1:
        return {}
    service = {"service": GRPC_SERVICE_NAME}
    retry_all_methods = settings.marketplace_retry_methods == "all"
    policy = {
        "maxAttempts": settings.marketplace_retry_max_attempts,
        "initialBackoff": "0.05s",
        "maxBackoff": "0.2s",
        "backoffMultiplier": 2,
        "retryableStatusCodes": ["UNAVAILABLE", "CANCELLED"],
    }
    # A server that shuts down cancels the calls that arrive at the last moment. It has not started them,
    # so even a write is safe to retry.
    write_policy = policy if retry_all_methods else policy | {"retryableStatusCodes": ["CANCELLED"]}
    reads = [service | {"method": method} for method in READS]
    return {"methodConfig": [{"name": reads, "retryPolicy": policy}, {"name": [service], "retryPolicy": write_policy}]}


def _counts_as_success(error: BaseException) -> bool:
    """Return whether the circuit breaker should count this error as a successful call.

    That is so if the service rejected the request, or if the error arose in the monolith itself.
    """
    if isinstance(error, grpc.aio.AioRpcError):
        return error.code() in REJECTIONS and not sabotaged("breaker-counts-refusals")
    return not isinstance(error, ServiceCallFailed)


def _to_http_error(error: grpc.aio.AioRpcError) -> ServiceError:
    """Convert the service's gRPC rejection into the HTTP error for the customer."""
    status, code = REJECTIONS[error.code()]
    details = error.details() or ""
    if status != 400:
        return ServiceError(status, code, details)
    pairs = [part.partition(": ") for part in details.split("; ")]
    return invalid_request_error(*({"field": field, "reason": reason} for field, _, reason in pairs), status=status)
