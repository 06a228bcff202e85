"""Calls to other services."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from opentelemetry import propagate
from ref_common import request

if TYPE_CHECKING:
    import httpx


def headers() -> dict[str, str]:
    """Return the current request's IDs and trace context, as HTTP headers or gRPC metadata."""
    request_ids = request.current_request_ids.get()
    carrier = request_ids.headers() if request_ids else {}
    propagate.inject(carrier)
    return carrier


def client(base_url: str, timeout_s: float, **options: Any) -> httpx.AsyncClient:
    """Create the HTTP/1.1 client for one downstream service. It propagates the request IDs and the trace context.

    It ignores proxy variables in the environment, and never retries. `options` are passed to httpx.
    """
    import httpx  # several services use another client, and start sooner without this one

    async def add_context_headers(outgoing: httpx.Request) -> None:
        outgoing.headers.update(headers())

    return httpx.AsyncClient(
        base_url=base_url,
        timeout=timeout_s,
        http2=False,
        trust_env=False,
        event_hooks={"request": [add_context_headers]},
        **options,
    )
