"""Predicts which findings would keep a run from injecting a fault.

When in doubt, a fault is listed as injected, because the list must never understate what a run does.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence

from holdfast.faults import means
from holdfast.findings.finding import Finding, Stops, stopped_by
from holdfast.profiles.stores import StoreSection
from holdfast.scenario.guards.pod_data.effects import REPLACING, fails_liveness_probe
from holdfast.scenario.injection.hits import Hit, Whom
from holdfast.scenario.world import World

DELETING = (means.KILL, means.DELETE, means.SCALE_DOWN)
_NETWORK_CUTS = (means.DROP, means.PARTITION, means.CUT_NODE)
_MAKES_UNRESPONSIVE = (means.FREEZE, means.FREEZE_MANAGER, means.STARVE, means.DELAY, *_NETWORK_CUTS)
_TERMINATING = (means.CRASH, means.EXHAUST, *DELETING)
_GUARDED_ON_PRIMARY = (*_TERMINATING, *_MAKES_UNRESPONSIVE, means.FILL, means.POWER, means.DRAIN, means.SWITCHOVER)
_PRIMARY_TARGETS = (Whom.PRIMARY, Whom.SUCCESSOR, Whom.NODE_OF_PRIMARY, Whom.NODE_OF_MEMBER)


def blocking_finding_codes(
    world: World, findings: Mapping[str, Sequence[Finding]], hit: Hit, promises: Collection[str]
) -> set[str]:
    """Return the codes of the findings that block a planned fault in the scenarios of these promises.

    `findings` is keyed by profile entry.
    """
    scenario_profile, profile = world.installation.profile, world.suite.profile
    if codes := _blocking_application_findings(world, findings, hit):
        return codes
    entry = scenario_profile.stores.get(hit.entries[0]) if hit.entries and not hit.only else None
    if entry is None or not {*hit.entries[1:]} <= entry.companions(hit.entries[0]).keys():
        return set()
    store_findings: list[Finding] = []
    for name, store in profile.stores.items():
        if store == entry:
            store_findings.extend(findings.get(name, ()))
    stops = stopped_by(store_findings, data_loss=scenario_profile.may_lose_data(hit.entries[0]))
    return {
        finding.rule.code
        for finding in store_findings
        if finding.rule.stops in stops and _blocks_fault(finding, hit, entry, promises)
    }


def _blocking_application_findings(world: World, findings: Mapping[str, Sequence[Finding]], hit: Hit) -> set[str]:
    """Return the codes of the findings that block a planned fault because an application would lose data.

    A step disrupts its workloads one after another, so only a finding of the first is sure to block the whole step.
    """
    profile, names = world.installation.profile, list(hit.entries)
    if hit.means is means.LOAD and profile.web:  # after a load spike, an autoscaler may remove any pod
        names = [name for name in profile.site.workloads if profile.entry(name).autoscaler]
    if not names or profile.may_lose_data(names[0]):
        return set()
    name = names[0]
    codes = set()
    for finding in findings.get(name, ()):
        stops = finding.rule.stops
        if stops not in (Stops.REPLACEMENT, Stops.RESTART):
            continue
        if _replaces_pod(world, hit, name) or (stops is Stops.RESTART and _restarts_container(world, hit, name)):
            codes.add(finding.rule.code)
    return codes


def _replaces_pod(world: World, hit: Hit, name: str) -> bool:
    """Return whether the planned fault replaces a pod of the workload `name`.

    A load spike counts, because an autoscaler may remove any pod afterwards. So does pressure under an autoscaler.
    """
    if hit.means in (means.STARVE, means.EXHAUST):
        return bool(world.installation.profile.entry(name).autoscaler)
    if hit.means is means.LOAD:
        return True
    if hit.whom is Whom.NODE and not any(name in site.workloads for site in world.installation.profile.web.values()):
        return False  # the node need not carry one of its pods
    return not REPLACING.isdisjoint(hit.means.kinds)


def _restarts_container(world: World, hit: Hit, name: str) -> bool:
    """Return whether the planned fault restarts a container, by a crash or by failing its liveness probe."""
    if hit.means not in (means.FREEZE, means.STARVE):
        return hit.means in (means.CRASH, means.EXHAUST, means.DEPENDENCY)
    for pod in world.installation.parts.pod_objects(name):
        if any(fails_liveness_probe(container, hit.seconds) for container in pod["spec"]["containers"]):
            return True
    return False


def _blocks_fault(finding: Finding, hit: Hit, entry: StoreSection, promises: Collection[str]) -> bool:
    """Return whether a store's finding makes the planned fault too unsafe to inject."""
    stop = finding.rule.stops
    if stop is Stops.PRIMARY or (stop is Stops.FAULTS and entry.failover):
        return _needs_safe_failover(hit, entry)
    if stop is Stops.PARTITION:  # a Hit does not say which peers a member is cut off from
        return hit.means in _NETWORK_CUTS and any(promise in promises for promise in finding.promises)
    hits_only_writer = not entry.failover and (hit.whom is Whom.PRIMARY or entry.min_pods == 1)
    return stop is Stops.OUTAGE and hit.means in DELETING and (hit.whom is Whom.ALL or hits_only_writer)


def _needs_safe_failover(hit: Hit, entry: StoreSection) -> bool:
    """Return whether the planned fault targets a store member by its role, or is sure to hit a writable one."""
    if hit.whom in _PRIMARY_TARGETS:
        return hit.means in _GUARDED_ON_PRIMARY
    if hit.whom in (Whom.REPLICA, Whom.REPLICAS):
        return hit.means is means.FREEZE
    if hit.whom in (Whom.ALL, Whom.IN_TURN) or (hit.whom is Whom.ONE and (entry.has_no_leader or entry.min_pods == 1)):
        return hit.means in _TERMINATING or (hit.means in _MAKES_UNRESPONSIVE and bool(entry.failover))
    return hit.means is means.PROVIDER
