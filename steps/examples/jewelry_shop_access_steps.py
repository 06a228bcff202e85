"""Who is let in and who is not, and several shops on one installation."""

from __future__ import annotations

from holdfast import Context, Duration, expect, given, then, when
from holdfast_examples.jewelry_shop.binding.sales import goods
from holdfast_examples.jewelry_shop.binding.shop import shop_of
from holdfast_examples.jewelry_shop.binding.sign_in import authentication, people, web_session
from holdfast_examples.jewelry_shop.binding.store import Store
from holdfast_examples.jewelry_shop.binding.tenants import attaching, isolation, side_by_side, suspension


@when("the {person:Person} signs in")
def person_signs_in(context: Context, person: str) -> None:
    """One attempt to sign in with the right password."""
    context.world.things.put(people.sign_in(context.world, person))


@when("the {person:Person} signs in at each instance, one after the other")
def person_signs_in_everywhere(context: Context, person: str) -> None:
    """One sign-in at each instance of the application, each of them then used at all instances."""
    somebody = people.person_of(context.world, person)
    context.world.things.put(authentication.sign_in_everywhere(shop_of(context.world), somebody))


@then("the {person:Person} is recognised within {limit:Duration}")
def person_is_recognised(context: Context, person: str, limit: Duration) -> None:
    """Every page tells the right name; who was signed in before a failure need not sign in again, at no instance."""
    web_session.demand_recognised(context.world, person, limit)


@then("each of these sign-ins is valid at every instance")
def sign_ins_are_valid_everywhere(context: Context) -> None:
    """Wherever somebody signed in, every instance knows who this is."""
    seen = context.world.things.get(authentication.SignInsEverywhere)
    expect(seen, authentication.are_valid_everywhere(), "A sign-in is not valid at every instance of the shop")


@given('the shops "{one:Company}" and "{other:Company}" both have goods, sales and branches')
def two_busy_shops(context: Context, one: str, other: str) -> None:
    """Two new shops with two branches, two kinds of rings and a sale each."""
    context.world.things.put(isolation.busy_store(shop_of(context.world), one), one)
    context.world.things.put(isolation.busy_store(shop_of(context.world), other), other)


@when("each shop looks through all its lists and searches")
def each_shop_looks(context: Context) -> None:
    """The owners open every list and search with the same words."""
    stores = context.world.things.named(Store)
    context.world.things.put(isolation.look_through_everything(shop_of(context.world), stores))


@then("each shop sees only what is its own")
def each_sees_its_own(context: Context) -> None:
    """No answer carries anything of another shop; a list or search that is opened shows everything of the own one."""
    side_by_side.demand_own(context.world)


@then("everything that belongs to a shop is protected from the others")
def every_table_is_protected(context: Context) -> None:
    """The database would keep the shops apart even if the application forgot to."""
    rules = context.world.things.get(isolation.RowSecurity)
    expect(rules, isolation.protect_every_table(), "The database does not keep the shops apart by itself")


@when("both shops search, look, park baskets and sell at the same time")
def both_work_side_by_side(context: Context) -> None:
    """Both shops make the same calls with the same words, again and again."""
    stores = context.world.things.named(Store)
    context.world.things.put(side_by_side.work_side_by_side(shop_of(context.world), stores))


@when('"{intruder:Company}" tries to {attempt:Attempt} a ring of "{victim:Company}"')
def intruder_tries(context: Context, intruder: str, attempt: str, victim: str) -> None:
    """Somebody of one shop knows the number of another shop's ring and uses it."""
    things = context.world.things
    stores = things.get(Store, intruder), things.get(Store, victim)
    things.put(isolation.intrude(shop_of(context.world), *stores, attempt))


@when(
    '"{intruder:Company}" adds a ring to the {what:Property} of "{victim:Company}" '
    'and names "{owner:Company}" as its owner'
)
def intruder_attaches(context: Context, intruder: str, owner: str, what: str, victim: str) -> None:
    """A ring that would lie in one shop and belong to a part of another."""
    things = context.world.things
    stores = things.get(Store, intruder), things.get(Store, victim)
    things.put(attaching.attach(shop_of(context.world), *stores, what, things.get(Store, owner)))


@when('"{company:Company}" adds the ring to its own branch and category')
def shop_adds_own_ring(context: Context, company: str) -> None:
    """What was refused is good when everything belongs to the shop itself."""
    context.world.things.put(goods.add_own(context.world.things.get(Store, company)))


@given("the people of both shops are at work")
def both_are_at_work(context: Context) -> None:
    """Every instance has served both shops a moment ago."""
    suspension.work_everywhere(shop_of(context.world), context.world.things.named(Store))


@when('the people of "{company:Company}" try to go on')
def people_try_to_go_on(context: Context, company: str) -> None:
    """Everything that the people of a shop can do is tried at every instance, with the sign-ins that they had."""
    store = context.world.things.get(Store, company)
    context.world.things.put(suspension.try_everything(shop_of(context.world), store))


@then('the people of "{company:Company}" can go on working')
def people_can_go_on(context: Context, company: str) -> None:
    """They look around and sell at every instance, with the sign-ins that they had."""
    calls = suspension.work(shop_of(context.world), context.world.things.get(Store, company))
    expect(calls, suspension.are_all_served(), f'The people of "{company}" cannot work')
