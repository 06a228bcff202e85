"""A real PostgreSQL as an external store, with an account that may only log in and create a schema."""

from __future__ import annotations

import asyncio
import shutil
from collections.abc import Iterator
from itertools import cycle
from pathlib import Path
from typing import Any

import psycopg
import pytest
import yaml
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from holdfast.base.cleaning import raise_cleanup_errors
from holdfast.base.errors import AccessDenied, Broken, Refusal, Skipped, Unknown
from holdfast.base.waiting import Deadline
from holdfast.observer.clients.sql import SqlError
from holdfast.scenario.world import World
from holdfast.stores.common import failures, health_checks
from holdfast.stores.common.base_store import begin_writing
from holdfast.stores.common.external import store as external_store
from holdfast.stores.postgres import slots
from holdfast.stores.postgres.queries import PostgresConnection, PostgresLogin
from support.tests.explained import raises_explained
from support.tests.fakes.certificates import issue
from support.tests.patience import HUNG_S
from support.tests.profiles.test_settings import written
from support.tests.stores.lab import (
    ADDRESSES,
    PASSWORD,
    STORES_NAMESPACE,
    FakeStoreCluster,
    InProcessObserver,
    free_port,
    write,
)
from support.tests.stores.postgres_lab import USER, PostgresServers
from support.tests.stores.test_one_database import build_world

HOST = f"orders.{STORES_NAMESPACE}"  # which the observer of these tests resolves by `Rented.names`
_LEFT = "SELECT count(*) FROM pg_namespace WHERE nspname = 'holdfast'"


class PatientObserver(InProcessObserver):
    def _ask(self, question: dict[str, Any], within: float, node: str | None) -> dict[str, Any]:
        return super()._ask(question, max(within, HUNG_S), node)


class Rented:
    """The servers as their provider runs them."""

    def __init__(self, members: PostgresServers, folder: Path) -> None:
        self.members, self.folder, self.cluster = members, folder, FakeStoreCluster()
        self.names = {"orders": ADDRESSES[0]}

    def scenario(self, *, host: str = HOST, allowed: bool = True, secret: str = "right", **entry: Any) -> World:
        account = {"secret": f"passwords/{secret}", "user": "tenant", "database": "postgres"}
        whole = {"external": {"host": host, "port": self.members.port}, "account": account, "tls": False, **entry}
        profile = {"promises": ["postgres"], "cluster": {"namespace": STORES_NAMESPACE}, "postgres": {"orders": whole}}
        profile["allow"] = {"test_data": {host: "It is a test's own."} if allowed else {}}
        new_world = build_world(
            self.cluster, PatientObserver(self.names), written(self.folder, yaml.safe_dump(profile))
        )
        new_world.installation.subject = "orders"
        return new_world

    def store(self, **entry: Any) -> Any:
        return self.scenario(**entry).installation.database


@pytest.fixture
def rented(members: PostgresServers, tmp_path: Path) -> Iterator[Rented]:
    members.execute(f"CREATE ROLE tenant LOGIN PASSWORD '{PASSWORD}'", "GRANT CREATE ON DATABASE postgres TO tenant")
    members.await_replay()
    yield Rented(members, tmp_path)
    members.execute("DROP OWNED BY tenant CASCADE", "DROP ROLE tenant")


def test_the_harmless_checks_need_no_privilege_and_cause_no_error(rented: Rented) -> None:
    log, world = rented.members.folder / "0.log", rented.scenario()
    before, store = log.read_text().count("ERROR"), world.installation.database
    assert store.try_out() == []  # type: ignore[attr-defined]
    external_store.require_primary_at_address(store)  # type: ignore[arg-type]
    health_checks.require_safe_settings(world, store)  # type: ignore[arg-type]
    assert slots.cannot_fill_the_volume().matches(slots.read_wal_retention(store))  # type: ignore[arg-type]
    assert (log.read_text().count("ERROR"), rented.members.execute(_LEFT)) == (before, 0)


def test_an_address_that_routes_to_a_replica_fails_with_a_fix(rented: Rented) -> None:
    world = rented.scenario()
    store: Any = world.installation.database
    primary, rented.names["orders"] = store.identity(), ADDRESSES[1]
    assert (primary.primary, primary.term, store.identity().primary) == (True, "00000001", False)
    assert store.identity().server != primary.server
    with raises_explained(Broken, observation="points to.*read-only"):
        external_store.require_primary_at_address(store)
    assert [finding.rule.code for finding in store.findings(Deadline(5))] == ["address-not-primary"]
    for nothing_known in (store.write, store.remove_own_data, lambda: store.risks(Deadline(5))):
        with raises_explained(Unknown, headline="read-only|not route to a primary"):
            nothing_known()


def test_a_reader_endpoint_is_detected(rented: Rented, monkeypatch: pytest.MonkeyPatch) -> None:
    store, turns = rented.store(), cycle([ADDRESSES[0], ADDRESSES[0], ADDRESSES[1]])
    monkeypatch.setattr(store.system.observer, "_resolved", lambda _: next(turns))
    (wrong,) = store.try_out()
    assert "sometimes points to a server that is read-only" in wrong


def test_a_read_only_server_does_not_count_as_primary(rented: Rented) -> None:
    rented.members.execute("ALTER ROLE tenant SET default_transaction_read_only = on")
    assert rented.store().identity().primary is False


def test_an_unsafe_setting_of_another_role_fails_with_a_sql_fix(rented: Rented) -> None:
    world = rented.scenario()
    rented.members.execute("ALTER ROLE app SET synchronous_commit = off")
    try:
        with raises_explained(
            Broken, observation="off.*role app", change='ALTER ROLE "app" SET synchronous_commit = on;'
        ):
            health_checks.require_safe_settings(world, world.installation.database)  # type: ignore[arg-type]
    finally:
        rented.members.execute("ALTER ROLE app RESET synchronous_commit")


def test_the_role_of_rds_itself_is_no_risk(rented: Rented) -> None:
    rented.members.execute("CREATE ROLE rdsadmin LOGIN", "ALTER ROLE rdsadmin SET synchronous_commit = local")
    try:
        assert rented.store().risks(Deadline(5)) == []
        rented.members.execute("ALTER ROLE rdsadmin RENAME TO reports")
        assert "is local for the role reports" in str(rented.store().risks(Deadline(5))[0])
    finally:
        rented.members.execute("DROP ROLE IF EXISTS rdsadmin, reports")


def test_fsync_is_no_risk_where_commits_wait_for_the_safekeepers_of_neon(rented: Rented) -> None:
    members = rented.members
    members.configure("fsync", "off")
    try:
        assert "fsync is off" in str(rented.store().risks(Deadline(5))[0])
        members.configure("synchronous_standby_names", "walproposer")
        assert rented.store().risks(Deadline(5)) == []
    finally:
        members.configure("synchronous_standby_names", '"db-1"')
        members.configure("fsync", "on")
        members.synchronous()


def test_a_hidden_setting_does_not_pass(rented: Rented) -> None:
    rented.members.execute("ALTER ROLE tenant SET synchronous_commit = on")
    with raises_explained(AccessDenied, observation="is hidden by an override"):
        rented.store().risks(Deadline(5))


def test_a_slot_without_a_limit_is_seen(rented: Rented) -> None:
    rented.members.execute("SELECT pg_create_physical_replication_slot('forgotten')")
    try:
        assert (
            "forgotten (inactive)"
            in slots.cannot_fill_the_volume().complaints(slots.read_wal_retention(rented.store()))[0]
        )
        assert [finding.rule.code for finding in rented.store().findings(Deadline(5))] == ["postgres-unbounded-slot"]
    finally:
        rented.members.execute("SELECT pg_drop_replication_slot('forgotten')")


def test_a_failed_connection_is_an_outage_only_after_a_successful_one(rented: Rented) -> None:
    with raises_explained(AccessDenied, remedy="password of tenant"):
        rented.store(secret="wrong").try_out()
    with raises_explained(AccessDenied, observation="does not respond", remedy="security group"):
        rented.store(external={"host": HOST, "port": free_port()}).problems(Deadline(5))
    store = rented.store()
    assert store.problems(Deadline(5)) == []
    store.system.observer.dropped.add(rented.members.port)
    assert "does not respond" in store.problems(Deadline(5))[0]


def test_nothing_is_written_without_opt_in(rented: Rented) -> None:
    with pytest.raises(Skipped, match=r"allow\.test_data"):
        begin_writing(rented.store(allowed=False))
    assert rented.members.execute(_LEFT) == 0
    rented.members.execute("REVOKE CREATE ON DATABASE postgres FROM tenant")
    assert rented.store(allowed=False).try_out() == []
    with raises_explained(AccessDenied, remedy="GRANT CREATE ON DATABASE postgres TO tenant"):
        rented.store().try_out()


@pytest.mark.parametrize("timeline", [True, False], ids=["usual", "without WAL functions"])
def test_its_ledger_is_written_read_back_and_removed(rented: Rented, timeline: bool) -> None:
    world, function = rented.scenario(), "EXECUTE ON FUNCTION pg_walfile_name(pg_lsn)"
    store: Any = world.installation.database
    rented.members.execute(f"GRANT {function} TO PUBLIC" if timeline else f"REVOKE {function} FROM PUBLIC")
    try:
        traffic = begin_writing(store)
        assert [write(traffic), write(traffic)] == [("ok", store.identity().server)] * 2
    finally:
        rented.members.execute(f"GRANT {function} TO PUBLIC")
    (place,) = store.read_places(traffic)
    assert [row.seq for row in place.read()] == [0, 1]
    raise_cleanup_errors(world.clean_ups.run())
    assert (rented.members.execute(_LEFT), list(place.read())) == (0, []), "a server without the table has no row"


def test_rows_are_neither_read_nor_reported_removed_on_a_former_primary(rented: Rented) -> None:
    world = rented.scenario()
    store: Any = world.installation.database
    traffic, rented.names["orders"] = store.write(), ADDRESSES[1]
    with raises_explained(Unknown, headline="does not route to a primary"):
        store.read_back(traffic)
    assert "rows are left in holdfast.ledger" in str([result.error for result in world.clean_ups.run()])
    rented.names["orders"] = ADDRESSES[0]
    assert (store.remove_own_data(), rented.members.execute(_LEFT)) == ("the table holdfast.ledger", 0)


def test_rows_are_not_read_from_a_replica_to_which_the_name_flips_back(
    rented: Rented, monkeypatch: pytest.MonkeyPatch
) -> None:
    store, members = rented.store(), rented.members
    traffic, turns = store.write(), iter([ADDRESSES[0]])
    members.await_replay()
    members.execute("SELECT pg_wal_replay_pause()", member=1)
    try:
        assert write(traffic)[0] == "ok"
        monkeypatch.setattr(store.system.observer, "_resolved", lambda _: next(turns, ADDRESSES[1]))
        with pytest.raises(SqlError, match="during recovery"):
            store.read_back(traffic)
    finally:
        members.execute("SELECT pg_wal_replay_resume()", member=1)


def test_uninstall_drops_nothing_without_opt_in(rented: Rented) -> None:
    rented.store().write()
    assert (rented.store(allowed=False).remove_own_data(), rented.members.execute(_LEFT)) == ("", 1)


def test_a_run_of_another_cluster_keeps_its_table(rented: Rented) -> None:
    first, second = rented.store(), rented.store()
    traffic, second.system.run = first.write(), "later"
    write(traffic)
    rented.members.execute("UPDATE holdfast.ledger SET at = now() + interval '1 hour'")  # fresh on a slow host, too
    for intrusion in (second.write, second.remove_own_data):
        with pytest.raises(Refusal, match=r"Another run \(run\) is writing"):
            intrusion()
    rented.members.execute("UPDATE holdfast.ledger SET at = now() - interval '1 hour'")
    second.write()
    with raises_explained(Unknown, headline="another run has replaced"):
        first.read_back(traffic)


def test_what_needs_a_pod_is_skipped(rented: Rented) -> None:
    world = rented.scenario()
    store: Any = world.installation.database
    for of_pods in (health_checks.require_replicas_follow, health_checks.require_one_primary):
        with pytest.raises(Skipped, match="outside the cluster"):
            of_pods(world, store)
    with pytest.raises(Skipped, match="outside the cluster"):
        failures.crash(world, "database")


def test_the_server_is_verified_where_the_profile_asks(rented: Rented) -> None:
    members, authority = rented.members, issue("provider")
    shown, file = issue("orders", authority, [ADDRESSES[0]]), members.folder / "outside.pem"
    file.write_text(shown.pem + shown.key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode())
    file.chmod(0o600)
    if USER:
        shutil.chown(file, USER)
    rented.cluster.secret("ca", right=authority.pem, wrong=issue("stranger").pem)
    for member in (0, 1):
        members.execute(*(f"ALTER SYSTEM SET ssl_{which}_file = '{file}'" for which in ("cert", "key")), member=member)
        members.configure("ssl", "on", member)
    try:
        assert write(rented.store(tls={"authority": "ca/right"}).write())[0] == "ok"
        for host, trusted in ((ADDRESSES[0], "ca/wrong"), (ADDRESSES[0], "public"), (ADDRESSES[1], "ca/right")):
            with raises_explained(AccessDenied, remedy="`tls.authority` to the server's CA"):
                rented.store(host=host, tls={"authority": trusted}).identity()
    finally:
        for member in (0, 1):
            members.configure("ssl", "off", member)


@pytest.mark.parametrize("what", ["command-line options", "the option statement_timeout"])
def test_a_proxy_that_rejects_startup_options_is_queried_without_them(what: str) -> None:
    refusal = f"Feature not supported: RDS Proxy currently doesn\N{RIGHT SINGLE QUOTATION MARK}t support {what}."

    async def proxy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        while len(startup := await reader.readexactly(int.from_bytes(await reader.readexactly(4)) - 4)) == 4:
            writer.write(b"N")  # no TLS
        error = f"SFATAL\0C0A000\0M{refusal if b'options' in startup else 'passed on'}\0\0".encode()
        writer.write(b"E" + (len(error) + 4).to_bytes(4) + error)
        writer.close()

    async def connect() -> None:
        async with await asyncio.start_server(proxy, ADDRESSES[0], port := free_port()):
            await PostgresConnection.open(PostgresLogin(ADDRESSES[0], port, "tenant", PASSWORD, "app"), HUNG_S, 1)

    with pytest.raises(psycopg.OperationalError, match="passed on"):
        asyncio.run(connect())
