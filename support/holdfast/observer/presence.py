"""Which runs are at work in the cluster, so that nothing is removed from under one.

Runs and removers write into one ConfigMap, and each reads the others' entries in the answer to its own write. Of two
that come at once, at least one therefore sees the other. A ConfigMap, because a read-only account may write no Lease.
"""

from __future__ import annotations

import contextlib
import json
import secrets
import threading
from collections.abc import Collection, Iterator
from dataclasses import dataclass

from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.kube import Json
from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError, Conflict, NotFound
from holdfast.kube.lookups import find
from holdfast.kube.owned import require_not_foreign
from holdfast.observer.install import MANAGED, NAMESPACE, NotInstalled

CONFIG_MAP = "runs"
SILENT_S = 30.0  # without renewal until an entry is a dead run's, as for a Lease
_RENEW_S = 5.0
_KEPT_S = 86_400.0  # how long a dead run's entry tells `holdfast uninstall` whose leftovers it finds
_REMOVAL_S = 120.0  # longest wait for a removal


@dataclass(frozen=True, slots=True)
class Entry:
    """One process of a run, or one that removes things."""

    run: str
    namespaces: Collection[str]
    uses: Collection[str]  # workloads, by name
    removes: bool
    silent: float  # seconds since its last renewal, by the API server's clock

    @property
    def alive(self) -> bool:
        return self.silent < SILENT_S


class Presence:
    """One entry, renewed from `start` to `stop`."""

    def __init__(self, cluster: Cluster, run: str, namespaces: Collection[str] = (), *, removes: bool = False) -> None:
        self._cluster, self._key = cluster.unrecorded(), secrets.token_hex(8)
        self._said: Json = {"run": run, "namespaces": sorted(namespaces), "uses": [], "removes": removes}
        self._stale: list[str] = []
        with contextlib.suppress(ApiError):  # `renew` reports that
            require_not_foreign(self._cluster, "configmaps", CONFIG_MAP, NAMESPACE)
        self._lock, self._ended = threading.Lock(), threading.Event()
        self._thread = threading.Thread(target=self._keep, name="presence", daemon=True)

    def start(self) -> None:
        self._thread.start()

    def stop(self) -> None:
        self._ended.set()
        self._thread.join()
        with contextlib.suppress(ApiError):  # then it expires
            self._cluster.patch("configmaps", CONFIG_MAP, {"data": {self._key: None}}, NAMESPACE)

    def renew(self) -> list[Entry]:
        """Writes the entry; returns all others. Raises ApiError, NotFound without the namespace."""
        with self._lock:
            own = json.dumps({**self._said, "at": self._cluster.now().timestamp()})
            found = _entries(self._cluster, self._write(own))
            self._stale = [key for key, one in found.items() if one.silent > _KEPT_S]
            return [one for key, one in found.items() if key != self._key]

    def use(self, workload: str) -> list[Entry]:
        """Keeps removers off a workload, and waits for those at work; returns the other live runs.

        Raises ApiError, NotInstalled.
        """
        self._said["uses"] = sorted({*self._said["uses"], workload})
        return self.after_removers()

    def after_removers(self, only: Collection[str] | None = None) -> list[Entry]:
        """Waits for all removers, or `only` these; returns the other live entries. Raises ApiError, NotInstalled."""
        deadline = Deadline(_REMOVAL_S)
        while True:
            others = [one for one in self.renew() if one.alive]
            if not any(one.removes and (only is None or one.run in only) for one in others):
                return others
            if deadline.over:
                raise NotInstalled("`holdfast uninstall` is at work in this cluster. Start again when it has ended.")
            SYSTEM_CLOCK.sleep(0.5)

    def drop(self, workload: str) -> None:
        """Takes `use` back. Raises ApiError."""
        self._said["uses"] = sorted({*self._said["uses"]} - {workload})
        self.renew()

    def _write(self, own: str) -> Json:
        change = {"data": {**dict.fromkeys(self._stale), self._key: own}}
        with contextlib.suppress(NotFound):
            return self._cluster.patch("configmaps", CONFIG_MAP, change, NAMESPACE)
        metadata = {"name": CONFIG_MAP, "labels": MANAGED}
        body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {self._key: own}}
        with contextlib.suppress(Conflict):  # somebody else has just made it
            return self._cluster.create("configmaps", body, NAMESPACE)
        return self._cluster.patch("configmaps", CONFIG_MAP, change, NAMESPACE)

    def _keep(self) -> None:
        while not self._ended.wait(_RENEW_S):
            with contextlib.suppress(ApiError):
                self.renew()


_of_this_process: list[Presence] = []


def begin(cluster: Cluster, run: str, namespaces: Collection[str]) -> None:
    """Tells the cluster of this process's run until `end`."""
    end()
    _of_this_process.append(presence := Presence(cluster, run, namespaces))
    with contextlib.suppress(ApiError):  # nothing is installed yet, so nothing can be removed
        presence.renew()
    presence.start()


def end() -> None:
    """Idempotent."""
    while _of_this_process:
        _of_this_process.pop().stop()


@contextlib.contextmanager
def installing(cluster: Cluster, namespaces: Collection[str]) -> Iterator[Presence]:
    """The entry of this process's run; outside a run, one that lasts as long as the block."""
    if _of_this_process:
        yield _of_this_process[0]
        return
    with _during(Presence(cluster, f"check-{secrets.token_hex(3)}", namespaces)) as presence:
        yield presence


@contextlib.contextmanager
def removing(cluster: Cluster, *, in_turn: bool = False) -> Iterator[list[Entry]]:
    """Gives the live runs. Any other waits for the end of the block before it uses a workload. Raises ApiError.

    `in_turn`: it begins when the removers that came first have ended, or raises NotInstalled.
    """
    with _during(Presence(cluster, f"removal-{secrets.token_hex(3)}", removes=True)) as presence:
        others = presence.renew()
        if in_turn and (first := {one.run for one in others if one.removes}):
            others = presence.after_removers(first)
        yield [one for one in others if one.alive and not one.removes]


def entries(cluster: Cluster) -> list[Entry]:
    """Those of live and of dead runs. Raises ApiError."""
    found = _entries(cluster, find(cluster, "configmaps", CONFIG_MAP, NAMESPACE))
    return [one for one in found.values() if not one.removes]


def forget(cluster: Cluster, runs: Collection[str]) -> None:
    """Removes the entries of these runs, if they are dead. Raises ApiError."""
    found = _entries(cluster, cluster.get("configmaps", CONFIG_MAP, NAMESPACE))
    if dead := [key for key, one in found.items() if one.run in runs and not one.alive]:
        cluster.patch("configmaps", CONFIG_MAP, {"data": dict.fromkeys(dead)}, NAMESPACE)


@contextlib.contextmanager
def _during(presence: Presence) -> Iterator[Presence]:
    presence.start()
    try:
        yield presence
    finally:
        presence.stop()


def _entries(cluster: Cluster, body: Json) -> dict[str, Entry]:
    now, found = cluster.now().timestamp(), {}
    for key, text in (body.get("data") or {}).items():
        with contextlib.suppress(ValueError, KeyError, TypeError):  # not written by holdfast
            told = json.loads(text)
            found[key] = Entry(told["run"], told["namespaces"], told["uses"], told["removes"], now - told["at"])
    return found
