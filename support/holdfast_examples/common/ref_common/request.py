"""The numbers of the request that is being worked on."""

import re
from collections.abc import Callable
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Any
from uuid import uuid4

from opentelemetry import trace

ACCEPTED = re.compile(r"[A-Za-z0-9._-]{1,128}")  # long enough for two UUIDs and a word; safe in logs and URLs


@dataclass(frozen=True)
class Numbers:
    """A request's own number, and the one that it shares with all calls made for the same purpose."""

    request_id: str
    correlation_id: str
    replaced: tuple[tuple[str, int], ...] = ()  # header and length of what was not acceptable
    noted: dict[str, Any] = field(default_factory=dict)  # what the request's own log line says beside

    def headers(self) -> dict[str, str]:
        """What goes with every answer and every call; in small letters, as gRPC wants them."""
        return {"x-request-id": self.request_id, "x-correlation-id": self.correlation_id}


present: ContextVar[Numbers | None] = ContextVar("numbers", default=None)


def enter(header: Callable[[str], str | None]) -> Numbers:
    """Take over the numbers that the caller sent, or make new ones; `header` finds a header by its name."""
    taken, replaced = {}, []
    for name in ("x-request-id", "x-correlation-id"):
        given = header(name)
        if given is not None and ACCEPTED.fullmatch(given):
            taken[name] = given
            continue
        taken[name] = str(uuid4())
        if given is not None:
            replaced.append((name, len(given)))
    numbers = Numbers(taken["x-request-id"], taken["x-correlation-id"], tuple(replaced))
    present.set(numbers)
    return numbers


def note(**more: Any) -> None:
    """Add fields to the log line of the present request."""
    if numbers := present.get():
        numbers.noted.update(more)


def fields() -> dict[str, str]:
    """The numbers of the present request and of its trace, for a log line."""
    numbers, span = present.get(), trace.get_current_span().get_span_context()
    told = {"request_id": numbers.request_id, "correlation_id": numbers.correlation_id} if numbers else {}
    if span.is_valid:
        told |= {"trace_id": trace.format_trace_id(span.trace_id), "span_id": trace.format_span_id(span.span_id)}
    return told
