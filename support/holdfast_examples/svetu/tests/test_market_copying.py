"""The copier keeps the listings of the monolith and the listings service in sync."""

from __future__ import annotations

import pytest
from ref_testing import until

from holdfast_examples.svetu.tests.market_customers import INVITED, ORDINARY

pytest_plugins = ["holdfast_examples.svetu.tests.real_market"]
ORPHANS = """
SELECT id FROM listing_images WHERE listing_id NOT IN (SELECT id FROM {0}) UNION ALL
SELECT id FROM listing_attributes WHERE listing_id NOT IN (SELECT id FROM {0})"""
WRONG_DOCUMENTS = """
SELECT id FROM (SELECT id FROM listings WHERE status = 'active' AND NOT is_deleted) AS sold
FULL JOIN search_documents ON listing_id = id WHERE listing_id IS NULL OR id IS NULL"""


@pytest.fixture(autouse=True)
def _check_invariants(market):
    """After every test, check that the databases converge, with no orphaned rows and a correct search index."""
    yield
    until(market.equal)
    assert market.rows("monolith", ORPHANS.format("marketplace_listings")) == []
    assert market.rows("listings", ORPHANS.format("listings")) == []
    until(lambda: not market.rows("listings", WRONG_DOCUMENTS))


def change(market, listing_id: int, customer: int, **changes) -> None:
    """Change a listing in the backend that serves this customer."""
    response = market.monolith.ask("PUT", f"/listings/{listing_id}", customer, json={"source_type": "c2c"} | changes)
    assert response.status_code == 200, response.text


def test_seeded_listings_are_copied_except_those_of_shops(market):
    until(market.equal)
    seeded = market.rows("listings", "SELECT id FROM listings WHERE id <= 42")
    assert len(seeded) == 40
    assert not market.rows("listings", "SELECT id FROM listings WHERE source_type = 'b2c'")


def test_changes_made_while_the_copier_is_down_are_copied_afterwards(market):
    """If both backends have changed the same listing, the latest change wins, and a deletion is final."""
    twice, gone = (market.monolith.publish(INVITED).json()["id"] for _ in range(2))
    until(market.equal)
    market.copier.kill()
    alone = market.start("monolith", USE_MARKETPLACE_MICROSERVICE="false")
    change(market, twice, INVITED, title="By the service")
    new = [market.monolith.publish(customer).json()["id"] for customer in (INVITED, ORDINARY)]
    response = alone.ask("PUT", f"/listings/{twice}", INVITED, json={"title": "Later, by the monolith"})
    assert response.status_code == 200
    assert alone.ask("DELETE", f"/listings/{gone}", INVITED).status_code == 200
    for title in ("Still", "There"):
        change(market, gone, INVITED, title=title)
    assert not market.equal()
    market.copier.start()
    until(market.equal)
    (row,) = market.rows("listings", "SELECT title, version FROM listings WHERE id = %s", twice)
    assert row == {"title": "Later, by the monolith", "version": 2}
    assert market.rows("listings", "SELECT is_deleted FROM listings WHERE id = %s", gone) == [{"is_deleted": True}]
    assert len(market.rows("listings", "SELECT id FROM listings WHERE id = ANY(%s)", new)) == 2


def test_changes_made_while_the_other_database_is_down_are_copied_afterwards(market):
    market.databases["listings"].stop()
    try:
        listing_id = market.monolith.publish(ORDINARY).json()["id"]
        until(lambda: market.copier.metric_values("listings_sync_pending")['{direction="to-listings"}'] >= 1)
        until(lambda: not market.copier.ready())
    finally:
        market.databases["listings"].start()
    until(lambda: market.rows("listings", "SELECT id FROM listings WHERE id = %s", listing_id))


def test_while_the_rollout_is_off_nothing_is_copied(market):
    market.copier.kill()
    dormant = market.start("sync", USE_MARKETPLACE_MICROSERVICE="false")
    market.monolith.publish(ORDINARY)
    pending = "SELECT seq FROM sync_outbox"
    written = market.rows("monolith", pending)
    # This copier gets time to copy the listing, and must not. The regular one copies it afterwards.
    until(lambda: dormant.ready())
    dormant.kill()
    assert market.rows("monolith", pending) == written != []
    market.copier.start()
