"""What counters and logs say of the roll-out: who answered, and why."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial

from holdfast import ComplaintMatcher, World, without_complaints
from holdfast_examples.common.binding import telemetry
from holdfast_examples.common.binding.counter_checks import CounterReadings, ExpectedRise, read_while
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.svetu.binding.api import HELPED, LISTINGS, MONOLITH, SIDE
from holdfast_examples.svetu.binding.market import INVITED, ORDINARY, STAFF, market_of
from holdfast_examples.svetu.binding.visits import Visit, Visits, come

_EACH = 10  # people of each kind
# Who is sent where at a roll-out of 0 %, as counters call these people, and by which rule.
_RULES: Mapping[str, tuple[str, str, str]] = {
    ORDINARY: ("monolith", "regular", "rollout_zero_percent"),
    INVITED: ("microservice", "canary", "canary_user"),
    STAFF: ("microservice", "admin", "admin_override"),
}


@dataclass(frozen=True, slots=True)
class Everybody:
    """What people of each kind did."""

    kinds: Mapping[str, Visits]


@dataclass(frozen=True, slots=True)
class Told:
    """Requests, each with the side and the reason that the rules give, and the monolith's lines about them."""

    requests: Sequence[tuple[Visit, str, str]]
    lines: Mapping[str, Mapping[str, object]]  # request -> line
    arrived: frozenset[str]  # requests that the listings service has in its log

    def __str__(self) -> str:
        return f"{len(self.requests)} requests, {len(self.arrived)} of them in the log of the {LISTINGS}"


def come_all(world: World) -> CounterReadings:
    """People of every kind open a listing each, while the monolith's counters are read."""
    system, seen = market_of(world), dict[str, Visits]()
    demand_open(system.profile, "side_headers", "market_telemetry")

    def work() -> Iterator[None]:
        for kind in _RULES:
            seen[kind] = come(world, system.people(kind, _EACH), "open a listing")
            yield

    readings = read_while(system, MONOLITH, work())
    world.things.put(Everybody(seen))
    helped = sum(HELPED in one.headers for visits in seen.values() for one in visits.answers)
    routes = [
        ExpectedRise(f"{whose} requests to the {to}", _EACH, "marketplace_route_total", partial(_is, to, whose))
        for to, whose, _ in _RULES.values()
    ]
    return CounterReadings(
        [*routes, ExpectedRise("answers in place of the listings service", helped, "marketplace_fallback_total")],
        readings,
    )


def _is(to: str, whose: str, labels: Mapping[str, str]) -> bool:
    return (labels.get("destination"), labels.get("user_type")) == (to, whose)


def read(world: World) -> Told:
    """What the logs say of the people who came last."""
    system, seen = market_of(world), world.things.get(Everybody).kinds
    requests = [(one, *_RULES[kind][::2]) for kind, visits in seen.items() for one in visits.visits]
    everybody = Visits("", [one.answer for one, *_ in requests])
    arrived = telemetry.logged_ids(system, everybody, LISTINGS)
    return Told(requests, {str(line.get("request_id")): line for line in system.events(MONOLITH, "request")}, arrived)


def is_true() -> ComplaintMatcher[Told]:
    """Matches logs with the rule that decided and the side that really answered each request."""
    return without_complaints("the right side and reason for each request", lambda told: list(_wrong(told)))


def _wrong(told: Told) -> Iterator[str]:
    for visit, side, reason in told.requests:
        number = visit.answer.request_id
        line, answered = told.lines.get(number, {}), visit.answer.headers.get(SIDE)
        if side == "monolith" and number in told.arrived:
            yield f"requests reached the {LISTINGS} although the roll-out does not allow it: {number}"
        elif (number in told.arrived) != (answered == "microservice"):
            yield f"{answered} is said to have answered {number}, and the log of the {LISTINGS} says otherwise"
        if not line:
            yield f"{number} is not in the log of the {MONOLITH}"
        elif line.get("reason") != reason:
            yield f"the reason given is not the rule that decided: {line.get('reason')} instead of {reason}"
        elif (line.get("side"), line.get("served_side")) != (side, answered):
            yield f"the log names {line.get('side')} and {line.get('served_side')}, decided was {side}"


def demand_true(world: World, within: float = 10.0) -> None:  # seconds until a line is in the log that is shown
    """Raises Broken unless the logs come to say who answered each request, and why."""
    reason = "The logs do not say correctly who answered, and why"
    world.eventually(lambda _: read(world), is_true(), within, reason)
