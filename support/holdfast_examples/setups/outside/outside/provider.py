"""Simulates a cloud provider's managed store: two servers, a DNS name for the primary, and a failover API.

    provider.py postgres|redis NAME ADDRESS ADDRESS

    POST /failover       returns 202 and fails over in the background; 409 if a failover is in progress
    POST /asynchronous   sabotage: PostgreSQL acknowledges a commit before the replica has it
    POST /stuck-name     sabotage: the DNS name keeps pointing at the old primary

It runs in a container outside the cluster. See holdfast_lab/embedded/outside.py for the mounted folders.
"""

import fcntl
import json
import os
import secrets
import shutil
import signal
import socket
import subprocess
import sys
import threading
import time
import traceback
from abc import ABC, abstractmethod
from collections.abc import Callable
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

DATA, NAMES = Path("/data"), Path("/names")
API_PORT = 8080
_FAILOVER_DELAY_S = 2.0
_FENCED_AFTER_S = 1.5  # how long the old primary keeps serving clients after it has lost its replica
_DNS_DELAY_S = 3.0  # simulates the TTL, since no resolver in the cluster caches
_DNS_RELOAD_S = 2.0  # CoreDNS reads its hosts file once a second
_TIMEOUT_S = 120.0


def _wait_until(description: str, condition: Callable[[], bool]) -> None:
    """Poll until `condition` returns True. After two minutes, raise TimeoutError with the `description`."""
    deadline = time.monotonic() + _TIMEOUT_S
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"timed out after {_TIMEOUT_S:.0f} s of waiting until {description}")
        time.sleep(0.2)


def _has_address(address: str) -> bool:
    """Return whether this IP address has been assigned to the container."""
    with socket.socket() as probe:
        try:
            probe.bind((address, 0))
        except OSError:
            return False
    return True


def _run(*command: object, stdin: str = "", check: bool = True) -> str:
    """Run a command and return its stripped output."""
    arguments = [str(word) for word in command]
    return subprocess.run(arguments, input=stdin, stdout=subprocess.PIPE, text=True, check=check).stdout.strip()


def _read_secret(name: str, key: str) -> str:
    """Return the value of `key` in the secret `name`, from the mounted file /data/secrets.json."""
    return json.loads((DATA / "secrets.json").read_text())[name][key]


class Store(ABC):
    """A primary and a replica behind one DNS name. They keep their roles when the container restarts."""

    def __init__(self, name: str, first: str, second: str) -> None:
        self.name, self.name_is_stuck = name, False
        self.servers: dict[str, subprocess.Popen[bytes]] = {}
        primary_file = DATA / "primary"
        swapped = primary_file.exists() and primary_file.read_text() == second
        self.primary, self.replica = (second, first) if swapped else (first, second)

    @abstractmethod
    def start_primary(self) -> None:
        """Start the primary server's process, and wait until it accepts connections."""

    @abstractmethod
    def start_replica(self) -> None:
        """Start the replica, and wait until it replicates from the primary."""

    @abstractmethod
    def fail_over(self) -> None:
        """Make the replica the new primary, restart the old primary as its replica, and update DNS."""

    def swap(self) -> None:
        """Exchange the addresses in `primary` and `replica`, and save the new primary's for a container restart.

        This only records the roles. It does not promote or stop a server.
        """
        self.primary, self.replica = self.replica, self.primary
        (DATA / "primary").write_text(self.primary)

    def stop(self, address: str, stop_signal: signal.Signals) -> None:
        """Send the signal to the server process at this IP address, and wait for it to exit."""
        self.servers[address].send_signal(stop_signal)
        self.servers[address].wait(_TIMEOUT_S)

    def update_dns(self) -> None:
        """Point the store's DNS name at the current primary, in the hosts file that CoreDNS reads on each node.

        A lock keeps other stores from editing the file at the same time. Do nothing if a sabotage has frozen the name.
        """
        if self.name_is_stuck:
            return
        for folder in NAMES.iterdir():
            lock = os.open(folder, os.O_RDONLY)
            hosts, new = folder / "hosts", folder / "hosts.new"
            fcntl.flock(lock, fcntl.LOCK_EX)
            lines = hosts.read_text().splitlines() if hosts.exists() else []
            others = "".join(f"{line}\n" for line in lines if self.name not in line.split())
            new.write_text(f"{others}{self.primary} {self.name}\n")
            new.replace(hosts)
            os.close(lock)


class Postgres(Store):
    """PostgreSQL with a synchronous replica. Each user owns one database and has no other privileges."""

    def _run_sql(self, address: str, statements: str) -> str:
        """Run SQL with psql on the server that has this IP address, and return the output. An SQL error raises."""
        return _run("psql", "-h", DATA / address, "-qAtX", "-v", "ON_ERROR_STOP=1", stdin=statements)

    def _start(self, address: str, *settings: str) -> None:
        """Start the server at this address with extra settings, and wait until it accepts connections."""
        folder = DATA / address
        for stale in (folder / "postmaster.pid", *folder.glob(".s.PGSQL*")):
            stale.unlink(missing_ok=True)
        all_settings = (
            f"listen_addresses={address}",
            f"unix_socket_directories={folder}",
            "shared_buffers=32MB",
            *settings,
        )
        command = ["postgres", "-D", str(folder), *(f"--{setting}" for setting in all_settings)]
        self.servers[address] = subprocess.Popen(command)
        _wait_until(f"{address} answers", lambda: "accepting" in _run("pg_isready", "-h", folder, check=False))

    def start_primary(self) -> None:
        """Start the PostgreSQL primary, and wait until it accepts connections.

        The first start also runs initdb, creates the users and their databases, and turns on synchronous replication.
        """
        folder = DATA / self.primary
        if (DATA / "filled").exists():
            self._start(self.primary)
            return
        shutil.rmtree(folder, ignore_errors=True)
        _run("initdb", "--encoding=UTF8", "--locale=C.UTF-8", "--data-checksums", "--auth-local=peer", folder)
        rules = ("local all all peer", "host replication postgres samehost trust", "host all all all scram-sha-256")
        (folder / "pg_hba.conf").write_text("".join(f"{rule}\n" for rule in rules))
        self._start(self.primary)
        accounts = {
            "django": _read_secret("django", "database-password"),
            "holdfast": _read_secret("pages", "password"),
        }
        for user, password in accounts.items():
            self._run_sql(
                self.primary, f"CREATE USER {user} PASSWORD '{password}'; CREATE DATABASE {user} OWNER {user};"
            )
        self._set_synchronous_standby_names("*", self.primary)
        (DATA / "filled").touch()

    def _set_synchronous_standby_names(self, names: str, *addresses: str) -> None:
        """Set `synchronous_standby_names` on each of these servers, and reload its configuration."""
        for address in addresses:
            self._run_sql(address, f"ALTER SYSTEM SET synchronous_standby_names = '{names}'; SELECT pg_reload_conf();")

    def become_asynchronous(self) -> None:
        """Turn off synchronous replication on both servers, so that a failover can lose acknowledged commits."""
        self._set_synchronous_standby_names("", self.primary, self.replica)

    def start_replica(self) -> None:
        """Replace the replica's data with a new base backup of the primary, start it, and wait until it streams."""
        folder = DATA / self.replica
        shutil.rmtree(folder, ignore_errors=True)
        _run("pg_basebackup", "-h", self.primary, "-D", folder, "--checkpoint=fast", "--no-sync", "--no-manifest")
        (folder / "standby.signal").touch()
        self._start(self.replica, f"primary_conninfo=host={self.primary}")
        streaming = "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'"
        _wait_until("the replica follows", lambda: self._run_sql(self.primary, streaming) == "1")

    def fail_over(self) -> None:
        """Promote the replica first, and abruptly stop the old primary 1.5 seconds later.

        In between, both run as primaries, as when a zone is cut off. The old primary is then rebuilt as a replica. DNS
        changes last, so clients reach that read-only server for a few seconds, as they do on Aurora.
        """
        self._run_sql(self.replica, "SELECT pg_promote()")
        self.swap()
        time.sleep(_FENCED_AFTER_S)
        self.stop(self.replica, signal.SIGQUIT)
        self.start_replica()
        time.sleep(_DNS_DELAY_S)
        self.update_dns()


class Redis(Store):
    """Redis with an asynchronous replica. As on ElastiCache, CONFIG and commands that change roles are disabled."""

    _DENIED_COMMANDS = (
        "-acl -bgrewriteaof -bgsave -debug -failover -migrate -psync -replicaof -save -shutdown -slaveof -sync"
    )

    def __init__(self, name: str, first: str, second: str) -> None:
        super().__init__(name, first, second)
        self._provider_password = os.environ["REDISCLI_AUTH"] = secrets.token_hex()

    def _redis_cli(self, address: str, *command: str) -> str:
        """Run a Redis command as the admin user `provider`, and return its output. A failure does not raise."""
        return _run("redis-cli", "-h", address, "--user", "provider", *command, check=False)

    def _start(self, address: str, *settings: str) -> None:
        """Start the server at this address with extra settings, and wait until it responds to PING."""
        (DATA / address).mkdir(exist_ok=True)
        lines = (
            f"dir {DATA / address}",
            f"bind {address}",
            f"bind-source-addr {address}",
            'save ""',
            "appendonly yes",
            "repl-diskless-sync-delay 0",
            'rename-command CONFIG ""',
            f"user default on >{_read_secret('redis', 'password')} ~* &* +@all {self._DENIED_COMMANDS}",
            f"user provider on >{self._provider_password} ~* &* +@all",
            "masteruser provider",
            f"masterauth {self._provider_password}",
            *settings,
        )
        server = self.servers[address] = subprocess.Popen(["redis-server", "-"], stdin=subprocess.PIPE)
        with server.stdin as configuration:
            configuration.write("\n".join(lines).encode())
        _wait_until(f"{address} answers", lambda: self._redis_cli(address, "PING") == "PONG")

    def start_primary(self) -> None:
        """Start the Redis primary, and wait until it responds to PING."""
        self._start(self.primary)

    def start_replica(self) -> None:
        """Start the Redis replica, and wait until its replication link to the primary is up."""
        self._start(self.replica, f"replicaof {self.primary} 6379")
        _wait_until(
            "the replica follows",
            lambda: "master_link_status:up" in self._redis_cli(self.replica, "INFO", "replication"),
        )

    def fail_over(self) -> None:
        """Shut down the primary, promote the replica, update DNS, and then restart the old primary as a replica.

        This simulates a cloud provider replacing a node.
        """
        self.stop(self.primary, signal.SIGTERM)
        self._redis_cli(self.replica, "REPLICAOF", "NO", "ONE")
        self.swap()
        time.sleep(_DNS_DELAY_S)
        self.update_dns()
        time.sleep(_DNS_RELOAD_S)
        self.start_replica()


def _serve(store: Store) -> None:
    """Mark the container as ready, and serve the failover API forever."""
    failing_over = threading.Lock()

    def fail_over() -> None:
        try:
            time.sleep(_FAILOVER_DELAY_S)
            store.fail_over()
        except Exception:  # the failover is incomplete, so exit; the next deployment restarts the container
            traceback.print_exc()
            os._exit(1)
        failing_over.release()

    class Api(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            status = HTTPStatus.ACCEPTED
            if self.path == "/failover":
                if failing_over.acquire(blocking=False):
                    threading.Thread(target=fail_over).start()
                else:
                    status = HTTPStatus.CONFLICT
            elif self.path == "/stuck-name":
                store.name_is_stuck = True
            elif self.path == "/asynchronous" and isinstance(store, Postgres):
                store.become_asynchronous()
            else:
                status = HTTPStatus.NOT_FOUND
            self.send_response(status)
            self.end_headers()
            self.wfile.write(f"{store.name}{self.path}: {status.phrase}\n".encode())

    api = HTTPServer(("", API_PORT), Api)
    (DATA / "ready").touch()
    api.serve_forever()


def main(kind: str, name: str, first: str, second: str) -> None:
    """Start a "postgres" or "redis" store on the IP addresses `first` and `second`, under the DNS name `name`."""
    store = {"postgres": Postgres, "redis": Redis}[kind](name, first, second)
    _wait_until("the network is there", lambda: _has_address(first) and _has_address(second))
    store.start_primary()
    store.start_replica()
    store.update_dns()
    _serve(store)


if __name__ == "__main__":
    main(*sys.argv[1:])
