"""The roll-out of the marketplace: which share of its customers is moved to the listings service."""

from __future__ import annotations

from holdfast import Context, Duration, expect, given, then, when
from holdfast_examples.svetu.binding import rollout


@given("the roll-out is {stage:Stage}", hits=rollout.NEW_STAGE)
@when("the roll-out is {stage:Stage}", hits=rollout.NEW_STAGE)
def roll_out_is_set(context: Context, stage: tuple[str, str]) -> None:
    """Its main switch, and the share of customers whom the listings service is to serve."""
    rollout.set_stage(context.world, stage)


@given("the monolith is set to leave a failing listings service alone for {pause:Duration}", hits=rollout.NEW_SETTINGS)
def pause_is_set(context: Context, pause: Duration) -> None:
    """Its circuit breaker stays open for so long before it lets a trial through."""
    rollout.set_pause(context.world, pause)


@when(
    "{number:Count} {people:People} use the marketplace after each of these roll-out changes:",
    formerly="{number:Count} {people:People} come after each of these changes of the roll-out:",
    hits=rollout.NEW_SETTINGS,
)
def customers_come_after_changes(context: Context, number: int, people: str) -> None:
    """The same ones each time, with a restart of the monolith before they come."""
    context.world.things.put(rollout.grow(context.world, people, number, context.table))


@then("the monolith serves everybody each time")
def monolith_serves_everybody(context: Context) -> None:
    """The listings service has neither answered anybody nor got a request."""
    expect(context.world.things.get(rollout.Steps), rollout.move_nobody(), "Customers were moved who must not be")


@then("the log of the monolith names each mistyped share", formerly="its log names each mistyped share")
def log_names_mistaken_shares(context: Context) -> None:
    """The operator can see what was wrong."""
    expect(context.world.things.get(rollout.Steps), rollout.are_refused(), "A mistyped share is not reported")


@then(
    "the announced share of customers is served by the listings service each time",
    formerly="the announced share of them is moved each time",
)
def announced_share_is_moved(context: Context) -> None:
    """Nobody at 0 %, everybody at 100 %, and nearly as many as announced in between; never the listing of a shop."""
    matcher = rollout.move_the_announced_share()
    expect(context.world.things.get(rollout.Steps), matcher, "Another share of the customers was moved than announced")


@then("no customer goes back and forth between the two sides")
def moved_customers_stay(context: Context) -> None:
    """Repeated requests of a customer go to one side, until a larger share moves that customer."""
    matcher = rollout.keep_who_was_moved()
    expect(context.world.things.get(rollout.Steps), matcher, "Customers went back although the roll-out was growing")
