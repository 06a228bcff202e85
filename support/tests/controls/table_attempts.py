"""Controls for requests that must be rejected. The real request code runs against a fake shop."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from holdfast.observer.clients.http import HttpResponse
from holdfast_examples.common.binding.rejections import InvalidRequests
from holdfast_examples.jewelry_shop.binding.sales.refused_sales import try_invalid_sales
from holdfast_examples.jewelry_shop.binding.sign_in.authentication import sign_in_with
from holdfast_examples.jewelry_shop.binding.store import TenantShop
from holdfast_examples.jewelry_shop.binding.tenants.attaching import add_cross_tenant_item
from holdfast_examples.jewelry_shop.binding.tenants.isolation import access_foreign_item
from holdfast_examples.jewelry_shop.binding.tenants.suspension import try_every_endpoint
from holdfast_examples.jewelry_shop.tests.test_shop_admission import SALE
from holdfast_examples.jewelry_shop.tests.test_shop_matchers import PIECE, SHOP
from support.tests.controls.control import THING, Control, fake
from support.tests.controls.table_isolation import people, store

RING: Mapping[str, Any] = {"id": "r", "sku": "RING-1", "quantity": 10}
SOLD_RING = {**RING, "quantity": 9}
OWN = fake(receipts=True, gold_price=True, export=True, drafts=True, jobs=True, stock_history=True)


class Stored:
    """A fake database with one ring. Each query returns its next state from `looks`, and the last state repeats."""

    ignored_tables = ()

    def __init__(self, looks: Sequence[Mapping[str, Any]]) -> None:
        self._looks = [*looks]

    def _next(self) -> Mapping[str, Any]:
        return self._looks.pop(0) if len(self._looks) > 1 else self._looks[0]

    def query(self, statement: str, _: Any = ()) -> list[Mapping[str, Any]]:
        """Return the table names or the ring's row, depending on the query. Other queries return no rows."""
        if "pg_class" in statement:
            return [{"name": "inventory_items"}]
        if "to_jsonb" in statement:
            return [{"name": "inventory_items", "row": json.dumps(self._next())}]
        return []

    def item(self, _: str) -> list[Mapping[str, Any]]:
        """The ring."""
        return [self._next()]


class Answering:
    """A fake HTTP session whose every method returns a response with the given status."""

    def __init__(self, status: int) -> None:
        self._status = status

    def __getattr__(self, _: str) -> Callable[..., HttpResponse]:
        return lambda *_, **__: HttpResponse("POST", "/x", self._status, '{"id": "b"}')


def shop(status: int) -> TenantShop:
    """Return a shop whose owner's requests succeed, and whose till's requests get `status`."""
    return TenantShop(SHOP, Answering(201), Answering(status), [PIECE], _category="c")  # type: ignore[arg-type]


def strange(status: int) -> TenantShop:
    """Return a shop in which every user's requests get `status`."""
    return TenantShop(SHOP, Answering(status), Answering(status), [PIECE], _category="c")  # type: ignore[arg-type]


def system(status: int, looks: Sequence[Mapping[str, Any]]) -> Any:
    """Return a fake system that responds with `status`, and whose database shows the ring's states in `looks`."""
    return fake(stored_data=Stored(looks), ingress_client=Answering(status), own=OWN, query_every_pod=lambda _: {})


Try = Callable[[int, Sequence[Mapping[str, Any]]], InvalidRequests]


def sign_in(status: int, looks: Sequence[Mapping[str, Any]]) -> InvalidRequests:
    """Somebody signs in with a wrong password."""
    return sign_in_with(system(status, looks), shop(status), "a wrong password")


def reach(status: int, looks: Sequence[Mapping[str, Any]]) -> InvalidRequests:
    """Somebody reads the ring of another shop."""
    return access_foreign_item(system(status, looks), strange(status), shop(201), "read")


def add(status: int, looks: Sequence[Mapping[str, Any]]) -> InvalidRequests:
    """Somebody adds a ring to the branch of another shop."""
    return add_cross_tenant_item(system(status, looks), strange(status), shop(201), "branch", shop(201))


def sell(status: int, looks: Sequence[Mapping[str, Any]]) -> InvalidRequests:
    """Somebody sells with a mistake."""
    return try_invalid_sales(system(status, looks), shop(status), ["no goods at all"])


def answered(attempt: Try, status: int) -> Control:
    """Return a control that passes if the request is rejected with `status`, and fails if it succeeds."""
    return Control(THING, lambda: attempt(status, [RING]), lambda: attempt(201, [RING]))


def traced(attempt: Try, *looks: Mapping[str, Any]) -> Control:
    """Return a control that fails if a rejected request changes the stored ring through the states in `looks`."""
    soon = {"refused_sales._RECEIPT_DELAY_S": 0.05}
    return Control(THING, lambda: attempt(400, [RING]), lambda: attempt(400, looks), (), soon)


def suspended(served: Callable[[str], bool]) -> Control:
    """Return a control that fails if a suspended shop can still use the paths that `served` accepts."""

    def work(by: Callable[[str], bool]) -> InvalidRequests:
        return try_every_endpoint(system(403, [RING]), store(people(by)))

    return Control(THING, lambda: work(lambda _: False), lambda: work(served))


CONTROLS: dict[str, Control] = {
    "wrong password": answered(sign_in, 401),
    "traces of a wrong password": traced(sign_in, RING, SOLD_RING),
    "ring of another shop": answered(reach, 404),
    "traces at a ring of another shop": traced(reach, RING, SOLD_RING),
    "branch of another shop": answered(add, 400),
    "traces in another shop": traced(add, RING, RING, RING, SOLD_RING),
    "sale with a mistake": answered(sell, 400),
    "traces of a sale with a mistake": traced(sell, RING, RING, SOLD_RING, RING),
    "late traces of a sale with a mistake": traced(sell, RING, RING, RING, RING, SOLD_RING),
    "sales of a suspended shop": suspended(lambda path: path == SALE.path),
    "looks of a suspended shop": suspended(lambda path: path == "/api/branches/"),
}
