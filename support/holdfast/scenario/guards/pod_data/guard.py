"""Finds the data that a fault would erase from the pods that it hits."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass, field
from typing import Protocol

from holdfast.facts.caveats import attach_caveat
from holdfast.faults.base import Fault
from holdfast.faults.means import effects_of
from holdfast.faults.releases import RolloutFault
from holdfast.faults.sizes import ReplicasSet
from holdfast.findings.finding import Finding, Stops
from holdfast.platforms.compose.faults.builder import ComposeFaults
from holdfast.scenario.guards.decisions import blocking_categories_for_application
from holdfast.scenario.guards.pod_data.evidence import PodData
from holdfast.scenario.guards.pod_data.on_compose import ContainerDataLocator
from holdfast.scenario.guards.pod_data.on_kubernetes import PodDataLocator
from holdfast.scenario.platform.workloads import Workload
from holdfast.scenario.world import World


class DataLocator(Protocol):
    """Knows where a platform's instances keep data, and what a fault does to it. `name` is an entry of the profile."""

    def assess(self, name: str) -> PodData:
        """Find the data inside an application's instances that a fault could erase."""

    def application_stops(
        self, fault: Fault, name: str, pods: Collection[str], nodes: Collection[str]
    ) -> Collection[Stops]:
        """Return the categories of an application's findings that forbid a fault on these pods and nodes."""

    def may_restart_store(self, fault: Fault, name: str) -> bool:
        """Return whether the fault may restart the server of a member that it hits."""

    def restart_erases_store(self, fault: Fault, name: str, store: Workload) -> bool:
        """Return whether the fault may erase a store's data by restarting its members."""

    def volatile_store_data(self, store: Workload) -> list[Finding]:
        """Return findings about data that a restart erases, beyond those of the store's own rules."""


def data_locator(world: World) -> DataLocator:
    """Return the `DataLocator` for the scenario's platform and the whole profile."""
    platform, profile = world.installation.platform, world.suite.profile
    if isinstance(platform.faults, ComposeFaults):
        return ContainerDataLocator(platform.faults.project, profile)
    return PodDataLocator(platform.cluster, profile)


@dataclass(slots=True)
class _FindingsCache:
    """The findings of each application that this scenario has assessed."""

    findings: dict[str, list[Finding]] = field(default_factory=dict)


def _findings_cache(world: World) -> _FindingsCache:
    """Return the scenario's cache of findings about data in pods, creating it on first use."""
    assessed = world.things.find(_FindingsCache) or _FindingsCache()
    world.things.put(assessed)
    return assessed


def data_at_risk(world: World, name: str) -> list[Finding]:
    """Return findings about data that exists only in an application's pods, unless `allow.data_loss` names it.

    The result is kept for the scenario, so a step that times its fault can call this before it starts the clock.
    """
    profile = world.suite.profile
    if name not in profile.workloads or profile.may_lose_data(name):
        return []
    assessed = _findings_cache(world)
    if name not in assessed.findings:
        data = data_locator(world).assess(name)
        assessed.findings[name] = data.at_risk
        for pod in sorted(data.unfinished_pods):
            attach_caveat(f"The search for data in {pod} did not finish, so it may have missed some.")
    return assessed.findings[name]


def erased_from_application(
    world: World, fault: Fault, name: str, pods: Collection[str], nodes: Collection[str]
) -> list[Finding]:
    """Return the findings about an application's data that a fault on these pods and nodes would erase."""
    profile = world.suite.profile
    if _resizes_or_releases(world, fault, name):
        return data_at_risk(world, name)
    effects = effects_of(fault)
    if not effects.harms_pod or profile.may_lose_data(name):
        return []
    stops = data_locator(world).application_stops(fault, name, pods, nodes)
    return [finding for finding in data_at_risk(world, name) if finding.rule.stops in stops] if stops else []


def _resizes_or_releases(world: World, fault: Fault, name: str) -> bool:
    """Return whether the fault replaces or removes the named workload's pods by a rollout, scaling or autoscaling."""
    entry = world.suite.profile.workloads[name]
    if isinstance(fault, RolloutFault | ReplicasSet):
        is_beside = fault.namespace == world.suite.profile.namespace_of(name)
        return is_beside and any(workload in entry.names for workload in fault.aimed_at)
    effects = effects_of(fault)
    if not effects.harms_pod and blocking_categories_for_application(
        effects, entry, restarts_container=False
    ):  # load on a website
        return any(name in site.workloads for site in world.installation.profile.web.values())
    return False
