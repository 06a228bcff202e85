"""Drains a node under traffic, and checks that it becomes empty, or reports what blocks the drain."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import cast

from holdfast.base.errors import Broken, ExitCode, Refusal, Skipped, Unknown
from holdfast.base.explanation import Complaint, Explanation
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline, adaptive_interval
from holdfast.checks.workloads.replacement import start_counting_requests
from holdfast.facts.attach import attach_table
from holdfast.facts.caveats import attach_caveat
from holdfast.faults import means
from holdfast.faults.drain import NodeDrained, why_no_drain
from holdfast.faults.node_agent.fault import JobSettings
from holdfast.kube import ApiError
from holdfast.kube.admission import is_deferred_eviction
from holdfast.kube.references import reference_to, resolve
from holdfast.profiles.stores import member_of
from holdfast.scenario.incident import Incident
from holdfast.scenario.injection import disturbances
from holdfast.scenario.injection.hits import Hit, Whom, WorkloadSelector, store, website
from holdfast.scenario.injection.victim import Victim, VictimAction, incident_action
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.store_workload import StoreWorkload
from holdfast.scenario.world import World
from holdfast.stores.common.failover import prepare_failover, prepare_store_incident
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints
lazy from holdfast.checks import budgets, failure_domains
lazy from holdfast.stores.common.base_store import BaseStore, find_any_store

_DRAINED = "is drained"
MAX_CORDON_S = 480.0  # the five minutes that are promised for the drain, plus time to judge it
_TERMINATION_WAIT_S = 300.0  # how long terminating pods may take before the next step begins
_REFUSED_EVICTION_WAIT_S = 60.0  # an operator may refuse an eviction until it has moved its primary
_BUDGET = "DisruptionBudget"


@dataclass(frozen=True, slots=True)
class Drain:
    """The scenario's node drain, and when it began on holdfast's clock."""

    fault: NodeDrained
    at: float

    def remaining_pods(self) -> list[str]:
        """Return the names of the tested system's pods that are still on the node."""
        fault = self.fault
        return [reference_to(*pod, fault.namespace) for pod in fault.remaining_pods if fault.is_system_pod(pod)]

    def blocked(self) -> set[str]:
        """Return the names of the pods whose eviction was refused.

        Evictions that an operator's webhook has only deferred are left out, because it may take minutes to act on them.
        """
        refused = self.fault.refused.copy()
        return {
            reference_to(*pod, self.fault.namespace)
            for pod, error in refused.items()
            if not is_deferred_eviction(error)
        }

    def obstacles(self) -> list[str]:
        """Return, for each pod that is still on the node, why it has not been evicted.

        Raise Unknown if an eviction failed for a reason other than a PodDisruptionBudget or a webhook's deferral.
        """
        reasons = []
        for name in self.remaining_pods():
            error = self.fault.refused.get(resolve(name, self.fault.namespace))
            if error is None:
                reasons.append(f"{name} is still terminating")
            elif _BUDGET in error.causes or _BUDGET in error.message:
                detail = error.causes.get(_BUDGET, error.message)
                reasons.append(f"a PodDisruptionBudget blocks maintenance: {name} may not be evicted ({detail})")
            elif is_deferred_eviction(error):
                reasons.append(f"{name} has not been moved since a webhook deferred its eviction ({error.message})")
            else:
                raise Unknown(f"the eviction of {name} fails: {error}")
        return reasons


def avoid_drained_observers(world: World, hits: Iterable[Hit]) -> None:
    """Before a scenario starts, prefer an observer pod that is not on a node which the scenario will drain."""
    system = world.installation
    if observer := world.suite.observer.cached_value:
        observer.avoided = ()
    with contextlib.suppress(Exception):  # the scenario's steps meet the same trouble, and report it
        drains = [hit for hit in hits if hit.means is means.DRAIN and hit.whom is not Whom.WORKER_NODES]
        if drains and not why_no_drain(system.profile):
            system.observer.avoided = [_node_to_drain(system, hit) for hit in drains]


def _node_to_drain(system: Installation, drain: Hit) -> str:
    """Return the name of the node that a planned drain would choose now."""
    if drain.whom is Whom.NODE_OF_WEBSITE:
        return failure_domains.node_with_website(system)[0]
    chosen = cast(BaseStore, system.the(StoreWorkload, *drain.workloads(system)))
    return (chosen.member_to_lose() if drain.whom is Whom.NODE_OF_MEMBER else chosen.leading_pod()).node


def require_drained_node_exists(world: World, *, scenario_failed: bool) -> None:
    """Raise Refusal if someone deleted the drained node while it was cordoned.

    If the scenario has failed, a deletion after the drain counts too.
    """
    if not (drain := world.things.find(Drain)):
        return
    if scenario_failed or not drain.fault.is_over:
        with contextlib.suppress(ApiError):
            drain.fault.node(world.installation.cluster)
    if drain.fault.node_vanished:
        raise Refusal(
            f"Inconclusive: somebody else has removed the node {drain.fault.node_name} that was drained.",
            "Find out what removed it, such as a node autoscaler or an upgrade, and run the scenario again.",
            ExitCode.CONFLICT,
        )


def drain_primary_node(world: World, noun: str) -> Incident:
    """Drain the node that runs the primary of the store that steps call `noun`, such as "database"."""
    _skip_unless_drain_allowed(world)
    incident = prepare_failover(world, noun)
    incident.missing = "missing after the maintenance"
    return drain_node(incident, incident.primary.node)


def drain_member_node(world: World, noun: str) -> Incident:
    """Drain the node that runs one member of a store, whatever that member's role."""
    _skip_unless_drain_allowed(world)
    incident = prepare_store_incident(world, noun)
    incident.missing = "missing after the maintenance"
    return drain_node(incident, find_any_store(world.installation, noun).member_to_lose().node)


def drain_website_node(world: World) -> Incident:
    """Drain a node whose pods receive the website's traffic. `failure_domains.choose_domain` says which one."""
    _skip_unless_drain_allowed(world)
    system = world.installation
    # A rate that all pods can take may overload the remaining ones, for as long as the drain lasts.
    world.traffic.specification = replace(world.traffic.specification, dense_during_fault=False)
    node, only_there = failure_domains.node_with_traffic(world)
    start_counting_requests(world)
    causes: list[Complaint] = []
    for name in system.website_workloads:
        causes.extend(budgets.find_drain_risks(system, name, node))
    causes += [f"{name} was on {node}" for name in only_there if name not in system.website_workloads]
    return drain_node(failure_domains.LostFailureDomain(world, world.traffic, None, causes=causes), node)


def _skip_unless_drain_allowed(world: World) -> None:
    if reason := why_no_drain(world.installation.profile):
        raise Skipped(reason)


def drain_node(incident: Incident, node: str) -> Incident:
    """Drain the node, and wait until it is empty or the drain is blocked.

    The wait is needed because an eviction, and the outage that it causes, may come late.
    """
    world, system = incident.world, incident.system
    pods = disturbances.system_pods_on(world, [node])
    settings = JobSettings(system.run, system.profile.observer)
    evict_other_teams = bool(system.profile.allow.drain)
    pod_names = [pod.name_from(system.namespace) for pod in pods]
    fault = NodeDrained(settings, node, system.namespace, pod_names, MAX_CORDON_S, evict_other_teams)
    if not evict_other_teams:
        disturbances.report_spared_pods(system, [node], pods)
    incident.inject(fault, hit=pods).ends_early = True
    drain = Drain(fault, incident.at)
    world.things.put(drain)

    def pods_to_wait_for(_: Deadline) -> list[str]:
        if fault.node_vanished:
            return []
        waited = SYSTEM_CLOCK.now() - drain.at
        stuck = drain.blocked() if waited > _REFUSED_EVICTION_WAIT_S else set()
        return [name for name in drain.remaining_pods() if name not in stuck] if waited < _TERMINATION_WAIT_S else []

    none_left: ComplaintMatcher[list[str]] = without_complaints("no eviction in progress", list)
    reason = "The node drain did not finish in time"
    world.eventually(pods_to_wait_for, none_left, MAX_CORDON_S, reason, pause=adaptive_interval(0.5), must_take_it=True)
    if drain.remaining_pods():
        incident.traffic.lower_rate()
        world.remarks.append(
            f"The node was not empty yet when the next step began: {', '.join(drain.remaining_pods())}."
        )
    return incident


def assert_node_drained(world: World, limit: float) -> None:
    """Raise Broken unless all of the system's pods have left the drained node within `limit` seconds.

    Pods of other teams that stay on the node only cause a note in the report.
    """
    drain = world.things.get(Drain)
    fault = drain.fault
    reason = f"The node could not be drained for maintenance within {limit:g} s"
    max_limit = MAX_CORDON_S - _REFUSED_EVICTION_WAIT_S
    if limit > max_limit:
        raise Unknown(f"holdfast abandons a drain after {max_limit:g} s: use a limit of at most that")
    gone: ComplaintMatcher[Sequence[str]] = without_complaints("no pod of the system on the node", list)
    left = max(0.0, limit - (SYSTEM_CLOCK.now() - drain.at))
    world.eventually(lambda _: drain.obstacles(), gone, left, reason, must_take_it=True)
    took = (fault.emptied_at or SYSTEM_CLOCK.now()) - drain.at
    rows = [("node", fault.node_name), ("evicted", ", ".join(fault.pods)), ("empty after", f"{took:.0f} s")]
    attach_table("The drain", ["figure", "value"], [*rows, ("promised", f"{limit:g} s")])
    if took > limit:
        raise Broken(Explanation(f"{reason}.", observations=[f"{fault.node_name} was empty after {took:.0f} s"]))
    if held := ["/".join(pod) for pod in fault.remaining_pods if pod in fault.refused]:
        attach_caveat(f"Pods of other teams could not be evicted from {fault.node_name}: {', '.join(held)}.")


def victims(nouns: Iterable[str]) -> list[Victim]:
    """Return the drain targets that steps can name: a website's node, and that of each store's primary or member."""

    def drain_target(name: str, action: VictimAction, whom: Whom, select: WorkloadSelector) -> Victim:
        return Victim(name, {_DRAINED: action.hitting(Hit(means.DRAIN, whom, select, MAX_CORDON_S))})

    targets = [
        drain_target(
            "a node with a pod of the website",
            incident_action(drain_website_node),
            Whom.NODE_OF_WEBSITE,
            website,
        )
    ]
    for noun in nouns:
        primary, any_member = (f"the node of {which} {member_of(noun)}" for which in ("the primary", "one"))
        targets += [
            drain_target(primary, incident_action(drain_primary_node, noun), Whom.NODE_OF_PRIMARY, store(noun)),
            drain_target(any_member, incident_action(drain_member_node, noun), Whom.NODE_OF_MEMBER, store(noun)),
        ]
    return targets
