"""Steps that start background traffic, and check its error rate, latency and downtime."""

from __future__ import annotations

from decimal import Decimal

from holdfast.base.expect import expect
from holdfast.checks import failed_requests, served, silence
from holdfast.checks.web import soak_test, visitors
from holdfast.language.grammar import given, then, when
from holdfast.language.vocabulary import Duration
from holdfast.scenario.incident import incident_of
from holdfast.scenario.traffic import traffic_guard
from holdfast.scenario.world import Context
from holdfast.stores.common import isolated_member
from holdfast.stores.common.base_store import begin_writing, find_any_store


@given("customers are {doing:Doing}")
def customers_are_doing(context: Context, doing: str) -> None:
    """Start this kind of customer traffic in the background. It continues during faults."""
    traffic_guard.start_traffic(context.world, context.world.installation.customers(doing))


@given("the website is used {rate:Rate}")
def website_is_used(context: Context, rate: str) -> None:
    """Send the customers' traffic at exactly this rate. Each user acts once a second. Put it before that traffic."""
    visitors.set_rate(context.world, rate)


@when("customers are {doing:Doing} for {span:Duration}")
def customers_go_on(context: Context, doing: str, span: Duration) -> None:
    """Run this kind of customer traffic for the given time, without injecting a fault."""
    context.world.things.put(soak_test.run_soak_test(context.world, doing, span))


@then("no part needs more and more memory or connections")
def no_part_needs_more_memory(context: Context) -> None:
    """Every pod keeps running, and ends with about as much memory, connections and threads as at the start."""
    resource_usage = context.world.things.get(soak_test.SoakMetrics)
    expect(
        resource_usage,
        soak_test.has_no_leak(),
        "Under steady load, a pod restarted or leaked memory, connections or threads",
    )


@given("data is being saved in the {store:Store} all the time")
def data_is_saved(context: Context, store: str) -> None:
    """Keep writing to the data store in the background. A cache write counts as confirmed once a replica has it."""
    traffic_guard.start_traffic(context.world, begin_writing(find_any_store(context.world.installation, store)))


@given("a client stays connected to the primary {store:Member}")
def connection_is_kept(context: Context, store: str) -> None:
    """Keep writing to the current primary from its own node, even after another member takes over."""
    isolated_member.connect_writer_to_primary(context.world, store)


@given("a client stays connected to one {store:Member}")
def connection_to_one_is_kept(context: Context, store: str) -> None:
    """For a store without a primary: keep writing directly to the member that the fault will hit."""
    isolated_member.connect_writer_to_member(context.world, store)


@then("no customer waited longer than {limit:Duration} for an answer")
def nobody_waited(context: Context, limit: Duration) -> None:
    """During the fault, every request got a response within the limit. An error page counts as a response."""
    silence.assert_responses_within(context.world, limit)


@then("no requests fail")
def no_requests_fail(context: Context) -> None:
    """Every request since the first fault or change got the expected response."""
    failed_requests.assert_no_failures(context.world)


@then("at most {share:Percent} of requests fail")
def few_requests_fail(context: Context, share: Decimal) -> None:
    """At most this share of the requests since the first fault or change has failed."""
    failed_requests.assert_error_rate(context.world, share)


@then("{share:Percent} of the {whose:Group} customers waited at most {limit:Duration}")
def customers_were_served_within(context: Context, share: Decimal, whose: str, limit: Duration) -> None:
    """This share of the requests got a response in time. With several groups of customers, that holds for each."""
    reason = f"Fewer than {share} % of the {whose} customers got a response within {limit}"
    expect(served.collect_statistics(context.world), served.were_served_within(float(share), limit, whose), reason)


@then("customers waited between {least:Duration} and {most:Duration} longer during the failure")
def customers_waited_longer(context: Context, least: Duration, most: Duration) -> None:
    """During the fault, the median response time rose by an amount between these two limits."""
    response_times = served.measure_median_latencies(incident_of(context.world))
    expect(
        response_times,
        served.latency_grew_by(least, most),
        f"The increase in the median response time was not between {least} and {most}",
    )


@then("the {site:Site} is never down for longer than {gap:Duration}")
def site_is_never_down_for_longer(context: Context, gap: Duration, site: str) -> None:
    """No period in which all requests failed was longer than this."""
    failed_requests.assert_no_long_outage(context.world, site, gap)


@then("customers who cannot buy are told so within {limit:Duration}")
def customers_are_told(context: Context, limit: Duration) -> None:
    """Every request that could not be served got a timely error that gives the reason."""
    rejections = served.collect_failed_writes(incident_of(context.world))
    expect(rejections, served.have_clear_errors(limit), "Failed purchases did not get a clear error message in time")
