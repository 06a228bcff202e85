"""The listings service's gRPC API, called directly."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from uuid import uuid4

import grpc
import pytest
from grpc_health.v1 import health_pb2, health_pb2_grpc
from ref_testing import until
from svetu import listings_pb2 as rpc

from holdfast_examples.svetu.tests.market_customers import INVITED, ORDINARY, STAFF, token

pytest_plugins = ["holdfast_examples.svetu.tests.real_market"]
RING = {"user_id": INVITED, "title": "Ring", "price": 12.5, "currency": "RSD", "category_id": 1, "quantity": 1}


def rejection_code(market, method: str, message, headers=None) -> str:
    """Make a call that must fail, and return the name of its gRPC status code."""
    with pytest.raises(grpc.RpcError) as error:
        market.call(method, message, headers)
    return error.value.code().name


def health_status(market, name: str = "") -> str:
    """Return the status that the gRPC health check reports, such as "SERVING"."""
    with grpc.insecure_channel(market.direct) as channel:
        reply = health_pb2_grpc.HealthStub(channel).Check(health_pb2.HealthCheckRequest(service=name), timeout=5)
    return health_pb2.HealthCheckResponse.ServingStatus.Name(reply.status)


def test_every_operation_is_carried_out(market):
    auth = token(INVITED)
    created, metadata = market.call("CreateListing", rpc.CreateListingRequest(**RING, description="Gold"), auth)
    listing = created.listing
    assert (listing.title, listing.price, listing.status, listing.visibility) == ("Ring", 12.5, "active", "public")
    assert metadata["x-listing-version"] == "1"
    change = rpc.UpdateListingRequest(id=listing.id, user_id=INVITED, price=9.99)
    changed, metadata = market.call("UpdateListing", change, auth)
    assert (changed.listing.price, changed.listing.description, metadata["x-listing-version"]) == (9.99, "Gold", "2")
    read, _ = market.call("GetListing", rpc.GetListingRequest(id=listing.id))
    assert read.listing == changed.listing
    mine, _ = market.call("ListListings", rpc.ListListingsRequest(user_id=INVITED, limit=1))
    assert (list(mine.listings), mine.total >= 1) == ([read.listing], True)
    search = rpc.SearchListingsRequest(query="rin", max_price=9.99, limit=100)
    results = until(lambda: market.call("SearchListings", search)[0].listings)
    assert read.listing in results
    assert market.call("SearchListings", search)[1]["x-search-source"] == "index"
    gone = rpc.DeleteListingRequest(id=listing.id, user_id=INVITED)
    assert market.call("DeleteListing", gone, auth)[0].success
    assert rejection_code(market, "GetListing", rpc.GetListingRequest(id=listing.id)) == "NOT_FOUND"
    assert rejection_code(market, "DeleteListing", gone, auth) == "NOT_FOUND"


@pytest.mark.parametrize(
    ("method", "message", "code"),
    [
        ("GetListing", rpc.GetListingRequest(id=0), "INVALID_ARGUMENT"),
        ("GetListing", rpc.GetListingRequest(id=5), "OK"),
        ("GetListing", rpc.GetListingRequest(id=2**62), "NOT_FOUND"),
        ("CreateListing", rpc.CreateListingRequest(**RING | {"currency": "rsd"}), "INVALID_ARGUMENT"),
        ("CreateListing", rpc.CreateListingRequest(**RING | {"price": 0.001}), "INVALID_ARGUMENT"),
        ("CreateListing", rpc.CreateListingRequest(**RING | {"user_id": 0}), "INVALID_ARGUMENT"),
        ("CreateListing", rpc.CreateListingRequest(**RING | {"user_id": ORDINARY}), "PERMISSION_DENIED"),
        ("UpdateListing", rpc.UpdateListingRequest(id=5, user_id=INVITED), "INVALID_ARGUMENT"),
        ("UpdateListing", rpc.UpdateListingRequest(id=5, user_id=INVITED, title="Mine"), "PERMISSION_DENIED"),
        ("SearchListings", rpc.SearchListingsRequest(), "INVALID_ARGUMENT"),
        ("ListListings", rpc.ListListingsRequest(limit=1, status="lost"), "INVALID_ARGUMENT"),
    ],
)
def test_a_rejection_has_the_right_status_code(market, method, message, code):
    until(market.equal)
    if code == "OK":
        market.call(method, message, token(INVITED))
    else:
        assert rejection_code(market, method, message, token(INVITED)) == code


def test_writes_require_a_valid_token(market):
    assert rejection_code(market, "CreateListing", rpc.CreateListingRequest(**RING)) == "UNAUTHENTICATED"
    assert rejection_code(market, "GetListing", rpc.GetListingRequest(id=1), token(INVITED, exp=1)) == "UNAUTHENTICATED"
    for_another = rpc.CreateListingRequest(**RING | {"user_id": ORDINARY})
    assert market.call("CreateListing", for_another, token(STAFF))[0].listing.user_id == ORDINARY


def test_concurrent_calls_with_one_idempotency_key_publish_once(market):
    auth = token(INVITED) | {"x-idempotency-key": str(uuid4())}
    ring = rpc.CreateListingRequest(**RING)
    with ThreadPoolExecutor(4) as sellers:
        created = list(sellers.map(lambda _: market.call("CreateListing", ring, auth), range(4)))
    assert len({reply.listing.id for reply, _ in created}) == 1
    assert sorted("x-idempotent-replay" in metadata for _, metadata in created) == [False, True, True, True]
    other = rpc.CreateListingRequest(**RING | {"title": "Chain"})
    assert rejection_code(market, "CreateListing", other, auth) == "ALREADY_EXISTS"


def test_many_readers_each_get_what_they_asked_for(market):
    until(market.equal)
    with ThreadPoolExecutor(20) as readers:
        listing_ids = [*range(1, 41)] * 3
        results = readers.map(
            lambda listing_id: market.call("GetListing", rpc.GetListingRequest(id=listing_id))[0].listing.id,
            listing_ids,
        )
        assert list(results) == listing_ids
    assert market.listings.metric_values("listings_db_connections_open")[""] == 10


def test_the_service_is_unhealthy_while_its_database_is_down_and_then_recovers(market):
    database = market.databases["listings"]
    until(lambda: health_status(market) == health_status(market, "listings.v1.ListingsService") == "SERVING")
    database.stop()
    try:
        assert rejection_code(market, "GetListing", rpc.GetListingRequest(id=1)) == "UNAVAILABLE"
        until(lambda: health_status(market, "listings.v1.ListingsService") == "NOT_SERVING")
        assert not market.listings.ready()
        assert market.monolith.ready(), "it can fall back to its own database"
        response = market.monolith.listing(1, INVITED)
        assert (response.status_code, response.headers["x-fallback"]) == (200, "unavailable")
    finally:
        database.start()
    until(lambda: health_status(market) == "SERVING")
    until(lambda: market.monolith.listing(1, INVITED).headers["x-served-side"] == "microservice")


def test_the_index_is_cleared_when_disabled_and_rebuilt_when_enabled(market):
    documents = "SELECT count(*) AS many FROM search_documents"
    until(market.equal)
    until(lambda: not market.rows("listings", "SELECT 1 FROM indexing_queue"))
    (before,) = market.rows("listings", documents)
    market.listings.kill()  # first, or it would fill the index again as soon as it is empty
    plain = market.start("listings", LISTINGS_SEARCH_INDEX="none", RPC_PORT="0")
    until(lambda: market.rows("listings", documents)[0]["many"] == 0)
    plain.kill()
    market.listings.start()
    until(lambda: market.rows("listings", documents) == [before])
