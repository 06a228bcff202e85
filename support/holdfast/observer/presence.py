"""Tracks the active runs in a cluster by heartbeats, to list them, halt them, and uninstall nothing they use.

Runs and removals write to one ConfigMap, and each reads the other entries from the response to its own write. So if two
start at once, at least one sees the other. It is a ConfigMap because a read-only account may not write Leases.
"""

from __future__ import annotations

import contextlib
import json
import secrets
import threading
from collections.abc import Collection, Iterator
from dataclasses import dataclass

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.kube import Json
from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError, Conflict, NotFound
from holdfast.kube.lookups import find
from holdfast.kube.owned import require_not_foreign
from holdfast.observer import heartbeat
from holdfast.observer.install import MANAGED, NAMESPACE, NotInstalled

CONFIG_MAP = "runs"
HEARTBEAT_TIMEOUT_S = 30.0  # time without a heartbeat after which a run counts as dead, as for a Lease
_RENEW_S = 5.0
_RETENTION_S = 86_400.0  # how long a dead run's entry tells `holdfast uninstall` whose leftovers it finds
_REMOVAL_S = 120.0  # longest wait for a removal
_HALTED = ".halted"  # after an entry's key, this makes the key by which `holdfast halt` tells that process to stop


@dataclass(frozen=True, slots=True)
class HeartbeatEntry:
    """The heartbeat of one process, which belongs to a test run or is removing holdfast's workloads."""

    run: str
    namespaces: Collection[str]
    uses: Collection[str]  # workloads, by name
    is_removal: bool
    heartbeat_age_s: float  # seconds since its last renewal, by the API server's clock
    is_watch: bool = False  # whether the run is one of `holdfast watch`
    command: str = ""  # the team's command that the process is waiting for, and where it runs

    @property
    def alive(self) -> bool:
        """Whether the process has sent a heartbeat recently."""
        return self.heartbeat_age_s < HEARTBEAT_TIMEOUT_S


class Presence:
    """Publishes this process's heartbeat in the shared ConfigMap, from `start` to `stop`."""

    def __init__(
        self,
        cluster: Cluster,
        run: str,
        namespaces: Collection[str] = (),
        *,
        removes: bool = False,
        is_watch: bool = False,
    ) -> None:
        self._cluster, self._key = cluster.unrecorded(), secrets.token_hex(8)
        self._entry: Json = {"run": run, "namespaces": sorted(namespaces), "uses": [], "removes": removes}
        if is_watch:
            self._entry["watch"] = True
        self._stale: list[str] = []
        self.is_halted = False
        with contextlib.suppress(ApiError):  # `renew` reports that
            require_not_foreign(self._cluster, "configmaps", CONFIG_MAP, NAMESPACE)
        self._lock, self._ended = threading.Lock(), threading.Event()
        self._thread = threading.Thread(target=self._renew_until_stopped, name="presence", daemon=True)

    def start(self) -> None:
        """Start sending heartbeats in a background thread."""
        self._thread.start()

    def stop(self) -> None:
        """Stop the heartbeats, and delete this process's entry, unless it leaves a command running."""
        self._ended.set()
        self._thread.join()
        if self._entry.get("command"):  # it is still running, and `holdfast status` must say so
            return
        with contextlib.suppress(ApiError):  # then it expires
            self._cluster.patch("configmaps", CONFIG_MAP, {"data": _deletions([self._key])}, NAMESPACE)

    def renew(self) -> list[HeartbeatEntry]:
        """Write this process's heartbeat to the shared ConfigMap, and return those of all other holdfast processes.

        Dead processes are included. Raises `ApiError`, or `NotFound` if holdfast's namespace does not exist.
        """
        with self._lock:
            entry_json = json.dumps({**self._entry, "at": self._cluster.now().timestamp()})
            config_map = self._write(entry_json)
            self.is_halted |= self._key + _HALTED in (config_map.get("data") or {})
            if self.is_halted:
                heartbeat.stop_all_traffic()
            by_key = _parse_entries(self._cluster, config_map)
            self._stale = [key for key, entry in by_key.items() if entry.heartbeat_age_s > _RETENTION_S]
            return [entry for key, entry in by_key.items() if key != self._key]

    def use(self, workload: str) -> list[HeartbeatEntry]:
        """Protect a workload from being uninstalled while this process uses it, and return the other live runs.

        This waits for any uninstall that is in progress. Raises `ApiError` or `NotInstalled`.
        """
        self._entry["uses"] = sorted({*self._entry["uses"], workload})
        return self.wait_for_removals()

    def wait_for_removals(self, only: Collection[str] | None = None) -> list[HeartbeatEntry]:
        """Wait until no other process is uninstalling holdfast's workloads, and return the other live entries.

        With `only`, wait just for the processes with these run names. Raises `ApiError`, or `NotInstalled` after two
        minutes.
        """
        deadline = Deadline(_REMOVAL_S)
        while True:
            others = [entry for entry in self.renew() if entry.alive]
            if not any(entry.is_removal and (only is None or entry.run in only) for entry in others):
                return others
            if deadline.over:
                raise NotInstalled("`holdfast uninstall` is running in this cluster. Try again when it has finished.")
            SYSTEM_CLOCK.sleep(0.5)

    def drop(self, workload: str) -> None:
        """Mark a workload as no longer used by this process. Raises `ApiError`."""
        self._entry["uses"] = sorted({*self._entry["uses"]} - {workload})
        self.renew()

    def name_command(self, command: str) -> None:
        """Publish the team's command that this process is waiting for, or with "" that there is none."""
        self._entry["command"] = command
        with contextlib.suppress(ApiError):  # the next heartbeat has it too
            self.renew()

    def _write(self, entry_json: str) -> Json:
        """Store this process's entry and drop stale ones, creating the ConfigMap if needed. Return the ConfigMap."""
        change = {"data": {**_deletions(self._stale), self._key: entry_json}}
        with contextlib.suppress(NotFound):
            return self._cluster.patch("configmaps", CONFIG_MAP, change, NAMESPACE)
        metadata = {"name": CONFIG_MAP, "labels": MANAGED}
        body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {self._key: entry_json}}
        with contextlib.suppress(Conflict):  # somebody else has just made it
            return self._cluster.create("configmaps", body, NAMESPACE)
        return self._cluster.patch("configmaps", CONFIG_MAP, change, NAMESPACE)

    def _renew_until_stopped(self) -> None:
        """Send a heartbeat every five seconds until `stop` is called, ignoring API errors."""
        while not self._ended.wait(_RENEW_S):
            with contextlib.suppress(ApiError):
                self.renew()


_of_this_process: list[Presence] = []


def begin(cluster: Cluster, run: str, namespaces: Collection[str], *, is_watch: bool = False) -> None:
    """Register this process's run in the cluster, and send heartbeats until `end`."""
    end()
    presence = Presence(cluster, run, namespaces, is_watch=is_watch)
    _of_this_process.append(presence)
    with contextlib.suppress(ApiError):  # nothing is installed yet, so nothing can be removed
        presence.renew()
    presence.start()


def end() -> None:
    """Stop this process's heartbeats and unregister its run, if it has one."""
    while _of_this_process:
        _of_this_process.pop().stop()


def name_command(command: str) -> None:
    """Publish the team's command that this process is waiting for, so that it is known if the process is killed."""
    for presence in _of_this_process:
        presence.name_command(command)


def require_not_halted() -> None:
    """Raise Refusal if `holdfast halt` has told this process's run to stop."""
    if any(presence.is_halted for presence in _of_this_process):
        message = "Inconclusive: this run was stopped with `holdfast halt`."
        raise Refusal(message, "Start the run again.", ExitCode.INTERRUPTED)


def halt_runs(cluster: Cluster) -> list[str]:
    """Tell every run that may be alive to stop, and return their names. Raises `ApiError`."""
    by_key = _parse_entries(cluster, find(cluster, "configmaps", CONFIG_MAP, NAMESPACE))
    live = {key: entry.run for key, entry in by_key.items() if entry.alive and not entry.is_removal}
    if live:
        cluster.patch("configmaps", CONFIG_MAP, {"data": {key + _HALTED: "true" for key in live}}, NAMESPACE)
    return sorted(set(live.values()))


@contextlib.contextmanager
def installing(cluster: Cluster, namespaces: Collection[str]) -> Iterator[Presence]:
    """Send heartbeats while the block installs the observer or janitor, so that others can see it is in use.

    Yield the `Presence` object that sends them. Call its `use` method to keep other processes from uninstalling the
    workload. A test run already has such an object, which is reused. Otherwise one is created just for the block.
    """
    if _of_this_process:
        yield _of_this_process[0]
        return
    with _with_heartbeat(Presence(cluster, f"check-{secrets.token_hex(3)}", namespaces)) as presence:
        yield presence


@contextlib.contextmanager
def removing(cluster: Cluster, *, in_turn: bool = False) -> Iterator[list[HeartbeatEntry]]:
    """Keep test runs from starting to use the observer or janitor, so that the block can uninstall them safely.

    Yield the runs that are already active. With `in_turn`, first wait for other processes that are uninstalling, and
    raise `NotInstalled` if they take over two minutes. Raises `ApiError`.
    """
    with _with_heartbeat(Presence(cluster, f"removal-{secrets.token_hex(3)}", removes=True)) as presence:
        others = presence.renew()
        if in_turn and (first := {entry.run for entry in others if entry.is_removal}):
            others = presence.wait_for_removals(first)
        yield [entry for entry in others if entry.alive and not entry.is_removal]


def entries(cluster: Cluster) -> list[HeartbeatEntry]:
    """Return the heartbeat entries of all test runs, alive or dead. Raises `ApiError`."""
    by_key = _parse_entries(cluster, find(cluster, "configmaps", CONFIG_MAP, NAMESPACE))
    return [entry for entry in by_key.values() if not entry.is_removal]


def runs_testing(cluster: Cluster, namespace: str) -> list[str]:
    """Return the ids of the live runs that may change something in this namespace. Raises ApiError."""
    return sorted({entry.run for entry in entries(cluster) if entry.alive and namespace in entry.namespaces})


def forget(cluster: Cluster, runs: Collection[str]) -> None:
    """Delete the heartbeat entries of these runs, if they are dead. Raises `ApiError`."""
    by_key = _parse_entries(cluster, cluster.get("configmaps", CONFIG_MAP, NAMESPACE))
    if dead := [key for key, entry in by_key.items() if entry.run in runs and not entry.alive]:
        cluster.patch("configmaps", CONFIG_MAP, {"data": _deletions(dead)}, NAMESPACE)


def _deletions(keys: Collection[str]) -> dict[str, None]:
    """Return the data of a patch that deletes these entries, and the requests to halt them."""
    return dict.fromkeys([*keys, *(key + _HALTED for key in keys)])


@contextlib.contextmanager
def _with_heartbeat(presence: Presence) -> Iterator[Presence]:
    """Send heartbeats for the duration of the block."""
    presence.start()
    try:
        yield presence
    finally:
        presence.stop()


def _parse_entries(cluster: Cluster, body: Json) -> dict[str, HeartbeatEntry]:
    """Parse the heartbeat ConfigMap into entries by key, skipping invalid ones."""
    now, by_key = cluster.now().timestamp(), {}
    for key, text in (body.get("data") or {}).items():
        with contextlib.suppress(ValueError, KeyError, TypeError):  # not written by holdfast
            stored = json.loads(text)
            by_key[key] = HeartbeatEntry(
                stored["run"],
                stored["namespaces"],
                stored["uses"],
                stored["removes"],
                now - stored["at"],
                is_watch="watch" in stored,
                command=stored.get("command", ""),
            )
    return by_key
