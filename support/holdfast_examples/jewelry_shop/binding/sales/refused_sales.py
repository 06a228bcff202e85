"""Sales that cannot be completed: each is one mistake away from a good one, and must leave no trace."""

from __future__ import annotations

import uuid
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from holdfast import World
from holdfast_examples.common.binding.former_cells import mistakes_of
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests
from holdfast_examples.jewelry_shop.binding.api import Body, order
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of
from holdfast_examples.jewelry_shop.binding.store import Piece, Store
from holdfast_examples.jewelry_shop.binding.tenants.row_snapshot import watch

_FEW = 2  # pieces of the second kind: a line of three cannot be served
_CULPRIT = "a refused sale"
_SWEPT_S = 5.0  # seconds in which the background would have made a receipt for a sale that should not be there


def _line(piece: Piece, quantity: int = 1) -> Body:
    return {"inventory_item_id": piece.id, "quantity": quantity}


@dataclass(frozen=True, slots=True)
class _Counter:
    """What lies on the counter: plenty of one ring at 750.00, and few bands."""

    till: str
    ring: Piece
    band: Piece

    def split(self, paid: str) -> Body:
        """A sale of one ring, 825.00 with tax, paid in two parts."""
        parts = [{"method": "CASH", "amount": "400.00"}, {"method": "CARD", "amount": paid}]
        return order(self.till, [_line(self.ring)], payment_method="SPLIT", split_payments=parts)


def _unknown() -> str:
    return str(uuid.uuid4())


# The mistakes by the words of the feature.
_MISTAKES: Mapping[str, Callable[[_Counter], Body]] = {
    "more rings than are in stock": lambda at: order(at.till, [_line(at.ring), _line(at.band, _FEW + 1)]),
    "an unknown till": lambda at: order(_unknown(), [_line(at.ring), _line(at.band)]),
    "a quantity of zero": lambda at: order(at.till, [_line(at.band), _line(at.ring, 0)]),
    "a quantity below zero": lambda at: order(at.till, [_line(at.band), _line(at.ring, -1)]),
    "no goods at all": lambda at: order(at.till, []),
    "payments below the total": lambda at: at.split("424.99"),
    "payments above the total": lambda at: at.split("425.01"),
    "the same goods on two lines": lambda at: order(at.till, [_line(at.ring), _line(at.ring)]),
    "unknown goods": lambda at: order(at.till, [_line(at.ring), {"inventory_item_id": _unknown(), "quantity": 1}]),
    "a discount higher than the price": lambda at: order(
        at.till, [_line(at.ring)], discount_type="FIXED", discount_value="750.01"
    ),
}


def enter_mistakes(world: World, table: Any) -> InvalidRequests:
    """The mistakes of the table, in the scenario's shop."""
    return try_impossible_sales(shop_of(world), world.things.get(Store), mistakes_of(table, _MISTAKES))


def try_impossible_sales(system: Shop, store: Store, names: Sequence[str]) -> InvalidRequests:
    """Tries each sale once, through the public entrance, in a shop with two kinds of goods.

    What is stored is looked at after each of them, so that a trace is known by its mistake, and once more later.
    """
    counter = _Counter(store.shop.terminal_id, store.pieces[0], store.stock("BAND", "19.99", _FEW))
    since_all, traces = watch(system.truth, store.shop.tenant_id, _CULPRIT), []
    tried = []
    for name in names:
        since = watch(system.truth, store.shop.tenant_id, _CULPRIT)
        tried.append(InvalidRequest(f"a sale with {name}", store.till.place(_MISTAKES[name](counter))))
        traces += [f"{name}: {text}" for text in since()]
    return InvalidRequests("A sale with a mistake", tried, lambda: [*traces, *since_all()], _SWEPT_S)
