"""Sends HTTP requests from the observer, optionally with client certificates, in parallel or at a scheduled time."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from holdfast import HttpRequest, HttpResponse, Installation

RESPONSE_TIMEOUT_S = 7.0  # above the promised five seconds, so that a late response is measured as late


@dataclass(frozen=True, slots=True)
class TlsEndpoint:
    """A base URL with its TLS options: the client certificate and key, and the CA and host name to verify."""

    base: str
    tls: Mapping[str, str] = field(default_factory=dict, repr=False)

    def build_request(
        self, method: str, path: str, body: Any = None, headers: Mapping[str, str] | None = None
    ) -> EndpointRequest:
        """Build a request to this endpoint. A string body is sent unchanged, and any other as JSON."""
        return EndpointRequest(self, HttpRequest(method, path, body, headers or {}))


@dataclass(frozen=True, slots=True)
class EndpointRequest:
    """A request with its endpoint.

    `send_at` schedules it for a Unix time on the cluster, within the next few seconds.
    """

    endpoint: TlsEndpoint
    http_request: HttpRequest
    send_at: float = 0.0


def send(
    system: Installation, requests: Sequence[EndpointRequest], concurrency: int, within: float
) -> list[HttpResponse]:
    """Send each request from the observer on a new connection. A `concurrency` of 0 sends all at once."""
    calls = [request.http_request.with_ids(system.run) for request in requests]
    queries = []
    for request, call in zip(requests, calls, strict=True):
        body_key = "text" if isinstance(call.body, str) else "json"
        query: dict[str, Any] = {
            "kind": "http",
            "url": request.endpoint.base + call.path,
            "method": call.method,
            "headers": call.headers,
            "tls": request.endpoint.tls,
            body_key: call.body,
        }
        if request.send_at:
            query["at"] = request.send_at
        queries.append(query)
    if not queries:
        return []
    results = system.observer.ask_several(queries, concurrency or len(queries), within)
    return [
        HttpResponse(
            call.method,
            call.path.partition("?")[0],  # the query string may contain a secret OAuth code
            **{name: result[name] for name in ("status", "text", "headers", "seconds", "error", "failure")},
            sent_id=call.headers.get("X-Request-ID", ""),
        )
        for call, result in zip(calls, results, strict=True)
    ]
