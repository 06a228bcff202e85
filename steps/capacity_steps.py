"""The number of instances of what grows: within the agreed limits, and when many customers come."""

from __future__ import annotations

from holdfast.base.expect import expect
from holdfast.checks import load_ramp
from holdfast.checks.autoscaler import load_peak, sizes
from holdfast.checks.completeness import WEBSITE
from holdfast.faults import means
from holdfast.faults.guards import LONGEST_S
from holdfast.runner.grammar import given, then, when
from holdfast.runner.vocabulary import Duration
from holdfast.scenario.injection.hits import calls_to
from holdfast.scenario.world import BehaveContext


@given("the application runs with as few instances as agreed")
@given("the website runs with as few instances as agreed")
def application_has_smallest_size(context: BehaveContext) -> None:
    """That is enough for quiet times; all of them are ready, and customers for a rush stand by."""
    load_peak.prepare(context.world)


@when("a rush of customers comes for {span:Duration}", hits=lambda _, span: [calls_to(WEBSITE, span, means.LOAD)])
def customers_rush(context: BehaveContext, span: Duration) -> None:
    """Many more customers than the smallest size can serve; each comes when he comes, whatever the others get."""
    context.world.things.put(load_peak.begin_peak(context.world, span))


@when("the number of customers grows to {number:Count}", hits=[calls_to(WEBSITE, LONGEST_S, means.LOAD)])
def number_of_customers_grows(context: BehaveContext, number: int) -> None:
    """Each comes when he comes, whatever the others get, and none stays away because it is slow."""
    context.world.things.put(load_ramp.ramp_up(context.world, number))


@then("the number of instances is as agreed again within {limit:Duration}")
def size_is_corrected(context: BehaveContext, limit: Duration) -> None:
    """Nobody has to help: neither too few nor too many instances."""
    sizes.demand_correction(context.world, limit)


@then("enough instances serve them within {limit:Duration}")
def application_has_grown(context: BehaveContext, limit: Duration) -> None:
    """As many as the demand asks for, never more than agreed, and the new ones do their share."""
    grown = load_peak.growth(context.world)
    expect(grown, load_peak.has_grown_within(limit), "The application did not grow with the demand")


@then("the extra instances are stopped within {limit:Duration} after the rush")
def extra_instances_are_stopped(context: BehaveContext, limit: Duration) -> None:
    """The smallest number is reached in time and stays; it was never below, and did not rise again in between."""
    load_peak.demand_shrinking(context.world, limit)
    expect(load_peak.hold(context.world), load_peak.stays_small(), "The number of instances did not come to rest")
