"""Steps that produce and consume messages on a queue during a fault."""

from __future__ import annotations

from holdfast.language.grammar import given, then
from holdfast.language.vocabulary import Duration
from holdfast.scenario.traffic import traffic_guard
from holdfast.scenario.world import Context
from holdfast.stores.common import failover, isolated_member, readers
from holdfast.stores.common.base_store import begin_writing, find_any_store


@given("messages are being sent to the {store:Store} all the time")
def messages_are_sent(context: Context, store: str) -> None:
    """Keep publishing to a test queue that is configured like the application's. This starts no consumer."""
    traffic_guard.start_traffic(context.world, begin_writing(find_any_store(context.world.installation, store)))


@given("a consumer reads the messages from the {store:Store}")
def consumer_reads_messages(context: Context, store: str) -> None:
    """Start a consumer that reads only holdfast's test messages, and reconnects when necessary."""
    readers.start_consuming(context.world, store)


@then("the {store:Store} accepts messages again within {limit:Duration}")
def messages_are_accepted_again(context: Context, store: str, limit: Duration) -> None:
    """The broker confirms published messages again within the limit."""
    failover.require_writes_resume(context.world, store, limit)


@then("consumers of the {store:Store} get messages again within {limit:Duration}")
def consumers_get_messages_again(context: Context, store: str, limit: Duration) -> None:
    """Consumers never waited longer than the limit for a new message."""
    readers.require_deliveries_resume(context.world, store, limit)


@then("the {store:Member} that is cut off stops accepting messages within {limit:Duration}")
def cut_off_server_stops(context: Context, store: str, limit: Duration) -> None:
    """The isolated broker confirms no more messages, even to a producer that still has a connection to it."""
    isolated_member.require_confirmations_stop(context.world, store, limit)


@then("the {store:Store} delivers every accepted message at least once")
def every_message_is_delivered(context: Context, store: str) -> None:
    """Every confirmed message was consumed, or can be consumed now. Duplicates are counted but allowed."""
    readers.require_all_delivered(context.world, store)


@then("the {store:Store} delivers the messages in the order in which it accepted them")
def messages_are_in_order(context: Context, store: str) -> None:
    """No message overtakes one that was confirmed before it was sent, even after the failed broker returns."""
    readers.require_in_order(context.world, store)
