"""Who is let in, and who is not."""

from __future__ import annotations

from support.expect import expect
from support.running.grammar import then, when
from support.running.vocabulary import Duration
from support.systems.jewelry_shop.shop import shop_of
from support.systems.jewelry_shop.sign_in import authentication, people, web_session
from support.world import BehaveContext


@when("the {person:Person} signs in")
def person_signs_in(context: BehaveContext, person: str) -> None:
    """One attempt to sign in with the right password."""
    context.world.things.put(people.sign_in(context.world, person))


@when("the {person:Person} signs in at each instance, one after the other")
def person_signs_in_everywhere(context: BehaveContext, person: str) -> None:
    """One sign-in at each instance of the application, each of them then used at all instances."""
    somebody = people.person_of(context.world, person)
    context.world.things.put(authentication.sign_in_everywhere(shop_of(context.world), somebody))


@then("the {person:Person} is recognised within {limit:Duration}")
def person_is_recognised(context: BehaveContext, person: str, limit: Duration) -> None:
    """Every page tells the right name; who was signed in before a failure need not sign in again, at no instance."""
    web_session.demand_recognised(context.world, person, limit)


@then("each of these sign-ins is valid at every instance")
def sign_ins_are_valid_everywhere(context: BehaveContext) -> None:
    """Wherever somebody signed in, every instance knows who this is."""
    seen = context.world.things.get(authentication.SignInsEverywhere)
    expect(seen, authentication.are_valid_everywhere(), "A sign-in is not valid at every instance of the shop")
