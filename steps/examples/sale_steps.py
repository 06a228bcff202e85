"""Sales: what they cost, what is left after them, and who got the last pieces."""

from __future__ import annotations

from decimal import Decimal

from holdfast import Context, Duration, expect, then
from holdfast_examples.common.binding import sales


@then("the sale costs {total:Money}")
def sale_costs(context: Context, total: Decimal) -> None:
    """Every sum is right to the cent wherever it is told or stored."""
    sale = context.world.things.latest(sales.PricedSale)
    expect(sale, sales.costs(total), "A sale was not confirmed, or not with the right sums")


@then("{number:Count} {goods:Stock} are left")
def goods_are_left(context: Context, number: int, goods: sales.CountStock) -> None:
    """The system and its database tell the same number."""
    expect(goods(context.world), sales.leaves(number), f"There should be {number} left")


@then("{number:Count} {goods:Stock} are left again within {limit:Duration} after the failure has ended")
def goods_are_left_again(context: Context, number: int, goods: sales.CountStock, limit: Duration) -> None:
    """What was set aside for a sale that failed can be sold again."""
    sales.demand_back(context.world, goods, number, limit)


@then("exactly {number:Count} sales are confirmed")
def sales_are_confirmed(context: Context, number: int) -> None:
    """As many sales as there were pieces, and no more, each under a number of its own."""
    rush = context.world.things.latest(sales.ConcurrentSales)
    expect(rush, sales.confirms_exactly(number), f"There should be exactly {number} confirmed sales")


@then("everybody else is told that too few are left")
def others_are_told(context: Context) -> None:
    """Whoever gets nothing learns how many are left, and nothing of that sale is stored."""
    rush, matcher = context.world.things.latest(sales.ConcurrentSales), sales.tell_that_too_few_are_left(context.world)
    expect(rush, matcher, "A customer who came too late was not refused as promised")
