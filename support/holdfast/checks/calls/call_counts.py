"""Counts the calls to a service per request ID, from the fault proxy's log."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from math import inf

from holdfast.base.errors import Unknown
from holdfast.base.waiting import Deadline, throughout
from holdfast.scenario.inspections.results import HttpResponses, TimedResponses
from holdfast.scenario.world import World
lazy from holdfast.base.expect import expect
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints
lazy from holdfast.checks.calls.proxy import CallProxy, find_proxy

TIMES = {"once": 1, "twice": 2, "three times": 3}
_LOG_DELAY_S = 10.0  # until a call appears in the proxy's log; usually well below one second
_MAX_REQUEST_AGE_S = 60  # an older call without an ID cannot belong to the latest requests
_QUIET_PERIOD_S = 2.0  # any further call would have been logged within this time
_UNITS = {"H": 3600, "M": 60, "S": 1, "m": 1e-3, "u": 1e-6, "n": 1e-9}  # units of the grpc-timeout header, in seconds
_ROUNDING_FACTOR = 1.01  # gRPC rounds it up to three digits


@dataclass(frozen=True, slots=True)
class CallCounts:
    """The number of calls to a service for each request ID."""

    service: str
    by_request: Mapping[str, int]

    def __str__(self) -> str:
        summary = ", ".join(f"{number} for {request_id}" for request_id, number in self.by_request.items())
        return f"calls to the {self.service}: {summary}"


def count_calls(proxy: CallProxy, service: str, requests: Collection[str]) -> CallCounts:
    """Count the calls to a service for each of the request IDs.

    Raise Unknown if there are no requests, or if a call has no ID, because it could belong to any of them.
    """
    counts = Counter(str(call["request_id"]) for call in proxy.calls(service))
    if not requests or any(call["request_id"] == "-" for call in proxy.calls(service, _MAX_REQUEST_AGE_S)):
        reason = "a call has no request ID" if requests else "no request with an ID was answered"
        raise Unknown(f"the calls to the {service} cannot be counted per request: {reason}")
    return CallCounts(service, {request_id: counts[request_id] for request_id in requests})


def was_called(times: int, only: Collection[str] | None = None) -> ComplaintMatcher[CallCounts]:
    """Match if the service was called exactly `times` times for each request.

    If `only` lists request IDs, the service must not be called for any other request.
    """

    def complaints(counted: CallCounts) -> list[str]:
        problems = []
        for request_id, number in counted.by_request.items():
            wanted = times if only is None or request_id in only else 0
            if number and not wanted:
                problems.append(f"the {counted.service} is still called for requests that must not reach it")
            elif number != wanted:
                comparison = "more" if number > times else "less"
                problems.append(f"{comparison} than {times} calls to the {counted.service} for {request_id}: {number}")
        return problems

    scope = "each" if only is None else len(only)
    return without_complaints(f"{times} calls for {scope} request", complaints)


def assert_call_count(world: World, service: str, times: int, only: Collection[str] | None = None) -> None:
    """Raise Broken unless the service was called exactly `times` times for each of the latest requests.

    If `only` lists request IDs, the service must not be called for any other request.
    """
    proxy = find_proxy(world.installation)
    requests = world.things.latest(TimedResponses).ids
    matcher = was_called(times, only)
    reason = f"The {service} was not called as often as promised for each request"
    world.eventually(lambda _: count_calls(proxy, service, requests), matcher, _LOG_DELAY_S, reason)
    throughout(lambda _: count_calls(proxy, service, requests), matcher, _QUIET_PERIOD_S, reason, every=1.0)


def assert_called_for_first_only(world: World, service: str, number: int) -> None:
    """Raise Broken unless the first `number` requests each called the service once, and the rest did not call it."""
    responses = world.things.latest(HttpResponses).answers[:number]
    assert_call_count(world, service, 1, [response.request_id for response in responses])


def assert_grpc_deadline(world: World, service: str, limit: float) -> None:
    """Raise Broken unless each gRPC call for the latest requests had a deadline of at most `limit` seconds."""
    proxy, requests = find_proxy(world.installation), world.things.latest(TimedResponses).ids

    def read_deadlines(_: Deadline) -> list[str]:
        return [str(call["deadline"]) for call in proxy.calls(service) if call["request_id"] in requests]

    any_call: ComplaintMatcher[list[str]] = without_complaints(
        "a call", lambda deadlines: [] if deadlines else ["no call was logged"]
    )
    deadlines = world.eventually(read_deadlines, any_call, _LOG_DELAY_S, f"The {service} was not called")
    expect(deadlines, deadlines_are_at_most(limit), f"Customers may have to wait too long for the {service}")


def deadlines_are_at_most(limit: float) -> ComplaintMatcher[list[str]]:
    """Match if every value of the grpc-timeout header is at most `limit` seconds."""

    def complaints(deadlines: list[str]) -> list[str]:
        timeouts = [int(header[:-1]) * _UNITS[header[-1]] if header[-1] in _UNITS else inf for header in deadlines]
        too_long = sorted({timeout for timeout in timeouts if timeout > limit * _ROUNDING_FACTOR})
        return [f"a call has a deadline of {timeout:g} s" for timeout in too_long]

    return without_complaints(f"at most {limit:g} s for each call", complaints)
