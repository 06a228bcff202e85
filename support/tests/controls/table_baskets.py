"""Controls of the cache: baskets that outlive its servers, and data that it refuses without a copy."""

from __future__ import annotations

from dataclasses import replace
from types import SimpleNamespace
from typing import Any

from holdfast.faults.base import Injection
from holdfast.stores.redis.durability import ServerLoss
from holdfast.stores.redis.failover import MasterFailover
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.history import ReadBack
from holdfast_examples.jewelry_shop.tests.test_shop_matchers import LEDGER
from support.tests.checks.test_views import CACHE
from support.tests.controls.control import THING, Control, thing
from support.tests.controls.customers import NO_WORLD, happened
from support.tests.stores.test_cache_promises import GOOD, LOSSES, REFUSALS, STORED, write

_FROZEN: Any = SimpleNamespace(seconds=20.0)
_INJECTION = Injection(_FROZEN, "", "", "", "before", "after", "ended")
_UNREAD: Any = None  # what no step of these sentences looks at


def _with_changed_server(**change: Any) -> list[ServerLoss]:
    """Return the passing server losses, with the final value on one server changed."""
    last = GOOD[-1]
    return [
        *GOOD[:-1],
        replace(last, server_readings=[replace(last.server_readings[0], **change), *last.server_readings[1:]]),
    ]


def _with_changed_response(**change: Any) -> list[ServerLoss]:
    """Return the passing server losses, with the final value that the shop returns changed."""
    return [*GOOD[:-1], replace(GOOD[-1], client_reading=replace(GOOD[-1].client_reading, **change))]


def _frozen_replicas_incident(outcome: Any, error: str = "") -> MasterFailover:
    """Return an incident with both replicas frozen from 10 s to 30 s. Writes from 15 s to 30 s have `outcome`."""
    attempts: list[Attempt] = [
        *(write(n / 20, "ok") for n in range(200)),
        *(write(10 + n / 20, "fail", "NOREPLICAS Not enough good replicas") for n in range(100)),
        *(write(15 + n / 20, outcome, error) for n in range(300)),
        *(write(31 + n / 20, "ok") for n in range(200)),
    ]
    journal = SimpleNamespace(attempts=lambda *_: attempts, interrupted=False)
    run = SimpleNamespace(marks={"before": 9.9, "after": 9.95}, attempts=lambda *_: attempts)
    traffic: Any = SimpleNamespace(
        run=run,
        stop=lambda: journal,
        settle=lambda *_: None,
        fault_watch=SimpleNamespace(settled_until=float("inf")),
        ledger="l",
        leading="copied",
        endpoint_probes=("copied",),
    )
    return happened(MasterFailover(NO_WORLD, traffic, CACHE.servers[0].pod, CACHE), injection=_INJECTION)


_REFUSED, _ACCEPTED = (
    _frozen_replicas_incident("fail", "NOREPLICAS Not enough good replicas"),
    _frozen_replicas_incident("uncopied"),
)
_BESIDE: dict[str, Any] = {"installation.cache.send_to_server": [["min-replicas-to-write", "1"]]}
_AT_REST: dict[str, Any] = {"installation.cache.view": CACHE}

CONTROLS: dict[str, Control] = {
    "copied writes": Control(
        "common/ledger.read_everywhere",
        lambda: ReadBack([LEDGER] * 3),
        lambda: ReadBack([replace(LEDGER, lost=["x"])] * 3),
    ),
    "lost cache servers": thing(LOSSES, replace(LOSSES, losses=_with_changed_server(content=None)), **_AT_REST),
    "return of cache servers": thing(
        LOSSES, replace(LOSSES, losses=[*GOOD[:-1], replace(GOOD[-1], recovery_s=61.0)]), **_AT_REST
    ),
    "basket in the shop": thing(LOSSES, replace(LOSSES, losses=_with_changed_response(content="one ring"))),
    "value in a cache": thing(LOSSES, replace(LOSSES, losses=_with_changed_response(content="another"))),
    "lifetime of the basket": thing(
        LOSSES, replace(LOSSES, losses=_with_changed_response(ttl_s=GOOD[-2].client_reading.ttl_s + 1))
    ),
    "refused writes": Control(
        THING, lambda: _REFUSED, lambda: _ACCEPTED, (), _BESIDE | {"redis/failover.compare_writes_with_pod": STORED}
    ),
    "remains of refused writes": Control(
        "redis/failover.compare_writes_with_pod",
        lambda: STORED,
        lambda: replace(STORED, phantom=["cache-000201"]),
        (_REFUSED,),
        _BESIDE,
    ),
    "writes after the refusals": thing(REFUSALS, replace(REFUSALS, recovery_s=None), _REFUSED),
}
