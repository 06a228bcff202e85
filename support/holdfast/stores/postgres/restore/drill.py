"""The course of a restore drill: write, pin the archive, make the copy, wait for it, and compare."""

from __future__ import annotations

import contextlib
import secrets
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from math import inf

from holdfast.base.errors import Broken, ExitCode, Refusal, Unknown
from holdfast.base.inferred import mark_inferred
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.clients.sql import Account, SqlClient, SqlError
from holdfast.failover.external.store import OutsideStore
from holdfast.faults import means
from holdfast.faults.copies import Copy, check_place
from holdfast.findings.finding import Finding
from holdfast.kube import ApiError
from holdfast.observer.run import ObserverError
from holdfast.report.attach import attach_figures
from holdfast.report.inferences import attach_inference
from holdfast.report.restores import RestoreFigure
from holdfast.scenario.injection.hits import Hit, Hits, Whom
from holdfast.scenario.injection.injector import injector
from holdfast.scenario.traffic import DIRECT, traffic_guard
from holdfast.scenario.world import World
from holdfast.stores.postgres.accounts import AnyPostgres
from holdfast.stores.postgres.cluster import postgres_of
from holdfast.stores.postgres.restore import rules, wal, writing
from holdfast.stores.postgres.restore.arrival import Arrival
from holdfast.stores.postgres.restore.judging import Restored, broken
from holdfast.stores.postgres.restore.section import Restore
from holdfast.stores.postgres.restore.server import Server
from holdfast.stores.postgres.restore.table_queries import TableStatistics, compare_tables, read_statistics
from holdfast.stores.postgres.restore.way import WAYS, CopyPlan, Cycle, Pin, RestoreMethod
from holdfast.verdicts.ledger import compare
from holdfast.verdicts.restore import Archived, Bounds, Verdict, loss, span

_SAMPLE_S, _PIN_S = 1.0, 3.0  # between two samples, and two looks at the archive
_SPARE_S = 900.0  # after the RTO, until the janitor removes the copy
_AFTER_S = 240.0  # for which the writer may go on after the longest writing, until the moment is pinned


def restore_of(database: AnyPostgres) -> Restore:
    if database.entry.restore is None:
        sentence = f'The profile does not say how the backup of "{database.name}" is restored.'
        raise Refusal(
            sentence, "Give it the key `restore`, or tag the scenario @needs.postgres.restore.", ExitCode.USAGE
        )
    return database.entry.restore


def way_of(database: AnyPostgres) -> RestoreMethod:
    restore = restore_of(database)
    return WAYS[restore.key].open(database, restore.way)


def hits(world: World, **_: object) -> Hits:
    """What the restoring step does."""
    if (restore := postgres_of(world.installation).entry.restore) is None:
        return []
    target = f"no live pod: a copy by `{restore.key}` in {restore.namespace}, for up to {span(restore.rto_s)}"
    return [Hit(means.RESTORE, Whom.OTHER, target=target)]


def rehearse(database: AnyPostgres) -> None:
    """Raises the Refusal that the copy would meet, as far as that is known before the pin. It only reads."""
    cluster, way = database.system.cluster, way_of(database)
    check_place(cluster, database.system.namespace, restore_of(database).namespace)
    if not (pin := way.pin()).missing and (pin.wal or pin.taken):
        _fault(database, way.copy(pin, _name())).precheck(cluster)


def obstacles(database: AnyPostgres) -> list[str]:
    """The same for `profile check`, which lists no findings of a store that has an obstacle."""
    try:
        if database.entry.restore:
            rehearse(database)
    except Refusal as refusal:
        return [f"restore: {refusal}", *(f"restore: {one.line}" for one in risks(database))]
    return []


def risks(database: AnyPostgres) -> Sequence[Finding]:
    """What speaks against the promise without a drill."""
    if restore := database.entry.restore:
        with contextlib.suppress(ApiError, SqlError, Refusal, Unknown):  # the drill and `profile check` tell
            way = way_of(database)
            cycle, pin = way.cycle(), way.pin()
            rare = [cycle.setting] if cycle.seconds > restore.rpo_s else []
            return list(dict.fromkeys([*pin.missing, *pin.behind, *rare]))
    return []


@dataclass(slots=True)
class Drill:
    """One scenario's drill."""

    world: World
    database: AnyPostgres
    restore: Restore
    way: RestoreMethod
    cycle: Cycle
    segment_size: int  # 0: its backup is no WAL archive
    samples: list[writing.Sample] = field(default_factory=list)
    live_tables: dict[str, TableStatistics] = field(default_factory=dict)  # when the drill began

    @classmethod
    def begin(cls, world: World) -> None:
        """Writes for one cycle of the archive. Whatever would refuse the copy does so before."""
        database = postgres_of(world.installation)
        restore, way = restore_of(database), way_of(database)
        injector(world)
        database.demand_access()
        rehearse(database)
        drill = cls(world, database, restore, way, way.cycle(), 0 if way.pin().taken else wal.segment_size(database))
        live = Server(database.sql, database.leader_address, database.table)
        drill.live_tables = read_statistics(live, database.entry.tables)
        traffic_guard.start_traffic(world, database.write_slowly(writing.LONGEST_S + _AFTER_S))
        drill._write()
        world.things.put(drill)

    def _write(self) -> None:
        guard, traffic, held = traffic_guard.guard_of(self.world), self.world.traffic, False
        traffic.run.wait_confirmed(1, DIRECT, self.world.suite.limits.warm_up, unless=lambda: bool(guard.braked()))
        begun, look, absent_at = SYSTEM_CLOCK.now(), Deadline(0.0), self.world.installation.cluster.now()
        while not writing.is_enough(SYSTEM_CLOCK.now() - begun, self.cycle.seconds, self.restore.rpo_s, held=held):
            self.world.suite.check_lease()
            self.world.suite.stop.demand()
            guard.demand_going()
            with contextlib.suppress(ApiError, ObserverError, SqlError):  # the pin at the end does not
                self._sample()
                if look.over and not held:
                    asked_at, pin = self.world.installation.cluster.now(), self.way.pin()
                    held, look = self._archived(pin).surely > -inf, Deadline(_PIN_S)
                    if held and pin.wal:
                        self._add(writing.lag(self.samples, wal.end_of(pin.wal, self.segment_size), absent_at))
                    absent_at = asked_at
            SYSTEM_CLOCK.sleep(_SAMPLE_S)

    def _add(self, lag: float) -> None:
        """The writing ends just after a late segment has arrived, at the best moment. The worst is a cycle later."""
        if lag and self.cycle.seconds <= self.restore.rpo_s:
            self.cycle = rules.delayed_cycle(self.cycle, lag)

    def _sample(self) -> None:
        self.samples.append(writing.sample(self.database, self.world.traffic.ledger, of_wal=bool(self.segment_size)))

    def _archived(self, pin: Pin) -> Archived:
        return writing.archived(self.samples, pin, self.segment_size)

    def make_copy(self) -> None:
        """Pins the archive, and creates the objects that restore it. It forces neither a backup nor a WAL switch."""
        world, traffic = self.world, self.world.traffic
        traffic_guard.guard_of(world).demand_going()
        before, pin, after = traffic.run.mark("pin"), self.way.pin(), traffic.run.mark("pinned")
        at = world.installation.cluster.now()
        self._sample()
        traffic.stop()
        traffic.step_results.invalid = True  # its marks are of no fault, so it has no downtime to publish
        if pin.missing or not (pin.wal or pin.taken):
            causes = [*pin.missing, *pin.behind, *([self.cycle.setting] * (self.cycle.seconds > self.restore.rpo_s))]
            if not causes:
                raise Unknown(f"The archive cannot be pinned: it has {pin.told}.")
            raise broken("There is no backup to restore", "", causes)
        plan = self.way.copy(pin, _name())
        live = Server(self.database.own_sql, self.database.leader_address, self.database.table)
        sql = self._client(plan, self.database.login(self.database.account))
        into_table = bool(self.database.entry.account.table_schema) and plan.account is None
        arrival = Arrival(world, self.way, plan, _fault(self.database, plan), live, sql, into_table=into_table)
        injector(world).inject(arrival.fault, [arrival], [])
        world.things.put(Pinned(self, pin, self._archived(pin), (before, after), at, arrival))

    def _client(self, plan: CopyPlan, usual: Account) -> SqlClient:
        return SqlClient(self.world.installation.observer, plan.account or as_copy(usual), plan.port)

    def reader(self, plan: CopyPlan) -> SqlClient:
        """Reads the application's tables in the copy."""
        return self._client(plan, self.database.login(self.world.installation.reader or self.database.account))


def as_copy(account: Account) -> Account:
    """A live account for the copy, which is asked at its pod's address: no certificate is made out for that."""
    tls = {key: value for key, value in (account.tls or {}).items() if key in ("certificate", "key") and value}
    return Account(account.user, account.password, account.database, tls or None)


@dataclass(frozen=True, slots=True)
class Pinned:
    """A drill whose copy has been created."""

    drill: Drill
    pin: Pin
    archived: Archived
    moment: tuple[float, float]  # on the writer's clock
    at: datetime  # the same on the cluster's
    arrival: Arrival

    def demand_in_time(self, limit: float | None = None) -> None:
        """Raises Broken unless the copy takes a write within the limit, by default the profile's."""
        rto = self.drill.restore.rto_s
        limit = rto if limit is None else limit
        took = self.arrival.wait(min(limit, rto + _SPARE_S / 2))
        RestoreFigure.of("time", took, limit, took.against(limit)).attach()
        attach_figures([("Until the copy took a write", str(took), self.pin.told)])
        if took.against(limit) == "broken":
            raise self.arrival.too_slow(took, limit)
        if took.against(limit) != "kept":
            raise Unknown(f"The restore took {took}, so it is not known whether {span(limit)} is kept.")

    def demand_contents(self, limit: float | None = None) -> None:
        """Raises Broken unless the copy has what was confirmed until so long before the pin, and always would."""
        limit = self.drill.restore.rpo_s if limit is None else limit
        if (took := self.arrival.wait(self.drill.restore.rto_s)).most == inf:
            raise self.arrival.too_slow(took, self.drill.restore.rto_s)
        restored = self._compared()
        error = restored.judge(limit)
        verdict: Verdict = "kept" if error is None else "broken" if isinstance(error, Broken) else "not known"
        figure = RestoreFigure.of("loss", restored.age, limit, verdict, restored.counted)
        figure = replace(figure, inferred_from=restored.age_inferred_from)
        figure.attach()
        if figure.inferred_from and error is None:
            statement = f'A restore of "{self.drill.database.name}" loses at most {span(restored.age.most)} of data'
            attach_inference(statement, figure.inferred_from)
        worst = "without limit" if restored.cycle.seconds == inf else span(restored.cycle.seconds)
        attach_figures(
            [
                ("Age of the oldest write that it lacks", figure.value, restored.counted),
                ("The same at the worst moment", mark_inferred(worst, "the settings"), restored.cycle.setting),
                ("Tables with rows", len(restored.copy.filled), f"{len(restored.live.filled)} in the live database"),
                *((f"Rows of {table.name}", str(table), "") for table in restored.comparisons),
            ]
        )
        if error:
            raise error

    def _compared(self) -> Restored:
        database, traffic, copy = self.drill.database, self.drill.world.traffic, self.arrival.server
        attempts, rows, tables = traffic.attempts(DIRECT), copy.rows(traffic.ledger), database.entry.tables
        ledger = compare(attempts, rows, "the copy")
        live = Server(database.sql, database.leader_address, copy.table)
        copy_reader = Server(self.drill.reader(self.arrival.plan), copy.address, copy.table)
        return Restored(
            self.pin,
            self.drill.cycle,
            loss(attempts, {row.seq for row in rows}, self.moment, self.archived),
            len(ledger.altered) + len(ledger.duplicates),
            live.contents(tables, restored=False),
            copy_reader.contents(tables, restored=True),
            tables,
            self._reach(copy),
            compare_tables(live, copy_reader, self.drill.live_tables),
            self.at.timestamp(),
        )

    def _reach(self, copy: Server) -> Bounds | None:
        """A dump has nothing that was confirmed after it. Since a replayed commit there may have been no other."""
        if self.pin.taken and not self.pin.claimed:
            ended = datetime.fromisoformat(self.pin.facts["finished"]) if "finished" in self.pin.facts else self.at
            return Bounds((self.at - ended).total_seconds() - 1, (self.at - self.pin.taken).total_seconds() + 1)
        replayed = copy.replayed()
        if replayed is None or (not self.pin.exact and replayed > self.drill.samples[0].at):
            return None
        return Bounds(0.0, (self.at - replayed).total_seconds() + 1)


def _fault(database: AnyPostgres, plan: CopyPlan) -> Copy:
    restore, selector = restore_of(database), database.entry.selector
    live = dict(one.split("=", 1) for one in selector.split(",") if one.count("=") == 1 and "!" not in one)
    ports = sorted({plan.port, database.port})
    place = (database.system.namespace, restore.namespace)
    outside = database.addresses() if isinstance(database, OutsideStore) else []
    within = restore.rto_s + _SPARE_S
    return Copy(*place, plan.objects, within, ports, plan.egress, plan.ingress, plan.lent, live, outside)


def _name() -> str:
    return f"holdfast-copy-{secrets.token_hex(3)}"
