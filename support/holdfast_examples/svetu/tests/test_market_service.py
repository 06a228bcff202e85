"""The listings service itself, asked over gRPC."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from uuid import uuid4

import grpc
import pytest
from grpc_health.v1 import health_pb2, health_pb2_grpc
from market_customers import INVITED, ORDINARY, STAFF, token
from ref_testing import until
from svetu import listings_pb2 as rpc

pytest_plugins = ["real_market"]
RING = {"user_id": INVITED, "title": "Ring", "price": 12.5, "currency": "RSD", "category_id": 1, "quantity": 1}


def refused(market, method: str, message, headers=None) -> str:
    """The code of a refusal."""
    with pytest.raises(grpc.RpcError) as error:
        market.call(method, message, headers)
    return error.value.code().name


def healthy(market, name: str = "") -> str:
    """What the service says of itself."""
    with grpc.insecure_channel(market.direct) as channel:
        told = health_pb2_grpc.HealthStub(channel).Check(health_pb2.HealthCheckRequest(service=name), timeout=5)
    return health_pb2.HealthCheckResponse.ServingStatus.Name(told.status)


def test_every_operation_is_carried_out(market):
    signed = token(INVITED)
    made, beside = market.call("CreateListing", rpc.CreateListingRequest(**RING, description="Gold"), signed)
    listing = made.listing
    assert (listing.title, listing.price, listing.status, listing.visibility) == ("Ring", 12.5, "active", "public")
    assert beside["x-listing-version"] == "1"
    change = rpc.UpdateListingRequest(id=listing.id, user_id=INVITED, price=9.99)
    changed, beside = market.call("UpdateListing", change, signed)
    assert (changed.listing.price, changed.listing.description, beside["x-listing-version"]) == (9.99, "Gold", "2")
    read, _ = market.call("GetListing", rpc.GetListingRequest(id=listing.id))
    assert read.listing == changed.listing
    mine, _ = market.call("ListListings", rpc.ListListingsRequest(user_id=INVITED, limit=1))
    assert (list(mine.listings), mine.total >= 1) == ([read.listing], True)
    search = rpc.SearchListingsRequest(query="rin", max_price=9.99, limit=100)
    found = until(lambda: market.call("SearchListings", search)[0].listings)
    assert read.listing in found
    assert market.call("SearchListings", search)[1]["x-search-source"] == "index"
    gone = rpc.DeleteListingRequest(id=listing.id, user_id=INVITED)
    assert market.call("DeleteListing", gone, signed)[0].success
    assert refused(market, "GetListing", rpc.GetListingRequest(id=listing.id)) == "NOT_FOUND"
    assert refused(market, "DeleteListing", gone, signed) == "NOT_FOUND"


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
def test_a_refusal_has_the_code_that_fits(market, method, message, code):
    until(market.equal)
    if code == "OK":
        market.call(method, message, token(INVITED))
    else:
        assert refused(market, method, message, token(INVITED)) == code


def test_whoever_changes_something_must_be_signed_in(market):
    assert refused(market, "CreateListing", rpc.CreateListingRequest(**RING)) == "UNAUTHENTICATED"
    assert refused(market, "GetListing", rpc.GetListingRequest(id=1), token(INVITED, exp=1)) == "UNAUTHENTICATED"
    for_another = rpc.CreateListingRequest(**RING | {"user_id": ORDINARY})
    assert market.call("CreateListing", for_another, token(STAFF))[0].listing.user_id == ORDINARY


def test_a_key_publishes_once_also_when_it_comes_twice_at_once(market):
    signed = token(INVITED) | {"x-idempotency-key": str(uuid4())}
    ring = rpc.CreateListingRequest(**RING)
    with ThreadPoolExecutor(4) as sellers:
        made = list(sellers.map(lambda _: market.call("CreateListing", ring, signed), range(4)))
    assert len({reply.listing.id for reply, _ in made}) == 1
    assert sorted("x-idempotent-replay" in beside for _, beside in made) == [False, True, True, True]
    other = rpc.CreateListingRequest(**RING | {"title": "Chain"})
    assert refused(market, "CreateListing", other, signed) == "ALREADY_EXISTS"


def test_many_readers_each_get_what_they_asked_for(market):
    until(market.equal)
    with ThreadPoolExecutor(20) as readers:
        wanted = [*range(1, 41)] * 3
        found = readers.map(lambda one: market.call("GetListing", rpc.GetListingRequest(id=one))[0].listing.id, wanted)
        assert list(found) == wanted
    assert market.listings.figures("listings_db_connections_open")[""] == 10


def test_without_its_database_the_service_says_so_and_works_again_afterwards(market):
    database = market.databases["listings"]
    until(lambda: healthy(market) == healthy(market, "listings.v1.ListingsService") == "SERVING")
    database.stop()
    try:
        assert refused(market, "GetListing", rpc.GetListingRequest(id=1)) == "UNAVAILABLE"
        until(lambda: healthy(market, "listings.v1.ListingsService") == "NOT_SERVING")
        assert not market.listings.ready()
        assert market.monolith.ready(), "it answers by itself"
        answer = market.monolith.listing(1, INVITED)
        assert (answer.status_code, answer.headers["x-fallback"]) == (200, "unavailable")
    finally:
        database.start()
    until(lambda: healthy(market) == "SERVING")
    until(lambda: market.monolith.listing(1, INVITED).headers["x-served-side"] == "microservice")


def test_without_an_index_the_table_is_searched(market):
    """And an index that was left out for a while is complete again."""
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
