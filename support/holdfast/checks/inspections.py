"""Maps the wording of steps to read-only inspections that work for any system."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import cast

from holdfast.base.english import the
from holdfast.base.errors import Unknown
from holdfast.checks import volumes
from holdfast.checks.autoscaler import autoscaler
from holdfast.checks.configuration import configuration, in_use
from holdfast.checks.quota import capacity, quota, usage
from holdfast.checks.workloads import readiness, restarts
from holdfast.facts.attach import attach_text
from holdfast.scenario.inspections.results import Inspection, conforms_to_profile
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Workload
from holdfast.scenario.world import World
lazy from holdfast.base.expect import expect
lazy from holdfast.stores.common.base_store import BaseStore, find_any_store, no_primary_skip
lazy from holdfast.stores.common.health_checks import InspectedMembers, InspectedPrimary
lazy from holdfast.stores.common.store import Store

type LookUp = Callable[[World], object]  # returns the object that the following Then steps check

_READ_BY_A_THEN = "read by a Then step"  # the name under which `inspect` stores its results

_READERS: Mapping[str, Callable[[Installation], object]] = {
    "the parts of the system": readiness.read,
    "the restarts of all parts": restarts.read_container_snapshot,
    "the internal addresses": readiness.read_service_endpoints,
    "the disks": volumes.read_claims,
    "the resource limits": quota.read_quota,
    "the needs of the busiest day": capacity.compute_peak_need,
    "the rules of the automatic scaling": autoscaler.read_rules,
    "the settings and passwords": configuration.read_configuration,
    "the settings and passwords in use": in_use.read_running_configuration,
    "the CPU and memory metrics": usage.read,
}


def _as_lookup(read: Callable[[Installation], object]) -> LookUp:
    """Adapt a function that takes an `Installation` so that it takes the scenario's `World`."""
    return lambda world: read(world.installation)


SUBJECTS: Mapping[str, LookUp] = {phrase: _as_lookup(read) for phrase, read in _READERS.items()}


def servers_of(noun: str) -> LookUp:
    """Return a function that looks up all members of the store that steps call `noun`, such as "cache"."""
    return lambda world: InspectedMembers(find_any_store(world.installation, noun))


def primary_of(name: str) -> LookUp:
    """Return a function that looks up the primary of the named store. It raises Unknown if there is no primary."""

    def look_up(world: World) -> InspectedPrimary:
        store = world.the(Workload, name)
        if isinstance(store, BaseStore) and not store.entry.has_leader:
            raise no_primary_skip(name)
        if not isinstance(store, Store):
            raise Unknown(f"{the(name)} has no primary")
        return InspectedPrimary(store)

    return look_up


def inspect[Result](world: World, kind: type[Result], look_up: LookUp) -> Result:
    """Read what a Then step checks, and keep it for steps such as "every answer comes within".

    If a When step has already read it, return that result: the scenario has chosen the moment.
    """
    earlier = world.things.find(kind)
    if earlier is not None and not any(earlier is result for result in world.things.named(kind)):
        return earlier
    result = cast(Result, look_up(world))
    world.things.put(result, _READ_BY_A_THEN)
    return result


def inspect_system[Result](world: World, kind: type[Result], read: Callable[[Installation], Result]) -> Result:
    """Call `inspect` with a function that reads from the system under test."""
    return inspect(world, kind, _as_lookup(read))


def assert_no_differences(inspection: Inspection) -> None:
    """Attach the observed values to the report. Raise Broken if they differ from the expected ones."""
    attach_text("Observed state", str(inspection))
    expect(inspection, conforms_to_profile(), inspection.mismatch_headline)


def store_with_primary(world: World, name: str) -> Store:
    """Return the named store, which must have a primary."""
    world.things.put(primary_of(name)(world))
    return world.things.get(InspectedPrimary).store


def store_with_servers(world: World, noun: str) -> BaseStore:
    """Return the store that steps call `noun`."""
    world.things.put(servers_of(noun)(world))
    return world.things.get(InspectedMembers).store
