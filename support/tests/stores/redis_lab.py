"""Runs real Redis servers and Sentinels on loopback addresses, and builds scenarios that use them."""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

import yaml

from holdfast.verdicts.ledger import LedgerVerdict, compare_writes
from support.tests.profiles.test_settings import written
from support.tests.stores.lab import (
    ADDRESSES,
    PASSWORD,
    STORES_NAMESPACE,
    FakeStoreCluster,
    InProcessObserver,
    free_port,
    wait_until,
)
from support.tests.stores.test_one_database import build_world

AUTH_CONFIG = f"requirepass {PASSWORD}\nmasterauth {PASSWORD}\n"


class LocalRedis:
    """Starts local Redis processes. All servers share one port, and all Sentinels share another."""

    def __init__(self, folder: Path, stack: ExitStack) -> None:
        self.folder = folder
        self.stack = stack
        self.port = free_port()
        self.sentinel_port = free_port()
        self.processes: list[subprocess.Popen[bytes]] = []

    def start(self, address: str, port: int, lines: str, *flags: str) -> None:
        """Start one process with these configuration lines, and wait until it listens.

        Its outgoing connections come from `address`, as they would from a pod's IP address.
        """
        assert shutil.which("redis-server"), "Redis is missing: apt-get install redis-server"
        home = self.folder / f"{address}-{port}"
        home.mkdir()
        base_config = f"bind {address}\nbind-source-addr {address}\nport {port}\nlogfile log\n"
        if not flags:
            base_config += "repl-diskless-sync no"
        (home / "conf").write_text(f"{base_config}\n{lines}\n")
        self.processes.append(self.stack.enter_context(subprocess.Popen(["redis-server", "./conf", *flags], cwd=home)))
        self.stack.callback(self.processes[-1].kill)

        def has_started() -> bool:
            log = (home / "log").read_text()
            return "eady to accept" in log or "+monitor" in log

        wait_until(has_started, "Redis listens")

    def start_replicated(self, settings: str = "appendonly yes", addresses: Sequence[str] = ADDRESSES) -> None:
        """Start a master at the first address, and replicas at the others."""
        for address in addresses:
            role = "" if address == addresses[0] else f"replicaof {addresses[0]} {self.port}"
            self.start(address, self.port, f"{AUTH_CONFIG}{role}\n{settings.format(port=self.port)}")

    def start_sentinels(
        self, settings: str = "", name: str = "mymaster", master: str = ADDRESSES[0], at: Sequence[str] = ADDRESSES
    ) -> None:
        """Start a Sentinel at each address in `at`, with a quorum that needs all of them."""
        lines = f"sentinel monitor {name} {master} {self.port} {len(at)}\nsentinel auth-pass {name} {PASSWORD}\n"
        for address in at:
            self.start(address, self.sentinel_port, lines + settings.format(port=self.sentinel_port), "--sentinel")

    def execute(self, address: str, *command: str) -> Any:
        """Send one command to a server as its administrator, and return the reply."""
        return InProcessObserver().ask_redis(address, self.port, PASSWORD, [command])[0]

    def kill(self, number: int) -> None:
        """Kill one process. The processes are numbered from 0 in the order in which they started."""
        self.processes[number].kill()
        self.processes[number].wait()

    def scenario(self, sentinel: Any = (), **entry: Any) -> Any:
        """Build a scenario's world with two servers and two Sentinels.

        The arguments override keys of a valid profile.
        """
        cluster = namespace()
        cluster.add_statefulset("sentinel")
        sentinel_section = {"statefulset": "sentinel", "replicas": 2, "port": self.sentinel_port, **dict(sentinel)}
        return self.scenario_in(cluster, sentinel=sentinel_section, **entry)

    def scenario_in(self, cluster: FakeStoreCluster, /, **entry: Any) -> Any:
        """Build a scenario's world for the StatefulSet `redis` in this cluster, with `entry` added to its profile
        entry.
        """
        for (kind, *_), body in cluster.objects.items():
            if kind == "pods":
                for mount in body["spec"]["containers"][0]["volumeMounts"]:
                    mount["mountPath"] = str(self.folder)
        size = cluster.get("statefulsets", "redis", STORES_NAMESPACE)["spec"]["replicas"]
        section = {"statefulset": "redis", "replicas": size, "port": self.port, "password": "passwords/right", **entry}
        profile = {"promises": ["redis"], "cluster": {"namespace": STORES_NAMESPACE}, "redis": {"sessions": section}}
        return build_world(cluster, InProcessObserver(cluster.services), written(self.folder, yaml.safe_dump(profile)))

    def cache(self, cluster: FakeStoreCluster, /, **entry: Any) -> Any:
        """Return the Redis store for the StatefulSet `redis` in this cluster, with `entry` added to its
        profile entry.
        """
        return self.scenario_in(cluster, **entry).installation.cache


def namespace(addresses: Sequence[str] = ADDRESSES) -> FakeStoreCluster:
    """Return a fake cluster with a StatefulSet `redis` that has a pod at each address."""
    cluster = FakeStoreCluster()
    cluster.add_statefulset("redis", addresses)
    return cluster


@contextmanager
def lab(folder: Path) -> Iterator[LocalRedis]:
    """Yield a launcher for Redis processes, and kill them all when the block ends."""
    with ExitStack() as stack:
        yield LocalRedis(folder, stack)


@contextmanager
def running(folder: Path, settings: str = "appendonly yes", sentinels: str = "") -> Iterator[LocalRedis]:
    """Run a master, a replica and two Sentinels. `settings` and `sentinels` are extra configuration lines for them."""
    with lab(folder) as servers:
        servers.start_replicated(settings)
        servers.start_sentinels(sentinels)
        yield servers


def read_back(cache: Any, traffic: Any, name: str) -> LedgerVerdict:
    """Compare the traffic's writes with the keys that the named pod has."""
    (pod,) = (candidate for candidate in cache.pods() if candidate.name == name)
    return compare_writes(traffic.attempts(*traffic.writers), cache.stored(pod, traffic), name)
