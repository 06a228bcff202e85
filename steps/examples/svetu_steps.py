"""The marketplace: whom each side serves, and listings that both sides must have."""

from __future__ import annotations

from holdfast import Context, Duration, expect, then, when
from holdfast.plugin.traffic import Incident
from holdfast_examples.svetu.binding import (
    breaker,
    consistency,
    customers,
    readiness,
    routing_logs,
    searches,
    signed_in,
    visits,
)
from holdfast_examples.svetu.binding.market import market_of


@when("{who:Who} {deed:Deed}")
def person_does(context: Context, who: str, deed: str) -> None:
    """With a listing of their own, or with any of those that are for sale."""
    people = market_of(context.world).people(who, 1)
    context.world.things.put(visits.come(context.world, people, deed))


@when("meanwhile {number:Count} {people:People} {deeds:Deeds} {at_once:Timing}")
@when("{number:Count} {people:People} {deeds:Deeds} {at_once:Timing}")
def people_do(context: Context, number: int, people: str, deeds: str, at_once: int) -> None:
    """Each with a listing of their own, or with another one of those that are for sale."""
    everybody = market_of(context.world).people(people, number)
    context.world.things.put(visits.come(context.world, everybody, deeds, at_once))


@when("the same person tries again")
def same_person_tries_again(context: Context) -> None:
    """As people do who were not told whether it was done."""
    context.world.things.put(visits.again(context.world))


@when("people of every kind open listings")
def people_of_every_kind_come(context: Context) -> None:
    """Ordinary and invited customers and members of staff, as many of each; the monolith's counters are read."""
    context.world.things.put(routing_logs.come_all(context.world))


@when("a seller publishes listings in several categories and at several prices")
def seller_publishes_offers(context: Context) -> None:
    """They have one word in common, which no other listing has."""
    context.world.things.put(searches.publish(market_of(context.world)))


@then(
    "both sides find these listings by word, category and price within {limit:Duration}",
    formerly="both sides find them by word, category and price within {limit:Duration}",
)
def both_sides_find_them(context: Context, limit: Duration) -> None:
    """Each search finds those that fit it, and no other."""
    searches.demand_found(context.world, limit)


@then("all checks pass within {limit:Duration}")
def checks_pass(context: Context, limit: Duration) -> None:
    """None of the quick checks of the marketplace finds anything wrong; the time is for all of them together."""
    expect(context.world.things.get(readiness.Readiness), readiness.pass_within(limit), "The marketplace is not ready")


@then("the search index has answered")
def index_has_answered(context: Context) -> None:
    """The listings service says so beside its answer; a search of all listings would be too slow for many."""
    visits.demand_from_index(context.world)


@then("the listings service has at most {limit:Count} connections to its database")
def few_connections(context: Context, limit: int) -> None:
    """Each of its instances, as the database sees it."""
    seen = readiness.connections(context.world)
    expect(seen, readiness.are_at_most(limit), "The listings service takes too many connections to its database")


@then(
    "the listings service was asked once for each request, and the monolith passed on its answer",
    formerly="the listings service was asked once for each request, and has answered itself",
)
def service_has_answered_itself(context: Context) -> None:
    """Also where its answer is a refusal: the monolith has neither asked again nor answered in its place."""
    visits.demand_asked_once(context.world)


@then(
    "no customer was told that an existing listing does not exist",
    formerly="nobody was told that the listing does not exist",
)
def nobody_was_misled(context: Context) -> None:
    """Each request during the failure got the listing or an error, never a 404."""
    seen = customers.since_fault(Incident.of(context.world))
    expect(seen, customers.deny_no_listing(), "Customers were told that a listing does not exist")


@then("the monolith reports that its circuit breaker is open")
def breaker_is_open(context: Context) -> None:
    """Its figures tell the operator that it does not call the listings service."""
    expect(breaker.figures(context.world), breaker.has_opened(), "The monolith does not report an open circuit breaker")


@when("an invited customer opens listings until the circuit breaker is closed")
def customer_asks_until_closed(context: Context) -> None:
    """One after the other, for a minute at most."""
    context.world.things.put(breaker.try_until_closed(context.world))


@then(
    "the circuit breaker has closed after {trials:Count} successful trial calls",
    formerly="it has taken {trials:Count} successful trials",
)
def breaker_has_closed(context: Context, trials: int) -> None:
    """The listings service had answered exactly so often when the circuit breaker closed."""
    reason = f"The circuit breaker did not close after {trials} successful trials"
    expect(context.world.things.get(breaker.Trials), breaker.closed_it_after(trials), reason)


@then("everybody is served by the {side:Part}")
def everybody_is_served_by(context: Context, side: str) -> None:
    """By what the answers say, and by the log of the listings service."""
    visits.demand_side(context.world, side)


@then("everybody gets the right listing")
def everybody_gets_the_right_listing(context: Context) -> None:
    """From either side: the listing that was asked for, as it is stored."""
    expect(context.world.things.get(visits.Visits), visits.are_right(), "Somebody did not get the right listing")


@then("the log tells who answered each request, and why")
def logs_say_who_answered(context: Context) -> None:
    """For each request the side that has really answered it, and the rule that decided."""
    routing_logs.demand_true(context.world)


@then("the listings service knows the customer by the customer's own sign-in")
def sign_in_arrives(context: Context) -> None:
    """The monolith passes it on unchanged."""
    signed_in.demand_passed_on(context.world)


@then("monolith and listings service hold the same listings within {limit:Duration}")
def both_hold_the_same(context: Context, limit: Duration) -> None:
    """Every listing with all its content and pictures; and everybody finds what is for sale, and no more."""
    consistency.demand_same(context.world, limit)


@then("monolith and listings service hold the same listings within {limit:Duration} after the failure has ended")
def both_hold_the_same_again(context: Context, limit: Duration) -> None:
    """Nothing that was changed meanwhile is lost, and nothing is there twice."""
    consistency.demand_same(context.world, limit, after_failure=True)


@then(
    "for {span:Duration} no listing is copied to the listings service", formerly="for {span:Duration} nothing is copied"
)
def nothing_is_copied(context: Context, span: Duration) -> None:
    """No new listing leaves the monolith."""
    consistency.demand_nothing_copied(context.world, span)
