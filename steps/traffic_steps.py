"""Who buys, looks or saves data while something happens, and what customers got."""

from __future__ import annotations

from decimal import Decimal

from holdfast.base.expect import expect
from holdfast.checks import served, silence, turned_away
from holdfast.checks.web import endurance
from holdfast.failover import isolated_member
from holdfast.failover.base_store import any_store_of, begin_writing
from holdfast.runner.grammar import given, then, when
from holdfast.runner.vocabulary import Duration
from holdfast.scenario.incident import incident_of
from holdfast.scenario.traffic import traffic_guard
from holdfast.scenario.world import BehaveContext


@given("customers are {doing:Doing}")
def customers_are_doing(context: BehaveContext, doing: str) -> None:
    """They do this all the time, whatever happens to the system."""
    traffic_guard.start_traffic(context.world, context.world.installation.customers(doing))


@when("customers are {doing:Doing} for {span:Duration}")
def customers_go_on(context: BehaveContext, doing: str, span: Duration) -> None:
    """They do this all the time, and nothing is broken."""
    context.world.things.put(endurance.watch(context.world, doing, span))


@then("no part needs more and more memory or connections")
def no_part_needs_more_memory(context: BehaveContext) -> None:
    """Every instance lives to the end, and needs about as much of these, and of threads, as at the beginning."""
    seen = context.world.things.get(endurance.Endurance)
    expect(seen, endurance.needs_no_more(), "A part of the system would not last for long under this load")


@given("data is being saved in the {store:Store} all the time")
def data_is_saved(context: BehaveContext, store: str) -> None:
    """Whatever happens to it. What a cache has confirmed is on a copy, too."""
    traffic_guard.start_traffic(context.world, begin_writing(any_store_of(context.world.installation, store)))


@given("a program keeps its connection to the leading {store:Member}")
def connection_is_kept(context: BehaveContext, store: str) -> None:
    """It runs on the same machine, and keeps writing there whoever else may lead."""
    isolated_member.keep_connection(context.world, store)


@given("a program keeps its connection to one {store:Member}")
def connection_to_one_is_kept(context: BehaveContext, store: str) -> None:
    """The same where none leads: to the one that the failure will hit."""
    isolated_member.keep_connection_to_one(context.world, store)


@then("no customer waited longer than {limit:Duration} for an answer")
def nobody_waited(context: BehaveContext, limit: Duration) -> None:
    """While the failure lasted. An error page is an answer, too."""
    silence.demand_answers(context.world, limit)


@then("no customer was turned away")
def no_customer_was_turned_away(context: BehaveContext) -> None:
    """Every request since the first failure or change was answered as it should be."""
    turned_away.demand_none(context.world)


@then("at most {share:Percent} of customers were turned away")
def few_customers_were_turned_away(context: BehaveContext, share: Decimal) -> None:
    """Hardly any request since the first failure or change was not answered."""
    turned_away.demand_at_most(context.world, share)


@then("{share:Percent} of the {whose:Group} customers waited at most {limit:Duration}")
def customers_were_served_within(context: BehaveContext, share: Decimal, whose: str, limit: Duration) -> None:
    """Almost all customers had their answer in time; where there are several groups of them, in each group."""
    reason = f"Fewer than {share} % of the {whose} customers had their answer within {limit}"
    expect(served.served(context.world), served.were_served_within(float(share), limit, whose), reason)


@then("customers waited between {least:Duration} and {most:Duration} longer meanwhile")
def customers_waited_longer(context: BehaveContext, least: Duration, most: Duration) -> None:
    """By so much half of them at least had to wait longer for the same, and no more."""
    seen = served.waits(incident_of(context.world))
    expect(seen, served.grew_by(least, most), f"Customers did not wait {least} to {most} longer")


@then(
    "the {site:Site} was never away for longer than {gap:Duration}",
    formerly="the shop was never away for longer than {gap:Duration}",
)
def site_was_never_away_for_longer(context: BehaveContext, gap: Duration, site: str = "shop") -> None:
    """At no time was everybody turned away for so long."""
    turned_away.demand_never_away(context.world, site, gap)


@then("customers who cannot buy are told so within {limit:Duration}")
def customers_are_told(context: BehaveContext, limit: Duration) -> None:
    """Nobody is left waiting, and nobody is refused without being told why."""
    seen = served.refusals(incident_of(context.world))
    expect(seen, served.are_clear(limit), "Customers were not told clearly that they cannot buy")
