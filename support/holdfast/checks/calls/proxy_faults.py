"""Faults that the proxy injects into calls to a service, keyed by the features' wording."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

lazy from hamcrest import anything

from holdfast.base.errors import Unknown
from holdfast.base.waiting import Deadline
from holdfast.scenario import incident
from holdfast.scenario.injection.hits import calls_to
from holdfast.scenario.injection.victim import OneOffFaultAction, TimedFaultAction, Victim, run
from holdfast.scenario.world import World
lazy from holdfast.checks.calls.proxy import find_proxy
lazy from holdfast.scenario.injection.injector import injector

NEXT_CALL_TIMEOUT_S = 60.0  # to wait for the next call
_LOG_DELAY_S = 15.0  # seconds until a call that was held is in the log, too
_HELD_MS = 10_000  # for which a hanging call is held: longer than any promised response time

# Values are plans in the proxy's syntax.
_TIMED_FAULTS = {
    "fails": "kind=status,arg=500",
    "fails every other call": "kind=status,arg=503,every=2",
    "cannot be reached": "kind=status,arg=503",
    "hangs": f"kind=hang,arg={_HELD_MS}",
    "closes the connection": "kind=cut",
    "breaks off its answer": "kind=malformed",
}
# What happens to the next calls, and to how many of them.
_NEXT_CALL_FAULTS: Mapping[str, tuple[int, Mapping[str, str]]] = {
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
    """Return the fault targets for each service: the service itself, its next calls, and its next response."""
    targets = []
    for service in services:
        timed_faults = {phrase: timed_fault_action(service, plan) for phrase, plan in _TIMED_FAULTS.items()}
        targets.append(Victim(f"the {service}", timed_faults=timed_faults))
        for calls, (count, plans) in _NEXT_CALL_FAULTS.items():
            actions = {phrase: _next_calls_action(service, count, plan) for phrase, plan in plans.items()}
            targets.append(Victim(f"the next {calls} the {service}", actions))
    return targets


def timed_fault_action(service: str, plan: str) -> TimedFaultAction:
    """Return a step action that applies the proxy's fault `plan` to every call to a service for some time."""
    return run(inject_call_fault, service, plan).hitting(calls_to(service))


def _next_calls_action(service: str, number: int, plan: str) -> OneOffFaultAction:
    """Return a step action that applies the proxy's fault `plan` to the next `number` calls to a service."""
    action = run(inject_call_fault, service, f"{plan},count={number}", NEXT_CALL_TIMEOUT_S)
    return action.hitting(calls_to(service, NEXT_CALL_TIMEOUT_S))


def delay(world: World, service: str, late: float, seconds: float) -> None:
    """Delay every call to a service by `late` seconds, for a period of `seconds`."""
    inject_call_fault(world, service, f"kind=latency,arg={late * 1000:.0f}", seconds)


def inject_call_fault(world: World, service: str, plan: str, seconds: float) -> None:
    """Apply the proxy's fault `plan` to the calls to a service. The result is inconclusive if no call is affected."""
    proxy = find_proxy(world.installation)
    fault = proxy.build_fault(service, plan, seconds)

    def require_affected_call(_: Deadline) -> None:
        if all(call["fault"] != fault.id for call in proxy.calls(service)):
            raise Unknown(f"the {service} was not called while the fault was active")

    def await_affected_call() -> None:
        world.eventually(
            require_affected_call, anything(), _LOG_DELAY_S, "The fault affected no call", must_take_it=True
        )

    def report_if_not_called_again(limit: float) -> list[str]:
        calls = proxy.calls(service)
        not_called_since = calls and calls[-1]["fault"] == fault.id
        return [f"the repaired {service} was still not called after {limit:g} s"] if not_called_since else []

    fault_injector = injector(world)
    on_same_route = [active for active in fault_injector.active_injections if active.fault.target == fault.target]
    for earlier in on_same_route:  # a route can have only one plan
        fault_injector.end(earlier)
    incident.inject(world, fault, aftermath=report_if_not_called_again)
    world.register(f"check that the fault affected a call to the {service}", await_affected_call)
