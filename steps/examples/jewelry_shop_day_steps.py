"""Creating a shop, its people and its stock; its working day, rushes at the tills, and books that add up."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from decimal import Decimal

from holdfast import Context, Duration, World, expect, given, then, when
from holdfast_examples.common.binding.rows import is_identical
from holdfast_examples.jewelry_shop.binding.answers import answered_within
from holdfast_examples.jewelry_shop.binding.sales import books, concurrent_sales, goods, opening, prices, selling
from holdfast_examples.jewelry_shop.binding.shop import shop_of
from holdfast_examples.jewelry_shop.binding.store import Piece, Store


@given('the shop "{company:Company}" is open')
def shop_is_open(context: Context, company: str) -> None:
    """A new shop with a branch, a till, an owner and a salesperson, all of its own."""
    context.world.things.put(shop_of(context.world).open_store(company), company)


@given('"{company:Company}" has {number:Count} rings at {price:Money} in stock')
def shop_has_rings_in_stock(context: Context, company: str, number: int, price: Decimal) -> None:
    """A new shop that has taken so many rings of one kind into stock."""
    store = shop_of(context.world).open_store(company)
    context.world.things.put(store.stock("RING", str(price), number))
    context.world.things.put(store, company)


@when('the platform administrator {decides:Decision} the shop "{company:Company}"')
def administrator_decides(context: Context, decides: Callable[[World, str], None], company: str) -> None:
    """A shop is created with its branch, till and people, locked out from now on, or let in again."""
    decides(context.world, company)


@when("the platform administrator creates another shop under the same short name")
def administrator_creates_second_shop(context: Context) -> None:
    """One call asks for a name that is taken."""
    first = context.world.things.get(Store).shop
    context.world.things.put(opening.open_second(shop_of(context.world), "Silberquell", first))


@when("the owner adds a ring to the stock:")
def owner_adds_ring(context: Context) -> None:
    """The owner describes a new ring; a colleague has looked for it just before, and it was not there."""
    store = context.world.things.get(Store)
    context.world.things.put(goods.add_described(store, goods.properties(context.table)))


@when("the owner adds a ring with {mistake:Mistake} to the stock")
def owner_adds_mistaken_ring(context: Context, mistake: str) -> None:
    """The owner describes a ring that must not come into stock."""
    store = context.world.things.get(Store)
    context.world.things.put(goods.add_mistaken(shop_of(context.world), store, mistake))


@when("the salesperson sells {number:Count} ring at {tax:Percent} tax")
def salesperson_sells(context: Context, number: int, tax: Decimal) -> None:
    """One sale; the shop computes the sums."""
    context.world.things.put(selling.sell(context.world.things.get(Store), number, tax))


@when("a new shop is created and stocked and makes its first sale")
def new_shop_makes_first_sale(context: Context) -> None:
    """Creating it, signing in, stock, sale and reading back, all under the shop's public name."""
    day = selling.go_through_working_day(shop_of(context.world), "Goldregen")
    context.world.things.put(day.selling)
    context.world.things.put(day)


@then("the shop is ready to sell")
def shop_is_ready(context: Context) -> None:
    """Every instance says that it is ready, and its database is up to date."""
    expect(opening.readiness(shop_of(context.world)), is_identical(), "The shop is not ready to sell")


@then("the shop is open within {limit:Duration}")
def shop_is_open_within(context: Context, limit: Duration) -> None:
    """The new shop is confirmed, in time."""
    answer = context.world.things.get(opening.Opening).answer
    expect(answer, answered_within(201, limit), f"The shop could not be opened within {limit}")


@then("its owner sees exactly one branch and one till")
def owner_sees_branch_and_till(context: Context) -> None:
    """The owner signs in and looks."""
    seen = opening.seen_by_owner(shop_of(context.world), context.world.things.get(opening.Opening).shop)
    expect(seen, is_identical(), "The owner of a new shop does not see its branch and till")


@then("the salesperson finds it within {limit:Duration}")
def salesperson_finds_it(context: Context, limit: Duration) -> None:
    """A colleague sees the same values in the stock list, on the ring's own page and in the search of the till."""
    found = goods.found_by_colleague(context.world.things.get(goods.Adding))
    expect(found, goods.is_found_within(limit), "A colleague does not find the new ring as it was described")


@then("the sale is completed within {limit:Duration} with these sums:")
def sale_is_completed(context: Context, limit: Duration) -> None:
    """The shop confirms the sale, in time, with the sums that it computed."""
    selling.demand_completed(context.world.things.get(selling.Selling), limit, context.table)


@then("the sale gets a number that no other sale has")
def sale_gets_number(context: Context) -> None:
    """The number has the agreed form, with the day of the sale, and is stored once."""
    number = selling.number_of(shop_of(context.world), context.world.things.get(selling.Selling))
    expect(number, is_identical(), "The sale has no number of its own")


@then("all of this succeeds within {limit:Duration}")
def all_of_this_succeeds(context: Context, limit: Duration) -> None:
    """Everything was confirmed, and the stock is lower by its sale."""
    day = context.world.things.get(selling.WorkingDay)
    expect(day, selling.succeeds_within(limit), "A new shop did not get as far as its first sale in time")


@given('"{company:Company}" has {number:Count} tills')
def shop_has_tills(context: Context, company: str, number: int) -> None:
    """So many tills stand ready in the shop."""
    context.world.things.put(concurrent_sales.Tills(context.world.things.get(Store, company).open_tills(number)))


@when("every till tries to sell one ring at the same moment")
def every_till_sells(context: Context) -> None:
    """Every till sells one piece of the same kind, all at once."""
    things = context.world.things
    things.put(concurrent_sales.sell_at_once(things.get(Store), things.get(Piece), things.get(concurrent_sales.Tills)))


@when('"{company:Company}" goes through a day of sales, a rush, refused sales and corrections of the stock')
def shop_goes_through_day(context: Context, company: str) -> None:
    """A day that has everything in it which the books must bear."""
    store, tills = context.world.things.get(Store, company), context.world.things.get(concurrent_sales.Tills)
    concurrent_sales.go_through_a_day(store, tills)


@then("stock and money of every shop match its sales")
def books_add_up(context: Context) -> None:
    """Stock and sums are recomputed from every stored row."""
    all_books = concurrent_sales.read_all_books(shop_of(context.world))
    expect(all_books, concurrent_sales.all_add_up(books.adds_up()), "Stock or money of a shop does not add up")


@when("the salesperson sells {goods:Goods} with {reduction:Reduction} discount at {tax:Percent} tax")
def salesperson_sells_goods(
    context: Context, goods: Sequence[prices.Line], reduction: prices.Reduction, tax: Decimal
) -> None:
    """Goods of these prices, with their own discounts and one on the whole; the price is asked before the sale."""
    store = context.world.things.get(Store)
    context.world.things.put(prices.price_and_sell(shop_of(context.world), store, goods, reduction, tax))
