"""Debian's PostgreSQL as a primary with a synchronous replica, and a stand-in for Patroni's API beside each."""

from __future__ import annotations

import json
import os
import shutil
import ssl
import subprocess
import tempfile
import threading
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from socketserver import TCPServer
from typing import Any

import psycopg
import yaml

from holdfast.scenario.world import World
from support.tests.components.test_one_database import over
from support.tests.running.test_settings import written
from support.tests.stores.lab import ADDRESSES, PASSWORD, SPACE, Namespace, NearObserver, free_port, until

_USER = "postgres" if os.getuid() == 0 else None  # the server refuses to run as root
_SETTINGS = "wal_level=logical\nshared_buffers=8MB\nautovacuum=off\nfsync=off\nwal_retrieve_retry_interval=100ms\n"
_HBA = "local all all trust\nlocal replication all trust\nhost all outcast all reject\nhost all all all scram-sha-256\n"
_ACCOUNTS = (
    f"CREATE ROLE holdfast LOGIN PASSWORD '{PASSWORD}' IN ROLE pg_monitor",
    f"CREATE ROLE app LOGIN PASSWORD '{PASSWORD}'",
    f"ALTER ROLE postgres PASSWORD '{PASSWORD}'",
    "CREATE DATABASE app OWNER app",
    "GRANT CREATE ON DATABASE postgres, app TO holdfast",
)


class Members:
    """The two servers, as their administrator has them."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.port, self.api = folder, free_port(), 0

    def run(self, program: str, *words: str) -> None:
        """One of PostgreSQL's programs."""
        programs = sorted(Path("/usr/lib/postgresql").glob("*/bin"))
        assert programs, "PostgreSQL is missing: apt-get install postgresql-15"
        subprocess.run([programs[-1] / program, *words], check=True, cwd=self.folder, user=_USER)

    def start(self, member: int) -> None:
        """With a socket of its own."""
        sockets = self.folder / f"run-{member}"
        sockets.mkdir(exist_ok=True)
        if _USER:
            shutil.chown(sockets, _USER)
        options = f"-p {self.port} -k {sockets} -h {ADDRESSES[member]} -c cluster_name=db-{member}"
        self.run("pg_ctl", "start", "-ws", "-D", str(member), "-l", f"{member}.log", "-o", options)

    def stop(self, member: int) -> None:
        """At once."""
        if (self.folder / str(member) / "postmaster.pid").exists():
            self.run("pg_ctl", "stop", "-ws", "-D", str(member), "-m", "immediate")

    def socket(self, database: str, member: int = 0) -> str:
        """The connection string of the superuser."""
        return f"host={self.folder}/run-{member} port={self.port} user=postgres dbname={database}"

    def do(self, *statements: str, database: str = "postgres", member: int = 0) -> Any:
        """The first value of the last statement, if it has one."""
        with psycopg.connect(self.socket(database, member), autocommit=True, client_encoding="utf8") as connection:
            cursor = [connection.execute(one.encode()) for one in statements][-1]
            return (cursor.fetchone() or [None])[0] if cursor.description else None

    def configure(self, name: str, value: str, member: int = 0) -> None:
        """A setting of one server, in force when this returns."""
        self.do(f"ALTER SYSTEM SET {name} = '{value}'", "SELECT pg_reload_conf()", member=member)
        until(lambda: self.do(f"SHOW {name}", member=member) == value, f"{name} is reloaded")

    def replayed(self) -> None:
        """Waits until the replica shows all that the primary has."""
        position = self.do("SELECT pg_current_wal_flush_lsn()")
        until(lambda: self.do(f"SELECT pg_last_wal_replay_lsn() >= '{position}'", member=1), "the replica has replayed")

    def synchronous(self) -> None:
        """Waits until commits wait for the replica."""
        until(lambda: self.do("SELECT 1 FROM pg_stat_replication WHERE sync_state = 'sync'"), "the replica streams")

    def scenario(self, folder: Path, account: Any = (), **entry: Any) -> World:
        """A scenario over them, with the account of the quickstart but for these keys."""
        cluster = Namespace()
        cluster.run("db")
        records = {"": {"leader": "db-0"}, "-config": {"config": '{"synchronous_mode": true}'}}
        for which, notes in (records | {"-sync": {"sync_standby": "db-1"}}).items():
            behind = [{"addresses": [{"ip": ADDRESSES[0]}]}]
            cluster.put(
                "endpoints", {"metadata": {"name": f"db{which}", "annotations": notes}, "subsets": behind}, SPACE
            )
        usual = {"secret": "passwords/right", "user": "holdfast", "database": "postgres"}
        whole = {"statefulset": "db", "replicas": 2, "port": self.port, "patroni": {"port": self.api}, **entry}
        named = {"orders": whole | {"service": "db", "account": usual | dict(account)}}
        profile = {"promises": ["postgres"], "cluster": {"namespace": SPACE}, "postgres": named}
        self.replayed()
        return over(cluster, NearObserver(), written(folder, yaml.safe_dump(profile)))


@contextmanager
def running() -> Iterator[Members]:
    """Both servers, with the roles `holdfast` and `app` and the database `app`; without fsync, to start sooner."""
    with ExitStack() as stack:
        made = Members(Path(stack.enter_context(tempfile.TemporaryDirectory())))
        if _USER:
            shutil.chown(made.folder, _USER)
        stack.callback(made.stop, 0)
        stack.callback(made.stop, 1)
        made.run("initdb", "--no-sync", "--locale=C", "-E", "SQL_ASCII", "-U", "postgres", "--auth=trust", "0")
        (made.folder / "0/postgresql.conf").write_text(_SETTINGS)
        (made.folder / "0/pg_hba.conf").write_text(_HBA)
        made.start(0)
        made.do(*_ACCOUNTS)
        made.run("pg_basebackup", "-d", made.socket("postgres"), "-D", "1", "-R", "--no-sync", "--checkpoint=fast")
        made.start(1)
        made.configure("synchronous_standby_names", '"db-1"')
        made.synchronous()
        made.api = stack.enter_context(patroni())
        yield made


@contextmanager
def patroni(leaders: tuple[str, ...] = ("db-0", "db-0"), status: int = 200, certificate: str = "") -> Iterator[int]:
    """The port of an API at which each member names one of these leaders."""

    class Api(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            leader = leaders[ADDRESSES.index(self.connection.getsockname()[0])]
            self.send_response(status)
            body = json.dumps({"members": [{"name": leader, "role": "leader"}]} if status == 200 else {}).encode()
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    port = free_port()
    with ExitStack() as stack:
        for address in ADDRESSES[: len(leaders)]:
            server = stack.enter_context(TCPServer((address, port), Api))
            if certificate:
                context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
                context.load_cert_chain(certificate)
                server.socket = context.wrap_socket(server.socket, server_side=True)
            threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
            stack.callback(server.shutdown)
        yield port
