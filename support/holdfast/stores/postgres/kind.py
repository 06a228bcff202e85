"""The entry point of PostgreSQL: `PostgresStore` is what steps work with, and `KIND` registers it."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from functools import partial

from holdfast.plugin.store import (
    DIRECT,
    MEMBER_QUERY_TIMEOUT_S,
    MINORITY,
    Complaint,
    Deadline,
    Kind,
    Pod,
    ReadsMembers,
    RemovesTestData,
    ReportsOtherRisks,
    StoredRow,
    Traffic,
    Unknown,
    World,
    WritesToMember,
    collect_all_problems,
)
from holdfast.stores.postgres.cluster import Postgres
from holdfast.stores.postgres.compose import discover_services
from holdfast.stores.postgres.external import ExternalPostgres
from holdfast.stores.postgres.restore import drill
from holdfast.stores.postgres.section import MANAGERS, PostgresSection
from holdfast.stores.postgres.view import follow_one_primary
lazy from holdfast.stores.postgres import (
    backup,
    discovery,
    endpoints,
    failures,
    ledger,
    rejoin,
    slots,
    tables,
    writer,
)
lazy from holdfast.stores.postgres.failover import PostgresFailover


class PostgresStore(Postgres, ReadsMembers, RemovesTestData, ReportsOtherRisks, WritesToMember):
    """A PostgreSQL in the cluster. It adds test writes and failovers to `Postgres`, which queries the members."""

    def write(self) -> Traffic:
        """Start writing rows into holdfast's table through every endpoint, each row on a new connection."""
        return writer.write(self.system)

    def remove_own_data(self) -> str:
        """Remove holdfast's test data, and describe what was removed."""
        return self.ledger_table.remove_all()

    def write_beside(self, traffic: Traffic, primary: Pod) -> str:
        """Start a further writer that connects straight to this member, and return the name of its probe."""
        if traffic.leading != DIRECT and DIRECT not in traffic.run.read().rates:
            raise Unknown(
                'this step needs holdfast\'s writers: put the step "data is being saved in the database ..." before it'
            )
        writer.start_member_writer(self.system, traffic, primary, keeps=True)
        return MINORITY

    def try_out(self) -> Sequence[Complaint]:
        """Return the problems that would prevent a run, in the members, endpoints, account or restore drill."""
        self.require_access()
        if problems := super().try_out():
            return problems
        check_endpoints = partial(endpoints.check_write_endpoints, self)
        if obstacles := collect_all_problems(check_endpoints, self._require_table_privileges):
            return obstacles
        return drill.preflight_problems(self)

    def _require_table_privileges(self) -> None:
        """Check, without writing, that the account can create the test table, and raise an error if it cannot."""
        if not self.system.profile.why_no_test_data_in(self.name):
            self.ledger_table.require_create_privilege(self.name, self.account)

    def other_risks(self) -> Sequence[Complaint]:
        """Return the findings about replication slots and backups."""
        return [*slots.risks(self), *drill.risks(self)]

    def stored(self, pod: Pod, traffic: Traffic) -> Iterable[StoredRow]:
        """Return the rows that a member has from the application and from holdfast's writers. Raises SqlError."""
        return ledger.read_test_rows(self, pod.ip, traffic)

    def await_caught_up(self, world: World, primary: Pod, replicas: Sequence[Pod]) -> None:
        """Wait until each replica has reached the primary's current position in the WAL."""
        wal_position = str(self.sql.value(primary.ip, ledger.CURRENT_LSN_SQL))
        timeline = ledger.timeline_of(self, primary)
        for replica in replicas:
            timeout_s = self.recovery_timeout(world, ledger.CATCH_UP_S)
            ledger.await_replay(self, replica, wal_position, timeout_s, timeline)

    def incident(self, world: World) -> PostgresFailover:
        """Create the incident for a fault, with the current primary and the manager's live settings."""
        view = self.view(Deadline(MEMBER_QUERY_TIMEOUT_S))
        if view.primary is None or not view.timeline:
            raise Unknown(f"the database has no primary before the fault: {view}")
        settings = self.manager.timing(view.settings, self.system.clients())
        return PostgresFailover(world, world.traffic, view.primary.pod, view, settings)

    def await_rejoin(self, world: World, within: float) -> None:
        """Wait until every replica streams from one primary. Raise Broken after `within` seconds."""
        matcher = follow_one_primary(self.entry.min_pods - 1)
        world.eventually(self.view, matcher, within, "The former primary has not rejoined as a replica")

    def require_all_rejoined(self, world: World, within: float) -> None:
        """Raise Broken unless the database is healthy in time. A diverged former primary must discard its rows."""
        if world.things.find(rejoin.Divergence):
            rejoin.require_rejoin(world, within)
        else:
            super().require_all_rejoined(world, within)

    def require_no_second_primary(self, seconds: float) -> None:
        """Raise Broken if SQL, the pods' labels or the leader record show a second primary during this time."""
        rejoin.require_no_second_primary(self, seconds)


KIND = Kind(
    "PostgreSQL",
    PostgresSection,
    PostgresStore,
    runs=discovery.find_server_container,
    discover=discovery.discover_databases,
    resources=discovery.resources,
    promises="postgres",
    discover_services=discover_services,
    requires=("psycopg",),
    outside=ExternalPostgres,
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
            "the databases": lambda world: tables.check_required_tables(world.installation),
        }
    },
)
