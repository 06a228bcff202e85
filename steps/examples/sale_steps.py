"""Steps about sales in the example shops: prices, remaining stock, and concurrent orders for the last pieces."""

from __future__ import annotations

from decimal import Decimal

from holdfast import Context, Duration, expect, then
from holdfast_examples.common.binding import sales


@then("the sale costs {total:Money}")
def sale_costs(context: Context, total: Decimal) -> None:
    """Every amount of the sale is correct to the cent, both in the responses and in the database."""
    sale = context.world.things.latest(sales.PricedSale)
    expect(sale, sales.costs(total), "A sale was not confirmed, or its amounts are wrong")


@then("{number:Count} {goods:Stock} are left")
def goods_are_left(context: Context, number: int, goods: sales.CountStock) -> None:
    """The application and its database both report this stock level."""
    expect(goods(context.world), sales.has_stock_of(number), f"There should be {number} left in stock")


@then("{number:Count} {goods:Stock} are left again within {limit:Duration} after the failure has ended")
def goods_are_left_again(context: Context, number: int, goods: sales.CountStock, limit: Duration) -> None:
    """The stock that was reserved for a failed sale is released in time."""
    sales.require_stock_restored(context.world, goods, number, limit)


@then("exactly {number:Count} sales are confirmed")
def sales_are_confirmed(context: Context, number: int) -> None:
    """Exactly this many of the concurrent sales were confirmed, each with a unique number."""
    concurrent_sales = context.world.things.latest(sales.ConcurrentSales)
    expect(concurrent_sales, sales.confirms_exactly(number), f"There should be exactly {number} confirmed sales")


@then("the other sales are refused because too little is in stock")
def others_are_told(context: Context) -> None:
    """Each rejected customer is told how many pieces are left, and nothing of that sale is stored."""
    concurrent_sales = context.world.things.latest(sales.ConcurrentSales)
    matcher = sales.report_insufficient_stock(context.world)
    expect(
        concurrent_sales, matcher, "An order placed after the stock ran out was not correctly rejected as out of stock"
    )
