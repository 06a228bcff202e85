"""How often a service was called for each request, by the log of the proxy in front of it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Mapping
from dataclasses import dataclass

from support.components.calls.proxy import CallProxy, proxy_of
from support.components.looked_up import Answers
from support.matchers import ComplaintMatcher, without_complaints
from support.waiting import Unknown, throughout
from support.world import World

TIMES = {"once": 1, "twice": 2, "three times": 3}
_WRITTEN_S = 10.0  # seconds until a call is in the log that the cluster shows; usually well below one
_LATEST_S = 60  # seconds since the latest requests at most: a call without an id before them says nothing of them
_UNSEEN_S = 2.0  # seconds for which no further call may turn up: one that was made has been written down by then


@dataclass(frozen=True, slots=True)
class Counted:
    """The calls to a service."""

    service: str
    by_request: Mapping[str, int]

    def __str__(self) -> str:
        told = ", ".join(f"{number} for {one}" for one, number in self.by_request.items())
        return f"calls to the {self.service}: {told}"


def count(proxy: CallProxy, service: str, requests: Collection[str]) -> Counted:
    """The calls for each of these requests, by their ids.

    Raises Unknown when there is no request, or a call without any id: it may have been made for each of them.
    """
    seen = Counter(str(call["request_id"]) for call in proxy.calls(service))
    if not requests or any(call["request_id"] == "-" for call in proxy.calls(service, _LATEST_S)):
        why = "a call tells no id" if requests else "no request with an id was answered"
        raise Unknown(f"nobody knows how often the {service} was called for each request: {why}")
    return Counted(service, {one: seen[one] for one in requests})


def called(times: int) -> ComplaintMatcher[Counted]:
    """Matches when a service was called exactly so often for each request."""

    def complaints(counted: Counted) -> list[str]:
        wrong = {one: number for one, number in counted.by_request.items() if number != times}
        return [
            f"{'more' if number > times else 'less'} than {times} calls to the {counted.service} for {one}: {number}"
            for one, number in wrong.items()
        ]

    return without_complaints(f"{times} calls for each request", complaints)


def demand_calls(world: World, service: str, times: int) -> None:
    """Raises Broken unless a service was called exactly so often for each of the latest requests."""
    proxy, requests = proxy_of(world.installation), world.things.latest(Answers).ids
    reason = f"The {service} was not called as often as promised for each request"
    world.eventually(lambda _: count(proxy, service, requests), called(times), _WRITTEN_S, reason)
    throughout(lambda _: count(proxy, service, requests), called(times), _UNSEEN_S, reason, every=1.0)
