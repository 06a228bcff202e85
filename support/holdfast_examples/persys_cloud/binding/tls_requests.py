"""Requests from inside the cluster: with a certificate or without, to several places at once, at a chosen moment."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from holdfast import HttpRequest, HttpResponse, Installation

ANSWER_S = 7.0  # seconds for one answer: every one is promised within five, and a late one is to be seen


@dataclass(frozen=True, slots=True)
class TlsEndpoint:
    """One address, and whom the caller shows and demands there."""

    base: str
    tls: Mapping[str, str] = field(default_factory=dict, repr=False)

    def to(self, method: str, path: str, body: Any = None, headers: Mapping[str, str] | None = None) -> Request:
        """A request on this way. A body that is a text is sent as it is, any other as JSON."""
        return Request(self, HttpRequest(method, path, body, headers or {}))


@dataclass(frozen=True, slots=True)
class Request:
    """One exchange that is to be made; `at` is a moment of the cluster's wall clock, within the next seconds."""

    way: TlsEndpoint
    call: HttpRequest
    at: float = 0.0


def send(system: Installation, requests: Sequence[Request], at_once: int, within: float) -> list[HttpResponse]:
    """Each on a connection of its own, so many at the same time, or all of them."""
    calls = [one.call.with_ids(system.run) for one in requests]
    questions = [
        {"kind": "http", "url": one.way.base + call.path, "method": call.method, "headers": call.headers}
        | {"tls": one.way.tls, "text" if isinstance(call.body, str) else "json": call.body}
        | ({"at": one.at} if one.at else {})
        for one, call in zip(requests, calls, strict=True)
    ]
    came = system.observer.ask_several(questions, at_once or len(questions), within) if questions else []
    return [
        HttpResponse(
            call.method,
            call.path.partition("?")[0],  # a query may hold a code that signs somebody in
            **{name: told[name] for name in ("status", "text", "headers", "seconds", "error", "failure")},
            sent_id=call.headers.get("X-Request-ID", ""),
        )
        for call, told in zip(calls, came, strict=True)
    ]
