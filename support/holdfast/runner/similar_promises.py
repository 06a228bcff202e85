"""Finds the shipped promises that a step of a team's own scenario resembles, so that it gets the same fixes.

Findings name the promises that they explain, and a team's scenario has no promise id. Its latest fault stands in.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from holdfast.faults import means
from holdfast.faults.means import Means
from holdfast.findings.finding import PromiseIds
from holdfast.language.step_faults import declared_faults_of
from holdfast.language.traffic_plan import PlannedStep, Role, plan_of
from holdfast.scenario.injection.hits import Hit, Whom
from holdfast.scenario.world import World

_OF_WEBSITE: Mapping[tuple[Means, Whom], PromiseIds] = {
    (means.DELETE, Whom.ONE): ("WB-102",),
    (means.KILL, Whom.ONE): ("WB-103",),
    (means.CRASH, Whom.ONE): ("WB-103",),
    (means.RELEASE, Whom.WORKLOAD): ("WB-104",),
    (means.FREEZE, Whom.ONE): ("WB-105",),
    (means.STARVE, Whom.ONE): ("WB-119",),
    (means.EXHAUST, Whom.ONE): ("WB-120",),
    (means.POWER, Whom.NODE_OF_WEBSITE): ("WB-106",),
    (means.DROP, Whom.NODE_OF_WEBSITE): ("WB-106",),
    (means.EVICT, Whom.TWO): ("WB-108",),
    (means.DRAIN, Whom.NODE_OF_WEBSITE): ("WB-113",),
    (means.DRAIN, Whom.WORKER_NODES): ("WB-117",),
    (means.DROP, Whom.ZONE_OF_WEBSITE): ("WB-114",),
}
_LOST_PRIMARY = ("PG-102", "RD-102", "DB-102", "QU-102")
_OF_STORE: Mapping[tuple[Means, Whom], PromiseIds] = {
    (means.DELETE, Whom.PRIMARY): _LOST_PRIMARY,
    (means.KILL, Whom.PRIMARY): _LOST_PRIMARY,
    (means.CRASH, Whom.PRIMARY): _LOST_PRIMARY,
    (means.FREEZE, Whom.PRIMARY): ("PG-103", "RD-103", "DB-103", "QU-102"),
    (means.SWITCHOVER, Whom.PRIMARY): ("PG-106", "DB-106"),
    (means.DROP, Whom.PRIMARY): ("PG-113", "RD-110", "DB-108", "QU-105"),
    (means.FREEZE, Whom.REPLICA): ("PG-107", "DB-107"),
    (means.POWER, Whom.NODE_OF_PRIMARY): ("PG-108",),
    (means.CUT_NODE, Whom.NODE_OF_PRIMARY): ("PG-108",),
    (means.DROP, Whom.NODE_OF_PRIMARY): ("PG-108",),
    (means.DRAIN, Whom.NODE_OF_PRIMARY): ("PG-114", "RD-111", "DB-109", "QU-106"),
    (means.DRAIN, Whom.NODE_OF_MEMBER): ("DB-109",),
    (means.KILL, Whom.ONE): ("DB-111",),
    (means.CRASH, Whom.ONE): ("DB-111",),
    (means.FREEZE, Whom.ONE): ("DB-111",),
}
_WEBSITE_KEEPS_DATA = ("WB-107",)
_STORE_KEEPS_DATA = ("PG-104", "PG-111", "RD-104", "RD-108", "DB-104", "DB-110", "QU-103")
_STORE_SURVIVES_OUTAGE = ("PG-109", "RD-105", "RD-109")


def similar_promises(world: World, scenario: Any, step: Any) -> dict[str, list[str]]:
    """Return the workloads and stores that a shared Then step is about, each with the promises that it resembles."""
    system = world.installation
    plan = plan_of(scenario, system.profile)
    check = next((planned for planned in plan.steps if planned.step is step), None)
    if check is None or check.role is Role.UNKNOWN or step.step_type != "then":
        return {}
    promises: dict[str, list[str]] = {}
    if check.store:  # even without a fault, its message may cite a finding of that store
        promises[system.store(check.store).name] = []
    faults = plan.before(check).with_role(Role.FAULT)
    if not faults or "moment" in check.arguments:  # a limit that counts from a later moment allows the outage itself
        return promises
    for hit in declared_faults_of(faults[-1].step, world).hits or ():
        for name in hit.entries:
            promises.setdefault(name, []).extend(_promises_of(check, hit, is_store=name in system.profile.stores))
    return promises


def _promises_of(check: PlannedStep, hit: Hit, *, is_store: bool) -> PromiseIds:
    """Return the promises whose shipped scenarios make this kind of check after this kind of fault."""
    checks_for_lost_data = check.role is Role.DATA and "role" not in check.arguments  # and not for a second primary
    if not checks_for_lost_data:
        by_fault = _OF_STORE if is_store else _OF_WEBSITE
        return by_fault.get((hit.means, hit.whom), ())
    if not is_store:
        return _WEBSITE_KEEPS_DATA
    if hit.whom in (Whom.ALL, Whom.IN_TURN):
        return (*_STORE_KEEPS_DATA, *_STORE_SURVIVES_OUTAGE)
    return _STORE_KEEPS_DATA
