"""Steps specific to PostgreSQL: replication, the rejoining of a former primary, and restoring a backup."""

from __future__ import annotations

from holdfast.base.expect import expect
from holdfast.base.waiting import Deadline
from holdfast.checks.inspections import assert_no_differences, inspect_system
from holdfast.language.grammar import given, then, when
from holdfast.language.vocabulary import Duration
from holdfast.scenario.world import Context
from holdfast.stores.common.failover import Failover
from holdfast.stores.postgres import backup, rejoin, replica_checks, slots, tables, writer
from holdfast.stores.postgres.cluster import postgres_of
from holdfast.stores.postgres.restore import drill


@then("the unconfirmed writes of the former primary are gone")
def nothing_is_left(context: Context) -> None:
    """Rows that only the former primary had written are gone from every member, including that one."""
    rejoin_state = rejoin.read_rejoin_state(context.world, Deadline(context.suite.limits.at_rest))
    expect(rejoin_state, rejoin.has_no_diverged_rows(), "Unconfirmed writes of the former primary are still stored")


@then("the remaining replica has every sale before it is confirmed")
def remaining_replica_is_synchronous(context: Context) -> None:
    """While one replica is down, the other becomes the synchronous replica."""
    incident, timeout = Failover.of(context.world), context.suite.limits.at_rest
    reason = "The remaining replica did not become the synchronous replica"
    context.world.eventually(
        lambda deadline: rejoin.read_sync_replica_state(incident, deadline),
        rejoin.remaining_replica_is_synchronous(),
        timeout,
        reason,
    )


@then("every replica has the new data within {limit:Duration}")
def replicas_have_new_data(context: Context, limit: Duration) -> None:
    """The latest write can be read from every replica in time."""
    replica_checks.require_replicas_current(context.world, limit)


@then("a replica that stays down cannot fill the disk of the primary")
def disk_cannot_be_filled(context: Context) -> None:
    """The settings limit the WAL that the primary keeps for a replication slot to less than its disk size."""
    slot_settings = slots.read_wal_retention(postgres_of(context.world.installation))
    expect(
        slot_settings,
        slots.cannot_fill_the_volume(),
        "A replica that stays down can fill the disk of the primary database",
    )


@then("the replicas refuse direct writes")
def replicas_refuse_writes(context: Context) -> None:
    """Every replica rejects a direct write because it is read-only."""
    attempts = replica_checks.try_to_write_to_replicas(context.world.installation)
    expect(attempts, replica_checks.are_refused_as_read_only(), "A replica of the database accepts writes")


@given("a client on this node keeps writing to the primary database")
def client_writes_to_primary(context: Context) -> None:
    """Start a client on the primary's node that keeps writing to the primary, even during a network partition."""
    system = context.world.installation
    writer.start_member_writer(system, context.world.traffic, system.database.leading_pod())


@given("data has been written to the database for one backup interval")
def data_has_been_saved(context: Context) -> None:
    """Write test rows until the database's backup should have some. If backups are rare, do not wait for one."""
    drill.Drill.begin(context.world)


@when("the latest backup is restored next to the live database", hits=drill.hits)
def backup_is_restored(context: Context) -> None:
    """Restore the backup into an isolated, temporary database. Writes that are not yet backed up count as lost."""
    context.world.things.get(drill.Drill).make_copy()


@then("the restored database accepts writes within {limit:Duration}")
def restored_database_accepts_writes(context: Context, limit: Duration) -> None:
    """The restored database runs independently and accepts writes within the limit."""
    context.world.things.get(drill.StartedRestore).require_within_rto(limit)


@then("the restored database accepts writes within the time that the profile allows")
def restored_database_accepts_writes_in_time(context: Context) -> None:
    """The restored database runs independently and accepts writes within the time that the profile sets."""
    context.world.things.get(drill.StartedRestore).require_within_rto()


@then("the restored database has lost at most the last {limit:Duration} of data")
def restored_database_has_lost_at_most(context: Context, limit: Duration) -> None:
    """The restore lost no table's contents and no write older than this, and the backup schedule ensures that."""
    context.world.things.get(drill.StartedRestore).require_within_rpo(limit)


@then("the restored database has lost no more data than the profile allows")
def restored_database_has_lost_no_more_than_allowed(context: Context) -> None:
    """The restored database has all confirmed writes, except for the recent period that the profile allows."""
    context.world.things.get(drill.StartedRestore).require_within_rpo()


@then("the latest backup is not older than the profile allows")
def backup_is_recent(context: Context) -> None:
    """The backup's CronJob has succeeded within the profile's `backup.at_most_hours`."""
    assert_no_differences(inspect_system(context.world, backup.LatestBackup, backup.read_latest))


@then("every database has the tables and foreign keys that the profile lists")
def tables_match_profile(context: Context) -> None:
    """Everything under `tables` exists, no row lacks its parent, and the application has no excess privileges."""
    assert_no_differences(inspect_system(context.world, tables.TableCheck, tables.check_required_tables))
