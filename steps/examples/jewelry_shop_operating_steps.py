"""Steps for the jewelry shop example: status pages, logs, replication, and user activity during faults."""

from __future__ import annotations

from holdfast import Context, Duration, expect, given, then, when
from holdfast_examples.jewelry_shop.binding import (
    counters,
    customers,
    health_pages,
    logged_requests,
    outage_health,
    reconnection,
)
from holdfast_examples.jewelry_shop.binding.sales import baskets, exports, selling, visibility
from holdfast_examples.jewelry_shop.binding.shop import shop_of
from holdfast_examples.jewelry_shop.binding.sign_in import kept_session, web_session


@when("the salesperson opens many pages and makes some sales")
def salesperson_works(context: Context) -> None:
    """Send hundreds of requests and make some sales, while reading the counters of all pods."""
    context.world.things.put(counters.read_counters_under_traffic(context.world))


@when("the staff sign in, mistype their passwords, sell, and start background jobs")
def users_send_requests_with_secrets(context: Context) -> None:
    """Exercise every action that involves a password or key, each with its own request ID."""
    context.world.things.put(logged_requests.send_requests_with_secrets(context.world))


@when("an operator opens the status pages")
def operator_opens_status_pages(context: Context) -> None:
    """Request every health endpoint of every ready pod of the application."""
    context.world.things.put(health_pages.look_up(context.world))


@then("every status page says within {limit:Duration} that {news:News}")
def every_status_page_says(context: Context, limit: Duration, news: str) -> None:
    """Every pod's status page reports this state in time, with the agreed fields and no other failure."""
    health_pages.assert_state_reported(context.world, news, limit)


@when("the salesperson parks a basket")
def salesperson_parks_basket(context: Context) -> None:
    """Save a shopping basket for later through the application."""
    context.world.things.put(baskets.park(context.world))


@then("the basket is stored on the primary cache server")
def basket_is_on_primary(context: Context) -> None:
    """The cache's address points to the primary, and the primary has the basket."""
    location = baskets.find_on_primary(context.world.installation, baskets.parked_basket(context.world))
    expect(location, baskets.is_on_primary("basket"), "A saved shopping basket is not on the primary cache server")


@given("a parked basket is kept on every cache server")
def basket_is_on_every_server(context: Context) -> None:
    """Save a basket through the shop, and wait until the cache's primary and both replicas have it."""
    context.world.things.put(baskets.park_and_await_replication(context.world))


@then("the sale is on both replicas within {limit:Duration}")
def sale_is_on_both_replicas(context: Context, limit: Duration) -> None:
    """The confirmed sale can be read from both database replicas in time."""
    sale, jewelry = context.world.things.get(selling.SaleAttempt), context.world.installation
    matcher, reason = visibility.is_visible_on(2), "A sale is not on every replica of the database"
    context.world.eventually(lambda _: selling.find_sale_on_replicas(jewelry, sale), matcher, limit, reason)


@then("every part of the shop uses the new primary within {limit:Duration}")
def every_part_uses_new_primary(context: Context, limit: Duration) -> None:
    """Every pod from before the fault has written to the new primary in time, without a restart."""
    reconnections = reconnection.measure_reconnections(context.world, reconnection.failover_of(context.world))
    expect(
        reconnections,
        reconnection.all_reconnect_within(limit),
        "A part of the shop did not switch to the new primary by itself",
    )


@then("every pod reports within {limit:Duration} that the database is unavailable")
def pods_report_missing_database(context: Context, limit: Duration) -> None:
    """Every pod reports that it is not ready because of the database, while its liveness check keeps passing."""
    health_reports = outage_health.collect_health_responses(context.world)
    matcher = outage_health.reports_database_outage(limit)
    expect(health_reports, matcher, "The application did not report correctly that its database was down")


@given("every pod of the application is busy with long requests")
def pods_are_busy(context: Context) -> None:
    """Keep every pod busy with requests that take several seconds, until the pod terminates."""
    context.world.things.put(exports.start_long_requests(context.world))


@then("every long request was finished")
def long_requests_were_finished(context: Context) -> None:
    """Every request that was in flight when its pod was terminated got a complete response."""
    expect(
        exports.finish_long_requests(context.world),
        exports.all_exports_complete(),
        "A long-running request was interrupted by the rolling update",
    )


@given("every part of the shop is busy")
def every_part_is_busy(context: Context) -> None:
    """Keep making sales at every pod of the application, and keep the background workers busy."""
    customers.add_load_on_every_pod(shop_of(context.world), context.world.traffic)


@given("the health of every pod of the application is being monitored")
def every_pod_is_asked(context: Context) -> None:
    """Keep polling the readiness and liveness of every pod, and keep making sales at each."""
    outage_health.probe_every_pod(context.world)


@given("the salesperson has signed in on the website and parked a basket")
def salesperson_has_session_and_basket(context: Context) -> None:
    """Sign in and save a basket, so that the cache holds a session and a basket."""
    store = customers.store_of(context.world.traffic)
    context.world.things.put(kept_session.save_session_and_basket(shop_of(context.world), store))


@given('the owner of "{company:Company}" is signed in on the website')
def owner_is_signed_in(context: Context, company: str) -> None:
    """Create a shop, sign its owner in as a browser would, and keep requesting a page from every pod."""
    context.world.things.put(web_session.start_browser_session(context.world, company))
