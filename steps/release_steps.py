"""Releases, maintenance, and instances that hang: what operation does to the application."""

from __future__ import annotations

from collections.abc import Callable

from holdfast.base.expect import expect
from holdfast.checks.workloads import hung_instance, replacement, rollout
from holdfast.faults import means
from holdfast.runner.grammar import then, when
from holdfast.runner.vocabulary import Duration
from holdfast.scenario.injection.hits import Hit, Whom
from holdfast.scenario.injection.victim import hits_of_words
from holdfast.scenario.world import BehaveContext, World


@when("{release:Release} is released", hits=hits_of_words)
def version_is_released(context: BehaveContext, release: Callable[[World], rollout.Release]) -> None:
    """It begins to take the place of the old version, whether it can work or not."""
    context.world.things.put(release(context.world))


@when(
    "maintenance tries to stop two instances of each part at once",
    hits=[Hit(means.EVICT, Whom.TWO, replacement.maintained)],
)
def maintenance_tries(context: BehaveContext) -> None:
    """Part after part: the second instance is asked for before the first can be replaced."""
    context.world.things.put(replacement.ask_for_two_of_each(context.world))


@then("the release is complete within {limit:Duration}")
def release_is_complete(context: BehaveContext, limit: Duration) -> None:
    """The platform reports that all instances were replaced, in time."""
    rollout.demand_complete(context.world, limit)


@then("the release is reported as stuck within {limit:Duration}")
def release_is_stuck(context: BehaveContext, limit: Duration) -> None:
    """The platform says so in time, and until then enough instances of the old version serve at every look."""
    rollout.demand_stuck(context.world, limit)


@then("it receives no more requests after {limit:Duration}")
def instance_is_out_of_service(context: BehaveContext, limit: Duration) -> None:
    """Requests go to the other instances only, in time."""
    hung_instance.demand_out_of_service(context.world, limit)


@then("no customer of the other instances was turned away")
def others_served(context: BehaveContext) -> None:
    """Only whoever was at the instance that hung has noticed it."""
    seen = hung_instance.looks_at_others(context.world)
    expect(seen, hung_instance.all_served(), "Customers of other instances were turned away")


@then("it may stop only one of each")
def one_instance_at_a_time(context: BehaveContext) -> None:
    """The first instance of each part was given, the second one refused until the first is replaced."""
    seen = context.world.things.get(replacement.Maintenance)
    expect(seen, replacement.one_at_a_time(), "Maintenance could not stop exactly one instance of each part")
