"""The lookups that the gateway's customers share during a rush."""

import asyncio

import pytest
from hello_dd.gateway import shared_lookups
from hello_dd.gateway.shared_lookups import RUSH_PAGES, SharedLookups

from support.tests.fakes import idle_clock


class Stock:
    """A service that counts its calls. Each reads the stock at once, and responds a moment later."""

    def __init__(self):
        self.calls, self.pieces = [], 10
        self.lookups = SharedLookups(self._look_up)

    async def _look_up(self, product_id):
        self.calls.append(product_id)
        pieces = self.pieces
        await asyncio.sleep(0.01)
        return product_id, pieces

    async def open_pages(self, product_ids):
        return await asyncio.gather(*map(self.lookups.find, product_ids))


@pytest.fixture
def stock():
    return Stock()


def test_every_page_of_a_burst_has_its_own_lookup(stock):
    idle_clock.run(stock.open_pages(["ring"] * 60))
    assert len(stock.calls) == 60


def test_in_a_rush_the_customers_of_each_product_share_a_lookup(stock):
    async def rush():
        await stock.open_pages(["ring"] * RUSH_PAGES)
        stock.calls.clear()
        return await stock.open_pages(["ring", "lamp"] * 20)

    assert idle_clock.run(rush()) == [("ring", 10), ("lamp", 10)] * 20
    assert stock.calls == ["ring", "lamp"]


def test_a_customer_never_gets_a_lookup_that_began_earlier(stock):
    async def rush():
        await stock.open_pages(["ring"] * RUSH_PAGES)
        stock.calls.clear()
        earlier = asyncio.create_task(stock.lookups.find("ring"))
        while not stock.calls:
            await asyncio.sleep(0.001)
        stock.pieces = 9
        return await stock.lookups.find("ring"), await earlier

    assert idle_clock.run(rush()) == (("ring", 9), ("ring", 10))


def test_the_sharing_ends_with_the_rush(stock, monkeypatch):
    monkeypatch.setattr(shared_lookups, "RUSH_S", 0.1)

    async def after_the_rush():
        await stock.open_pages(["ring"] * RUSH_PAGES)
        await asyncio.sleep(0.2)
        stock.calls.clear()
        await stock.open_pages(["ring"] * 5)

    idle_clock.run(after_the_rush())
    assert len(stock.calls) == 5
