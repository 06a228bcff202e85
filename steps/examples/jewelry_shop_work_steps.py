"""Steps for the jewelry shop example's background jobs: stock valuations, receipts and gold price updates."""

from __future__ import annotations

from holdfast import Context, Duration, expect, given, then, when
from holdfast_examples.jewelry_shop.binding.background import (
    gold_price,
    hung_worker,
    queued_work,
    valuation_checks,
    valuations,
)
from holdfast_examples.jewelry_shop.binding.sales import receipts
from holdfast_examples.jewelry_shop.binding.shop import shop_of
from holdfast_examples.jewelry_shop.binding.store import TenantShop


@given('"{company:Company}" has {number:Count} kinds of rings in stock')
def shop_has_kinds_of_rings(context: Context, company: str, number: int) -> None:
    """Create a shop with this many kinds of rings, each with a different price and quantity."""
    store = shop_of(context.world).open_store(company)
    valuations.stock_distinct_items(store, number)
    context.world.things.put(store, company)


@given("a background worker is busy with a long valuation of the stock")
def worker_is_busy(context: Context) -> None:
    """Request a slow stock valuation, and wait until a worker has done part of it."""
    context.world.things.put(valuations.start_slow_valuation(context.world, context.world.things.get(TenantShop)))


@given('the owner of "{company:Company}" keeps ordering valuations of the stock')
def owner_keeps_ordering(context: Context, company: str) -> None:
    """Create a shop, and keep requesting stock valuations so that every worker is busy."""
    queued_work.start_valuation_traffic(context.world, company)


@then("every background worker is connected to its queue in the cache")
def workers_are_connected(context: Context) -> None:
    """The cache's primary lists a connection from each pod of the background worker."""
    queued_work.require_workers_connected(context.world)


@when("the owner orders a valuation of the stock")
def owner_orders_valuation(context: Context) -> None:
    """Request one stock valuation, which a worker computes in the background."""
    context.world.things.put(valuations.request_valuation(context.world.things.get(TenantShop)))


@when("the salesperson makes {number:Count} sales")
def salesperson_makes_sales(context: Context, number: int) -> None:
    """Make this many sales with different amounts, one after another."""
    context.world.things.put(receipts.make_sales(context.world.things.get(TenantShop), number))


@then("the valuation is finished with the right sum within {limit:Duration}")
def valuation_is_finished(context: Context, limit: Duration) -> None:
    """The valuation finishes in time with the value of the stock. After a crash, time counts from the crash."""
    valuation_checks.assert_valuation_finished(context.world, limit)


@then("every kind of ring was valued exactly once")
def every_kind_is_valued_once(context: Context) -> None:
    """No step of the valuation job was skipped or applied twice."""
    lines = valuations.stored_lines(shop_of(context.world), context.world.things.get(valuations.Valuation))
    expect(lines, valuations.values_each_item_once(), "A step of the stock valuation was skipped or applied twice")


@then("every accepted valuation is finished exactly once within {limit:Duration}")
def accepted_valuations_are_finished(context: Context, limit: Duration) -> None:
    """Each accepted valuation finishes in time with one row per step, and no other valuation is stored."""
    queued_work.assert_accepted_jobs_finished(context.world, limit)


@then("every sale has exactly one receipt within {limit:Duration}")
def every_sale_has_one_receipt(context: Context, limit: Duration) -> None:
    """Each sale has exactly one receipt within the limit after the last sale."""
    receipts.assert_one_receipt_per_sale(context.world, limit)


@then("the total of the day is right within {limit:Duration}")
def day_total_is_sum(context: Context, limit: Duration) -> None:
    """The shop reports the day's correct sales count and total within the limit after the last sale."""
    receipts.assert_daily_total(context.world, limit)


@then("receipts and total stay the same afterwards")
def receipts_and_total_stay_the_same(context: Context) -> None:
    """The receipts and the daily total do not change while nothing is sold."""
    receipts.assert_receipts_unchanged(context.world)


@then("the gold price never gets older than {limit:Duration}")
def gold_price_is_fresh(context: Context, limit: Duration) -> None:
    """At every poll, the gold price is no older than the limit."""
    gold_price.assert_price_stays_fresh(context.world, limit)


@then("the gold price is updated exactly once every {period:Duration}")
def every_period_has_one_price(context: Context, period: Duration) -> None:
    """While the gold price was polled, no scheduled update was skipped or run twice."""
    periods = gold_price.watched_periods(context.world, period)
    expect(
        periods,
        gold_price.are_executed_once(period),
        "The gold price was not updated exactly once per scheduled interval",
    )


@then("the gold price is refreshed within {limit:Duration}")
def gold_price_is_refreshed(context: Context, limit: Duration) -> None:
    """A newer gold price appears within the limit after the scheduler went down."""
    gold_price.assert_price_refreshed(context.world, limit)


@then("at most {missing:Count} updates of the gold price were missed")
def few_prices_are_left_out(context: Context, missing: int) -> None:
    """Since the last update before the fault, at most this many were skipped, and none ran twice."""
    periods = gold_price.periods_since_scheduler_loss(context.world)
    matcher = gold_price.are_executed_once(missing=missing)
    expect(periods, matcher, "The gold price was not updated exactly once per scheduled interval")


@then("the other workers continued without losing a valuation")
def others_went_on(context: Context) -> None:
    """The other workers never paused for long, and every accepted valuation finished exactly once."""
    hung_worker.assert_other_workers_continued(context.world)
