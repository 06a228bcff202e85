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
from holdfast.facts.attach import attach_table
from holdfast.observer.clients.http import trace_id
from holdfast.scenario.inspections.results import TimedResponses
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.world import World

# Seconds by which a span may exceed its parent: node clocks differ, and a service may end its span just after it
# has responded.
_SPAN_TOLERANCE_S = 0.05
_QUERY_TIMEOUT_S = 5.0


@dataclass(frozen=True, slots=True)
class TraceSpan:
    """One span of a distributed trace. Times are in seconds."""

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
    """Parse the spans of a trace from Jaeger's API, which counts in microseconds."""
    services = {name: str(process["serviceName"]) for name, process in trace["processes"].items()}
    return [
        TraceSpan(
            id=span["spanID"],
            parent=next(
                (reference["spanID"] for reference in span["references"] if reference["refType"] == "CHILD_OF"), ""
            ),
            service=services[span["processID"]],
            name=span["operationName"],
            is_call=_is_service_call({tag["key"]: tag["value"] for tag in span["tags"]}),
            start=span["startTime"] / 1e6,
            seconds=span["duration"] / 1e6,
        )
        for span in trace["spans"]
    ]


def _is_service_call(tags: Mapping[str, Any]) -> bool:
    """Return whether the tags are those of a client span for a call to a service. Databases emit no spans."""
    return tags.get("span.kind") == "client" and not any(key.startswith("db.") for key in tags)


def find_spans(system: Installation, request: str, deadline: Deadline) -> list[TraceSpan]:
    """Fetch the spans for a request ID. Raise Unknown if there is no trace or no tracing backend."""
    if system.profile.traces is None:
        raise Unknown("the profile names no tracing backend (key `traces`)")
    url = httpx.URL(system.profile.traces.url)
    if "." not in url.host:  # a short Service name, which does not resolve from the observer's namespace
        url = url.copy_with(host=system.platform.host_of(system.namespace, url.host))
    response = system.observer.ask_http(f"{url}/api/traces/{trace_id(request)}", within=deadline.left(_QUERY_TIMEOUT_S))
    traces = (response.json() or {}).get("data")
    if not traces:
        raise Unknown(f"there is no trace of the request {request}: {response.error or response.status}")
    return read_spans(traces[0])


def is_complete_trace() -> ComplaintMatcher[Sequence[TraceSpan]]:
    """Match if the spans form one trace that includes every service that was called."""
    return without_complaints(
        "one trace with every service that was called", lambda spans: list(_trace_problems(spans))
    )


def _trace_problems(spans: Sequence[TraceSpan]) -> Iterator[str]:
    """Yield a message for each defect of a trace: a missing service, no single root, or a span outside its parent."""
    spans_by_id = {span.id: span for span in spans}
    if len({span.service for span in spans}) == 1:
        yield f"only {spans[0].service} is in the trace"
    if len(roots := [span for span in spans if span.parent not in spans_by_id]) != 1:
        yield f"the trace has no single root: these spans have no parent: {', '.join(map(str, roots))}"
    for span in spans:
        if span.is_call and all(other.parent != span.id or other.service == span.service for other in spans):
            yield f"there is no span of the service that was called by {span}"
        parent = spans_by_id.get(span.parent, span)
        if (
            span.start < parent.start - _SPAN_TOLERANCE_S
            or span.start + span.seconds > parent.start + parent.seconds + _SPAN_TOLERANCE_S
        ):
            yield f"{span} lies outside its parent span {parent}"


def assert_traced(world: World, limit: float) -> None:
    """Raise Broken unless the traces of the latest requests show within `limit` s how long each service took."""
    requests = world.things.latest(TimedResponses).ids
    if not requests:
        raise Unknown("no request with an ID was answered")
    for request in sorted(requests):
        fetch_spans = partial(find_spans, world.installation, request)
        reason = f"The trace of a request does not show how long each service took ({request})"
        spans = world.eventually(fetch_spans, is_complete_trace(), limit, reason)
        rows = [(span.service, span.name, f"{span.seconds * 1000:.1f} ms") for span in spans]
        attach_table("Spans of the trace", ["service", "span", "time"], rows)
