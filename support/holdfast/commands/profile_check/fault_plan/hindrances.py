"""The findings that keep a listed fault from being injected. In doubt none is named: the list must not promise less."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence

from holdfast.faults import means
from holdfast.findings.finding import Finding, Stops, stopped_by
from holdfast.profiles.stores import StoreSection
from holdfast.scenario.guards.pod_data.effects import REPLACING, fails_liveness_probe
from holdfast.scenario.injection.hits import Hit, Whom
from holdfast.scenario.world import World

DELETING = (means.KILL, means.DELETE, means.SCALE_DOWN)
_CUTTING = (means.DROP, means.PARTITION, means.CUT_NODE)
_SILENCING = (means.FREEZE, means.FREEZE_MANAGER, means.DELAY, *_CUTTING)
_ENDING = (means.CRASH, *DELETING)
_AT_PRIMARY = (*_ENDING, *_SILENCING, means.FILL, means.POWER, means.DRAIN, means.SWITCHOVER)
_PRIMARY = (Whom.PRIMARY, Whom.SUCCESSOR, Whom.NODE_OF_PRIMARY, Whom.NODE_OF_MEMBER)


def hindering(world: World, findings: Mapping[str, Sequence[Finding]], hit: Hit, promises: Collection[str]) -> set[str]:
    """The codes of those that stop this hit in scenarios of these promises. `findings`: by the profile's entries."""
    seen, profile = world.installation.profile, world.suite.profile
    if codes := _protecting_applications(world, findings, hit):
        return codes
    entry = seen.stores.get(hit.entries[0]) if hit.entries and not hit.only else None
    if entry is None or not {*hit.entries[1:]} <= entry.companions(hit.entries[0]).keys():
        return set()
    own = [one for name, store in profile.stores.items() if store == entry for one in findings.get(name, ())]
    stops = stopped_by(own, data_loss=bool(profile.allow.data_loss))
    return {one.rule.code for one in own if one.rule.stops in stops and _stops(one, hit, entry, promises)}


def _protecting_applications(world: World, findings: Mapping[str, Sequence[Finding]], hit: Hit) -> set[str]:
    """Return the codes of the findings about an application's data that stop this hit.

    A step takes its workloads in turn, so only a finding of the first is sure to stop all of it.
    """
    profile, names = world.installation.profile, list(hit.entries)
    if hit.means is means.LOAD and profile.web:  # after a load spike, an autoscaler may remove any pod
        names = [name for name in profile.site.workloads if profile.entry(name).autoscaler]
    if profile.allow.data_loss or not names:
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
    if hit.means is means.LOAD:
        return True
    if hit.whom is Whom.NODE and not any(name in site.workloads for site in world.installation.profile.web.values()):
        return False  # the node need not carry one of its pods
    return not REPLACING.isdisjoint(hit.means.kinds)


def _restarts_container(world: World, hit: Hit, name: str) -> bool:
    if hit.means is not means.FREEZE:
        return hit.means is means.CRASH
    for pod in world.installation.parts.bodies(name):
        if any(fails_liveness_probe(container, hit.seconds) for container in pod["spec"]["containers"]):
            return True
    return False


def _stops(finding: Finding, hit: Hit, entry: StoreSection, promises: Collection[str]) -> bool:
    stop = finding.rule.stops
    if stop is Stops.PRIMARY or (stop is Stops.FAULTS and entry.failover):
        return _is_guarded(hit, entry)
    if stop is Stops.PARTITION:  # a hit does not tell from whom it cuts a member off
        return hit.means in _CUTTING and any(one in promises for one in finding.promises)
    alone = not entry.failover and (hit.whom is Whom.PRIMARY or entry.least == 1)
    return stop is Stops.OUTAGE and hit.means in DELETING and (hit.whom is Whom.ALL or alone)


def _is_guarded(hit: Hit, entry: StoreSection) -> bool:
    """Whether it is aimed by role, or is sure to hit a member that takes writes."""
    if hit.whom in _PRIMARY:
        return hit.means in _AT_PRIMARY
    if hit.whom in (Whom.REPLICA, Whom.REPLICAS):
        return hit.means is means.FREEZE
    if hit.whom in (Whom.ALL, Whom.IN_TURN) or (hit.whom is Whom.ONE and (entry.has_no_leader or entry.least == 1)):
        return hit.means in _ENDING or (hit.means in _SILENCING and bool(entry.failover))
    return hit.means is means.PROVIDER
