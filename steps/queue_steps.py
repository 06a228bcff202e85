"""Messages that are sent to a queue and read from it while something happens."""

from __future__ import annotations

from holdfast.failover import failover, isolated_member, readers
from holdfast.failover.base_store import any_store_of, begin_writing
from holdfast.runner.grammar import given, then
from holdfast.runner.vocabulary import Duration
from holdfast.scenario.traffic import traffic_guard
from holdfast.scenario.world import BehaveContext


@given("messages are being sent to the {store:Store} all the time")
def messages_are_sent(context: BehaveContext, store: str) -> None:
    """To a queue of holdfast's own, with the settings of the team's. Without a reader they pile up."""
    traffic_guard.start_traffic(context.world, begin_writing(any_store_of(context.world.installation, store)))


@given("a reader takes the messages from the {store:Store}")
def reader_takes_messages(context: BehaveContext, store: str) -> None:
    """Only those that holdfast sends. It connects again whenever it has to."""
    readers.begin(context.world, store)


@then("the {store:Store} accepts messages again within {limit:Duration}")
def messages_are_accepted_again(context: BehaveContext, store: str, limit: Duration) -> None:
    """Senders get confirmations again in time."""
    failover.demand_writes_again(context.world, store, limit)


@then("readers of the {store:Store} get messages again within {limit:Duration}")
def readers_get_messages_again(context: BehaveContext, store: str, limit: Duration) -> None:
    """They were never without a new message for longer."""
    readers.demand_messages_again(context.world, store, limit)


@then("the {store:Member} that is cut off stops accepting messages within {limit:Duration}")
def cut_off_server_stops(context: BehaveContext, store: str, limit: Duration) -> None:
    """Also from a sender that still reaches it, on a connection from before."""
    isolated_member.demand_stopped(context.world, store, limit)


@then("the {store:Store} delivers every accepted message at least once")
def every_message_is_delivered(context: BehaveContext, store: str) -> None:
    """A reader has got it, or gets it now. Messages that come again are counted, and break nothing."""
    readers.demand_all_delivered(context.world, store)


@then("the {store:Store} delivers the messages in the order in which it accepted them")
def messages_are_in_order(context: BehaveContext, store: str) -> None:
    """None first comes before one that was accepted before it was sent. Readers go on when the lost server is back."""
    readers.demand_in_order(context.world, store)
