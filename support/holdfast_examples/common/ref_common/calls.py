"""Calls to other services."""

from typing import Any

import httpx
from opentelemetry import propagate
from ref_common import request


def headers() -> dict[str, str]:
    """Numbers and trace context of the present request, as HTTP headers or gRPC metadata."""
    carrier = numbers.headers() if (numbers := request.present.get()) else {}
    propagate.inject(carrier)
    return carrier


def client(base_url: str, timeout_s: float, **options: Any) -> httpx.AsyncClient:
    """One for each service that is called: HTTP/1.1, no proxy of the environment, no hidden second try.

    `options` are those of httpx.
    """

    async def add(outgoing: httpx.Request) -> None:
        outgoing.headers.update(headers())

    return httpx.AsyncClient(
        base_url=base_url,
        timeout=timeout_s,
        http2=False,
        trust_env=False,
        event_hooks={"request": [add]},
        **options,
    )
