"""Debian's Redis on loopback addresses: servers, Sentinels, and scenarios over them."""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

import yaml

from holdfast.verdicts.ledger import LedgerVerdict, compare
from support.tests.profiles.test_settings import written
from support.tests.stores.lab import ADDRESSES, PASSWORD, SPACE, Namespace, NearObserver, free_port, until
from support.tests.stores.test_one_database import over

SIGN_IN = f"requirepass {PASSWORD}\nmasterauth {PASSWORD}\n"


class Servers:
    """Servers on one port, and Sentinels on another."""

    def __init__(self, folder: Path, stack: ExitStack) -> None:
        self.folder, self.stack, self.port, self.sentinel = folder, stack, free_port(), free_port()
        self.processes: list[subprocess.Popen[bytes]] = []

    def start(self, address: str, port: int, lines: str, *flags: str) -> None:
        """One process, which listens when this returns. Its peers see its own address, as they would a pod's."""
        assert shutil.which("redis-server"), "Redis is missing: apt-get install redis-server"
        home = self.folder / f"{address}-{port}"
        home.mkdir()
        own = f"bind {address}\nbind-source-addr {address}\nport {port}\nlogfile log\n"
        (home / "conf").write_text(f"{own}{'' if flags else 'repl-diskless-sync no'}\n{lines}\n")
        self.processes.append(self.stack.enter_context(subprocess.Popen(["redis-server", "./conf", *flags], cwd=home)))
        self.stack.callback(self.processes[-1].kill)
        until(lambda: "eady to accept" in (log := (home / "log").read_text()) or "+monitor" in log, "Redis listens")

    def replicate(self, settings: str = "appendonly yes", addresses: Sequence[str] = ADDRESSES) -> None:
        """A master at the first address, and replicas at the others."""
        for address in addresses:
            role = "" if address == addresses[0] else f"replicaof {addresses[0]} {self.port}"
            self.start(address, self.port, f"{SIGN_IN}{role}\n{settings.format(port=self.port)}")

    def watch(
        self, settings: str = "", name: str = "mymaster", master: str = ADDRESSES[0], at: Sequence[str] = ADDRESSES
    ) -> None:
        """A Sentinel at each address, all of which must agree."""
        lines = f"sentinel monitor {name} {master} {self.port} {len(at)}\nsentinel auth-pass {name} {PASSWORD}\n"
        for address in at:
            self.start(address, self.sentinel, lines + settings.format(port=self.sentinel), "--sentinel")

    def do(self, address: str, *words: str) -> Any:
        """One command to a server, as its administrator."""
        return NearObserver().ask_redis(address, self.port, PASSWORD, [words])[0]

    def kill(self, number: int) -> None:
        """One process, by the order of their start."""
        self.processes[number].kill()
        self.processes[number].wait()

    def scenario(self, sentinel: Any = (), **entry: Any) -> Any:
        """A scenario over two servers and two Sentinels, with the right profile but for these keys."""
        cluster = namespace()
        cluster.run("sentinel")
        watching = {"statefulset": "sentinel", "replicas": 2, "port": self.sentinel, **dict(sentinel)}
        return self.within(cluster, sentinel=watching, **entry)

    def within(self, cluster: Namespace, /, **entry: Any) -> Any:
        """The same over the StatefulSet `redis` of this namespace, with nothing that fails it over."""
        for (kind, *_), body in cluster.objects.items():
            for mount in body["spec"]["containers"][0]["volumeMounts"] if kind == "pods" else ():
                mount["mountPath"] = str(self.folder)
        size = cluster.get("statefulsets", "redis", SPACE)["spec"]["replicas"]
        whole = {"statefulset": "redis", "replicas": size, "port": self.port, "password": "passwords/right", **entry}
        profile = {"promises": ["redis"], "cluster": {"namespace": SPACE}, "redis": {"sessions": whole}}
        return over(cluster, NearObserver(cluster.services), written(self.folder, yaml.safe_dump(profile)))

    def cache(self, cluster: Namespace, /, **entry: Any) -> Any:
        """The store of such a scenario."""
        return self.within(cluster, **entry).installation.cache


def namespace(addresses: Sequence[str] = ADDRESSES) -> Namespace:
    """With the StatefulSet `redis`."""
    cluster = Namespace()
    cluster.run("redis", addresses)
    return cluster


@contextmanager
def lab(folder: Path) -> Iterator[Servers]:
    """Ends whatever is started in it."""
    with ExitStack() as stack:
        yield Servers(folder, stack)


@contextmanager
def running(folder: Path, settings: str = "appendonly yes", sentinels: str = "") -> Iterator[Servers]:
    """A master with a replica, and a Sentinel beside each."""
    with lab(folder) as made:
        made.replicate(settings)
        made.watch(sentinels)
        yield made


def read_back(cache: Any, traffic: Any, name: str) -> LedgerVerdict:
    """The ledger against one server."""
    (pod,) = (one for one in cache.pods() if one.name == name)
    return compare(traffic.attempts(*traffic.writers), cache.stored(pod, traffic), name)
