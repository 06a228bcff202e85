"""What databases and cache servers accept: copies in normal operation, and the cache while some are away."""

from __future__ import annotations

from holdfast.base.expect import expect
from holdfast.runner.grammar import given, then
from holdfast.runner.vocabulary import Duration
from holdfast.scenario.world import BehaveContext
from holdfast.stores.postgres import replication_at_rest
from holdfast.stores.redis import durability, failover, memory


@then("the cache refuses new data within {limit:Duration}")
def cache_refuses_data(context: BehaveContext, limit: Duration) -> None:
    """While there is no copy nothing new is accepted, and what was refused is not stored."""
    seen = failover.refused_writes(context.world, limit)
    expect(seen, failover.refuses_uncopied(), "The cache accepted data of which it could make no copy")


@then("the {store:Store} accepts new data again within {limit:Duration}")
def store_accepts_data_again(context: BehaveContext, store: str, limit: Duration) -> None:
    """Data is confirmed again in time after the loss, or after the copies of a cache are back."""
    failover.demand_writes_again(context.world, store, limit)


@then("every copy has the new data within {limit:Duration}")
def copies_are_fresh(context: BehaveContext, limit: Duration) -> None:
    """What was saved last is read in each copy of the database, in time."""
    replication_at_rest.demand_fresh_copies(context.world, limit)


@given("a value is kept on every cache server")
def value_is_kept(context: BehaveContext) -> None:
    """It was given to the leader for five minutes, and has reached every copy."""
    context.world.things.put(durability.keep_value(context.world))


@then("no cache server has thrown anything away for want of memory")
def nothing_is_thrown_away(context: BehaveContext) -> None:
    """Since its start; and there is room for more."""
    seen = memory.read_memory(context.world.installation.cache)
    expect(seen, memory.throws_nothing_away(), "The cache has too little memory for what it is given")


@then("the copies accept no changes of their own")
def copies_refuse_changes(context: BehaveContext) -> None:
    """What is written straight to a copy is refused because it can only be read."""
    attempts = replication_at_rest.try_to_write_to_followers(context.world.installation)
    expect(attempts, replication_at_rest.are_refused_as_read_only(), "A copy of the database accepts changes")
