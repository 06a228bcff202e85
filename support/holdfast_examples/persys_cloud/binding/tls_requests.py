"""Sends HTTP requests from the observer, optionally with client certificates, in parallel or at a scheduled time."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from holdfast import HttpRequest, HttpResponse, Installation

ANSWER_S = 7.0  # above the promised five seconds, so that a late response is measured as late


@dataclass(frozen=True, slots=True)
class TlsEndpoint:
    """A base URL with its TLS options: the client certificate and key, and the CA and host name to verify."""

    base: str
    tls: Mapping[str, str] = field(default_factory=dict, repr=False)

    def to(self, method: str, path: str, body: Any = None, headers: Mapping[str, str] | None = None) -> Request:
        """Build a request to this endpoint. A string body is sent unchanged, and any other as JSON."""
        return Request(self, HttpRequest(method, path, body, headers or {}))


@dataclass(frozen=True, slots=True)
class Request:
    """A request with its endpoint. `at` schedules it for a Unix time on the cluster, within the next few seconds."""

    way: TlsEndpoint
    call: HttpRequest
    at: float = 0.0


def send(system: Installation, requests: Sequence[Request], concurrency: int, within: float) -> list[HttpResponse]:
    """Send each request from the observer on a new connection. A `concurrency` of 0 sends all at once."""
    calls = [request.call.with_ids(system.run) for request in requests]
    queries = []
    for request, call in zip(requests, calls, strict=True):
        body_key = "text" if isinstance(call.body, str) else "json"
        query: dict[str, Any] = {
            "kind": "http",
            "url": request.way.base + call.path,
            "method": call.method,
            "headers": call.headers,
            "tls": request.way.tls,
            body_key: call.body,
        }
        if request.at:
            query["at"] = request.at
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
