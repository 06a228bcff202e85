"""Runs Debian's PostgreSQL as a primary with a synchronous replica, each with a fake Patroni API."""

from __future__ import annotations

import json
import os
import shutil
import socket
import ssl
import subprocess
import tempfile
import threading
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from socketserver import TCPServer
from typing import Any

import psycopg
import yaml

from holdfast.scenario.world import World
from support.tests.profiles.test_settings import written
from support.tests.stores.lab import (
    ADDRESSES,
    PASSWORD,
    STORES_NAMESPACE,
    FakeStoreCluster,
    InProcessObserver,
    address,
    free_port,
    wait_until,
)
from support.tests.stores.test_one_database import build_world

USER = "postgres" if os.getuid() == 0 else None  # the server refuses to run as root
_SETTINGS = """
wal_level=logical
wal_keep_size=8MB
shared_buffers=8MB
autovacuum=off
fsync=off
wal_retrieve_retry_interval=100ms
"""
_HBA = """
local all all trust
local replication all trust
host replication all all trust
host all outcast all reject
hostssl all certified all cert map=lab
host all all all scram-sha-256
"""
_ACCOUNTS = (
    f"CREATE ROLE holdfast LOGIN PASSWORD '{PASSWORD}' IN ROLE pg_monitor",
    f"CREATE ROLE app LOGIN PASSWORD '{PASSWORD}'",
    f"ALTER ROLE postgres PASSWORD '{PASSWORD}'",
    "CREATE DATABASE app OWNER app",
    "GRANT CREATE ON DATABASE postgres, app TO holdfast",
)


class PostgresServers:
    """Starts, stops and administers the local PostgreSQL servers, which are numbered from 0."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.port, self.api = folder, free_port(), 0

    def run(self, program: str, *arguments: str) -> None:
        """Run a PostgreSQL program, such as pg_ctl."""
        programs = sorted(Path("/usr/lib/postgresql").glob("*/bin"))
        assert programs, "PostgreSQL is missing: apt-get install postgresql-15"
        subprocess.run([programs[-1] / program, *arguments], check=True, cwd=self.folder, user=USER)

    def start(self, member: int) -> None:
        """Start a server, with its own socket directory and loopback address."""
        sockets = self.folder / f"run-{member}"
        sockets.mkdir(exist_ok=True)
        if USER:
            shutil.chown(sockets, USER)
        options = f"-p {self.port} -k {sockets} -h {address(member)} -c cluster_name=db-{member}"
        self.run("pg_ctl", "start", "-ws", "-D", str(member), "-l", f"{member}.log", "-o", options)

    def stop(self, member: int) -> None:
        """Stop a server immediately, if it is running."""
        if (self.folder / str(member) / "postmaster.pid").exists():
            self.run("pg_ctl", "stop", "-ws", "-D", str(member), "-m", "immediate")

    def socket(self, database: str, member: int = 0) -> str:
        """Return the superuser's connection string for a server's Unix socket."""
        return f"host={self.folder}/run-{member} port={self.port} user=postgres dbname={database}"

    def execute(self, *statements: str, database: str = "postgres", member: int = 0) -> Any:
        """Run statements as the superuser. Return the first value of the last result, or None."""
        with psycopg.connect(self.socket(database, member), autocommit=True, client_encoding="utf8") as connection:
            cursor = [connection.execute(statement.encode()) for statement in statements][-1]
            return (cursor.fetchone() or [None])[0] if cursor.description else None

    def configure(self, name: str, value: str, member: int = 0) -> None:
        """Change a server's setting, and wait until it has taken effect."""
        self.execute(f"ALTER SYSTEM SET {name} = '{value}'", "SELECT pg_reload_conf()", member=member)
        wait_until(lambda: self.execute(f"SHOW {name}", member=member) == value, f"{name} is reloaded")

    def await_replay(self) -> None:
        """Wait until the replica has replayed all of the primary's WAL."""
        position = self.execute("SELECT pg_current_wal_flush_lsn()")
        wait_until(
            lambda: self.execute(f"SELECT pg_last_wal_replay_lsn() >= '{position}'", member=1),
            "the replica has replayed",
        )

    def synchronous(self) -> None:
        """Wait until the replica is synchronous."""
        wait_until(
            lambda: self.execute("SELECT 1 FROM pg_stat_replication WHERE sync_state = 'sync'"), "the replica streams"
        )

    def scenario(self, folder: Path, account: Any = (), **entry: Any) -> World:
        """Return a World in which Patroni manages these servers. `account` and `entry` override profile keys."""
        cluster = FakeStoreCluster()
        cluster.add_statefulset("db")
        records = {"": {"leader": "db-0"}, "-config": {"config": '{"synchronous_mode": true}'}}
        for suffix, record in (records | {"-sync": {"sync_standby": "db-1"}}).items():
            subsets = [{"addresses": [{"ip": ADDRESSES[0]}]}]
            cluster.put(
                "endpoints",
                {"metadata": {"name": f"db{suffix}", "annotations": record}, "subsets": subsets},
                STORES_NAMESPACE,
            )
        self.await_replay()
        return self.scenario_in(cluster, folder, account, **{"patroni": {"port": self.api}, **entry})

    def scenario_in(self, cluster: FakeStoreCluster, folder: Path, account: Any = (), **entry: Any) -> World:
        """Return a World with these servers in a fake namespace, by default without a failover manager."""
        for (kind, *_), body in cluster.objects.items():
            if kind == "pods":
                for mount in body["spec"]["containers"][0]["volumeMounts"]:
                    if mount["mountPath"] == "/data":
                        mount["mountPath"] = str(self.folder)
        default_account = {"secret": "passwords/right", "user": "holdfast", "database": "postgres"}
        full_entry = {"statefulset": "db", "replicas": 2, "port": self.port, "service": "db", **entry}
        databases = {"orders": full_entry | {"account": default_account | dict(account)}}
        profile = {"promises": ["postgres"], "cluster": {"namespace": STORES_NAMESPACE}, "postgres": databases}
        return build_world(cluster, InProcessObserver(cluster.services), written(folder, yaml.safe_dump(profile)))

    def add_replica(self, member: int) -> None:
        """Clone the primary, and start the clone as a replica."""
        source_and_target = ("-d", f"host={ADDRESSES[0]} port={self.port} user=postgres", "-D", str(member))
        self.run("pg_basebackup", *source_and_target, "-R", "--no-sync", "--checkpoint=fast")
        self.start(member)


def namespace(size: int = 2) -> FakeStoreCluster:
    """Return a fake namespace with pods that have no role labels, and a Service `db` that routes to the first."""
    cluster = FakeStoreCluster()
    cluster.add_statefulset("db", [address(number) for number in range(size)], {})
    cluster.add_endpoints("db", "db-0")
    return cluster


@contextmanager
def running() -> Iterator[PostgresServers]:
    """Run a primary and a replica, with the roles `holdfast` and `app` and the database `app`. fsync is off
    for speed.
    """
    with ExitStack() as stack:
        servers = PostgresServers(Path(stack.enter_context(tempfile.TemporaryDirectory())))
        if USER:
            shutil.chown(servers.folder, USER)
        for member in range(3):
            stack.callback(servers.stop, member)
        fast_options = ("--no-sync", "--wal-segsize=1")
        servers.run("initdb", *fast_options, "--locale=C", "-E", "SQL_ASCII", "-U", "postgres", "--auth=trust", "0")
        (servers.folder / "0/postgresql.conf").write_text(_SETTINGS)
        (servers.folder / "0/pg_hba.conf").write_text(_HBA)
        (servers.folder / "0/pg_ident.conf").write_text("lab lab certified\n")
        servers.start(0)
        servers.execute(*_ACCOUNTS)
        servers.add_replica(1)
        servers.configure("synchronous_standby_names", '"db-1"')
        servers.synchronous()
        servers.api = stack.enter_context(patroni())
        yield servers


@contextmanager
def writing(database: Any) -> Iterator[Any]:
    """Start the database's writers and yield their traffic. Drop the test table afterwards."""
    traffic = database.write()
    try:
        yield traffic
    finally:
        database.ledger_table.remove_ledger(traffic.ledger)


@contextmanager
def patroni(
    leaders: tuple[str, ...] = ("db-0", "db-0"),
    status: int = 200,
    certificate: str = "",
    at: Sequence[str] = ADDRESSES,
    synchronous: str = "",
    errors: list[str] | None = None,
) -> Iterator[int]:
    """Run a fake Patroni API on each address, and yield the port.

    Each member reports the corresponding entry of `leaders` as the primary. `errors` collects failed TLS handshakes.
    """

    class Api(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            leader = leaders[at.index(self.connection.getsockname()[0])]
            self.send_response(status)
            roles = {leader: "leader", synchronous: "sync_standby"}
            members = [{"name": name, "role": role} for name, role in roles.items() if name]
            responses = {"/cluster": {"members": members}, "/config": {"synchronous_mode": bool(synchronous)}}
            body = json.dumps(responses.get(self.path, {}) if status == 200 else {}).encode()
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    class Server(TCPServer):
        address_family = socket.AF_INET6 if ":" in at[0] else socket.AF_INET

        def get_request(self) -> Any:
            try:
                return super().get_request()
            except ssl.SSLError as error:
                if errors is not None:
                    errors.append(str(error))
                raise

    port = free_port(at[0])
    with ExitStack() as stack:
        for ip in at[: len(leaders)]:
            server = stack.enter_context(Server((ip, port), Api))
            if certificate:
                context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
                context.load_cert_chain(certificate)
                server.socket = context.wrap_socket(server.socket, server_side=True)
            threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
            stack.callback(server.shutdown)
        yield port
