"""PostgreSQL as a kind of store."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from functools import partial

from holdfast.base.errors import Unknown
from holdfast.base.waiting import Deadline
from holdfast.failover.access import all_obstacles
from holdfast.failover.store import Kind
from holdfast.scenario.guards.safety import LOOK_S
from holdfast.scenario.injection.injector import comeback_of
from holdfast.scenario.platform.store_abilities import ReadsMembers, RemovesTestData, ReportsOtherRisks, WritesToMember
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.traffic import DIRECT, MINORITY, Traffic
from holdfast.scenario.world import World
from holdfast.stores.postgres import (
    backup,
    discovery,
    failures,
    ledger,
    rejoin,
    slots,
    tables,
    ways,
    writer,
)
from holdfast.stores.postgres.cluster import Postgres
from holdfast.stores.postgres.failover import PostgresFailover
from holdfast.stores.postgres.outside import OutsidePostgres
from holdfast.stores.postgres.restore import drill
from holdfast.stores.postgres.section import MANAGERS, PostgresSection
from holdfast.stores.postgres.view import follow_one_leader
from holdfast.verdicts.ledger import StoredRow


class PostgresStore(Postgres, ReadsMembers, RemovesTestData, ReportsOtherRisks, WritesToMember):
    """The cluster with its writers, its ledger and its failover."""

    def write(self) -> Traffic:
        """Rows into the suite's own table, each on a new connection on one of the ways in."""
        return writer.write(self.system)

    def remove_own_data(self) -> str:
        return self.own_table.remove_all()

    def write_beside(self, traffic: Traffic, leader: Pod) -> str:
        if traffic.leading != DIRECT and DIRECT not in traffic.run.read().rates:
            raise Unknown(
                'it writes beside holdfast\'s own writers: say "data is being saved in the database ..." first'
            )
        writer.write_beside(self.system, traffic, leader, keeps=True)
        return MINORITY

    def try_out(self) -> list[str]:
        """Also on every way of the writers, whose account must be able to make its table."""
        self.demand_access()
        wrong = super().try_out() or all_obstacles(partial(ways.wrong_with, self), self._demand_table)
        return wrong or drill.obstacles(self)

    def _demand_table(self) -> None:
        self.own_table.demand_right(self.name, self.account)

    def other_risks(self) -> Sequence[str]:
        return [*slots.risks(self), *drill.risks(self)]

    def stored(self, pod: Pod, traffic: Traffic) -> Iterable[StoredRow]:
        """The rows of the system's clients and of holdfast's writers. Raises SqlError."""
        return ledger.rows_at(self, pod.ip, traffic)

    def await_caught_up(self, world: World, leader: Pod, replicas: Sequence[Pod]) -> None:
        position, timeline = str(self.sql.value(leader.ip, ledger.WRITTEN)), ledger.timeline_of(self, leader)
        for pod in replicas:
            ledger.catch_up(self, pod, position, comeback_of(world).patience(ledger.CATCH_UP_S), timeline)

    def incident(self, world: World) -> PostgresFailover:
        """With the manager's live settings."""
        view = self.view(Deadline(LOOK_S))
        if view.leader is None or not view.timeline:
            raise Unknown(f"the database has no primary before the fault: {view}")
        settings = self.manager.timing(view.settings, self.system.clients())
        return PostgresFailover(world, world.traffic, view.leader.pod, view, settings)

    def await_rejoin(self, world: World, within: float) -> None:
        """Every member streams from one primary."""
        matcher = follow_one_leader(self.entry.least - 1)
        world.eventually(self.view, matcher, within, "The former leader does not follow again")

    def demand_complete(self, world: World, within: float) -> None:
        """A former primary that has diverged must also have given up its own rows."""
        if world.things.find(rejoin.Divergence):
            rejoin.demand_return(world, within)
        else:
            super().demand_complete(world, within)

    def demand_no_second_leader(self, seconds: float) -> None:
        """By SQL, labels and the leader record."""
        rejoin.demand_no_second_leader(self, seconds)


KIND = Kind(
    "PostgreSQL",
    PostgresSection,
    PostgresStore,
    runs=discovery.server_of,
    discover=discovery.databases,
    resources=discovery.resources,
    promises="postgres",
    requires=("psycopg",),
    outside=OutsidePostgres,
    host_variable="POSTGRES_HOST",
    needs={
        "failover": "a PostgreSQL with a failover manager",
        "no_failover": "a PostgreSQL without a failover manager",
        "pods": "a PostgreSQL that runs in the cluster",
        "external": "a PostgreSQL outside the cluster",
        "fail_over": "a PostgreSQL outside the cluster, whose `fail_over` may be run",
        "copies": "a PostgreSQL with replicas",
        "replication": "a PostgreSQL with replicas or with a failover manager",
        "backup": "a PostgreSQL whose backups the profile names",
        "restore": "a PostgreSQL whose profile says how its backup is restored",
        **{key: f"a PostgreSQL with the key `{key}`" for key in MANAGERS},
    },
    victims=failures.VICTIMS,
    words={
        "Subjects": {
            "the backups": lambda world: backup.read_latest(world.installation),
            "the databases": lambda world: tables.look_up(world.installation),
        }
    },
)
