"""Predicts which findings would keep a run from injecting a fault.

This module works out what a planned fault is sure to hit, and asks `scenario.guards.decisions` as a run does.
When in doubt, a fault is listed as injected, because the list must never understate what a run does.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence

from holdfast.faults import means
from holdfast.findings.finding import Finding, Stops, stopped_by
from holdfast.profiles.stores import StoreSection
from holdfast.scenario.guards.decisions import (
    blocking_categories_for_application,
    blocking_categories_for_store,
    may_restart,
)
from holdfast.scenario.injection.hits import Hit, Whom
from holdfast.scenario.world import World
from holdfast.stores.common.external.provider import PROVIDER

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
    stops = set(stopped_by(store_findings, data_loss=scenario_profile.may_lose_data(hit.entries[0])))
    if stops:
        stops &= _checked_store_stops(world, hit, entry)
    codes = set()
    for finding in store_findings:
        # A Hit does not say which peers a member is cut off from. Only the promise does.
        is_certain = finding.rule.stops is not Stops.PARTITION or not set(finding.promises).isdisjoint(promises)
        if finding.rule.stops in stops and is_certain:
            codes.add(finding.rule.code)
    return codes


def _blocking_application_findings(world: World, findings: Mapping[str, Sequence[Finding]], hit: Hit) -> set[str]:
    """Return the codes of the findings that block a planned fault because an application would lose data.

    A step disrupts its workloads one after another, so only a finding of the first is sure to block the whole step.
    """
    profile, names = world.installation.profile, list(hit.entries)
    effects = hit.means.effects
    if not effects.harms_pod:  # load still reaches the website's workloads
        site_workloads = profile.site.workloads if profile.web and effects.may_trigger_autoscaler else ()
        names = [name for name in site_workloads if profile.entry(name).autoscaler]
    if not names or profile.may_lose_data(names[0]) or not findings.get(names[0]):
        return set()
    name = names[0]
    if hit.whom is Whom.NODE and not any(name in site.workloads for site in profile.web.values()):
        return set()  # the node need not carry one of its pods
    stops = blocking_categories_for_application(
        effects, profile.entry(name), restarts_container=_restarts_container(world, hit, name)
    )
    return {finding.rule.code for finding in findings[name] if finding.rule.stops in stops}


def _checked_store_stops(world: World, hit: Hit, entry: StoreSection) -> set[Stops]:
    """Return the categories of finding that a run is sure to check before this fault on a store."""
    effects = hit.means.effects
    stops: set[Stops] = set()
    harms_primary = hit.whom in _PRIMARY_TARGETS and effects.harms_pod
    freezes_replica = hit.whom in (Whom.REPLICA, Whom.REPLICAS) and effects.freezes_processes
    # The steps check these before they build their fault, because it may cause a failover.
    if harms_primary or freezes_replica or hit.means in (means.SWITCHOVER, PROVIDER):
        stops.add(Stops.PRIMARY)
        if entry.failover:
            stops.add(Stops.FAULTS)
    every_member_writes = entry.has_no_leader or entry.min_pods == 1
    if hit.whom in (*_PRIMARY_TARGETS, Whom.ALL, Whom.IN_TURN) or (hit.whom is Whom.ONE and every_member_writes):
        stops.update(
            blocking_categories_for_store(
                effects,
                entry,
                hits_all_members=hit.whom is Whom.ALL,
                partitions_members=hit.means in (means.DROP, means.PARTITION),
                restarts_container=_restarts_container(world, hit, hit.entries[0], entry.container),
                restart_erases_data=lambda: False,  # only a run asks the store where its data is
            )
        )
    return stops


def _restarts_container(world: World, hit: Hit, name: str, container_name: str | None = None) -> bool:
    """Return whether the planned fault may restart the workload's container of this name, or any without a name."""
    if not world.installation.platform.is_kubernetes:  # no liveness probe restarts a silent container there
        return hit.means.effects.harms_pod and not hit.means.effects.silences_server
    pods = world.installation.parts.pod_objects(name)
    return any(may_restart(hit.means.effects, pod, hit.seconds, container_name) for pod in pods)
