"""Steps for the jewelry shop example: authentication, and isolation between its tenants, which are called shops."""

from __future__ import annotations

from holdfast import Context, Duration, expect, given, then, when
from holdfast_examples.jewelry_shop.binding.sales import goods
from holdfast_examples.jewelry_shop.binding.shop import shop_of
from holdfast_examples.jewelry_shop.binding.sign_in import authentication, people, web_session
from holdfast_examples.jewelry_shop.binding.store import TenantShop
from holdfast_examples.jewelry_shop.binding.tenants import attaching, isolation, side_by_side, suspension


@when("the {person:Person} signs in")
def person_signs_in(context: Context, person: str) -> None:
    """Sign in once with the correct password."""
    context.world.things.put(people.sign_in(context.world, person))


@when("the {person:Person} signs in at each pod, one after the other")
def person_signs_in_everywhere(context: Context, person: str) -> None:
    """Sign in once at each pod of the application, then use each of those sessions at every pod."""
    user = people.user_with_role(context.world, person)
    context.world.things.put(authentication.sign_in_everywhere(shop_of(context.world), user))


@then("the {person:Person} is recognised within {limit:Duration}")
def person_is_recognised(context: Context, person: str, limit: Duration) -> None:
    """Every pod shows the right user name. A session from before a fault still works without a new sign-in."""
    web_session.assert_recognised(context.world, person, limit)


@then("each of these sign-ins is valid at every pod")
def sign_ins_are_valid_everywhere(context: Context) -> None:
    """Every pod accepts each session, whichever pod created it."""
    sign_ins = context.world.things.get(authentication.SignInsEverywhere)
    expect(sign_ins, authentication.are_valid_everywhere(), "A sign-in is not valid at every pod of the shop")


@given('the shops "{one:Company}" and "{other:Company}" both have goods, sales and branches')
def two_busy_shops(context: Context, one: str, other: str) -> None:
    """Create two shops, each with two branches, two kinds of rings and one sale."""
    context.world.things.put(isolation.open_populated_shop(shop_of(context.world), one), one)
    context.world.things.put(isolation.open_populated_shop(shop_of(context.world), other), other)


@when("each shop opens all its lists and searches for goods")
def each_shop_looks(context: Context) -> None:
    """Open every list and run the same searches as the owner of each shop."""
    stores = context.world.things.named(TenantShop)
    context.world.things.put(isolation.fetch_all_listings(shop_of(context.world), stores))


@then("each shop sees only its own data")
def each_sees_its_own(context: Context) -> None:
    """No response contains another shop's data, and each list or search shows all of the shop's own."""
    side_by_side.assert_tenants_isolated(context.world)


@then("the database protects the data of each shop from all other shops")
def every_table_is_protected(context: Context) -> None:
    """Row-level security separates the shops in the database, even if the application forgets to filter."""
    rules = context.world.things.find(isolation.RowSecurity) or isolation.look_up_access_rules(context.world)
    expect(rules, isolation.protect_every_table(), "The database does not enforce the separation of the shops' data")


@when("both shops search, view goods, park baskets and sell at the same time")
def both_work_side_by_side(context: Context) -> None:
    """Send the same requests repeatedly and concurrently as both shops."""
    stores = context.world.things.named(TenantShop)
    context.world.things.put(side_by_side.run_shops_concurrently(shop_of(context.world), stores))


@when('"{intruder:Company}" tries to {attempt:Attempt} a ring of "{victim:Company}"')
def intruder_tries(context: Context, intruder: str, attempt: str, victim: str) -> None:
    """As a user of one shop, send a request with the ID of another shop's ring."""
    things = context.world.things
    stores = things.get(TenantShop, intruder), things.get(TenantShop, victim)
    things.put(isolation.access_foreign_item(shop_of(context.world), *stores, attempt))


@when(
    '"{intruder:Company}" adds a ring to the {what:Property} of "{victim:Company}" '
    'and names "{owner:Company}" as its owner'
)
def intruder_attaches(context: Context, intruder: str, owner: str, what: str, victim: str) -> None:
    """Try to create a ring in one shop that refers to a branch or category of another shop."""
    things = context.world.things
    stores = things.get(TenantShop, intruder), things.get(TenantShop, victim)
    things.put(attaching.add_cross_tenant_item(shop_of(context.world), *stores, what, things.get(TenantShop, owner)))


@when('"{company:Company}" adds the ring to its own branch and category')
def shop_adds_own_ring(context: Context, company: str) -> None:
    """Add a ring with the shop's own branch and category, to show that a valid request is accepted."""
    context.world.things.put(goods.add_valid_item(context.world.things.get(TenantShop, company)))


@given("the staff of both shops are at work")
def both_are_at_work(context: Context) -> None:
    """Send requests as both shops to every pod, so that each pod has served them recently."""
    suspension.warm_up_every_pod(shop_of(context.world), context.world.things.named(TenantShop))


@when('the staff of "{company:Company}" try to keep working')
def people_try_to_go_on(context: Context, company: str) -> None:
    """Try every action of this shop's users at every pod, with their existing sessions."""
    store = context.world.things.get(TenantShop, company)
    context.world.things.put(suspension.try_every_endpoint(shop_of(context.world), store))


@then('the staff of "{company:Company}" can work as usual')
def people_can_go_on(context: Context, company: str) -> None:
    """This shop's users can still browse and sell at every pod, with their existing sessions."""
    calls = suspension.browse_and_sell_everywhere(shop_of(context.world), context.world.things.get(TenantShop, company))
    expect(calls, suspension.are_all_served(), f'Users of the shop "{company}" can no longer browse or sell')
