"""The shop's status pages and logs, what it keeps, and people at work in it while something happens."""

from __future__ import annotations

from holdfast import Context, Duration, expect, given, then, when
from holdfast_examples.jewelry_shop.binding import (
    counters,
    customers,
    following,
    health_pages,
    logged_day,
    said_in_outage,
)
from holdfast_examples.jewelry_shop.binding.sales import baskets, exports, selling, visibility
from holdfast_examples.jewelry_shop.binding.shop import shop_of
from holdfast_examples.jewelry_shop.binding.sign_in import kept_session, web_session


@when("the salesperson opens many pages and makes some sales")
def salesperson_works(context: Context) -> None:
    """Hundreds of requests and some sales; the counters of all instances are read all the while."""
    context.world.things.put(counters.count(context.world))


@when("people sign in, mistype their passwords, sell, and order background work")
def people_live_a_day(context: Context) -> None:
    """Everything that has to do with passwords and keys, each request under a number of its own."""
    context.world.things.put(logged_day.live(context.world))


@then("every status page says within {limit:Duration} that {news:News}")
def every_status_page_says(context: Context, limit: Duration, news: str) -> None:
    """Each instance tells the truth in time, with all that was agreed, and calls nothing else missing."""
    health_pages.demand_news(context.world, news, limit)


@when("the salesperson parks a basket")
def salesperson_parks_basket(context: Context) -> None:
    """A basket is put aside through the application."""
    context.world.things.put(baskets.park(context.world))


@then("the basket is found on the leading cache server")
def basket_is_on_leader(context: Context) -> None:
    """The name by which the cache is known leads to the leader, and the basket is there."""
    where = baskets.find_on_master(context.world.installation, baskets.parked(context.world))
    expect(where, baskets.lies_on_the_master("basket"), "A parked basket is not on the leading cache server")


@given("a parked basket is kept on every cache server")
def basket_is_on_every_server(context: Context) -> None:
    """A basket is parked through the shop and has reached the leader and both copies."""
    context.world.things.put(baskets.park_everywhere(context.world))


@then("the sale is on both copies within {limit:Duration}")
def sale_is_on_both_copies(context: Context, limit: Duration) -> None:
    """The confirmed sale is read in each copy of the database, in time."""
    sale, jewelry = context.world.things.get(selling.Selling), context.world.installation
    matcher, reason = visibility.is_visible_on(2), "A sale is not in every copy of the database"
    context.world.eventually(lambda _: selling.copies_of(jewelry, sale), matcher, limit, reason)


@then("every part of the shop uses the new leader within {limit:Duration}")
def every_part_uses_new_leader(context: Context, limit: Duration) -> None:
    """Each instance from before the failure has stored something there, in time and without a restart."""
    followed = following.read(context.world, following.failover_of(context.world))
    expect(followed, following.all_follow_within(limit), "A part of the shop did not use the new leader by itself")


@then("every instance reports within {limit:Duration} that the database is missing")
def instances_report_missing_database(context: Context, limit: Duration) -> None:
    """Its health pages say that it cannot sell because of the database, and that it is alive all the time."""
    said = said_in_outage.health(context.world)
    matcher = said_in_outage.tells_that_database_is_away(limit)
    expect(said, matcher, "The application did not report truly that its database was missing")


@given("every instance of the application is busy with requests that take long")
def instances_are_busy(context: Context) -> None:
    """Each instance is always asked for something that takes seconds, until it leaves."""
    context.world.things.put(exports.begin(context.world))


@then("every long request was finished")
def long_requests_were_finished(context: Context) -> None:
    """Whoever was being served when an instance had to leave got the whole answer."""
    expect(exports.ended(context.world), exports.end_well(), "A long request was cut off by the release")


@given("every part of the shop is busy")
def every_part_is_busy(context: Context) -> None:
    """Somebody buys at each instance of the application, and the background workers have work."""
    customers.give_work_to_all(shop_of(context.world), context.world.traffic)


@given("every instance of the application is asked all the time whether it works")
def every_instance_is_asked(context: Context) -> None:
    """Each is asked all the time whether it can serve and whether it is alive, and somebody buys there."""
    said_in_outage.ask_every_instance(context.world)


@given("the salesperson has signed in on the website and parked a basket")
def salesperson_has_left_something(context: Context) -> None:
    """Both are kept in the cache."""
    store = customers.store_of(context.world.traffic)
    context.world.things.put(kept_session.leave(shop_of(context.world), store))


@given('the owner of "{company:Company}" is signed in on the website')
def owner_is_signed_in(context: Context, company: str) -> None:
    """The owner of a new shop signs in with a browser, and opens a page at every instance again and again."""
    context.world.things.put(web_session.arrive(context.world, company))
