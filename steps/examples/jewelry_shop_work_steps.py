"""Background work: valuations, receipts, the gold price, and the workers behind them."""

from __future__ import annotations

from holdfast import Context, Duration, expect, given, then, when
from holdfast_examples.jewelry_shop.binding.background import finished, gold_price, hung_worker, queued_work, valuations
from holdfast_examples.jewelry_shop.binding.sales import receipts
from holdfast_examples.jewelry_shop.binding.shop import shop_of
from holdfast_examples.jewelry_shop.binding.store import Store


@given('"{company:Company}" has {number:Count} kinds of rings in stock')
def shop_has_kinds_of_rings(context: Context, company: str, number: int) -> None:
    """A new shop with so many kinds of rings, each at another price and in another number."""
    store = shop_of(context.world).open_store(company)
    valuations.stock_kinds(store, number)
    context.world.things.put(store, company)


@given("a background worker is busy with a long valuation of the stock")
def worker_is_busy(context: Context) -> None:
    """The owner has ordered a valuation that takes its time, and a worker has done some of it."""
    context.world.things.put(valuations.ask_slowly(context.world, context.world.things.get(Store)))


@given('the owner of "{company:Company}" keeps ordering valuations of the stock')
def owner_keeps_ordering(context: Context, company: str) -> None:
    """A new shop whose owner orders one valuation after the other, whatever the workers do; each of them works."""
    queued_work.keep_ordering(context.world, company)


@when("the owner orders a valuation of the stock")
def owner_orders_valuation(context: Context) -> None:
    """One order for a valuation."""
    context.world.things.put(valuations.ask(context.world.things.get(Store)))


@when("the salesperson makes {number:Count} sales")
def salesperson_makes_sales(context: Context, number: int) -> None:
    """So many sales of different sums, one after the other."""
    context.world.things.put(receipts.make_sales(context.world.things.get(Store), number))


@then("the valuation is finished with the right sum within {limit:Duration}")
def valuation_is_finished(context: Context, limit: Duration) -> None:
    """The order was accepted, and the sum is that of the goods, in time; after a crash the time counts from there."""
    finished.demand_finished(context.world, limit)


@then("every kind of ring was valued exactly once")
def every_kind_is_valued_once(context: Context) -> None:
    """No step of the work was left out or took effect twice."""
    lines = valuations.stored_lines(shop_of(context.world), context.world.things.get(valuations.Valuation))
    expect(lines, valuations.value_each_kind_once(), "Background work has not taken effect exactly once")


@then("every accepted valuation is finished exactly once within {limit:Duration}")
def accepted_valuations_are_finished(context: Context, limit: Duration) -> None:
    """Each accepted valuation is done with one line for each step, in time; none is stored that was not accepted."""
    queued_work.demand_finished(context.world, limit)


@then("every sale has exactly one receipt within {limit:Duration}")
def every_sale_has_one_receipt(context: Context, limit: Duration) -> None:
    """Sales and receipts are joined one to one, in time after the last sale."""
    receipts.demand_receipts(context.world, limit)


@then("the total of the day is right within {limit:Duration}")
def day_total_is_sum(context: Context, limit: Duration) -> None:
    """The number and the sum of the sales that the shop tells are those of the day, in time after the last sale."""
    receipts.demand_day_total(context.world, limit)


@then("receipts and total stay the same afterwards")
def receipts_and_total_stay_the_same(context: Context) -> None:
    """Nothing is added or counted twice while nothing is sold."""
    receipts.demand_unchanged(context.world)


@then("the gold price is at most {limit:Duration} old from then on")
def gold_price_is_young(context: Context, limit: Duration) -> None:
    """Whenever somebody asks, the price is young enough."""
    gold_price.demand_young(context.world, limit)


@then("a new gold price comes exactly once every {period:Duration}")
def every_period_has_one_price(context: Context, period: Duration) -> None:
    """While the price was watched no period was left out, and none was worked on twice."""
    seen = gold_price.watched_periods(context.world, period)
    expect(seen, gold_price.are_executed_once(period), "The gold price was not refreshed once in every period")


@then("the gold price is refreshed within {limit:Duration}")
def gold_price_is_refreshed(context: Context, limit: Duration) -> None:
    """There is a price of a later period, in time, counted from the loss of the scheduler."""
    gold_price.demand_refreshed(context.world, limit)


@then("at most {missing:Count} new gold prices are missing")
def few_prices_are_left_out(context: Context, missing: int) -> None:
    """From the last price before the loss until now; none has come twice."""
    seen, matcher = gold_price.periods_around_loss(context.world), gold_price.are_executed_once(missing=missing)
    expect(seen, matcher, "The gold price was not refreshed once in every period")


@then("the other workers went on without losing a valuation")
def others_went_on(context: Context) -> None:
    """They never paused for long, and in the end every accepted valuation is finished exactly once."""
    hung_worker.demand_others_went_on(context.world)
