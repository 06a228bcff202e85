"""Runs a restore drill: write test rows, record what the archive holds, restore it, and compare the copy."""

from __future__ import annotations

import contextlib
import secrets
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from math import inf
from typing import Literal

from holdfast.plugin.faults import ApiError, Hit, ScenarioFaults, Whom, means
from holdfast.plugin.restore import (
    DurationBounds,
    RestoredCopyFault,
    RestoreMeasurement,
    attach_measurements,
    check_restore_namespace,
    format_time_span,
)
from holdfast.plugin.store import (
    DIRECT,
    SYSTEM_CLOCK,
    Broken,
    Deadline,
    ExitCode,
    Finding,
    ObserverError,
    OutsideStore,
    Refusal,
    SqlAccount,
    SqlClient,
    SqlError,
    Unknown,
    World,
    attach_inference,
    compare_writes,
    mark_inferred,
)
from holdfast.plugin.traffic import guard_of, start_traffic
from holdfast.stores.postgres.accounts import PostgresBase
from holdfast.stores.postgres.cluster import postgres_of
from holdfast.stores.postgres.restore import rules, wal, writing
from holdfast.stores.postgres.restore.loss import ArchivedRange, measure_restore_loss
from holdfast.stores.postgres.restore.restore_method import (
    RESTORE_METHODS,
    ArchiveState,
    CopyPlan,
    LossWindow,
    RestoreMethod,
)
from holdfast.stores.postgres.restore.restore_monitor import RestoreMonitor
from holdfast.stores.postgres.restore.section import Restore
from holdfast.stores.postgres.restore.server import DrillServer
lazy from holdfast.stores.postgres.restore.judging import RestoreComparison, restore_failure
lazy from holdfast.stores.postgres.restore.table_queries import TableStatistics, compare_tables, read_statistics

_SAMPLE_INTERVAL_S = 1.0
_ARCHIVE_POLL_S = 3.0
_COPY_GRACE_S = 900.0  # the janitor removes the copy this long after the RTO
_WRITER_GRACE_S = 240.0  # extra time for the writer, which must keep running until the archive is pinned


def require_restore_section(database: PostgresBase) -> Restore:
    """Return the `restore` section of the database's profile entry. Raise Refusal if there is none."""
    if database.entry.restore is None:
        message = f'The profile does not say how the backup of "{database.name}" is restored.'
        raise Refusal(
            message, "Give it the key `restore`, or tag the scenario @needs.postgres.restore.", ExitCode.USAGE
        )
    return database.entry.restore


def open_restore_method(database: PostgresBase) -> RestoreMethod:
    """Return the restore method that the profile configures for the database."""
    restore = require_restore_section(database)
    return RESTORE_METHODS[restore.key].open(database, restore.method_section)


def hits(world: World, **_: object) -> list[Hit]:
    """Declare what the restore step affects, for the safety guards: a new copy, and no live pod."""
    if (restore := postgres_of(world.installation).entry.restore) is None:
        return []
    target = (
        f"no live pod: a copy by `{restore.key}` in {restore.namespace}, for up to {format_time_span(restore.rto_s)}"
    )
    return [Hit(means.RESTORE, Whom.OTHER, target=target)]


def run_preflight_checks(database: PostgresBase) -> None:
    """Run the restore's preflight checks, and raise Refusal if one fails. Nothing is created."""
    cluster, method = database.system.cluster, open_restore_method(database)
    check_restore_namespace(cluster, database.system.namespace, require_restore_section(database).namespace)
    if not (pin := method.pin()).missing and (pin.wal or pin.taken):
        _copy_fault(database, method.copy(pin, _new_copy_name())).precheck(cluster)


def preflight_problems(database: PostgresBase) -> list[str]:
    """Return the problems that would prevent a restore drill, for `holdfast profile check`.

    If there is one, the backup's findings are included, because the command then does not list them itself.
    """
    try:
        if database.entry.restore and not database.system.profile.why_no_faults_on(database.name):
            run_preflight_checks(database)
    except Refusal as refusal:
        return [f"restore: {refusal}", *(f"restore: {finding.line}" for finding in risks(database))]
    return []


def risks(database: PostgresBase) -> Sequence[Finding]:
    """Return the findings about missing, late or too infrequent backups that show without running a restore."""
    if restore := database.entry.restore:
        with contextlib.suppress(ApiError, SqlError, Refusal, Unknown):  # the drill and `profile check` report these
            method = open_restore_method(database)
            loss_window, archive_state = method.cycle(), method.pin()
            too_infrequent = [loss_window.setting] if loss_window.seconds > restore.rpo_s else []
            return list(dict.fromkeys([*archive_state.missing, *archive_state.behind, *too_infrequent]))
    return []


@dataclass(slots=True)
class Drill:
    """The state of one scenario's restore drill."""

    world: World
    database: PostgresBase
    restore: Restore
    method: RestoreMethod
    cycle: LossWindow
    segment_size: int  # of a WAL segment, in bytes; 0 if the backup is not a WAL archive
    samples: list[writing.WriteCheckpoint] = field(default_factory=list)
    live_tables: dict[str, TableStatistics] = field(default_factory=dict)  # when the drill began

    @classmethod
    def begin(cls, world: World) -> None:
        """Run the preflight checks, write test rows for one backup interval, and store the drill in `world`."""
        database = postgres_of(world.installation)
        restore, method = require_restore_section(database), open_restore_method(database)
        ScenarioFaults(world).prepare()
        database.require_access()
        run_preflight_checks(database)
        cycle = method.cycle()
        segment_size = 0 if method.pin().taken else wal.segment_size(database)
        drill = cls(world, database, restore, method, cycle, segment_size)
        live = DrillServer(database.sql, database.primary_address, database.table)
        drill.live_tables = read_statistics(live, database.entry.tables)
        start_traffic(world, database.write_slowly(writing.LONGEST_S + _WRITER_GRACE_S))
        drill._write_until_archived()
        world.things.put(drill)

    def _write_until_archived(self) -> None:
        """Keep the writer running until the archive has had time to receive its rows, and sample its progress."""
        guard = guard_of(self.world)
        traffic = self.world.traffic
        is_archived = False
        traffic.run.wait_confirmed(
            1, DIRECT, self.world.suite.limits.warm_up, unless=lambda: bool(guard.read_emergency_stop())
        )
        started = SYSTEM_CLOCK.now()
        next_poll = Deadline(0.0)
        absent_at = self.world.installation.cluster.now()  # the last time at which the archive had no test write
        while not writing.may_stop_writing(
            SYSTEM_CLOCK.now() - started, self.cycle.seconds, self.restore.rpo_s, is_archived=is_archived
        ):
            self.world.suite.check_lease()
            self.world.suite.stop.raise_if_stopped()
            guard.require_running()
            with contextlib.suppress(ApiError, ObserverError, SqlError):  # `make_copy` raises these if they persist
                self._record_sample()
                if next_poll.over and not is_archived:
                    polled_at = self.world.installation.cluster.now()
                    pin = self.method.pin()
                    is_archived = self._archived_writes(pin).surely > -inf
                    next_poll = Deadline(_ARCHIVE_POLL_S)
                    if is_archived and pin.wal:
                        self._add_archive_lag(
                            writing.archive_lag(self.samples, wal.segment_end(pin.wal, self.segment_size), absent_at)
                        )
                    absent_at = polled_at
            SYSTEM_CLOCK.sleep(_SAMPLE_INTERVAL_S)

    def _add_archive_lag(self, lag: float) -> None:
        """Add the measured delay of WAL archiving, in seconds, to the worst-case data loss.

        Writing stops just after a late segment has arrived, which is the best case. The worst is one interval later.
        """
        if lag and self.cycle.seconds <= self.restore.rpo_s:
            self.cycle = rules.delayed_cycle(self.cycle, lag)

    def _record_sample(self) -> None:
        """Record the latest committed test write, with the current WAL position and time."""
        self.samples.append(writing.sample(self.database, self.world.traffic.ledger, of_wal=bool(self.segment_size)))

    def _archived_writes(self, pin: ArchiveState) -> ArchivedRange:
        """Return which test writes are certainly, and which possibly, in the archive state `pin`."""
        return writing.archived(self.samples, pin, self.segment_size)

    def make_copy(self) -> None:
        """Record what the archive holds now, and create the objects that restore it.

        This forces neither a backup nor a WAL switch.
        """
        world, traffic = self.world, self.world.traffic
        guard_of(world).require_running()
        before = traffic.run.mark("pin")
        pin = self.method.pin()
        after = traffic.run.mark("pinned")
        pinned_at = world.installation.cluster.now()
        self._record_sample()
        traffic.stop()
        traffic.step_results.invalid = True  # these marks are not a fault, so there is no downtime to publish
        if pin.missing or not (pin.wal or pin.taken):
            causes = [*pin.missing, *pin.behind]
            if self.cycle.seconds > self.restore.rpo_s:
                causes.append(self.cycle.setting)
            if not causes:
                raise Unknown(f"holdfast cannot determine what to restore: it found {pin.description}.")
            raise restore_failure("There is no backup to restore", "", causes)
        plan = self.method.copy(pin, _new_copy_name())
        live = DrillServer(self.database.writer_sql, self.database.primary_address, self.database.table)
        sql = self._copy_client(plan, self.database.credentials_for(self.database.account))
        into_table = bool(self.database.entry.account.table_schema) and plan.account is None
        monitor = RestoreMonitor(
            world, self.method, plan, _copy_fault(self.database, plan), live, sql, into_table=into_table
        )
        ScenarioFaults(world).start(monitor.fault, [monitor])
        world.things.put(StartedRestore(self, pin, self._archived_writes(pin), (before, after), pinned_at, monitor))

    def _copy_client(self, plan: CopyPlan, live_account: SqlAccount) -> SqlClient:
        """Return a SQL client for the restored copy, with the plan's account or else the live one."""
        return SqlClient(self.world.installation.observer, plan.account or account_for_copy(live_account), plan.port)

    def reader(self, plan: CopyPlan) -> SqlClient:
        """Return the SQL client that reads the application's tables in the restored copy."""
        return self._copy_client(
            plan, self.database.credentials_for(self.world.installation.reader_account or self.database.account)
        )


def account_for_copy(account: SqlAccount) -> SqlAccount:
    """Return a live account's credentials for use on the restored copy, without server certificate verification.

    The copy is reached by its pod's IP address, which no certificate includes.
    """
    tls = {key: value for key, value in (account.tls or {}).items() if key in ("certificate", "key") and value}
    return SqlAccount(account.user, account.password, account.database, tls or None)


@dataclass(frozen=True, slots=True)
class StartedRestore:
    """A restore drill whose copy has been created, and can now be checked against the RTO and the RPO."""

    drill: Drill
    pin: ArchiveState
    archived: ArchivedRange
    moment: tuple[float, float]  # just before and just after the archive was pinned, on the writer's clock
    at: datetime  # when the archive was pinned, on the cluster's clock
    monitor: RestoreMonitor

    def require_within_rto(self, limit: float | None = None) -> None:
        """Raise Broken unless the restored copy accepts a write within `limit` seconds, by default the RTO."""
        rto = self.drill.restore.rto_s
        limit = rto if limit is None else limit
        duration = self.monitor.wait(min(limit, rto + _COPY_GRACE_S / 2))
        RestoreMeasurement.from_bounds("time", duration, limit, duration.compare_with_limit(limit)).attach()
        attach_measurements([("Time until the copy accepted a write", str(duration), self.pin.description)])
        if duration.compare_with_limit(limit) == "broken":
            raise self.monitor.timeout_error(duration, limit)
        if duration.compare_with_limit(limit) != "kept":
            raise Unknown(
                f"The restore took {duration}, which may or may not be within the limit of {format_time_span(limit)}."
            )

    def require_within_rpo(self, limit: float | None = None) -> None:
        """Raise Broken if the restore lost, or at worst could lose, more than `limit` seconds of confirmed writes.

        The default limit is the profile's RPO.
        """
        limit = self.drill.restore.rpo_s if limit is None else limit
        if (duration := self.monitor.wait(self.drill.restore.rto_s)).upper == inf:
            raise self.monitor.timeout_error(duration, self.drill.restore.rto_s)
        restored = self._compare_copy()
        error = restored.judge(limit)
        verdict: Literal["kept", "broken", "not known"]
        if error is None:
            verdict = "kept"
        elif isinstance(error, Broken):
            verdict = "broken"
        else:
            verdict = "not known"
        measurement = RestoreMeasurement.from_bounds("loss", restored.age, limit, verdict, restored.lost_writes_summary)
        measurement = replace(measurement, inferred_from=restored.age_inferred_from)
        measurement.attach()
        if measurement.inferred_from and error is None:
            max_loss = format_time_span(restored.age.upper)
            statement = f'A restore of "{self.drill.database.name}" loses at most {max_loss} of data'
            attach_inference(statement, measurement.inferred_from)
        worst = "without limit" if restored.cycle.seconds == inf else format_time_span(restored.cycle.seconds)
        attach_measurements(
            [
                ("Age of the oldest missing write", measurement.value, restored.lost_writes_summary),
                ("Worst-case data loss", mark_inferred(worst, "the settings"), restored.cycle.setting),
                (
                    "Tables with rows",
                    len(restored.copy.tables_with_rows),
                    f"{len(restored.live.tables_with_rows)} in the live database",
                ),
                *((f"Rows of {table.name}", str(table), "") for table in restored.comparisons),
            ]
        )
        if error:
            raise error

    def _compare_copy(self) -> RestoreComparison:
        """Read the restored copy, and compare it with the confirmed writes and the live tables."""
        database, traffic, copy = self.drill.database, self.drill.world.traffic, self.monitor.server
        attempts = traffic.attempts(DIRECT)
        rows = copy.rows(traffic.ledger)
        tables = database.entry.tables
        ledger = compare_writes(attempts, rows, "the copy")
        live = DrillServer(database.sql, database.primary_address, copy.table)
        copy_reader = DrillServer(self.drill.reader(self.monitor.plan), copy.address, copy.table)
        return RestoreComparison(
            self.pin,
            self.drill.cycle,
            measure_restore_loss(attempts, {row.seq for row in rows}, self.moment, self.archived),
            len(ledger.altered) + len(ledger.duplicates),
            live.contents(tables, restored=False),
            copy_reader.contents(tables, restored=True),
            tables,
            self._estimate_backup_age(copy),
            compare_tables(live, copy_reader, self.drill.live_tables),
            self.at.timestamp(),
        )

    def _estimate_backup_age(self, copy: DrillServer) -> DurationBounds | None:
        """Return bounds on the age of the backup's data in seconds, or None if it cannot be determined.

        For a dump, its Job's start and end give the bounds. Otherwise the last replayed commit gives only an upper
        bound, because the database may have been idle since then.
        """
        if self.pin.taken and not self.pin.claimed:
            ended = datetime.fromisoformat(self.pin.facts["finished"]) if "finished" in self.pin.facts else self.at
            return DurationBounds((self.at - ended).total_seconds() - 1, (self.at - self.pin.taken).total_seconds() + 1)
        replayed = copy.last_replayed_commit()
        if replayed is None or (not self.pin.exact and replayed > self.drill.samples[0].at):
            return None
        return DurationBounds(0.0, (self.at - replayed).total_seconds() + 1)


def _copy_fault(database: PostgresBase, plan: CopyPlan) -> RestoredCopyFault:
    """Return the fault that creates the restored copy, isolates it from the live database, and removes it again."""
    restore = require_restore_section(database)
    terms = database.entry.selector.split(",")
    live_labels = dict(term.split("=", 1) for term in terms if term.count("=") == 1 and "!" not in term)
    ports = sorted({plan.port, database.port})
    external_addresses = database.addresses() if isinstance(database, OutsideStore) else []
    lifetime_s = restore.rto_s + _COPY_GRACE_S
    return RestoredCopyFault(
        database.system.namespace,
        restore.namespace,
        plan.objects,
        lifetime_s,
        ports,
        plan.egress,
        plan.ingress,
        plan.lent,
        live_labels,
        external_addresses,
        aimed_at=database.entry.names,
    )


def _new_copy_name() -> str:
    return f"holdfast-copy-{secrets.token_hex(3)}"
