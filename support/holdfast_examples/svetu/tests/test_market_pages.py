"""The marketplace's HTTP API behaves the same whichever backend serves it."""

from __future__ import annotations

from pathlib import Path
from uuid import uuid4

import pytest
from ref_testing import until
from svetu import listings_pb2 as rpc

from holdfast_examples.svetu.tests.market_customers import INVITED, ORDINARY, STAFF, token

pytest_plugins = ["holdfast_examples.svetu.tests.real_market"]
BOTH = pytest.mark.parametrize(
    ("customer", "side"), [(INVITED, "microservice"), (ORDINARY, "monolith")], ids=["moved", "ordinary"]
)
EACH = pytest.mark.parametrize("customer", [INVITED, ORDINARY], ids=["moved", "ordinary"])


def code(response) -> str:
    return response.json()["error"]["code"]


def wait_for_listing(market, listing_id: int, customer: int) -> dict:
    """Return the listing as soon as the backend that serves this customer has it."""
    return until(lambda: market.monolith.listing(listing_id, customer).json().get("data"))


@BOTH
def test_a_listing_looks_the_same_on_both_sides(market, customer, side):
    until(market.equal)
    response = market.monolith.listing(2, customer)
    assert (response.status_code, response.headers["x-served-side"]) == (200, side)
    assert '"price":300.15,' in response.text
    (row,) = market.rows("monolith", "SELECT * FROM marketplace_listings WHERE id = 2")
    assert response.json() == {
        "success": True,
        "data": {
            "id": 2,
            "source_type": "c2c",
            "user_id": 103,
            "category_id": 3,
            "title": "Old atlas no. 2",
            "description": "To be collected in Novi Sad.",
            "price": 300.15,
            "status": "active",
            "storefront_id": None,
            "images": [
                {
                    "url": f"/pictures/2-{place}.jpg",
                    "thumbnail_url": f"/pictures/2-{place}-small.jpg",
                    "is_main": place == 2,
                    "display_order": place,
                }
                for place in range(3)
            ],
            "version": 1,
            "created_at": row["created_at"].isoformat(),
            "updated_at": row["updated_at"].isoformat(),
        },
    }


@BOTH
def test_a_listing_is_published_changed_and_removed(market, customer, side):
    word = f"w{uuid4().hex}"
    published = market.monolith.publish(customer, title=f"Ring {word}", price=12.5, description="Gold")
    assert (published.status_code, published.headers["x-served-side"]) == (201, side), published.text
    listing_id = published.json()["id"]
    assert (listing_id >= 1_000_000_000) == (side == "microservice"), "the id shows which backend created it"
    assert market.monolith.listing(listing_id, customer).json()["data"]["price"] == 12.5
    change = {"source_type": "c2c", "price": 99.9, "title": f"Chain {word}"}
    assert market.monolith.ask("PUT", f"/listings/{listing_id}", customer, json=change).json() == {"success": True}
    for reader in (INVITED, ORDINARY):
        until(lambda reader=reader: wait_for_listing(market, listing_id, reader)["title"] == f"Chain {word}")
        address = f"/search?source_type=c2c&query={word[:9]}%20chain"
        results = until(
            lambda address=address, reader=reader: market.monolith.ask("GET", address, reader).json()["data"]
        )
        assert [(listing["id"], listing["price"], listing["version"]) for listing in results] == [(listing_id, 99.9, 2)]
    removed = market.monolith.ask("DELETE", f"/listings/{listing_id}?source_type=c2c", customer)
    assert removed.json() == {"success": True}
    for reader in (INVITED, ORDINARY):
        until(lambda reader=reader: market.monolith.listing(listing_id, reader).status_code == 404)
        until(lambda address=address, reader=reader: not market.monolith.ask("GET", address, reader).json()["data"])


def test_a_search_is_filtered_and_paginated_and_reports_the_total(market):
    until(market.equal)
    for customer in (INVITED, ORDINARY):
        address = "/search?source_type=c2c&min_price=300&max_price=1500&category_id=3"
        unpaged = market.monolith.ask("GET", address, customer).json()
        assert [listing["id"] for listing in unpaged["data"]] == [2, 6], "newest first"
        page = market.monolith.ask("GET", f"{address}&limit=1&offset=1", customer).json()
        assert page == unpaged | {"data": unpaged["data"][1:], "limit": 1, "offset": 1}
        beyond = market.monolith.ask("GET", f"{address}&offset=5", customer).json()
        assert (beyond["data"], beyond["total"]) == ([], 2)


def test_listings_of_shops_stay_with_the_monolith(market):
    response = market.monolith.listing(41, INVITED, params={"source_type": "b2c"})
    assert (response.headers["x-served-side"], response.json()["data"]["storefront_id"]) == ("monolith", 1)
    assert market.monolith.listing(41, INVITED).status_code == 404, "it is not a private listing"
    assert market.monolith.ask("GET", "/search", INVITED).headers["x-served-side"] == "monolith"
    sold = market.monolith.publish(INVITED, source_type="b2c", storefront_id=7)
    assert (sold.headers["x-served-side"], sold.json()["source_type"]) == ("monolith", "b2c")
    assert code(market.monolith.publish(INVITED, source_type="b2c")) == "invalid_request"


@EACH
@pytest.mark.parametrize(
    ("change", "field"),
    [
        ({"title": "ab"}, "title"),
        ({"title": "x" * 201}, "title"),
        ({"title": "a\x00bc"}, "title"),
        ({"price": 0}, "price"),
        ({"price": -1}, "price"),
        ({"price": 1e300}, "price"),
        ({"price": "much"}, "price"),
        ({"category_id": 5}, "category_id"),
        ({"category_id": 99}, "category_id"),
        ({"source_type": "x"}, "source_type"),
    ],
)
def test_both_backends_name_the_invalid_field_and_store_nothing(market, customer, change, field):
    name = f"none-{uuid4()}"
    response = market.monolith.publish(customer, **({"title": name} | change), description=name)
    assert (response.status_code, code(response)) == (400, "invalid_request")
    assert [error["field"] for error in response.json()["error"]["details"]["fields"]] == [field]
    assert not market.rows("monolith", "SELECT id FROM marketplace_listings WHERE description = %s", name)
    assert not market.rows("listings", "SELECT id FROM listings WHERE description = %s", name)


@EACH
@pytest.mark.parametrize(
    "query", ["query=a", "limit=0", "limit=101", "limit=x", "offset=-1", "min_price=9&max_price=1"]
)
def test_an_invalid_search_is_rejected(market, customer, query):
    response = market.monolith.ask("GET", f"/search?source_type=c2c&{query}", customer)
    assert (response.status_code, code(response)) == (400, "invalid_request")


@BOTH
def test_only_the_seller_and_staff_change_a_listing(market, customer, side):
    listing_id = market.monolith.publish(customer).json()["id"]
    address, change = f"/listings/{listing_id}", {"source_type": "c2c", "title": "Mine now"}
    response = market.monolith.ask("PUT", address, customer + 1, json=change)
    assert (response.status_code, code(response), response.headers["x-served-side"]) == (403, "permission_denied", side)
    visitor = market.monolith.ask("PUT", address, json=change)
    assert (visitor.status_code, code(visitor)) == (401, "unauthorized")
    until(lambda: wait_for_listing(market, listing_id, STAFF))
    assert market.monolith.ask("PUT", address, STAFF, json=change).status_code == 200


@EACH
@pytest.mark.parametrize(
    "claims", [{"exp": 1}, {"iss": "other"}, {"exp": None}, {"key": "word" * 8, "algorithm": "HS256"}, {"user_id": "x"}]
)
def test_an_invalid_token_is_rejected_even_for_reads(market, customer, claims):
    response = market.monolith.listing(1, headers=token(customer, **claims))
    assert (response.status_code, code(response)) == (401, "unauthorized")


def test_an_idempotency_key_publishes_once_in_both_backends(market):
    for customer in (INVITED, ORDINARY):
        key = str(uuid4())
        first, again = (market.monolith.publish(customer, key) for _ in range(2))
        assert (first.json()["id"], "idempotent-replay" in first.headers) == (again.json()["id"], False)
        assert again.headers["idempotent-replay"] == "true"
        other = market.monolith.publish(customer, key, title="Another ring")
        assert (other.status_code, code(other)) == (409, "key_conflict")
    assert code(market.monolith.publish(ORDINARY, "no-uuid")) == "invalid_request"


def test_logs_and_metrics_show_which_backend_responded_and_why(market):
    routes, before = "marketplace_route_total", market.monolith.metric_values("marketplace_route_total")
    for customer in (INVITED, INVITED, STAFF, ORDINARY):
        market.monolith.listing(1, customer, headers={"x-correlation-id": f"told-{customer}"})
    risen = {labels: value - before.get(labels, 0) for labels, value in market.monolith.metric_values(routes).items()}
    assert {labels: value for labels, value in risen.items() if value} == {
        '{destination="microservice",user_type="canary"}': 2,
        '{destination="microservice",user_type="admin"}': 1,
        '{destination="monolith",user_type="regular"}': 1,
    }
    line = until(lambda: market.monolith.events("request", correlation_id=f"told-{STAFF}"))[0]
    assert (line["user_id"], line["side"], line["served_side"]) == (STAFF, "microservice", "microservice")
    assert (line["reason"], line["fallback"]) == ("admin_override", "")
    (call,) = until(lambda: market.listings.events("call", correlation_id=f"told-{STAFF}"))
    assert (call["method"], call["user_id"]) == ("GetListing", STAFF)


def test_the_settings_alone_select_the_rollout_stage(market):
    """At 100 % even visitors use the service. With the feature flag off, not even invited customers and staff do."""
    full = market.start("monolith", MARKETPLACE_ROLLOUT_PERCENT="100")
    assert full.listing(1).headers["x-served-side"] == "microservice"
    dormant = market.start("monolith", USE_MARKETPLACE_MICROSERVICE="yes", MARKETPLACE_ROLLOUT_PERCENT="100")
    assert {dormant.listing(1, user_id).headers["x-served-side"] for user_id in (0, INVITED, STAFF)} == {"monolith"}
    metrics = {name: dormant.metric_values(f"marketplace_{name}")[""] for name in ("rollout_percent", "canary_users")}
    assert (metrics, dormant.metric_values("marketplace_feature_flag_enabled")[""]) == (
        {"rollout_percent": 100, "canary_users": 3},
        0,
    )


def test_logs_contain_no_passwords_tokens_or_customer_text(market):
    signed = token(INVITED)["authorization"]
    market.monolith.publish(INVITED, title="Secret heirloom")
    assert market.monolith.ask("GET", "/search?query=heirloom", headers={"authorization": signed}).status_code == 200
    logs = "".join(program.log() for program in (market.monolith, market.listings, market.copier))
    for secret in ("app-word", "sync-word", signed[-40:], "heirloom", "BEGIN PUBLIC"):
        assert secret not in logs, secret


def test_the_generated_code_has_as_many_fields_as_the_proto_file():
    """The generated code is up to date."""
    text = Path(rpc.__file__).with_name("listings.proto").read_text()
    fields = [field.name for message in rpc.DESCRIPTOR.message_types_by_name.values() for field in message.fields]
    assert len(fields) == text.count(" = ") - 1  # the `syntax = ` line is not a field
