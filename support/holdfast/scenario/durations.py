"""Makes a fault last as long as its step says.

A fault "for 60 seconds" lasts that long in a passing scenario, even if every verdict is reached sooner. A fault "for up
to 60 seconds" may end as soon as its effect has been judged.
"""

from __future__ import annotations

from collections.abc import Callable

from holdfast.scenario.incident import Incident, await_expiry
from holdfast.scenario.injection.injector import find_injector, require_fault_injected
from holdfast.scenario.world import World


def inject_timed_fault(world: World, begin: Callable[[], object], *, up_to: bool = False) -> None:
    """Call `begin` to inject the fault of a step that says "for N seconds".

    `up_to` means that the step says "for up to N seconds", so the fault may end early.
    """
    injector = find_injector(world)
    already_open = list(injector.active_injections) if injector else []
    begin()
    injector = find_injector(world)  # the scenario's first fault creates it
    if injector is None:
        return
    new_injections = [injection for injection in injector.active_injections if injection not in already_open]
    if not up_to:
        injector.full_duration_injections.extend(new_injections)
    incident = world.find_incident(Incident)
    if incident and incident.injection in new_injections:
        incident.ends_early = up_to


def await_stated_durations(world: World) -> None:
    """Wait until every fault has lasted as long as its step says."""
    injector = find_injector(world)
    if injector is None:
        return
    expiry_times = [
        injection.until for injection in injector.active_injections if injection in injector.full_duration_injections
    ]
    if expiry_times:
        await_expiry(world, max(expiry_times))


def end_failures(world: World) -> None:
    """End all faults, once they have lasted as long as their steps say. Raise Unknown if none was injected."""
    incident = world.find_incident(Incident)
    if incident:
        incident.await_end()
    await_stated_durations(world)
    require_fault_injected(world).end_all()
