"""Steps about autoscaling: the replica count stays within its limits and follows the load."""

from __future__ import annotations

from holdfast.base.expect import expect
from holdfast.checks import load_ramp
from holdfast.checks.autoscaler import autoscaler, load_peak, manual_scaling
from holdfast.checks.full_recovery import WEBSITE
from holdfast.checks.inspections import assert_no_differences, inspect_system
from holdfast.faults import means
from holdfast.faults.guards import MAX_FAULT_DURATION_S
from holdfast.language.grammar import given, then, when
from holdfast.language.vocabulary import Duration
from holdfast.scenario.injection.hits import calls_to
from holdfast.scenario.world import Context


@given("the application runs with its minimum number of pods")
@given("the website runs with its minimum number of pods")
def application_has_smallest_size(context: Context) -> None:
    """Check that the autoscaled workload runs its minimum number of pods, all ready. Prepare a later load spike."""
    load_peak.prepare(context.world)


@when("a rush of customers comes for {span:Duration}", hits=lambda _, span: [calls_to(WEBSITE, span, means.LOAD)])
def customers_rush(context: Context, span: Duration) -> None:
    """Send far more requests than the minimum replicas can serve, at a rate that slow responses do not lower."""
    context.world.things.put(load_peak.run_load_peak(context.world, span))


@when("the number of customers grows to {number:Count}", hits=[calls_to(WEBSITE, MAX_FAULT_DURATION_S, means.LOAD)])
def number_of_customers_grows(context: Context, number: int) -> None:
    """Ramp the load up to this many customers. Slow responses do not lower the request rate."""
    context.world.things.put(load_ramp.ramp_up(context.world, number))


@then("the number of pods is back between its minimum and maximum within {limit:Duration}")
def size_is_corrected(context: Context, limit: Duration) -> None:
    """The replica count returns to between its minimum and maximum without manual action."""
    manual_scaling.assert_hpa_corrects(context.world, limit)


@then("enough pods serve the customers within {limit:Duration}")
def application_has_grown(context: Context, limit: Duration) -> None:
    """The workload scales up as far as the load needs, within its maximum, and the new pods receive traffic."""
    growth = load_peak.evaluate_scale_up(context.world)
    expect(growth, load_peak.scaled_up_within(limit), "The application did not keep up with the load")


@then("the extra pods are stopped within {limit:Duration} after the rush")
def extra_pods_are_stopped(context: Context, limit: Duration) -> None:
    """The workload scales down to its minimum in time and stays there, without going lower or rising again."""
    load_peak.assert_scaled_down(context.world, limit)
    expect(
        load_peak.watch_for_flapping(context.world),
        load_peak.stays_at_min_replicas(),
        "The number of pods did not stay at the minimum after the load spike",
    )


@then("the autoscaler has the minimum, maximum and target load that the profile lists")
def autoscaler_matches_profile(context: Context) -> None:
    """The HorizontalPodAutoscaler has the profile's settings, and scales by no other metric."""
    assert_no_differences(inspect_system(context.world, autoscaler.HpaRules, autoscaler.read_rules))
