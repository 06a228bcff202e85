"""Controls for recovery from node loss, a second failure, database downtime and a cold start."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from holdfast.base import waiting
from holdfast.checks.cold_start import ColdStart
from holdfast.checks.nodes import LostNode, TargetNode
from holdfast.checks.workloads.replacement import Deletion
from holdfast.observer.clients.http import HttpResponse
from holdfast.scenario.cleanup.recovery import Restarts, SystemHealth
from holdfast.scenario.injection.injector import Injector
from holdfast.scenario.traffic import DIRECT, THROUGH
from holdfast.stores.common.failover import SecondFailure
from holdfast.stores.redis.durability import CacheValue
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.downtime import Moment
from holdfast_examples.jewelry_shop.binding.customers import ALIVE, READY, SALES
from holdfast_examples.jewelry_shop.binding.sign_in.kept_session import SavedSessionData
from holdfast_examples.jewelry_shop.tests.test_shop_matchers import OK, SHOP
from support.tests.checks.test_views import POD, STATE
from support.tests.controls.control import THING, Control, fake, looked_at, thing
from support.tests.controls.customers import (
    FAULT,
    IN_EFFECT,
    INJECTION,
    NO_WORLD,
    attempts,
    customers,
    failover,
    happened,
)
from support.tests.fakes.platforms import on_cluster
from support.tests.fakes.shop_profile import SHOP as PROFILE
from support.tests.stores.test_database_recovery import NOT_READY

RESTARTED = replace(POD, restarts=2)

# ---------------------------------------------------------------- a lost machine

_MOVABLE = {"metadata": {"name": "django-1"}, "spec": {"nodeName": "n1"}}


def lost_node(away: float = 5.0) -> LostNode:
    """Return the loss of node "n9", during which requests through ingress node "n1" failed for `away` seconds."""
    traffic = customers(attempts(SALES, 5.0), beside=attempts(f"{THROUGH}-n1", away))
    return happened(LostNode(NO_WORLD, traffic, POD, TargetNode("n9", {}), ingress_nodes=["n1"]))


ON_THE_LOST_ONE = replace(STATE, pods=[replace(POD, node="n9")])


# ---------------------------------------------------------------- full strength

WHOLE, HALF = SystemHealth([]), SystemHealth(["redis-0 has 0 online replicas instead of 2"])
AS_BEFORE: dict[str, Any] = {"injector.snapshot_config": {}}
PAUSED = {"deployments django": {"spec.paused": True}}


def breaker_over(pod: Any) -> Injector:
    """A breaker that has struck, over a shop of this instance; no calm is waited for."""
    cluster = fake(list=lambda *_, **__: [])
    parts = fake(pods=lambda _: [pod], liveness_failures=lambda *_: [])
    system = fake(profile=PROFILE, parts=parts, recovery_promise_id="JS-1152", cluster=cluster, namespace="shop")
    system.platform = on_cluster(cluster)

    def eventually(observe: Any, matcher: Any, _: float, reason: str, **__: Any) -> Any:
        return waiting.eventually(observe, matcher, 0.05, reason)

    world: Any = fake(installation=system, eventually=eventually, invariants={})
    return Injector(
        world, fake(), Restarts({POD.uid: ("database", POD.name, 0)}), {}, {}, stable_period_s=0.0, has_injected=True
    )


def strong(where: str, well: Any, broken: Any, **beside: Any) -> Control:
    """A control of the strength after the loss of a machine."""
    return Control(where, lambda: well, lambda: broken, (breaker_over(POD),), AS_BEFORE | beside)


# ---------------------------------------------------------------- second failure, database away


def second_failure(away: float) -> Any:
    """Return a failover in which sales failed for `away` seconds. The second fault comes 10 s after the first."""
    return failover(attempts(SALES, away))


SECOND = SecondFailure(POD, INJECTION, Moment(FAULT + 10, FAULT + 10.5))


def said(ready: int = 503, text: str = NOT_READY, dead: float = 0.0) -> Sequence[Attempt]:
    """One instance calls itself not ready, with this answer, as long as the database is away; it is dead for a time."""
    outcome = "ok" if ready == 200 else "fail"
    not_ready = attempts(READY, 60.0, IN_EFFECT, outcome=outcome, status=ready, error=text)
    return [*not_ready, *attempts(ALIVE, dead, IN_EFFECT, status=0, error="time is over")]


def resumption(away: float) -> Any:
    """Return a failover in which the primary recovered after 40 s, and sales after `away` seconds."""
    return failover([*attempts(SALES, away), *attempts(DIRECT, 40.0)])


def way_back(away: float) -> Any:
    """Return an incident in which the database was reachable after 62 s, and sales resumed after `away` seconds."""
    return failover(attempts(SALES, away))


# ---------------------------------------------------------------- cold start, keepsakes

STARTED = ColdStart({})


def started(where: str, well: Any, broken: Any, **beside: Any) -> Control:
    """A control of a cold start."""
    return Control(where, lambda: well, lambda: broken, (STARTED,), beside)


AT_REST: dict[str, Any] = {"cold_start.read_system_health": WHOLE, "installation.parts.pods": [POD]}
BASKET = HttpResponse("GET", "/d", 200, '{"content": "two rings"}')


def kept(basket: HttpResponse = BASKET) -> SavedSessionData:
    """A sign-in, and a basket that the shop shows so."""
    store = fake(shop=SHOP, till=fake(send=lambda *_: basket))
    return SavedSessionData(store, "e", "c", CacheValue("b", "two rings"))


PAGE, SIGN_IN_PAGE = replace(OK, text="dashboard of e"), HttpResponse("GET", "/dashboard/", 302, "")

PARTS = ("application", "front", "background worker", "scheduler", "cache sentinel")
HALF_GONE = replace(STATE, pods=[], desired=0)
NEW_POD = replace(POD, name="celery-beat-9", uid="u9")
REPLACED: dict[str, Any] = {"installation.parts.state": replace(STATE, pods=[NEW_POD])}
DELETION = Deletion("scheduler", POD, frozenset([POD.uid]), 0.0, "")

CONTROLS: dict[str, Control] = {
    **{f"full number of the {part}": looked_at("installation.parts.state", STATE, HALF_GONE) for part in PARTS},
    "new instance": looked_at(
        "installation.parts.pods", [NEW_POD], [POD], DELETION, **{"installation.why_idle": "", **REPLACED}
    ),
    "end of a lost instance": looked_at(
        "installation.parts.state",
        replace(STATE, pods=[NEW_POD]),
        replace(STATE, pods=[NEW_POD, replace(POD, leaving=True)]),
        DELETION,
        **{"installation.why_idle": "", "installation.parts.pods": [NEW_POD]},
    ),
    "parts of a lost machine": Control(
        "installation.parts.state",
        lambda: STATE,
        lambda: ON_THE_LOST_ONE,
        (lost_node(),),
        {"installation.parts.pod_objects": [_MOVABLE]},
    ),
    "customers of a lost machine": thing(lost_node(), lost_node(away=45.0)),
    "strength after a loss": strong("injector.read_system_health", WHOLE, HALF),
    "restarts after a loss": Control(
        THING,
        lambda: breaker_over(POD),
        lambda: breaker_over(RESTARTED),
        (),
        AS_BEFORE | {"injector.read_system_health": WHOLE},
    ),
    "settings after a loss": strong("injector.snapshot_config", {}, PAUSED, **{"injector.read_system_health": WHOLE}),
    "settings alone": strong("injector.snapshot_config", {}, PAUSED),
    "recovery from two failures": thing(second_failure(15.0), second_failure(75.0), SECOND),
    "refusals until then": thing(
        failover(attempts(SALES, 5.0)), failover(attempts(SALES, 5.0, error="upstream connect error"))
    ),
    "health without a database": thing(
        failover([], instances=[POD], beside=said()), failover([], instances=[POD], beside=said(200, ""))
    ),
    "life without a database": thing(
        failover([], instances=[POD], beside=said()), failover([], instances=[POD], beside=said(dead=1.0))
    ),
    "resumption of sales": thing(resumption(45.0), resumption(60.0)),
    "resumption of sales after a cut": thing(way_back(65.0), way_back(80.0)),
    "lives without a database": Control(
        "installation.parts.pods", lambda: [POD], lambda: [RESTARTED], (failover([], instances=[POD]),)
    ),
    "cold start": started("cold_start.read_system_health", WHOLE, HALF, **{"installation.parts.pods": [POD]}),
    "sale after a cold start": started("installation.try_write", "", "read-only transaction", **AT_REST),
    "restarts after a cold start": started(
        "installation.parts.pods", [POD], [RESTARTED], **{"cold_start.read_system_health": WHOLE}
    ),
    "kept basket": thing(kept(), kept(replace(BASKET, status=404)), **{"installation.ingress_client.send": PAGE}),
    "kept sign-in": Control("installation.ingress_client.send", lambda: PAGE, lambda: SIGN_IN_PAGE, (kept(),)),
}
