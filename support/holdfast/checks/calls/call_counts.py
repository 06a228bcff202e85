"""Counts the calls to a service per request ID, from the fault proxy's log."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from math import inf

from holdfast.base.errors import Unknown
from holdfast.base.expect import expect
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Deadline, throughout
from holdfast.checks.calls.proxy import CallProxy, proxy_of
from holdfast.scenario.inspections.results import HttpResponses, TimedResponses
from holdfast.scenario.world import World

TIMES = {"once": 1, "twice": 2, "three times": 3}
_WRITTEN_S = 10.0  # seconds until a call is in the log that the cluster shows; usually well below one
_LATEST_S = 60  # age of the latest requests at most: an older call without an ID is not theirs
_UNSEEN_S = 2.0  # seconds for which no further call may turn up: one that was made has been written down by then
_UNITS = {"H": 3600, "M": 60, "S": 1, "m": 1e-3, "u": 1e-6, "n": 1e-9}  # units of the grpc-timeout header, in seconds
_ROUNDED = 1.01  # gRPC rounds it up to three digits


@dataclass(frozen=True, slots=True)
class Counted:
    """The calls to a service."""

    service: str
    by_request: Mapping[str, int]

    def __str__(self) -> str:
        told = ", ".join(f"{number} for {one}" for one, number in self.by_request.items())
        return f"calls to the {self.service}: {told}"


def count(proxy: CallProxy, service: str, requests: Collection[str]) -> Counted:
    """The calls for each of these requests, by their IDs.

    Raises Unknown when there is no request, or a call without any ID: it may have been made for each of them.
    """
    seen = Counter(str(call["request_id"]) for call in proxy.calls(service))
    if not requests or any(call["request_id"] == "-" for call in proxy.calls(service, _LATEST_S)):
        why = "a call has no request ID" if requests else "no request with an ID was answered"
        raise Unknown(f"the calls to the {service} cannot be counted per request: {why}")
    return Counted(service, {one: seen[one] for one in requests})


def called(times: int, only: Collection[str] | None = None) -> ComplaintMatcher[Counted]:
    """Matches when a service was called exactly so often for each request, or `only` for these and for no other."""

    def complaints(counted: Counted) -> list[str]:
        found = []
        for one, number in counted.by_request.items():
            wanted = times if only is None or one in only else 0
            if number and not wanted:
                found.append(f"the {counted.service} is still called for requests that must not reach it")
            elif number != wanted:
                how = "more" if number > times else "less"
                found.append(f"{how} than {times} calls to the {counted.service} for {one}: {number}")
        return found

    return without_complaints(f"{times} calls for {'each' if only is None else f'{len(only)}'} request", complaints)


def demand_calls(world: World, service: str, times: int, only: Collection[str] | None = None) -> None:
    """Raises Broken unless a service was called exactly so often for each of the latest requests, or `only` these."""
    proxy, requests, matcher = (
        proxy_of(world.installation),
        world.things.latest(TimedResponses).ids,
        called(times, only),
    )
    reason = f"The {service} was not called as often as promised for each request"
    world.eventually(lambda _: count(proxy, service, requests), matcher, _WRITTEN_S, reason)
    throughout(lambda _: count(proxy, service, requests), matcher, _UNSEEN_S, reason, every=1.0)


def demand_first_only(world: World, service: str, number: int) -> None:
    """Raises Broken unless a service was called once for each of the first of the latest requests, and for no other."""
    responses = world.things.latest(HttpResponses).answers[:number]
    demand_calls(world, service, 1, [response.request_id for response in responses])


def demand_deadline(world: World, service: str, limit: float) -> None:
    """Raises Broken unless each gRPC call for the latest requests had a deadline of at most `limit` seconds."""
    proxy, requests = proxy_of(world.installation), world.things.latest(TimedResponses).ids

    def look(_: Deadline) -> list[str]:
        return [str(call["deadline"]) for call in proxy.calls(service) if call["request_id"] in requests]

    some: ComplaintMatcher[list[str]] = without_complaints("a call", lambda told: [] if told else ["there was none"])
    told = world.eventually(look, some, _WRITTEN_S, f"The {service} was not called")
    expect(told, are_at_most(limit), f"Customers may have to wait too long for the {service}")


def are_at_most(limit: float) -> ComplaintMatcher[list[str]]:
    """Matches deadlines, as the header grpc-timeout has them, of at most so many seconds."""

    def complaints(told: list[str]) -> list[str]:
        given = [int(one[:-1]) * _UNITS[one[-1]] if one[-1] in _UNITS else inf for one in told]
        return [f"its answer is awaited for up to {one:g} s" for one in sorted(set(given)) if one > limit * _ROUNDED]

    return without_complaints(f"at most {limit:g} s for each call", complaints)
