"""What only a PostgreSQL can be asked: its copies, and a former leader that went on alone."""

from __future__ import annotations

from holdfast.base.expect import expect
from holdfast.base.waiting import Deadline
from holdfast.failover.failover import Failover
from holdfast.runner.grammar import given, then, when
from holdfast.runner.vocabulary import Duration
from holdfast.scenario.world import BehaveContext
from holdfast.stores.postgres import rejoin, replication_at_rest, slots, writer
from holdfast.stores.postgres.cluster import postgres_of
from holdfast.stores.postgres.restore import drill


@then("nothing that only the former leader had stored is left")
def nothing_is_left(context: BehaveContext) -> None:
    """No database has it any more, the former leader included."""
    seen = rejoin.look(context.world, Deadline(context.suite.limits.at_rest))
    expect(seen, rejoin.has_no_rows_of_its_own(), "Something that no customer was told of is still stored")


@then("the remaining copy has every sale before it is confirmed")
def remaining_copy_is_the_first(context: BehaveContext) -> None:
    """While the lost one is away, the other one has each sale before it is confirmed."""
    incident, within = Failover.of(context.world), context.suite.limits.at_rest
    reason = "The remaining copy did not become the first copy"
    context.world.eventually(lambda left: rejoin.synchrony(incident, left), rejoin.is_taken_over(), within, reason)


@then("every copy has the new data within {limit:Duration}")
def copies_are_fresh(context: BehaveContext, limit: Duration) -> None:
    """What was saved last is read in each copy of the database, in time."""
    replication_at_rest.demand_fresh_copies(context.world, limit)


@then("a copy that stays away cannot fill the disk of the leader")
def disk_cannot_be_filled(context: BehaveContext) -> None:
    """By the settings: what the leader keeps for a copy or a subscriber has a limit, and the disk is larger."""
    seen = slots.read(postgres_of(context.world.installation))
    expect(seen, slots.cannot_fill_the_volume(), "A copy that stays away can fill the disk of the leading database")


@then("the copies accept no changes of their own")
def copies_refuse_changes(context: BehaveContext) -> None:
    """What is written straight to a copy is refused because it can only be read."""
    attempts = replication_at_rest.try_to_write_to_followers(context.world.installation)
    expect(attempts, replication_at_rest.are_refused_as_read_only(), "A copy of the database accepts changes")


@given("a program on this machine keeps writing to the leading database")
def somebody_writes_beside_leader(context: BehaveContext) -> None:
    """In the leading database itself, from its own machine, whatever happens to the others."""
    system = context.world.installation
    writer.write_beside(system, context.world.traffic, system.database.leading_pod())


@given("data has been saved in the database for one round of its backup")
def data_has_been_saved(context: BehaveContext) -> None:
    """Until the backup has some of it, or should have. One that is made only now and then is not waited for."""
    drill.Drill.begin(context.world)


@when("the backup as it is now is restored beside the live database", hits=drill.hits)
def backup_is_restored(context: BehaveContext) -> None:
    """Into a copy that is kept apart from everything, and removed afterwards. What the backup gets later is lost."""
    context.world.things.get(drill.Drill).make_copy()


@then("the copy answers within {limit:Duration}")
def copy_answers(context: BehaveContext, limit: Duration) -> None:
    """It is a database of its own, and accepts new data."""
    context.world.things.get(drill.Pinned).demand_in_time(limit)


@then("the copy answers within the agreed time")
def copy_answers_as_agreed(context: BehaveContext) -> None:
    """The same, within the time that the profile names."""
    context.world.things.get(drill.Pinned).demand_in_time()


@then("the copy has everything that was confirmed until {limit:Duration} before")
def copy_has_everything(context: BehaveContext, limit: Duration) -> None:
    """Without holes or empty tables; and by the backup's schedule that would hold at any other moment, too."""
    context.world.things.get(drill.Pinned).demand_contents(limit)


@then("the copy lacks no more than the agreed loss")
def copy_has_what_was_agreed(context: BehaveContext) -> None:
    """The same, until the time that the profile names."""
    context.world.things.get(drill.Pinned).demand_contents()
