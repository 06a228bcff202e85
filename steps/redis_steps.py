"""Steps specific to Redis: writes without a replica, values with a TTL, and eviction."""

from __future__ import annotations

from holdfast.base.expect import expect
from holdfast.checks.inspections import store_with_primary
from holdfast.language.grammar import given, then
from holdfast.language.vocabulary import Duration
from holdfast.scenario.world import Context
from holdfast.stores.common import health_checks
from holdfast.stores.redis import durability, external, failover, memory


@then("the cache refuses writes within {limit:Duration}")
def cache_refuses_writes(context: Context, limit: Duration) -> None:
    """While all replicas are frozen, the primary rejects writes and stores none of them."""
    writes = failover.collect_writes_without_replica(context.world, limit)
    expect(writes, failover.rejects_unreplicated_writes(), "The cache accepted writes while it had no replica")


@given("a value is kept on every cache server")
def value_is_kept(context: Context) -> None:
    """Write a value with a TTL of five minutes to the primary, and wait until every replica has it."""
    context.world.things.put(durability.store_test_value(context.world))


@then("no cache server has dropped data because its memory was full")
def no_data_was_dropped(context: Context) -> None:
    """No server has evicted a key since it started, and each has memory to spare."""
    memory_usage = external.read_cache_memory(context.world.installation)
    expect(memory_usage, memory.evicts_no_keys(), "The cache has too little memory for its data")


@then("the data of the {store:Store} is also on a replica or on a disk")
def data_is_replicated_or_persisted(context: Context, store: str) -> None:
    """A cache outside the cluster has a replica that is in sync, or an append-only file."""
    health_checks.require_safe_settings(context.world, store_with_primary(context.world, store))
