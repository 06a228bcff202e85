"""Steps for the jewelry shop example: creating a shop, stocking it, selling, and checking its accounts."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from decimal import Decimal

from holdfast import Context, Duration, World, expect, given, then, when
from holdfast_examples.common.binding.rows import is_identical
from holdfast_examples.jewelry_shop.binding.response_matchers import has_status_within
from holdfast_examples.jewelry_shop.binding.sales import books, concurrent_sales, goods, opening, prices, selling
from holdfast_examples.jewelry_shop.binding.shop import shop_of
from holdfast_examples.jewelry_shop.binding.store import StockItem, TenantShop


@given('the shop "{company:Company}" is open')
def shop_is_open(context: Context, company: str) -> None:
    """Create a shop with its own branch, till, owner and salesperson."""
    context.world.things.put(shop_of(context.world).open_store(company), company)


@given('"{company:Company}" has {number:Count} rings at {price:Money} in stock')
def shop_has_rings_in_stock(context: Context, company: str, number: int, price: Decimal) -> None:
    """Create a shop, and stock it with this many rings of one kind."""
    store = shop_of(context.world).open_store(company)
    context.world.things.put(store.stock("RING", str(price), number))
    context.world.things.put(store, company)


@when('the platform administrator {decides:Decision} the shop "{company:Company}"')
def administrator_decides(context: Context, decides: Callable[[World, str], None], company: str) -> None:
    """Create a shop with its branch, till and users, or suspend it, or reactivate it."""
    decides(context.world, company)


@when("the platform administrator creates another shop under the same short name")
def administrator_creates_second_shop(context: Context) -> None:
    """Try to create a shop with a short name that is already taken."""
    first = context.world.things.get(TenantShop).shop
    context.world.things.put(opening.open_duplicate_shop(shop_of(context.world), "Silberquell", first))


@when("the owner adds a ring to the stock:")
def owner_adds_ring(context: Context) -> None:
    """Add the ring that the table describes, after a colleague has searched for it and found nothing."""
    store = context.world.things.get(TenantShop)
    context.world.things.put(goods.add_item_with_values(store, goods.parse_item_table(context.table)))


@when("the owner adds a ring with {mistake:Mistake} to the stock")
def owner_adds_mistaken_ring(context: Context, mistake: str) -> None:
    """Try to add a ring with invalid data, which the shop must reject."""
    store = context.world.things.get(TenantShop)
    context.world.things.put(goods.add_invalid_item(shop_of(context.world), store, mistake))


@when("the salesperson sells {number:Count} ring at {tax:Percent} tax")
def salesperson_sells(context: Context, number: int, tax: Decimal) -> None:
    """Make one sale, for which the shop computes the amounts."""
    context.world.things.put(selling.sell(context.world.things.get(TenantShop), number, tax))


@when("a new shop is created and stocked and makes its first sale")
def new_shop_makes_first_sale(context: Context) -> None:
    """Create a shop, sign in, add stock, sell and read the sale back, all through the public host name."""
    day = selling.open_shop_and_sell(shop_of(context.world), "Goldregen")
    context.world.things.put(day.selling)
    context.world.things.put(day)


@then("the shop is ready to sell")
def shop_is_ready(context: Context) -> None:
    """Every pod reports that it is ready, and all database migrations have been applied."""
    expect(
        opening.check_readiness(shop_of(context.world)),
        is_identical(),
        "A pod of the shop is not ready, or database migrations are pending",
    )


@then("the shop is open within {limit:Duration}")
def shop_is_open_within(context: Context, limit: Duration) -> None:
    """The request to create the shop returned 201 within the limit."""
    response = context.world.things.get(opening.ShopCreation).response
    expect(response, has_status_within(201, limit), f"The new shop was not created within {limit}")


@then("the owner sees exactly one branch and one till")
def owner_sees_branch_and_till(context: Context) -> None:
    """After signing in, the new shop's owner sees exactly one branch and one till."""
    comparison = opening.compare_owner_lists(
        shop_of(context.world), context.world.things.get(opening.ShopCreation).shop
    )
    expect(comparison, is_identical(), "The owner of a new shop does not see its branch and till")


@then("the salesperson finds the ring within {limit:Duration}")
def salesperson_finds_it(context: Context, limit: Duration) -> None:
    """A colleague sees the same values in the stock list, on the ring's own page and in the search of the till."""
    search_result = goods.search_as_salesperson(context.world.things.get(goods.ItemCreation))
    expect(
        search_result,
        goods.is_found_within(limit),
        "The salesperson did not find the newly added ring in time, with the values that were entered",
    )


@then("the sale is completed within {limit:Duration} with these sums:")
def sale_is_completed(context: Context, limit: Duration) -> None:
    """The shop confirms the sale in time, and the amounts that it computed match the table."""
    selling.assert_sale_completed(context.world.things.get(selling.SaleAttempt), limit, context.table)


@then("the sale gets a number that no other sale has")
def sale_gets_number(context: Context) -> None:
    """The sale's number has the agreed format, includes the date, and is stored only once."""
    number = selling.check_sale_number(shop_of(context.world), context.world.things.get(selling.SaleAttempt))
    expect(number, is_identical(), "The sale did not get a valid, unique number")


@then("the whole journey succeeds within {limit:Duration}")
def all_of_this_succeeds(context: Context, limit: Duration) -> None:
    """Every request from creating the shop to its first sale succeeded in time, and the sale reduced the stock."""
    day = context.world.things.get(selling.FirstSaleResult)
    expect(day, selling.succeeds_within(limit), "A new shop did not get as far as its first sale in time")


@given('"{company:Company}" has {number:Count} tills')
def shop_has_tills(context: Context, company: str, number: int) -> None:
    """Open this many tills in the shop."""
    context.world.things.put(concurrent_sales.Tills(context.world.things.get(TenantShop, company).open_tills(number)))


@when("every till tries to sell one ring at the same moment")
def every_till_sells(context: Context) -> None:
    """Every till sells one piece of the same kind, all at once."""
    things = context.world.things
    things.put(
        concurrent_sales.sell_at_once(things.get(TenantShop), things.get(StockItem), things.get(concurrent_sales.Tills))
    )


@when('"{company:Company}" has a busy day with sales, refused sales and stock corrections')
def shop_goes_through_day(context: Context, company: str) -> None:
    """Simulate a working day with every kind of transaction that affects the shop's accounts."""
    store, tills = context.world.things.get(TenantShop, company), context.world.things.get(concurrent_sales.Tills)
    concurrent_sales.simulate_business_day(store, tills)


@then("stock and money of every shop match its sales")
def books_add_up(context: Context) -> None:
    """The stock and the amounts of every shop match those recomputed from all stored rows."""
    all_books = concurrent_sales.read_all_books(shop_of(context.world))
    expect(
        all_books,
        concurrent_sales.all_add_up(books.adds_up()),
        "A shop's stock levels or money totals do not match its recorded sales",
    )


@when("the salesperson sells {goods:Goods} with {reduction:Reduction} discount at {tax:Percent} tax")
def salesperson_sells_goods(
    context: Context, goods: Sequence[prices.SaleLine], reduction: prices.SaleDiscount, tax: Decimal
) -> None:
    """Request a quote for these goods, with their own discounts and an overall one, and then sell them."""
    store = context.world.things.get(TenantShop)
    context.world.things.put(prices.quote_and_sell(shop_of(context.world), store, goods, reduction, tax))
