"""Faults that the proxy injects into calls to a service, keyed by the features' wording."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from hamcrest import anything

from holdfast.base.errors import Unknown
from holdfast.base.waiting import Deadline
from holdfast.checks.calls.proxy import proxy_of
from holdfast.scenario import incident
from holdfast.scenario.injection.hits import calls_to
from holdfast.scenario.injection.injector import injector
from holdfast.scenario.injection.victim import Loss, Trouble, Victim, run
from holdfast.scenario.world import World

NEXT_S = 60.0  # to wait for the next call
_WRITTEN_S = 15.0  # seconds until a call that was held is in the log, too
_HELD_MS = 10_000  # for which a hanging call is held: longer than any promised response time

# Values are plans in the proxy's syntax.
_TROUBLES = {
    "fails": "kind=status,arg=500",
    "fails every other call": "kind=status,arg=503,every=2",
    "cannot be reached": "kind=status,arg=503",
    "hangs": f"kind=hang,arg={_HELD_MS}",
    "closes the connection": "kind=cut",
    "breaks off its answer": "kind=malformed",
}
# What happens to the next calls, and to how many of them.
_NEXT: Mapping[str, tuple[int, Mapping[str, str]]] = {
    "answer of": (1, {"is lost": "kind=lost"}),
    "call to": (
        1,
        {"fails on the way": "kind=status,arg=502", "is refused": "kind=status,arg=503", "is cut off": "kind=cut"},
    ),
    "two calls to": (2, {"fail on the way": "kind=status,arg=502"}),
    "four calls to": (4, {"fail": "kind=status,arg=500"}),
    "five calls to": (5, {"fail": "kind=status,arg=500"}),
}


def victims(services: Iterable[str]) -> list[Victim]:
    """A victim for each service, and for its next calls and next response."""
    return [
        victim
        for service in services
        for victim in (
            Victim(f"the {service}", troubles={word: lasting(service, plan) for word, plan in _TROUBLES.items()}),
            *(
                Victim(f"the next {what} the {service}", {word: _next(service, n, plan) for word, plan in ways.items()})
                for what, (n, ways) in _NEXT.items()
            ),
        )
    ]


def lasting(service: str, plan: str) -> Trouble:
    """The proxy does this with every call to a service for some time."""
    return run(disturb, service, plan).hitting(calls_to(service))


def _next(service: str, number: int, plan: str) -> Loss:
    return run(disturb, service, f"{plan},count={number}", NEXT_S).hitting(calls_to(service, NEXT_S))


def delay(world: World, service: str, late: float, seconds: float) -> None:
    """Every call to a service is passed on so many seconds late, for some time."""
    disturb(world, service, f"kind=latency,arg={late * 1000:.0f}", seconds)


def disturb(world: World, service: str, plan: str, seconds: float) -> None:
    """Applies the plan to the calls to a service. The scenario is not judged if no call was affected."""
    proxy = proxy_of(world.installation)
    fault = proxy.disturbance(service, plan, seconds)

    def look(_: Deadline) -> None:
        if all(call["fault"] != fault.id for call in proxy.calls(service)):
            raise Unknown(f"the {service} was not called while its calls were disturbed")

    def demand_met() -> None:
        world.eventually(look, anything(), _WRITTEN_S, "Calls must be disturbed", must_take_it=True)

    def still_left_alone(limit: float) -> list[str]:
        calls = proxy.calls(service)
        alone = calls and calls[-1]["fault"] == fault.id
        return [f"the repaired {service} was still not called after {limit:g} s"] if alone else []

    ready = injector(world)
    for earlier in [one for one in ready.open if one.fault.target == fault.target]:  # one plan per route
        ready.end(earlier)
    incident.let_happen(world, fault, aftermath=still_left_alone)
    world.register(f"see that calls to the {service} were disturbed", demand_met, keepable=False)
