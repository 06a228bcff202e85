"""Controls of background work: valuations, receipts, the gold price, and the workers behind them."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from typing import Any

from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks.workloads.liveness import HungProcess
from holdfast.checks.workloads.replacement import Deletion
from holdfast.faults.processes import ContainerState
from holdfast.observer.clients.http import HttpResponse
from holdfast.stores.redis.failover import MasterFailover
from holdfast_examples.jewelry_shop.binding.background.gold_price import PriceWatchStart
from holdfast_examples.jewelry_shop.binding.background.queued_work import TimeBeforeFault
from holdfast_examples.jewelry_shop.binding.background.valuations import LostWorker, Valuation
from holdfast_examples.jewelry_shop.binding.customers import JOBS, SALES
from holdfast_examples.jewelry_shop.binding.sales.receipts import SalesBatch
from holdfast_examples.jewelry_shop.binding.store import StockItem, TenantShop
from holdfast_examples.jewelry_shop.tests.test_shop_background import LOST, RUNNING, SLIPS, START, slips
from holdfast_examples.jewelry_shop.tests.test_shop_matchers import SHOP, STORE
from support.tests.checks.test_views import CACHE, POD
from support.tests.controls.control import THING, Control, Later, fake, looked_at, thing
from support.tests.controls.customers import FAULT, NO_WORLD, attempts, customers, happened

# ---------------------------------------------------------------- valuations

RINGS = [
    StockItem(name, name, {"cost_price": cost, "quantity": 2}, {}) for name, cost in (("a", "5.00"), ("b", "10.00"))
]
ACCEPTED = HttpResponse("POST", "/api/jobs/valuations/", 202, '{"id": "j1"}')
LOSS = LostWorker("worker", LOST, 0.0, RUNNING)
OTHER = replace(LOST, name="worker-b", uid="v")


def valued(
    worker: str = "worker-b",
    deliveries: int = 2,
    status: str = "DONE",
    total: str = "30.00",
    lost: LostWorker | None = None,
) -> Valuation:
    """Return a valuation job that the shop reports with these fields. The correct total is 30.00."""
    done = {"steps_done": 2 if status == "DONE" else 1, "steps_total": 2}
    told = {"status": status, "worker": worker, "deliveries": deliveries, "total": total, **done}
    owner = fake(job=lambda _: HttpResponse("GET", "/j", 200, json.dumps(told)))
    return Valuation(TenantShop(SHOP, owner, owner, RINGS), ACCEPTED, 0.0, lost)


def told(job: str) -> str:
    """Return the log of a worker that started and finished this job."""
    return "\n".join(json.dumps({"event": event, "job_id": job}) for event in ("job_started", "job_finished"))


def lines(*kinds: str) -> list[dict[str, str]]:
    """The stored lines of a valuation."""
    return [{"item_id": kind, "amount": {"a": "10.00", "b": "20.00"}[kind]} for kind in kinds]


def finished(well: Valuation, broken: Valuation) -> Control:
    """A control of a valuation that the worker which is there may have finished."""
    there = {"installation.parts.pods": [OTHER], "installation.cluster.logs": told("j1")}
    return Control(THING, lambda: well, lambda: broken, (), there)


# ---------------------------------------------------------------- receipts

ROUND = SalesBatch(STORE, {"s": Decimal("825.00")}, 0.0)


def receipts(broken: Any, **beside: Any) -> Control:
    """A control of what is stored of sales and receipts."""
    return Control("receipts.read_receipts", lambda: SLIPS, lambda: broken, (ROUND,), beside)


# ---------------------------------------------------------------- the gold price


def at(seconds: float) -> str:
    """A moment on the database's clock."""
    return str(START + timedelta(seconds=seconds))


def price(age: float, period: float = 50) -> HttpResponse:
    """Return a gold price response that is `age` seconds old, for the period that started at second `period`."""
    return HttpResponse("GET", "/g", 200, json.dumps({"age_s": age, "period_start": at(period)}))


def priced(*told: HttpResponse) -> TenantShop:
    """Return a shop that responds with the first gold price once, and with the last from then on."""
    return TenantShop(SHOP, fake(gold_price=Later(told[0], told[-1])), fake())


def periods(*counts: int) -> list[dict[str, Any]]:
    """The stored periods of ten seconds, from the first one on, and how often each was executed."""
    return [
        {"now": at(10 * len(counts)), "period_start": at(10 * index), "run_count": count}
        for index, count in enumerate(counts)
        if count
    ]


ONE_SCHEDULER: dict[str, Any] = {"installation.parts.state": fake(active_pods=[POD])}
DELETED = Deletion("scheduler", POD, frozenset(), 0.0, at(0))

# ---------------------------------------------------------------- a worker that hangs

DONE = {"status": "DONE", "steps": 5, "different": 5, "adds_up": True, "seconds": 3.0, "worker": "", "finished": ""}


def hang() -> HungProcess:
    """A worker that has hung for fifty seconds."""
    at = SYSTEM_CLOCK.now() - 50
    return HungProcess("background worker", LOST, ContainerState("u", "c0", 0), frozenset(), at)


def jobs(*finished: float, last: str = "DONE") -> list[dict[str, Any]]:
    """Return rows of jobs that the healthy worker finished at these seconds. `last` is the last job's status."""
    found = [{**DONE, "id": "j", "lines": 5, "worker": "worker-b", "finished": at(moment)} for moment in finished]
    return [*found[:-1], {**found[-1], "status": last}]


def ordered(well: list[dict[str, Any]], broken: list[dict[str, Any]]) -> Control:
    """A control of the valuations that were ordered meanwhile."""
    hung = hang()
    clock = fake(monotonic=lambda: hung.at + 50)  # stands still: a slow start of the tests is no gap in the work
    seen = {"stored_jobs.database_time": at(50), "hung_worker.time": clock}
    return Control(
        "installation.stored_data.query", lambda: well, lambda: broken, (hung, customers(ORDERED, store=STORE)), seen
    )


def revived(where: str, well: Any, broken: Any, **others: Any) -> Control:
    """A control of the worker that hung: its restart, and its answer to a ping."""
    seen = {
        "installation.cluster.list": [NOTICED],
        "installation.cluster.get": CHECK,
        "installation.stored_data.query": [{"now": at(50)}],
    }
    return Control(where, lambda: well, lambda: broken, (hang(),), seen | others)


AGAIN, NEVER = ContainerState("u", "c1", 1), ContainerState("u", "c0", 0)
NOTICED = {"metadata": {"uid": "e"}, "message": "Liveness probe failed: time is over"}
CHECK: dict[str, Any] = {"spec": {"template": {"spec": {"containers": []}}}}
ORDERED = [replace(attempt, outcome="ok" if attempt.seq < 5 else "fail") for attempt in attempts(SALES)[:8]]

# ---------------------------------------------------------------- work while the cache changes its master

ASKED = [
    replace(attempt, facts={"id": f"j{attempt.seq}"})
    for attempt in attempts(JOBS)
    if FAULT - 2 < attempt.start < FAULT + 4
]
INCIDENT = happened(MasterFailover(NO_WORLD, customers([]), replace(POD, name="redis-1"), CACHE))


def stored(asked: Sequence[Any], lines: int = 5) -> list[dict[str, Any]]:
    """Return the database rows of the requested jobs. The first has `lines` lines, and the others have five."""
    counts = [lines, *(5 for _ in asked[1:])]
    return [{**DONE, "id": attempt.facts["id"], "lines": count} for attempt, count in zip(asked, counts, strict=True)]


def accepted(broken: list[dict[str, Any]]) -> Control:
    """A control of what is stored of the accepted jobs."""
    things = (INCIDENT, customers(ASKED, store=STORE), TimeBeforeFault(at(0)))
    cache = {
        "installation.cache.view": CACHE,
        "installation.cache.down_after": 5.0,
        "queued_work.cache_connection_problems": [],
    }
    return Control("installation.stored_data.query", lambda: stored(ASKED), lambda: broken, things, cache)


CONTROLS: dict[str, Control] = {
    "connection of the workers": looked_at("queued_work.cache_connection_problems", [], ["worker-a is not connected"]),
    "sum of a valuation": finished(valued(), valued(total="29.99")),
    "journal of a valuation": Control(
        "installation.cluster.logs",
        lambda: told("j1"),
        lambda: told("j2"),
        (valued("worker-b"),),
        {"installation.parts.pods": [OTHER], "valuation_checks._LOG_DELAY_S": 0.05},
    ),
    "work that was taken up": finished(valued(lost=LOSS), valued("worker-a", 1, "RUNNING", lost=LOSS)),
    "worker that took it up": finished(valued(lost=LOSS), valued(LOST.name, lost=LOSS)),
    "kinds of rings": Control(
        "installation.stored_data.query", lambda: lines("a", "b"), lambda: lines("a", "a", "b"), (valued(),)
    ),
    "receipts": receipts(slips(receipts=2)),
    "total of the day": receipts(slips(total="825.01")),
    "receipts afterwards": receipts(Later(SLIPS, slips(receipts=2)), **{"receipts._WATCH_S": 0.05}),
    "age of the gold price": Control(
        THING,
        lambda: priced(price(12)),
        lambda: priced(price(12), price(21)),
        (),
        {"installation.stored_data.query": [{"now": at(60)}], "gold_price._WATCHED_S": 0.05},
    ),
    "periods of the gold price": Control(
        "installation.stored_data.query",
        lambda: periods(1, 1, 1, 1),
        lambda: periods(1, 2, 1, 1),
        (PriceWatchStart(datetime(2026, 1, 1, tzinfo=UTC)),),
        ONE_SCHEDULER,
    ),
    "refreshed gold price": thing(priced(price(5)), priced(price(5, 0)), DELETED),
    "periods without a scheduler": Control(
        "installation.stored_data.query",
        lambda: periods(1, 0, 0, 1, 1),
        lambda: periods(1, 0, 0, 0, 1),
        (DELETED,),
        ONE_SCHEDULER,
    ),
    "restart of a worker": revived("liveness.read_container_state", AGAIN, NEVER, **{"installation.why_idle": ""}),
    "answer of a worker": revived(
        "installation.why_idle", "", "is not among the workers", **{"liveness.read_container_state": AGAIN}
    ),
    "work of the others": ordered(jobs(5, 15, 25, 35, 45), jobs(5, 15, 16, 35, 45)),
    "valuations meanwhile": ordered(jobs(5, 15, 25, 35, 45, 49), jobs(5, 15, 25, 35, 45, 49, last="QUEUED")),
    "accepted valuations": accepted(stored(ASKED, 10)),
    "valuations that nobody asked for": accepted([*stored(ASKED), {**stored(ASKED)[0], "id": "x"}]),
}
