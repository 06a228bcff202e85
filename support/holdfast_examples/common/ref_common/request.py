"""The request ID and correlation ID of the request that is being handled."""

import re
from collections.abc import Callable
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Any
from uuid import uuid4

from opentelemetry import trace

VALID_ID_PATTERN = re.compile(r"[A-Za-z0-9._-]{1,128}")  # long enough for two UUIDs and a word; safe in logs and URLs


@dataclass(frozen=True)
class RequestIds:
    """A request's ID, and the correlation ID that it shares with all related calls."""

    request_id: str
    correlation_id: str
    replaced: tuple[tuple[str, int], ...] = ()  # the header name and length of each invalid ID that was replaced
    extra_log_fields: dict[str, Any] = field(default_factory=dict)  # extra fields for the request's log line

    def headers(self) -> dict[str, str]:
        """Return the ID headers for responses and outgoing calls, in lower case as gRPC requires."""
        return {"x-request-id": self.request_id, "x-correlation-id": self.correlation_id}


current_request_ids: ContextVar[RequestIds | None] = ContextVar("numbers", default=None)


def begin_request(get_header: Callable[[str], str | None]) -> RequestIds:
    """Set the current request's IDs from its headers, and return them. Generate any that is missing or invalid."""
    id_by_header, replaced = {}, []
    for name in ("x-request-id", "x-correlation-id"):
        value = get_header(name)
        if value is not None and VALID_ID_PATTERN.fullmatch(value):
            id_by_header[name] = value
            continue
        id_by_header[name] = str(uuid4())
        if value is not None:
            replaced.append((name, len(value)))
    ids = RequestIds(id_by_header["x-request-id"], id_by_header["x-correlation-id"], tuple(replaced))
    current_request_ids.set(ids)
    return ids


def add_log_fields(**log_fields: Any) -> None:
    """Add fields to the log line of the current request."""
    if ids := current_request_ids.get():
        ids.extra_log_fields.update(log_fields)


def fields() -> dict[str, str]:
    """Return the current request, correlation, trace and span IDs as log fields."""
    ids, span = current_request_ids.get(), trace.get_current_span().get_span_context()
    log_fields = {"request_id": ids.request_id, "correlation_id": ids.correlation_id} if ids else {}
    if span.is_valid:
        log_fields |= {"trace_id": trace.format_trace_id(span.trace_id), "span_id": trace.format_span_id(span.span_id)}
    return log_fields
