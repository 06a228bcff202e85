"""Steps for the Svetu example, a marketplace: routing and consistency between its monolith and listings service."""

from __future__ import annotations

from holdfast import Context, Duration, expect, then, when
from holdfast.plugin.traffic import Incident
from holdfast_examples.common.binding import stores
from holdfast_examples.common.binding.inspections import assert_no_differences
from holdfast_examples.svetu.binding import (
    access_checks,
    breaker,
    consistency,
    customers,
    readiness,
    routing_logs,
    search_index,
    searches,
    visits,
)
from holdfast_examples.svetu.binding.market import market_of


@when("{who:Who} {deed:Deed}")
def person_does(context: Context, who: str, deed: str) -> None:
    """Perform the action as one user, on that user's own listing or on any listing that is for sale."""
    people = market_of(context.world).people(who, 1)
    context.world.things.put(visits.perform_action(context.world, people, deed))


@when("meanwhile {number:Count} {people:People} each {deeds:Deeds}")
@when("{number:Count} {people:People} each {deeds:Deeds}")
@when("{number:Count} {people:People} {deeds:Deeds} {at_once:Timing}")
def people_do(context: Context, number: int, people: str, deeds: str, at_once: int = 1) -> None:
    """Perform the action as several users, by default in turn, each on their own listing or on one for sale."""
    users = market_of(context.world).people(people, number)
    context.world.things.put(visits.perform_action(context.world, users, deeds, at_once))


@when("the same person tries again")
def same_person_tries_again(context: Context) -> None:
    """Repeat the last request as the same user, as someone who got no confirmation would."""
    context.world.things.put(visits.repeat_last_requests(context.world))


@when("customers and staff open listings")
def customers_and_staff_open_listings(context: Context) -> None:
    """Open listings as equal numbers of ordinary customers, invited customers and staff, and read the counters."""
    context.world.things.put(routing_logs.visit_as_every_user_kind(context.world))


@when("a seller publishes listings in several categories and at several prices")
def seller_publishes_offers(context: Context) -> None:
    """Publish listings that share one search word which no other listing contains."""
    context.world.things.put(searches.publish(market_of(context.world)))


@then("monolith and listings service find these listings by word, category and price within {limit:Duration}")
def both_sides_find_them(context: Context, limit: Duration) -> None:
    """In both the monolith and the listings service, each search returns exactly the matching listings."""
    searches.assert_searches_correct(context.world, limit)


@when("the operator runs these readiness checks:")
def operator_checks_readiness(context: Context) -> None:
    """Run the checks in the table one after the other, and keep their results and durations."""
    names = readiness.read_check_names(context.table)
    context.world.things.put(readiness.run_smoke_checks(context.world, names))


@then("the listings service passes every check within {limit:Duration}")
@then("the marketplace passes every check within {limit:Duration}")
def checks_pass(context: Context, limit: Duration) -> None:
    """All smoke checks that were run have passed. The limit applies to their total duration."""
    expect(
        context.world.things.get(readiness.SmokeCheckResults),
        readiness.pass_within(limit),
        "The marketplace's smoke checks failed or took too long",
    )


@then("every picture and attribute belongs to a listing, in the tables that the profile lists")
def no_row_is_orphaned(context: Context) -> None:
    """The databases have the profile's tables and foreign keys, and no row lacks its parent row."""
    assert_no_differences(stores.inspect_tables(context.world.installation))


@then("the search index has answered")
def index_has_answered(context: Context) -> None:
    """OpenSearch finds the listing too. With the example's table, the service reports that it used that index."""
    visits.assert_search_index_used(context.world)


@then("the search index holds exactly the listings that are for sale within {limit:Duration}")
def index_matches_database(context: Context, limit: Duration) -> None:
    """The index has the title, price and category of each listing that the listings service sells, and no other."""
    search_index.assert_index_matches(context.world, limit)


@then("the listings service has at most {limit:Count} connections to its database")
def few_connections(context: Context, limit: int) -> None:
    """The database reports at most this many connections from each pod of the listings service."""
    connections = readiness.count_database_connections(context.world)
    expect(connections, readiness.are_at_most(limit), "The listings service takes too many connections to its database")


@then("the listings service was asked once for each request, and the monolith passed on its answer")
def service_has_answered_itself(context: Context) -> None:
    """The monolith forwarded each request once and returned the response, even a rejection, without a fallback."""
    visits.assert_service_called_once(context.world)


@then("no customer was told that an existing listing does not exist")
def nobody_was_misled(context: Context) -> None:
    """Each request during the failure got the listing or an error, never a 404."""
    attempts = customers.attempts_since_fault(Incident.of(context.world))
    expect(attempts, customers.never_report_listing_missing(), "Customers were told that a listing does not exist")


@then("the monolith reports that its circuit breaker is open")
def breaker_is_open(context: Context) -> None:
    """The monolith's metrics show that it has stopped calling the listings service."""
    expect(
        breaker.read_monolith_metrics(context.world),
        breaker.has_opened(),
        "The monolith does not report an open circuit breaker",
    )


@when("an invited customer opens listings until the circuit breaker is closed")
def customer_asks_until_closed(context: Context) -> None:
    """Open listings one after another until the circuit breaker closes, for at most a minute."""
    context.world.things.put(breaker.try_until_closed(context.world))


@then("the circuit breaker has closed after {trials:Count} successful trial calls")
def breaker_has_closed(context: Context, trials: int) -> None:
    """The listings service had responded exactly this many times when the circuit breaker closed."""
    reason = f"The circuit breaker did not close after exactly {trials} successful test calls"
    expect(context.world.things.get(breaker.BreakerTrialCalls), breaker.closed_after_trial_calls(trials), reason)


@when("the same person opens the listing until the monolith stops calling the listings service")
def customer_asks_until_open(context: Context) -> None:
    """Open the invited customer's new listing again and again, and record which requests reach the failing service."""
    context.world.things.put(breaker.fail_until_open(context.world))


@then("the monolith has stopped calling the listings service after {failures:Count} failed requests")
def calls_have_stopped(context: Context, failures: int) -> None:
    """The listings service has counted calls for exactly this many requests, and none for the following ones."""
    reason = f"The circuit breaker did not open after exactly {failures} failures"
    expect(context.world.things.get(breaker.BreakerOpening), breaker.opened_after(failures), reason)


@when("the failure ends, and an invited customer opens listings until the listings service has served {number:Count}")
def customer_asks_until_served(context: Context, number: int) -> None:
    """End the outage, and record when the monolith calls the listings service again."""
    context.world.things.put(breaker.recover_and_try(context.world, number))


@then("the monolith has left the listings service alone for {pause:Duration}")
def calls_have_paused(context: Context, pause: Duration) -> None:
    """The first trial call came this long after the last failure, or at most two seconds later."""
    reason = f"The circuit breaker did not stay open for {pause}"
    expect(context.world.things.get(breaker.BreakerPause), breaker.paused_for(pause), reason)


@then("everybody is served by the {side:Part}")
def everybody_is_served_by(context: Context, side: str) -> None:
    """The responses, or else the listings service's counter of calls, show that this backend served every request."""
    visits.assert_served_by(context.world, side)


@then("everybody gets the right listing")
def everybody_gets_the_right_listing(context: Context) -> None:
    """Every response contains the requested listing as it is stored, whichever backend served it."""
    expect(
        context.world.things.get(visits.Visits), visits.have_correct_responses(), "A user did not get the right listing"
    )


@then("the log shows which program answered each request, and why")
def logs_say_who_answered(context: Context) -> None:
    """For each request, the log names the backend that really served it and the routing rule that applied."""
    routing_logs.assert_routing_logged(context.world)


@then("the listings service has received the customer's own sign-in")
def sign_in_arrives(context: Context) -> None:
    """The monolith forwards the customer's credentials to the listings service unchanged."""
    access_checks.assert_tokens_forwarded(context.world)


@then("monolith and listings service hold the same listings within {limit:Duration}")
def both_hold_the_same(context: Context, limit: Duration) -> None:
    """Both backends have every listing with the same content and pictures, and show only what is for sale."""
    consistency.assert_backends_in_sync(context.world, limit)


@then("monolith and listings service hold the same listings within {limit:Duration} after the failure has ended")
def both_hold_the_same_again(context: Context, limit: Duration) -> None:
    """After the fault, both backends have the same listings, with no change lost and none duplicated."""
    consistency.assert_backends_in_sync(context.world, limit, after_failure=True)


@then("for {span:Duration} no listing is copied to the listings service")
def nothing_is_copied(context: Context, span: Duration) -> None:
    """No new listing is replicated from the monolith to the listings service during this time."""
    consistency.assert_nothing_copied(context.world, span)
