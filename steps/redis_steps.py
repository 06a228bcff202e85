"""What only a Redis can be asked: writes without a copy, a value with a lifetime, its memory."""

from __future__ import annotations

from holdfast.base.expect import expect
from holdfast.failover import health_checks
from holdfast.runner.grammar import given, then
from holdfast.runner.vocabulary import Duration
from holdfast.scenario.world import BehaveContext
from holdfast.stores.redis import durability, failover, memory, outside


@then("the cache refuses new data within {limit:Duration}")
def cache_refuses_data(context: BehaveContext, limit: Duration) -> None:
    """While there is no copy nothing new is accepted, and what was refused is not stored."""
    seen = failover.refused_writes(context.world, limit)
    expect(seen, failover.refuses_uncopied(), "The cache accepted data of which it could make no copy")


@given("a value is kept on every cache server")
def value_is_kept(context: BehaveContext) -> None:
    """It was given to the leader for five minutes, and has reached every copy."""
    context.world.things.put(durability.keep_value(context.world))


@then("no cache server has thrown anything away for want of memory")
def nothing_is_thrown_away(context: BehaveContext) -> None:
    """Since its start; and there is room for more."""
    seen = outside.memory_of(context.world.installation)
    expect(seen, memory.throws_nothing_away(), "The cache has too little memory for what it is given")


@then("another server or a disk has a copy of its data")
def data_has_a_second_place(context: BehaveContext) -> None:
    """For a cache outside the cluster: a replica in sync, or an append-only file."""
    health_checks.demand_safe_settings(context.world, context.world.things.get(health_checks.Leader).store)
