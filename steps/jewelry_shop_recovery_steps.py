"""People at work in the shop while something happens, and what its parts do in a release or without their leader."""

from __future__ import annotations

from support.components.postgres.failover import Failover
from support.expect import expect
from support.running.grammar import given, then
from support.running.vocabulary import Duration
from support.systems.jewelry_shop import customers, following, said_in_outage
from support.systems.jewelry_shop.sales import exports
from support.systems.jewelry_shop.shop import shop_of
from support.systems.jewelry_shop.sign_in import kept_session, web_session
from support.world import BehaveContext


@then("every part of the shop uses the new leader within {limit:Duration}")
def every_part_uses_new_leader(context: BehaveContext, limit: Duration) -> None:
    """Each instance from before the failure has stored something there, in time and without a restart."""
    followed = following.read(context.world, Failover.of(context.world))
    expect(followed, following.all_follow_within(limit), "A part of the shop did not use the new leader by itself")


@then("every instance reports within {limit:Duration} that the database is missing")
def instances_report_missing_database(context: BehaveContext, limit: Duration) -> None:
    """Its health pages say that it cannot sell because of the database, and that it is alive all the time."""
    said = said_in_outage.health(context.world)
    matcher = said_in_outage.tells_that_database_is_away(limit)
    expect(said, matcher, "The application did not report truly that its database was missing")


@given("every instance of the application is busy with requests that take long")
def instances_are_busy(context: BehaveContext) -> None:
    """Each instance is always asked for something that takes seconds, until it leaves."""
    context.world.things.put(exports.begin(context.world))


@then("every long request was finished")
def long_requests_were_finished(context: BehaveContext) -> None:
    """Whoever was being served when an instance had to leave got the whole answer."""
    expect(exports.ended(context.world), exports.end_well(), "A long request was cut off by the release")


@given("every part of the shop is busy")
def every_part_is_busy(context: BehaveContext) -> None:
    """Somebody buys at each instance of the application, and the background workers have work."""
    customers.give_work_to_all(shop_of(context.world), context.world.traffic)


@given("every instance of the application is asked all the time whether it works")
def every_instance_is_asked(context: BehaveContext) -> None:
    """Each is asked all the time whether it can serve and whether it is alive, and somebody buys there."""
    said_in_outage.ask_every_instance(context.world)


@given("the salesperson has signed in on the website and parked a basket")
def salesperson_has_left_something(context: BehaveContext) -> None:
    """Both are kept in the cache."""
    store = customers.store_of(context.world.traffic)
    context.world.things.put(kept_session.leave(shop_of(context.world), store))


@given('the owner of "{company:Company}" is signed in on the website')
def owner_is_signed_in(context: BehaveContext, company: str) -> None:
    """The owner of a new shop signs in with a browser, and opens a page at every instance again and again."""
    context.world.things.put(web_session.arrive(context.world, company))
