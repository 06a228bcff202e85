"""Checks distributed traces: every service that handled a request has a span."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any

import httpx

from holdfast.base.errors import Unknown
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Deadline
from holdfast.clients.http import trace_id
from holdfast.report.attach import attach_table
from holdfast.scenario.inspections.results import TimedResponses
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.world import World

# Seconds by which a span may exceed its parent: node clocks differ, and a service may end its span just after it
# has responded.
_APART_S = 0.05
_ANSWER_S = 5.0  # seconds for one answer about a trace


@dataclass(frozen=True, slots=True)
class TraceSpan:
    """What one service did for a request, or a call that it made; times in seconds."""

    id: str
    parent: str  # ID of the parent span
    service: str
    name: str
    is_call: bool  # to another service
    start: float
    seconds: float

    def __str__(self) -> str:
        return f"{self.name} of {self.service}"


def read_spans(trace: Mapping[str, Any]) -> list[TraceSpan]:
    """The spans of a trace in the form of Jaeger's API, which counts in microseconds."""
    services = {name: str(process["serviceName"]) for name, process in trace["processes"].items()}
    return [
        TraceSpan(
            id=span["spanID"],
            parent=next((one["spanID"] for one in span["references"] if one["refType"] == "CHILD_OF"), ""),
            service=services[span["processID"]],
            name=span["operationName"],
            is_call=_is_call({tag["key"]: tag["value"] for tag in span["tags"]}),
            start=span["startTime"] / 1e6,
            seconds=span["duration"] / 1e6,
        )
        for span in trace["spans"]
    ]


def _is_call(tags: Mapping[str, Any]) -> bool:
    """Whether it is a client span of a call to a service; databases write no spans of their own."""
    return tags.get("span.kind") == "client" and not any(key.startswith("db.") for key in tags)


def find_spans(system: Installation, request: str, deadline: Deadline) -> list[TraceSpan]:
    """The spans of one of holdfast's requests. Raises Unknown without a trace or a tracing backend."""
    if system.profile.traces is None:
        raise Unknown("the profile names no tracing backend (key `traces`)")
    kept_at = httpx.URL(system.profile.traces.url)
    if "." not in kept_at.host:  # a short Service name, which does not resolve from the observer's namespace
        kept_at = kept_at.copy_with(host=f"{kept_at.host}.{system.namespace}")
    came = system.observer.ask_http(f"{kept_at}/api/traces/{trace_id(request)}", within=deadline.left(_ANSWER_S))
    found = (came.json() or {}).get("data")
    if not found:
        raise Unknown(f"there is no trace of the request {request}: {came.error or came.status}")
    return read_spans(found[0])


def show_each_service() -> ComplaintMatcher[Sequence[TraceSpan]]:
    return without_complaints("one trace with every service that was called", lambda spans: list(_missing(spans)))


def _missing(spans: Sequence[TraceSpan]) -> Iterator[str]:
    known = {span.id: span for span in spans}
    if len({span.service for span in spans}) == 1:
        yield f"only {spans[0].service} is in the trace"
    if len(first := [span for span in spans if span.parent not in known]) != 1:
        yield f"the trace has no single root: these spans have no parent: {', '.join(map(str, first))}"
    for span in spans:
        if span.is_call and all(one.parent != span.id or one.service == span.service for one in spans):
            yield f"there is no span of the service that was called by {span}"
        whole = known.get(span.parent, span)
        if span.start < whole.start - _APART_S or span.start + span.seconds > whole.start + whole.seconds + _APART_S:
            yield f"{span} lies outside its parent span {whole}"


def demand_traced(world: World, limit: float) -> None:
    """Raises Broken unless the traces of the latest requests show within `limit` s how long each service took."""
    requests = world.things.latest(TimedResponses).ids
    if not requests:
        raise Unknown("no request with an ID was answered")
    for request in sorted(requests):
        look = partial(find_spans, world.installation, request)
        reason = f"The trace of a request does not show how long each service took ({request})"
        spans = world.eventually(look, show_each_service(), limit, reason)
        rows = [(span.service, span.name, f"{span.seconds * 1000:.1f} ms") for span in spans]
        attach_table("Spans of the trace", ["service", "span", "time"], rows)
