"""Steps for the Svetu example's gradual rollout, which moves customers from the monolith to the listings service."""

from __future__ import annotations

from holdfast import Context, Duration, expect, given, then, when
from holdfast_examples.common.binding.inspections import assert_no_differences
from holdfast_examples.svetu.binding import rollout


@given("the roll-out is {stage:Stage}", hits=rollout.STAGE_CHANGE_HITS)
@when("the roll-out is {stage:Stage}", hits=rollout.STAGE_CHANGE_HITS)
def roll_out_is_set(context: Context, stage: tuple[str, str]) -> None:
    """Set the rollout's feature flag, and the percentage of customers that the listings service should serve."""
    rollout.set_stage(context.world, stage)


@given(
    "the circuit breaker of the monolith is set to stay open for {pause:Duration}", hits=rollout.SETTINGS_CHANGE_HITS
)
def pause_is_set(context: Context, pause: Duration) -> None:
    """Set how long the monolith's circuit breaker stays open before it allows a trial call."""
    rollout.set_breaker_timeout(context.world, pause)


@when(
    "{number:Count} {people:People} use the marketplace after each of these roll-out changes:",
    hits=rollout.SETTINGS_CHANGE_HITS,
)
def customers_come_after_changes(context: Context, number: int, people: str) -> None:
    """For each table row, change the rollout, restart the monolith, and send requests as the same customers."""
    context.world.things.put(rollout.apply_rollout_changes(context.world, people, number, context.table))


@then("every pod of the monolith uses the roll-out settings that the operator chose")
def chosen_settings_are_used(context: Context) -> None:
    """Each pod reports the configured feature flag, percentage and number of invited customers."""
    assert_no_differences(rollout.inspect_rollout_settings(context.world))


@then("the monolith serves everybody each time")
def monolith_serves_everybody(context: Context) -> None:
    """The listings service has received no request and served no customer."""
    expect(
        context.world.things.get(rollout.RolloutResults),
        rollout.route_nobody_to_service(),
        "Customers were sent to the listings service although none should be",
    )


@then("the log of the monolith names each mistyped percentage")
def log_names_mistaken_shares(context: Context) -> None:
    """The monolith has logged each invalid rollout percentage, so that the operator can correct it."""
    rollout.assert_invalid_percentages_logged(context.world)


@then("the listings service serves the chosen percentage of customers each time")
def announced_share_is_moved(context: Context) -> None:
    """The listings service serves about the set share of customers (exactly at 0% and 100%), and no shop listings."""
    matcher = rollout.route_configured_share()
    expect(
        context.world.things.get(rollout.RolloutResults),
        matcher,
        "The listings service did not serve the configured share of customers",
    )


@then("no customer goes back and forth between monolith and listings service")
def moved_customers_stay(context: Context) -> None:
    """A customer's requests always go to the same backend, until a higher percentage moves that customer."""
    matcher = rollout.have_sticky_routing()
    expect(
        context.world.things.get(rollout.RolloutResults),
        matcher,
        "Customers were sent back and forth between the monolith and the listings service",
    )
