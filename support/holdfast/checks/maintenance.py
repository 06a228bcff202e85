"""A node is drained under traffic: whether it becomes empty, and what holds it up."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import cast

from holdfast.base.errors import Broken, ExitCode, Refusal, Skipped, Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline, briskly
from holdfast.checks import budgets, places
from holdfast.checks.workloads.replacement import begin_to_count
from holdfast.failover.base_store import BaseStore, any_store_of
from holdfast.failover.failover import begin, begin_any
from holdfast.faults import means
from holdfast.faults.drain import NodeDrained, why_no_drain
from holdfast.faults.node_agent.fault import JobSettings
from holdfast.kube import ApiError
from holdfast.kube.admission import is_deferred_eviction
from holdfast.profiles.stores import member_of
from holdfast.report.attach import attach_table
from holdfast.report.caveats import attach_caveat
from holdfast.scenario.incident import Incident
from holdfast.scenario.injection import disturbances
from holdfast.scenario.injection.hits import Hit, Select, Whom, store, website
from holdfast.scenario.injection.victim import Victim, VictimAction, strike
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.store_workload import StoreWorkload
from holdfast.scenario.world import World

EMPTIED = "is emptied for maintenance"
LONGEST_S = 480.0  # of the cordon: the five minutes that are promised for the drain, and time to judge it
_EMPTY_S = 300.0  # for which terminating pods are waited for before anything is judged
_REFUSED_S = 60.0  # and refused evictions: an operator first moves its primary away
_BUDGET = "DisruptionBudget"


@dataclass(frozen=True, slots=True)
class Drain:
    """The scenario's drain, and when it began on the suite's clock."""

    fault: NodeDrained
    at: float

    def own(self) -> list[str]:
        """The system's pods that are still on the node."""
        return [name for home, name in self.fault.staying if self.fault.is_own((home, name))]

    def blocked(self) -> set[str]:
        """Return the pods whose eviction was refused. An operator may take minutes to act on a deferred one."""
        refused = self.fault.refused.copy()
        return {name for (_, name), error in refused.items() if not is_deferred_eviction(error)}

    def obstacles(self) -> list[str]:
        """Why pods stay. Raises Unknown when an eviction fails and is neither blocked by a budget nor deferred."""
        found = []
        for name in self.own():
            error = self.fault.refused.get((self.fault.namespace, name))
            if error is None:
                found.append(f"{name} is still terminating")
            elif _BUDGET in error.causes or _BUDGET in error.message:
                why = error.causes.get(_BUDGET, error.message)
                found.append(f"a PodDisruptionBudget blocks maintenance: {name} may not be evicted ({why})")
            elif is_deferred_eviction(error):
                found.append(f"{name} has not been moved since a webhook deferred its eviction ({error.message})")
            else:
                raise Unknown(f"the eviction of {name} fails: {error}")
        return found


def observe_from_elsewhere(world: World, hits: Iterable[Hit]) -> None:
    """Before a scenario: its traffic will not come from a node that it drains, where there is another observer."""
    system = world.installation
    if observer := world.suite.observer.made:
        observer.avoided = ()
    with contextlib.suppress(Exception):  # the scenario's steps meet the same trouble, and report it
        drains = [hit for hit in hits if hit.means is means.DRAIN]
        if drains and not why_no_drain(system.cluster, system.profile):
            system.observer.avoided = [_node_of(system, hit) for hit in drains]


def _node_of(system: Installation, drain: Hit) -> str:
    if drain.whom is Whom.NODE_OF_WEBSITE:
        return places.node_with_website(system)[0]
    chosen = cast(BaseStore, system.the(StoreWorkload, *drain.workloads(system)))
    return (chosen.member_to_lose() if drain.whom is Whom.NODE_OF_MEMBER else chosen.leading_pod()).node


def demand_node(world: World, *, red: bool) -> None:
    """Raises Refusal if the drained node has vanished while it was cordoned or, in a `red` scenario, since."""
    if not (drain := world.things.find(Drain)):
        return
    if red or not drain.fault.is_over:
        with contextlib.suppress(ApiError):
            drain.fault.node(world.installation.cluster)
    if drain.fault.vanished:
        raise Refusal(
            f"Not judged: somebody else has removed the node {drain.fault.machine} that was drained.",
            "Find out who has, such as a node autoscaler or an upgrade, and run the scenario again.",
            ExitCode.IN_THE_WAY,
        )


def empty_leaders_node(world: World, noun: str) -> Incident:
    """That of a store's primary."""
    _demand_allowed(world)
    incident = begin(world, noun)
    incident.missing = "missing after the maintenance"
    return _empty(incident, incident.leader.node)


def empty_members_node(world: World, noun: str) -> Incident:
    """That of one member of a store, whatever its role."""
    _demand_allowed(world)
    incident = begin_any(world, noun)
    incident.missing = "missing after the maintenance"
    return _empty(incident, any_store_of(world.installation, noun).member_to_lose().node)


def empty_websites_node(world: World) -> Incident:
    """Drain a node whose pods receive the website's traffic. `places.choose` says which one."""
    _demand_allowed(world)
    system = world.installation
    # A rate that all pods can take may overload the remaining ones, for as long as the drain lasts.
    world.traffic.specification = replace(world.traffic.specification, dense_during_fault=False)
    node, only_there = places.node_with_traffic(world)
    begin_to_count(world)
    causes: list[str] = []
    for name in system.serving:
        causes.extend(budgets.unprotected(system, name, node))
    causes += [f"{name} was on {node}" for name in only_there if name not in system.serving]
    return _empty(places.LostPlace(world, world.traffic, None, causes=causes), node)


def _demand_allowed(world: World) -> None:
    if why := why_no_drain(world.installation.cluster, world.installation.profile):
        raise Skipped(why)


def _empty(incident: Incident, node: str) -> Incident:
    """Returns when the node is empty or the drain is held up: an eviction may come late, and its outage with it."""
    world, system = incident.world, incident.system
    pods, settings = disturbances.system_pods_on(world, [node]), JobSettings(system.run, system.profile.observer)
    names, everybody = [pod.name for pod in pods], bool(system.profile.allow.drain)
    fault = NodeDrained(settings, node, system.namespace, names, LONGEST_S, everybody)
    if not everybody:
        disturbances.report_spared_pods(system, [node], pods)
    incident.strike(fault, hit=pods).ends_early = True
    world.things.put(drain := Drain(fault, incident.at))

    def moving(_: Deadline) -> list[str]:
        if fault.vanished:
            return []
        waited = SYSTEM_CLOCK.now() - drain.at
        stuck = drain.blocked() if waited > _REFUSED_S else set()
        return [name for name in drain.own() if name not in stuck] if waited < _EMPTY_S else []

    still: ComplaintMatcher[list[str]] = without_complaints("no pod on its way", list)
    world.eventually(moving, still, LONGEST_S, "The drain must go on", pause=briskly(0.5), must_take_it=True)
    if drain.own():
        incident.traffic.lower_rate()
        world.remarks.append(f"The machine was not empty yet when the next step began: {', '.join(drain.own())}.")
    return incident


def demand_empty(world: World, limit: float) -> None:
    """Raises Broken unless all pods of the system have left the node in time. Other teams' pods are not its promise."""
    drain = world.things.get(Drain)
    fault = drain.fault
    reason = f"The machine could not be emptied for maintenance within {limit:g} s"
    if limit > LONGEST_S - _REFUSED_S:
        raise Unknown(f"a drain is given up after {LONGEST_S - _REFUSED_S:g} s: promise no more than that")
    gone: ComplaintMatcher[Sequence[str]] = without_complaints("no pod of the system on the node", list)
    left = max(0.0, limit - (SYSTEM_CLOCK.now() - drain.at))
    world.eventually(lambda _: drain.obstacles(), gone, left, reason, must_take_it=True)
    took = (fault.emptied or SYSTEM_CLOCK.now()) - drain.at
    rows = [("node", fault.machine), ("evicted", ", ".join(fault.pods)), ("empty after", f"{took:.0f} s")]
    attach_table("The drain", ["figure", "value"], [*rows, ("promised", f"{limit:g} s")])
    if took > limit:
        raise Broken(Explanation(f"{reason}.", observations=[f"{fault.machine} was empty after {took:.0f} s"]))
    if held := ["/".join(pod) for pod in fault.staying if pod in fault.refused]:
        attach_caveat(f"Pods of other teams could not be evicted from {fault.machine}: {', '.join(held)}.")


def victims(nouns: Iterable[str]) -> list[Victim]:
    """The nodes that can be drained: one of the website, and that of the primary or a member of each store."""

    def drained(name: str, action: VictimAction, whom: Whom, of: Select) -> Victim:
        return Victim(name, {EMPTIED: action.hitting(Hit(means.DRAIN, whom, of, LONGEST_S))})

    found = [
        drained("a machine with an instance of the website", strike(empty_websites_node), Whom.NODE_OF_WEBSITE, website)
    ]
    for noun in nouns:
        leading, one = (f"the machine of {which} {member_of(noun)}" for which in ("the leading", "one"))
        found += [
            drained(leading, strike(empty_leaders_node, noun), Whom.NODE_OF_PRIMARY, store(noun)),
            replace(drained(one, strike(empty_members_node, noun), Whom.NODE_OF_MEMBER, store(noun)), yields=True),
        ]
    return found
