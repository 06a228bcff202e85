"""Explains slow responses: services were called sequentially, or one blocked unrelated requests."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from itertools import pairwise
from math import ceil

from holdfast.base.expect import expect
from holdfast.checks.calls.proxy import CallProxy, find_proxy
from holdfast.faults.calls import ProxyFault
from holdfast.kube import Json
from holdfast.scenario.incident import Incident
from holdfast.scenario.inspections.results import TimedResponses, all_respond_within
from holdfast.scenario.world import World

_NOTICEABLE_MS = 100  # a call this long adds noticeable latency


def assert_responses_in_time(world: World, limit: float) -> None:
    """Raise Broken unless the latest requests succeeded within `limit` seconds."""
    responses = world.things.latest(TimedResponses)
    problems = responses.late_or_failed(limit)
    if problems and world.installation.profile.fault_proxy:
        proxy, incident = find_proxy(world.installation), world.find_incident(Incident)
        blocked = describe_blocked_requests(proxy, incident, limit) if incident else ()
        problems = [*blocked, *describe_sequential_calls(proxy, responses.ids), *problems]
    expect(problems, all_respond_within(limit), responses.late_headline)


def describe_blocked_requests(proxy: CallProxy, incident: Incident, limit: float) -> Sequence[str]:
    """Return a message if requests that never call the faulty service were also delayed by `limit` seconds or more."""
    fault, attempts = incident.injection.fault, incident.traffic.attempts(incident.traffic.leading)
    if not isinstance(fault, ProxyFault) or not attempts:
        return []
    now = attempts[-1].start
    before = [attempt for attempt in attempts if attempt.end < incident.fault_started_at]
    calls = [call for call in proxy.calls(fault.service, ceil(now - attempts[0].start)) if call["fault"] != fault.id]
    slow = [
        attempt
        for attempt in attempts
        if attempt.start >= incident.fault_started_at and min(attempt.end, now) - attempt.start >= limit
    ]
    needed = 2 * len(calls) >= len(before)  # half is required, because other clients make a few calls too
    return [f"{len(slow)} requests that do not need the {fault.service} waited for it"] if slow and not needed else []


def describe_sequential_calls(proxy: CallProxy, requests: Collection[str]) -> Sequence[str]:
    """Return a message for each pair of GET calls to different services that ran in sequence, not in parallel."""
    messages: dict[str, None] = {}  # a set that keeps its order
    calls: list[tuple[Json, str]] = []
    for service in proxy.routes:
        calls.extend((call, service) for call in proxy.calls(service) if call["method"] == "GET")
    for request in requests:
        request_calls = sorted(
            (call["start_ms"], call["duration_ms"], name) for call, name in calls if call["request_id"] == request
        )
        for (start, lasted, first), (later, _, second) in pairwise(request_calls):
            if first != second and lasted >= _NOTICEABLE_MS and later >= start + lasted:
                messages[f"the {second} was only called when the {first} had answered"] = None
    return list(messages)
