"""Valuations of the stock: work that the shop hands to the background, and what became of it."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from decimal import Decimal
from typing import Any

from holdfast import ComplaintMatcher, HttpResponse, Pod, Unknown, World, expect, without_complaints
from holdfast_examples.common.binding.responses import answered
from holdfast_examples.jewelry_shop.binding.shop import Shop
from holdfast_examples.jewelry_shop.binding.store import Store

WORKER = "background worker"  # as the profile calls it
_FIRST_PRICE, _STEP = Decimal("120.00"), Decimal("37.45")  # every kind has another price, so every sum is another
_PACE_MS = 1000  # pause after each kind of goods: long enough to be seen at work, and as long as the shop allows
_BEGUN_S = 15.0  # seconds until work that was handed over is begun: the promise for a whole valuation
_LINES = "SELECT step, item_id, amount, worker FROM job_lines WHERE job_id = %s ORDER BY step, delivery"


@dataclass(frozen=True, slots=True)
class Progress:
    """How far the shop says a valuation is."""

    status: str
    worker: str
    deliveries: int
    done: int
    of: int
    total: Decimal | None

    def __str__(self) -> str:
        return f"{self.status} at {self.worker or 'nobody'}, {self.done} of {self.of} steps, total {self.total}"

    @property
    def standing(self) -> str:
        """What is wrong with work that is not finished."""
        if self.status == "QUEUED":
            return "the valuation is still QUEUED: no background worker has begun it"
        return f"the valuation is {self.status}: {self.worker} has done {self.done} of {self.of} steps"


@dataclass(frozen=True, slots=True)
class LostWorker:
    """A worker, or its working process, that was lost in the middle of a valuation."""

    what: str
    pod: Pod
    at: float  # on the suite's clock
    before: Progress


@dataclass(frozen=True, slots=True)
class Valuation:
    """A valuation that was asked for."""

    store: Store
    answer: HttpResponse
    at: float  # when it was asked for, on the suite's clock
    lost: LostWorker | None = None  # whoever was at work on it, when that was lost

    @property
    def since(self) -> float:
        """From when on its time counts: from the loss of its worker, if there was one."""
        return self.lost.at if self.lost else self.at

    @property
    def id(self) -> str:
        """The id of the work. Raises Unknown when it was not accepted."""
        if self.answer.status != 202 or not self.answer.json_field("id"):
            raise Unknown(f"no valuation was accepted: {self.answer}")
        return str(self.answer.json_field("id"))


def stock_kinds(store: Store, number: int) -> None:
    """So many kinds of rings of different prices and numbers."""
    for index in range(number):
        store.stock(f"RING{index:02}", str(_FIRST_PRICE + _STEP * index), index % 5 + 1)  # one to five of a kind


def worth(store: Store) -> Decimal:
    """What the stock has cost, from what the owner has said of each kind."""
    return sum((Decimal(piece.sent["cost_price"]) * piece.opening for piece in store.pieces), Decimal())


def ask(store: Store, pace_ms: int = 0) -> Valuation:
    """One attempt of the owner to have the stock valued."""
    at = time.monotonic()
    return Valuation(store, store.owner.value_stock(pace_ms), at)


def ask_slowly(world: World, store: Store) -> Valuation:
    """A slow valuation that a background worker is seen to work on. Raises Broken when nobody begins it."""
    valuation = ask(store, _PACE_MS)
    expect(valuation.answer, answered(202), "A valuation was not accepted")
    begun: ComplaintMatcher[Progress] = without_complaints(
        "a valuation in progress", lambda seen: [] if seen.status == "RUNNING" and seen.done else [seen.standing]
    )
    world.eventually(lambda _: progress(valuation), begun, _BEGUN_S, "A valuation was not begun")
    return valuation


def progress(valuation: Valuation) -> Progress:
    """What the shop says now. Raises Unknown when it does not answer."""
    answer = valuation.store.owner.job(valuation.id)
    if answer.status != 200:
        raise Unknown(f"the shop does not say how far a valuation is: {answer}")
    told: Mapping[str, Any] = answer.body
    total = Decimal(told["total"]) if told["total"] is not None else None
    done, of = int(told["steps_done"]), int(told["steps_total"])
    return Progress(str(told["status"]), str(told["worker"] or ""), int(told["deliveries"]), done, of, total)


def is_done(wanted: Decimal, steps: int) -> ComplaintMatcher[Progress]:
    """Matches work that is finished with the right sum over all kinds."""

    def complaints(seen: Progress) -> list[str]:
        if seen.status != "DONE":
            return [seen.standing]
        found = [] if seen.total == wanted else [f"the sum is {seen.total} instead of {wanted}"]
        return found + ([] if (seen.done, seen.of) == (steps, steps) else [f"{seen.done} of {steps} kinds are in it"])

    return without_complaints(f"a finished valuation of {steps} kinds with the sum {wanted}", complaints)


@dataclass(frozen=True, slots=True)
class ValuationLines:
    """What is stored of a valuation, beside the kinds that should be in it."""

    wanted: Mapping[str, Decimal]  # kind and its worth
    stored: Sequence[tuple[str, Decimal]]

    def __str__(self) -> str:
        return f"{len(self.stored)} lines for {len(self.wanted)} kinds"


def stored_lines(system: Shop, valuation: Valuation) -> ValuationLines:
    """The lines of a valuation as they are stored."""
    rows = system.truth.ask(_LINES, [valuation.id])
    wanted = {piece.id: Decimal(piece.sent["cost_price"]) * piece.opening for piece in valuation.store.pieces}
    return ValuationLines(wanted, [(str(row["item_id"]), Decimal(str(row["amount"]))) for row in rows])


def value_each_kind_once() -> ComplaintMatcher[ValuationLines]:
    """Matches exactly one line for each kind, each with its worth, and no other."""

    def complaints(lines: ValuationLines) -> list[str]:
        counted = Counter(item for item, _ in lines.stored)
        twice = sum(number > 1 for number in counted.values())
        found = [f"steps executed twice after redelivery: {twice} of {len(lines.wanted)}"] if twice else []
        missing = sum(item not in counted for item in lines.wanted)
        found += [f"{missing} of {len(lines.wanted)} kinds have not been valued"] if missing else []
        strange = sum(item not in lines.wanted for item in counted)
        found += [f"{strange} lines are about something else"] if strange else []
        wrong = [amount for item, amount in lines.stored if lines.wanted.get(item, amount) != amount]
        return found + ([f"{len(wrong)} kinds have a wrong worth"] if wrong else [])

    return without_complaints("exactly one line with the right worth for each kind", complaints)


def worker_named(system: Shop, seen: Progress) -> Pod:
    """The living instance that the shop names as at work. Raises Unknown when there is none of that name."""
    for pod in system.parts.ready_pods(WORKER):
        if pod.name == seen.worker:
            return pod
    raise Unknown(f'no ready background worker is called "{seen.worker}"')
