"""Orders: reserving and releasing stock, and the invariants between orders and stock."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from uuid import uuid4

import pytest
from ref_testing import until

pytest_plugins = ["holdfast_examples.hello_dd.tests.real_store"]
# Unconfirmed orders that may still hold stock.
OPEN = "SELECT order_id FROM orders.orders WHERE status = 'PENDING' OR (status <> 'CONFIRMED' AND NOT compensated)"
# The reserved quantity according to the product, its stock transactions and its confirmed orders.
PIECES = """
SELECT product_id, reserved_stock,
  (SELECT coalesce(sum(CASE transaction_type WHEN 'RESERVE' THEN quantity ELSE -quantity END), 0)
   FROM inventory.stock_transactions AS one WHERE one.product_id = products.product_id) AS noted,
  (SELECT coalesce(sum(quantity), 0) FROM orders.order_items AS one JOIN orders.orders USING (order_id)
   WHERE one.product_id = products.product_id AND status = 'CONFIRMED') AS ordered
FROM inventory.products"""
# Lines of confirmed orders that are not reserved once, or that were given back.
WRONG_LINES = """
SELECT order_id, product_id FROM orders.order_items AS line JOIN orders.orders USING (order_id)
WHERE status = 'CONFIRMED' AND ARRAY['RESERVE'] <> ARRAY(
  SELECT transaction_type FROM inventory.stock_transactions AS one
  WHERE reference_id = order_id AND one.product_id = line.product_id)"""
WRONG_TOTALS = """
SELECT order_id FROM orders.orders WHERE status = 'CONFIRMED'
AND total <> (
  SELECT sum(quantity * unit_price) FROM orders.order_items AS line WHERE line.order_id = orders.order_id)"""


@pytest.fixture(autouse=True)
def _check_invariants(store):
    """After each test, wait for open orders to settle, and check that stock and orders are consistent."""
    yield
    until(lambda: not store.rows(OPEN))
    pieces = store.rows(PIECES)
    assert [row for row in pieces if not row["reserved_stock"] == row["noted"] == row["ordered"]] == []
    assert store.rows(WRONG_LINES) == []
    assert store.rows(WRONG_TOTALS) == []


def code(response) -> str:
    return response.json()["error"]["code"]


def test_an_order_is_confirmed_with_its_total_and_its_pieces_are_reserved(store):
    ring, chain = store.product(stock=5, price="12.50"), store.product(stock=5, price="0.99")
    response = store.order({ring: 2, chain: 3})
    assert response.status_code == 201, response.text
    receipt = response.json()
    assert receipt["items"] == [
        {"productId": ring, "quantity": 2, "unitPrice": "12.50", "lineTotal": "25.00"},
        {"productId": chain, "quantity": 3, "unitPrice": "0.99", "lineTotal": "2.97"},
    ]
    assert (receipt["status"], receipt["total"], receipt["currency"]) == ("CONFIRMED", "27.97", "USD")
    assert receipt["createdAt"].endswith("Z")
    assert response.headers["location"] == f"/api/v1/orders/{receipt['orderId']}"
    assert store.customer.get(response.headers["location"]).json() == receipt
    assert (store.reserved(ring), store.reserved(chain)) == (2, 3)


def test_a_shortage_says_how_many_are_left_and_changes_nothing(store):
    plenty, scarce = store.product(stock=50), store.product(stock=3)
    response = store.order({plenty: 10, scarce: 4})
    assert (response.status_code, code(response)) == (400, "insufficient_stock")
    details = response.json()["error"]["details"]
    assert {"productId": scarce, "requested": 4, "available": 3}.items() <= details.items()
    assert (store.reserved(plenty), store.reserved(scarce)) == (0, 0)
    refused = store.customer.get(f"/api/v1/orders/{details['orderId']}").json()
    assert (refused["status"], refused["failure"], refused["total"]) == (
        "REJECTED",
        {"code": "insufficient_stock"},
        None,
    )
    assert store.order({scarce: 3}).status_code == 201, "the last pieces can be had"


def test_the_last_pieces_are_sold_once(store):
    ring = store.product(stock=2)
    with ThreadPoolExecutor(6) as customers:
        responses = list(customers.map(lambda _: store.order({ring: 1}), range(6)))
    assert sorted(response.status_code for response in responses) == [201] * 2 + [400] * 4
    assert {code(response) for response in responses if response.status_code == 400} == {"insufficient_stock"}


def test_a_failed_order_releases_its_stock_before_responding(store):
    ring, chain = store.product(stock=5), store.product(stock=5)
    store.pricing_line.to_cut = 2
    response = store.order({ring: 1, chain: 1})
    assert (response.status_code, code(response)) == (502, "pricing_error")
    assert response.json()["error"]["details"]["orderStatus"] == "FAILED"
    assert (store.reserved(ring), store.reserved(chain)) == (0, 0)


def test_the_worker_releases_stock_that_the_gateway_could_not(store):
    ring = store.product(stock=5)
    with store.programs["inventory"].frozen():
        response = store.order({ring: 1})
        assert (response.status_code, code(response)) == (504, "inventory_timeout")
    # The reservation may have arrived by now, long after it was given up.
    until(lambda: not store.rows(OPEN))
    assert store.reserved(ring) == 0
    until(lambda: store.programs["worker"].events("order_recovered"))  # which it logs after its commit


def test_an_order_whose_gateway_has_crashed_is_ended_by_the_worker(store):
    ring, gateway = store.product(stock=5), store.programs["gateway"]
    with ThreadPoolExecutor(1) as customers, store.programs["pricing"].frozen():
        order = customers.submit(store.order, {ring: 2})
        until(lambda: store.reserved(ring) == 2)
        gateway.kill()
        assert order.exception() is not None
    gateway.start()
    until(lambda: store.reserved(ring) == 0)
    (left,) = store.rows(
        "SELECT status, failure_code FROM orders.orders JOIN orders.order_items USING (order_id) WHERE product_id = %s",
        ring,
    )
    assert left == {"status": "FAILED", "failure_code": "abandoned"}


def test_an_order_that_is_sent_twice_is_carried_out_once(store):
    ring, key = store.product(stock=9), str(uuid4())
    with ThreadPoolExecutor(2) as customers:
        responses = list(customers.map(lambda _: store.order({ring: 2}, key), range(2)))
    responses.append(store.order({ring: 2}, key))
    assert [response.status_code for response in responses] == [201] * 3
    assert len({response.text for response in responses}) == 1
    assert sorted("idempotency-replayed" in response.headers for response in responses) == [False, True, True]
    assert store.reserved(ring) == 2
    other = store.order({ring: 3}, key)
    assert (other.status_code, code(other)) == (409, "idempotency_conflict")


def test_the_key_of_a_refused_order_may_be_used_again(store):
    ring, key = store.product(stock=1), str(uuid4())
    assert store.order({ring: 2}, key).status_code == 400
    assert store.order({ring: 1}, key).status_code == 201


def test_a_reservation_whose_response_was_lost_is_made_once(store):
    ring = store.product(stock=5)
    store.inventory_line.to_lose = 1
    assert store.order({ring: 2}).status_code == 201
    assert store.reserved(ring) == 2


GOOD = {"items": [{"productId": "acc-1", "quantity": 1}], "customerId": "c-1"}


def _items(**changes):
    return GOOD | {"items": [GOOD["items"][0] | changes]}


@pytest.mark.parametrize(
    ("order", "field"),
    [
        (GOOD | {"items": []}, "items"),
        ({"items": GOOD["items"]}, "customerId"),
        (GOOD | {"customerId": ""}, "customerId"),
        (GOOD | {"customerId": "a\x00b"}, "customerId"),
        (_items(quantity=0), "items.0.quantity"),
        (_items(quantity=-1), "items.0.quantity"),
        (_items(quantity=100_001), "items.0.quantity"),
        (_items(quantity="2"), "items.0.quantity"),
        (_items(quantity=True), "items.0.quantity"),
        (_items(quantity=1.5), "items.0.quantity"),
        (_items(productId="a b"), "items.0.productId"),
        (GOOD | {"items": GOOD["items"] * 2}, "items"),
        ([], "body"),
        (None, "body"),
    ],
)
def test_an_invalid_field_is_named_and_nothing_is_stored(store, order, field):
    before = store.rows("SELECT count(*) FROM orders.orders")
    response = store.customer.post("/api/v1/orders", json=order)
    assert (response.status_code, code(response)) == (422, "invalid_request")
    assert [problem["field"] for problem in response.json()["error"]["details"]["fields"]] == [field]
    assert store.rows("SELECT count(*) FROM orders.orders") == before


def test_malformed_json_is_rejected(store):
    response = store.customer.post("/api/v1/orders", content=b"{")
    assert response.json()["error"]["details"]["fields"][0]["field"] == "body"


def test_an_order_for_an_unknown_product_is_refused(store):
    response = store.order({"unknown": 1})
    assert (response.status_code, code(response)) == (400, "unknown_product")
    assert response.json()["error"]["details"]["productId"] == "unknown"


def test_a_key_that_could_forge_a_log_line_is_refused(store):
    response = store.order({"123": 1}, key="a b")
    assert response.json()["error"]["details"]["fields"][0]["field"] == "Idempotency-Key"


@pytest.mark.parametrize("order_id", ["ORD-1", "%00", "a%20b"])
def test_an_unknown_order_is_not_found(store, order_id):
    response = store.customer.get(f"/api/v1/orders/{order_id}")
    assert (response.status_code, code(response)) == (404, "order_not_found")


def test_no_log_has_a_customer_or_a_password(store):
    ring, key = store.product(stock=1), f"key-{uuid4()}"
    receipt = store.customer.post(
        "/api/v1/orders",
        json={"items": [{"productId": ring, "quantity": 1}], "customerId": "marked-customer"},
        headers={"Idempotency-Key": key, "X-Correlation-Id": f"trail-{ring}"},
    )
    assert receipt.status_code == 201
    logs = {name: program.log() for name, program in store.programs.items()}
    assert [name for name, log in logs.items() if f"trail-{ring}" in log] == ["gateway", "inventory", "pricing"]
    for secret in ("marked-customer", key, "orders-word", "inventory-word", "pricing-word", "staff-only"):
        assert not any(secret in log for log in logs.values()), secret
