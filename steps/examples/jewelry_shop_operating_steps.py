"""Steps for the jewelry shop example: status pages, logs, replication, and user activity during faults."""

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
    """Send hundreds of requests and make some sales, while reading the counters of all pods."""
    context.world.things.put(counters.count(context.world))


@when("people sign in, mistype their passwords, sell, and order background work")
def users_send_requests_with_secrets(context: Context) -> None:
    """Exercise every action that involves a password or key, each with its own request ID."""
    context.world.things.put(logged_day.live(context.world))


@then("every status page says within {limit:Duration} that {news:News}")
def every_status_page_says(context: Context, limit: Duration, news: str) -> None:
    """Every pod's status page reports this state in time, with the agreed fields and no other failure."""
    health_pages.demand_news(context.world, news, limit)


@when("the salesperson parks a basket")
def salesperson_parks_basket(context: Context) -> None:
    """Save a shopping basket for later through the application."""
    context.world.things.put(baskets.park(context.world))


@then("the basket is found on the leading cache server")
def basket_is_on_leader(context: Context) -> None:
    """The cache's address points to the primary, and the primary has the basket."""
    location = baskets.find_on_master(context.world.installation, baskets.parked(context.world))
    expect(location, baskets.lies_on_the_master("basket"), "A parked basket is not on the primary cache server")


@given("a parked basket is kept on every cache server")
def basket_is_on_every_server(context: Context) -> None:
    """Save a basket through the shop, and wait until the cache's primary and both replicas have it."""
    context.world.things.put(baskets.park_everywhere(context.world))


@then("the sale is on both copies within {limit:Duration}")
def sale_is_on_both_copies(context: Context, limit: Duration) -> None:
    """The confirmed sale can be read from both database replicas in time."""
    sale, jewelry = context.world.things.get(selling.Selling), context.world.installation
    matcher, reason = visibility.is_visible_on(2), "A sale is not on every replica of the database"
    context.world.eventually(lambda _: selling.copies_of(jewelry, sale), matcher, limit, reason)


@then("every part of the shop uses the new leader within {limit:Duration}")
def every_part_uses_new_leader(context: Context, limit: Duration) -> None:
    """Every pod from before the fault has written to the new primary in time, without a restart."""
    followed = following.read(context.world, following.failover_of(context.world))
    expect(
        followed, following.all_follow_within(limit), "A part of the shop did not switch to the new primary by itself"
    )


@then("every instance reports within {limit:Duration} that the database is missing")
def instances_report_missing_database(context: Context, limit: Duration) -> None:
    """Every pod reports that it is not ready because of the database, while its liveness check keeps passing."""
    health_reports = said_in_outage.health(context.world)
    matcher = said_in_outage.tells_that_database_is_away(limit)
    expect(health_reports, matcher, "The application did not report correctly that its database was down")


@given("every instance of the application is busy with requests that take long")
def instances_are_busy(context: Context) -> None:
    """Keep every pod busy with requests that take several seconds, until the pod terminates."""
    context.world.things.put(exports.begin(context.world))


@then("every long request was finished")
def long_requests_were_finished(context: Context) -> None:
    """Every request that was in flight when its pod was terminated got a complete response."""
    expect(exports.ended(context.world), exports.end_well(), "A long request was cut off by the release")


@given("every part of the shop is busy")
def every_part_is_busy(context: Context) -> None:
    """Keep making sales at every pod of the application, and keep the background workers busy."""
    customers.give_work_to_all(shop_of(context.world), context.world.traffic)


@given("every instance of the application is asked all the time whether it works")
def every_instance_is_asked(context: Context) -> None:
    """Keep polling the readiness and liveness of every pod, and keep making sales at each."""
    said_in_outage.ask_every_instance(context.world)


@given("the salesperson has signed in on the website and parked a basket")
def salesperson_has_session_and_basket(context: Context) -> None:
    """Sign in and save a basket, so that the cache holds a session and a basket."""
    store = customers.store_of(context.world.traffic)
    context.world.things.put(kept_session.leave(shop_of(context.world), store))


@given('the owner of "{company:Company}" is signed in on the website')
def owner_is_signed_in(context: Context, company: str) -> None:
    """Create a shop, sign its owner in as a browser would, and keep requesting a page from every pod."""
    context.world.things.put(web_session.arrive(context.world, company))


# Former names, which a team's own steps may import.
people_live_a_day = users_send_requests_with_secrets
salesperson_has_left_something = salesperson_has_session_and_basket
