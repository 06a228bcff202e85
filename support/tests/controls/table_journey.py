"""Controls of opening a shop, of its people, goods and sales, and of customers at its entrance."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from holdfast.checks.web.request_logs import CustomerRequests
from holdfast.observer.clients.http import HttpResponse
from holdfast.scenario.inspections.comparison import Comparison
from holdfast_examples.common.binding.sales import RemainingStock
from holdfast_examples.jewelry_shop.binding.sales.concurrent_sales import ConcurrentTillSales
from holdfast_examples.jewelry_shop.binding.sales.goods import ItemSearchResult
from holdfast_examples.jewelry_shop.binding.sales.opening import ShopCreation
from holdfast_examples.jewelry_shop.binding.sales.selling import FirstSaleResult
from holdfast_examples.jewelry_shop.tests.test_shop_matchers import CASES, FEW, OK, PIECE, SOLD, SOLD_TOO, STORE
from holdfast_examples.jewelry_shop.tests.test_shop_sums import PRICED, ROW
from support.tests.checks.test_views import POD
from support.tests.controls.control import Control, case, fake, thing
from support.tests.controls.table_refusals import OPENING, SALE, SIGN_IN, same

NOT_FOUND = replace(OK, status=404)
ASKED = CustomerRequests([OK])
TAUGHT = ShopCreation(replace(SOLD, seconds=0.1), STORE.shop)
SEARCH = ItemSearchResult(Comparison("x", []), 0.1)
DAY = FirstSaleResult(SALE, RemainingStock(10, 9, 9), 3.0)
RUSH = ConcurrentTillSales(STORE, PIECE, [SOLD, SOLD_TOO, FEW])
ONE_READY: dict[str, Any] = {
    "installation.parts.ready_pods": [POD],
    "installation.pod_client": fake(send=lambda *_: HttpResponse("GET", "/health/ready/", 200, '{"status": "ready"}')),
}


def sold(total: str) -> Any:
    """A confirmed sale with these sums."""
    text = f'{{"status": "COMPLETED", "subtotal": "750.00", "tax": "75.00", "total": "{total}"}}'
    return replace(SALE, response=HttpResponse("POST", "/api/sales/", 201, text, {}, 0.1))


CONTROLS: dict[str, Control] = {
    "readiness of the shop": same("opening.check_readiness"),
    "layout of the database": Control(
        "opening.check_migrations", list, lambda: ["1 unapplied migration: sales.0003"], (), ONE_READY
    ),
    "opening": thing(TAUGHT, replace(TAUGHT, response=replace(SOLD, seconds=31.0))),
    "sight of the owner": same("opening.compare_owner_lists", OPENING),
    "recognised person": same("people.compare_reported_user", SIGN_IN, STORE),
    "search of a colleague": Control(
        "goods.search_as_salesperson", lambda: SEARCH, lambda: replace(SEARCH, seconds=2.5)
    ),
    "sums of a sale": thing(sold("825.00"), sold("824.99")),
    "number of a sale": same("selling.check_sale_number"),
    "rings left": case("stock left", "selling.read_remaining_stock"),
    "rings that are back": case("stock left", "selling.read_remaining_stock"),
    "working day": thing(DAY, replace(DAY, seconds=31.0)),
    "answers to customers": thing(ASKED, CustomerRequests([OK, replace(OK, status=302)])),
    "late answers to customers": thing(ASKED, CustomerRequests([OK, replace(OK, seconds=3)])),
    "customers who reach the shop": case("known", "request_logs.read_request_logs", ASKED),
    "spread of customers": case("spread", "request_logs.read_request_logs", ASKED),
    "unknown name": thing(CustomerRequests([NOT_FOUND]), CustomerRequests([NOT_FOUND, OK])),
    "customers who are nowhere": Control(
        "request_logs.read_request_logs",
        lambda: CASES["unknown"]().good,
        lambda: CASES["unknown"]().bad[0][0],
        (ASKED,),
        {"request_logs._QUIET_PERIOD_S": 0.05},
    ),
    "rush": thing(
        RUSH, ConcurrentTillSales(STORE, PIECE, [SOLD, SOLD_TOO, replace(SOLD, text=SOLD.text.replace("000001", "3"))])
    ),
    "refusals of a rush": Control("installation.stored_data.count_since_item", lambda: 2, lambda: 3, (RUSH,)),
    "sums in three places": thing(PRICED, replace(PRICED, stored=[{**ROW, "total": "10.99"}])),
    "books": case("all books", "concurrent_sales.read_all_books", index=1),
}
