"""Explains slow responses: services were called sequentially, or one blocked unrelated requests."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from itertools import pairwise
from math import ceil

from holdfast.base.expect import expect
from holdfast.checks.calls.proxy import CallProxy, proxy_of
from holdfast.faults.calls import ProxyFault
from holdfast.scenario.incident import Incident
from holdfast.scenario.inspections.results import TimedResponses, come_within
from holdfast.scenario.world import World

_NOTICEABLE_MS = 100  # a call this long adds noticeable latency


def demand_answers(world: World, limit: float) -> None:
    """Raises Broken unless the latest requests succeeded within `limit` seconds."""
    answers = world.things.latest(TimedResponses)
    trouble = answers.late_or_failed(limit)
    if trouble and world.installation.profile.fault_proxy:
        proxy, incident = proxy_of(world.installation), world.find_incident(Incident)
        trouble = [
            *(held_up(proxy, incident, limit) if incident else ()),
            *called_sequentially(proxy, answers.ids),
            *trouble,
        ]
    expect(trouble, come_within(limit), answers.late_headline)


def held_up(proxy: CallProxy, incident: Incident, limit: float) -> Sequence[str]:
    """Whether requests that never call the disturbed service also waited `limit` seconds for it."""
    fault, attempts = incident.injection.fault, incident.traffic.attempts(incident.traffic.leading)
    if not isinstance(fault, ProxyFault) or not attempts:
        return []
    now = attempts[-1].start
    before = [one for one in attempts if one.end < incident.fault]
    calls = [call for call in proxy.calls(fault.service, ceil(now - attempts[0].start)) if call["fault"] != fault.id]
    slow = [one for one in attempts if one.start >= incident.fault and min(one.end, now) - one.start >= limit]
    needed = 2 * len(calls) >= len(before)  # by most of them: a few calls are made for others
    return [f"{len(slow)} requests that do not need the {fault.service} waited for it"] if slow and not needed else []


def called_sequentially(proxy: CallProxy, requests: Collection[str]) -> Sequence[str]:
    """GET calls to different services that ran sequentially, though they could have run in parallel."""
    found: dict[str, None] = {}  # a set that keeps its order
    calls = [(call, service) for service in proxy.routes for call in proxy.calls(service) if call["method"] == "GET"]
    for request in requests:
        own = sorted(
            (call["start_ms"], call["duration_ms"], name) for call, name in calls if call["request_id"] == request
        )
        for (start, lasted, first), (later, _, second) in pairwise(own):
            if first != second and lasted >= _NOTICEABLE_MS and later >= start + lasted:
                found[f"the {second} was only called when the {first} had answered"] = None
    return list(found)
