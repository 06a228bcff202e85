"""Real MongoDB servers on loopback addresses, as the pods of a StatefulSet `mongo`."""

from __future__ import annotations

import os
import signal
import socket
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Any

import yaml
from pymongo import MongoClient
from pymongo.errors import OperationFailure

from holdfast.base.errors import Unknown
from holdfast.base.matchers import without_complaints
from holdfast.base.waiting import eventually, fixed_interval
from support.tests.patience import HUNG_S
from support.tests.profiles.test_settings import written
from support.tests.stores.lab import (
    PASSWORD,
    STORES_NAMESPACE,
    FakeStoreCluster,
    InProcessObserver,
    address,
    free_port,
    wait_until,
)
from support.tests.stores.programs import from_conda
from support.tests.stores.test_one_database import build_world

_LOW_MEMORY_OPTIONS = ["--wiredTigerCacheSizeGB", "0.25", "--setParameter", "diagnosticDataCollectionEnabled=false"]
_NEVER_MS = 3_600_000  # no election unless a test asks for one, however slow the host is
_WRITER = [{"role": "readWrite", "db": "holdfast"}]
USERS = {
    "root": ["root"],
    "holdfast": ["clusterMonitor", "clusterManager", *_WRITER],
    "modest": ["clusterMonitor", *_WRITER],
    "monitor": ["clusterMonitor"],
    "application": _WRITER,
}


class MongoLab:
    """The servers of one test, or of one module."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.port = folder, free_port()
        self.processes: dict[int, subprocess.Popen[bytes]] = {}
        self.world: Any = None  # the scenario of the latest `store`
        self._root_login: dict[str, Any] = {}

    def host(self, number: int) -> str:
        """Return the server's "<host>:<port>" in a replica set."""
        return f"{address(number)}:{self.port}"

    def start(self, numbers: Sequence[int], *options: str, program: str = "mongod") -> None:
        """Start or restart these servers, and wait until they listen."""
        for number in numbers:
            data = self.folder / str(number)
            data.mkdir(exist_ok=True)
            arguments = ["--bind_ip", address(number), "--port", str(self.port), "--nounixsocket", *options]
            arguments += ["--logpath", f"{data}.log", "--logappend"]
            if program == "mongod":
                arguments += ["--dbpath", str(data), *_LOW_MEMORY_OPTIONS]
            self.processes[number] = subprocess.Popen(
                [from_conda("mongodb") / program, *arguments], stdout=subprocess.DEVNULL
            )
        for number in numbers:
            wait_until(partial(self._listens, number), "it listens")

    def _listens(self, number: int) -> bool:
        socket.create_connection((address(number), self.port)).close()
        return True

    def signal(self, number: int, which: signal.Signals) -> None:
        """Send a signal to a server. After SIGKILL, wait for it to exit."""
        self.processes[number].send_signal(which)
        if which is signal.SIGKILL:
            self.processes.pop(number).wait()

    def client(self, number: int, **options: Any) -> MongoClient[Any]:
        """Return a client for one server, which logs in as root once that user exists."""
        return MongoClient(
            self.host(number), directConnection=True, timeoutMS=HUNG_S * 1000, **self._root_login, **options
        )

    def admin(self, number: int, command: dict[str, Any]) -> Any:
        """Run an admin command on one server, and return the reply."""
        with self.client(number) as client:
            return client.admin.command(command)

    def initiate_replica_set(
        self, members: dict[int, dict[str, Any]], *, users: bool = False, **extra_config: Any
    ) -> None:
        """Initiate a replica set from server numbers and their member options. With `users`, also create `USERS`.

        At first only the lowest number is electable, because no user exists yet who could request an election.
        """
        first = min(members)
        entries = [{"_id": number, "host": self.host(number), **options} for number, options in members.items()]
        initial_entries = [entry if entry["_id"] == first else {**entry, "priority": 0} for entry in entries]
        fast_settings = {"electionTimeoutMillis": 3000, "heartbeatIntervalMillis": 1000, "chainingAllowed": False}
        self.admin(
            first,
            {"replSetInitiate": {"_id": "rs", "members": initial_entries, "settings": fast_settings, **extra_config}},
        )
        wait_until(lambda: self.admin(first, {"hello": 1})["isWritablePrimary"], "it leads")
        for user in USERS if users else ():
            wait_until(partial(self._create_user, user), f"there is {user}")

        def reconfigure() -> object:
            config = self.admin(first, {"replSetGetConfig": 1})["config"]
            config["settings"]["electionTimeoutMillis"] = _NEVER_MS
            return self.admin(
                first, {"replSetReconfig": {**config, "members": entries, "version": config["version"] + 1}}
            )

        wait_until(reconfigure, "all may lead")

    def _create_user(self, user: str) -> bool:
        """Create one of `USERS` unless it exists. Root is created under MongoDB's localhost exception."""
        try:
            self.admin(0, {"createUser": user, "pwd": PASSWORD, "roles": USERS[user], "writeConcern": {"w": 1}})
        except OperationFailure as error:
            if error.code not in (13, 51003):  # it is there: the exception has ended, or its name is taken
                raise
        self._root_login = {"username": "root", "password": PASSWORD}
        return True

    def elect(self, number: int) -> None:
        """Make this server the primary."""

        def leads() -> bool:
            return self.admin(number, {"hello": 1})["isWritablePrimary"] or not self.admin(number, {"replSetStepUp": 1})

        wait_until(leads, "it leads")

    def most_up_to_date(self, numbers: Sequence[int]) -> int:
        """Wait until these servers are secondaries, and return the one with the latest write.

        MongoDB denies its vote to a candidate that is behind the voter, so only this server is sure to be elected.
        """
        wait_until(lambda: all(self.admin(number, {"hello": 1})["secondary"] for number in numbers), "they follow")
        return max(numbers, key=lambda number: self.admin(number, {"hello": 1})["lastWrite"]["opTime"]["ts"])

    def key_file(self) -> list[str]:
        """Write a key file, and return the options that enable authentication with it."""
        (file := self.folder / "key").write_text("sharedsecret")
        os.chmod(file, 0o600)
        return ["--keyFile", str(file)]

    def store(self, numbers: Sequence[int], user: str = "", observer: Any = None, **entry: Any) -> Any:
        """Return a MongoDB store whose pods are these servers. `entry` has further profile keys."""
        cluster = FakeStoreCluster()
        cluster.add_statefulset("mongo", [address(number) for number in numbers], {})
        for number in range(len(numbers)):
            container = cluster.objects["pods", STORES_NAMESPACE, f"mongo-{number}"]["spec"]["containers"][0]
            container["volumeMounts"] = [{"name": "data", "mountPath": str(self.folder)}]
        account = {"account": {"user": user, "secret": "passwords/right"}} if user else {}
        entry = {"statefulset": "mongo", "replicas": len(numbers), "port": self.port, **account, **entry}
        profile = {"promises": ["database"], "cluster": {"namespace": STORES_NAMESPACE}, "mongodb": {"orders": entry}}
        self.world = build_world(
            cluster, observer or LongTimeoutObserver(), written(self.folder, yaml.safe_dump(profile))
        )
        return self.world.installation.database


class LongTimeoutObserver(InProcessObserver):
    """An observer that waits `within` seconds for every response, so that a busy host does not look like an outage."""

    def __init__(self, within: float = 20.0) -> None:
        super().__init__()
        self.within = within

    def _ask(self, question: dict[str, Any], within: float, node: str | None) -> dict[str, Any]:
        return super()._ask(question, self.within, node)


def await_healthy(store: Any) -> Any:
    """Wait until the replica set is healthy, and return the store."""
    is_healthy: Any = without_complaints("a healthy replica set", list)
    eventually(
        store.unsettled,
        is_healthy,
        HUNG_S,
        "The replica set is not healthy",
        retrying=(Unknown,),
        pause=fixed_interval(0.5),
    )
    return store


@contextmanager
def lab(folder: Path) -> Iterator[MongoLab]:
    """Yield a `MongoLab` without servers, and afterwards kill all that were started."""
    servers = MongoLab(folder)
    try:
        yield servers
    finally:
        for number in [*servers.processes]:
            servers.signal(number, signal.SIGKILL)
