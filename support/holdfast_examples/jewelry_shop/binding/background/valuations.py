"""Requests and inspects stock valuations: background jobs that add up the cost of a shop's stock, item by item."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from decimal import Decimal
from typing import Any

from holdfast import ComplaintMatcher, HttpResponse, Pod, Unknown, World, expect, without_complaints
from holdfast_examples.common.binding.responses import has_http_status
from holdfast_examples.jewelry_shop.binding.shop import Shop
from holdfast_examples.jewelry_shop.binding.store import TenantShop

WORKER = "background worker"  # the workload's name in the profile
_FIRST_PRICE, _PRICE_STEP = Decimal("120.00"), Decimal("37.45")  # distinct prices give distinct totals
_PACE_MS = 1000  # the longest pause after each item that the shop allows, so that the job can be observed running
_START_TIMEOUT_S = 15.0  # the limit for a whole valuation
_LINES_SQL = "SELECT step, item_id, amount, worker FROM job_lines WHERE job_id = %s ORDER BY step, delivery"


@dataclass(frozen=True, slots=True)
class ValuationProgress:
    """The status of a stock valuation job, as the shop's API reports it."""

    status: str
    worker: str
    deliveries: int
    steps_done: int
    steps_total: int
    total: Decimal | None

    def __str__(self) -> str:
        worker = self.worker or "no worker"
        return f"{self.status} on {worker}, {self.steps_done} of {self.steps_total} steps, total {self.total}"

    @property
    def unfinished_message(self) -> str:
        """A message that says how far the unfinished job has got."""
        if self.status == "QUEUED":
            return "the valuation is still QUEUED: no background worker has begun it"
        return f"the valuation is {self.status}: {self.worker} has done {self.steps_done} of {self.steps_total} steps"


@dataclass(frozen=True, slots=True)
class LostWorker:
    """The record of a worker pod or process that was killed during a stock valuation."""

    target_kind: str  # "worker" or "process"
    pod: Pod
    killed_at: float  # time.monotonic()
    before: ValuationProgress


@dataclass(frozen=True, slots=True)
class Valuation:
    """A request for a stock valuation job, with its response."""

    store: TenantShop
    response: HttpResponse
    requested_at: float  # time.monotonic() at the request
    lost: LostWorker | None = None  # set if its worker was killed

    @property
    def timed_from(self) -> float:
        """The monotonic time at which the job's time limit starts: the kill of its worker, or else the request."""
        return self.lost.killed_at if self.lost else self.requested_at

    @property
    def id(self) -> str:
        """The job's id. Raises Unknown if the shop did not accept the request."""
        if self.response.status != 202 or not self.response.json_field("id"):
            raise Unknown(f"no valuation was accepted: {self.response}")
        return str(self.response.json_field("id"))


def stock_distinct_items(store: TenantShop, number: int) -> None:
    """Add `number` inventory items to the shop, with different prices and quantities of one to five."""
    for index in range(number):
        store.stock(f"RING{index:02}", str(_FIRST_PRICE + _PRICE_STEP * index), index % 5 + 1)


def expected_stock_value(store: TenantShop) -> Decimal:
    """Return the total that a stock valuation should compute: cost price times initial quantity, over all items."""
    return sum((Decimal(piece.sent["cost_price"]) * piece.initial_quantity for piece in store.stock_items), Decimal())


def request_valuation(store: TenantShop, pace_ms: int = 0) -> Valuation:
    """Request a stock valuation job as the owner. The job pauses `pace_ms` after each item."""
    requested_at = time.monotonic()
    return Valuation(store, store.owner.request_valuation(pace_ms), requested_at)


def start_slow_valuation(world: World, store: TenantShop) -> Valuation:
    """Request a slow stock valuation job, and wait until it has done a step. Raise Broken if no worker starts it."""
    valuation = request_valuation(store, _PACE_MS)
    expect(valuation.response, has_http_status(202), "The shop did not accept a request for a stock valuation")
    is_running: ComplaintMatcher[ValuationProgress] = without_complaints(
        "a valuation in progress",
        lambda job: [] if job.status == "RUNNING" and job.steps_done else [job.unfinished_message],
    )
    world.eventually(
        lambda _: fetch_progress(valuation), is_running, _START_TIMEOUT_S, "No worker started the stock valuation"
    )
    return valuation


def fetch_progress(valuation: Valuation) -> ValuationProgress:
    """Fetch the current status of the job from the shop's API. Raise Unknown if the request fails."""
    response = valuation.store.owner.job(valuation.id)
    if response.status != 200:
        raise Unknown(f"the request for the status of the stock valuation failed: {response}")
    body: Mapping[str, Any] = response.body
    total = Decimal(body["total"]) if body["total"] is not None else None
    steps_done, steps_total = int(body["steps_done"]), int(body["steps_total"])
    return ValuationProgress(
        str(body["status"]), str(body["worker"] or ""), int(body["deliveries"]), steps_done, steps_total, total
    )


@dataclass(frozen=True, slots=True)
class ValuationLines:
    """The expected and the stored amounts of a stock valuation, by item id."""

    expected_amounts: Mapping[str, Decimal]
    stored: Sequence[tuple[str, Decimal]]

    def __str__(self) -> str:
        return f"{len(self.stored)} lines for {len(self.expected_amounts)} items"


def stored_lines(system: Shop, valuation: Valuation) -> ValuationLines:
    """Read the amount that the job has stored for each item, and return these with the expected amounts."""
    rows = system.stored_data.query(_LINES_SQL, [valuation.id])
    expected = {
        piece.id: Decimal(piece.sent["cost_price"]) * piece.initial_quantity for piece in valuation.store.stock_items
    }
    return ValuationLines(expected, [(str(row["item_id"]), Decimal(str(row["amount"]))) for row in rows])


def values_each_item_once() -> ComplaintMatcher[ValuationLines]:
    """Match a stock valuation that has exactly one line with the right amount for each item, and no other lines."""

    def complaints(lines: ValuationLines) -> list[str]:
        lines_per_item = Counter(item for item, _ in lines.stored)
        repeated = sum(count > 1 for count in lines_per_item.values())
        missing = sum(item not in lines_per_item for item in lines.expected_amounts)
        unexpected = sum(item not in lines.expected_amounts for item in lines_per_item)
        incorrect = sum(lines.expected_amounts.get(item, amount) != amount for item, amount in lines.stored)
        problems = []
        if repeated:
            problems.append(f"steps executed twice after redelivery: {repeated} of {len(lines.expected_amounts)}")
        if missing:
            problems.append(f"{missing} of {len(lines.expected_amounts)} items have not been valued")
        if unexpected:
            problems.append(f"the valuation includes {unexpected} items that the scenario did not create")
        if incorrect:
            problems.append(f"{incorrect} items were valued at a wrong amount")
        return problems

    return without_complaints("exactly one line with the right amount for each item", complaints)


def find_worker_pod(system: Shop, job: ValuationProgress) -> Pod:
    """Return the ready worker pod that the job's status names. Raise Unknown if there is none."""
    for pod in system.parts.ready_pods(WORKER):
        if pod.name == job.worker:
            return pod
    raise Unknown(f'no ready background worker is called "{job.worker}"')
