"""Starts the Redis write probes, and reads their keys back.

If Redis has automatic failover, a write counts as confirmed only once a replica has acknowledged it.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from http import HTTPStatus
from math import inf
from typing import Any

from holdfast.plugin.faults import NotFound
from holdfast.plugin.store import (
    MAX_PROBE_RUN_S,
    EndpointWriters,
    Explanation,
    Installation,
    LedgerVerdict,
    LeftoverCounter,
    Pod,
    ProbePlan,
    StoredRow,
    StoreProbe,
    Traffic,
    Unknown,
    WriteEndpoint,
    compare_writes,
    new_ledger,
    the,
    with_port,
)
from holdfast.plugin.traffic import Attempt, Incident
from holdfast.stores.redis import keys as test_keys
from holdfast.stores.redis import shards
from holdfast.stores.redis.cluster import Redis, redis_of
from holdfast.stores.redis.memory import RESERVE_BYTES
from holdfast.stores.redis.resp_workload import RespWorkload
from holdfast.stores.redis.view import CacheView

PROBE = f"{__package__}.probe"
MAIN_PROBE = "copied"  # the name of the probe on the first endpoint
_NODE_LOCAL_PROBE = "beside"  # the name of the probe that runs on the master's node
_RATE = 20.0  # writes per second on each endpoint, outside of faults
_FALLBACK_ENDPOINT = WriteEndpoint("servers")  # used if the profile has no write endpoint


class CacheWriters(EndpointWriters):
    """The running write probes of a Redis.

    An accepted SET shows that Redis is available, but it has to survive a failover only once a replica has it.
    """

    __slots__ = ()

    def warm_up(self, within: float) -> None:
        """Wait until enough writes have been accepted and replicated. Raise Unknown if memory is nearly full."""
        try:
            super().warm_up(within)
            self.fill_ledger(-inf, within)
        finally:
            self._require_free_memory()

    def settle(self, since: float, within: float, spent: Callable[[], bool] = lambda: False) -> None:
        """Wait until writes succeed steadily after the time `since`. Raise Unknown if Redis's memory is nearly full.

        The wait ends after `within` seconds, or earlier if `spent` returns True.
        """
        self._require_free_memory()
        super().settle(since, within, spent)
        self._require_free_memory()

    def require_sending(self) -> None:
        """Raise Unknown if the observer has stopped sending these writes, for example to spare Redis's memory."""
        self._require_free_memory()
        super().require_sending()

    def _require_free_memory(self) -> None:
        """Raise Unknown if a writer has stopped in order not to fill the server's memory."""
        if any(
            attempt.status == HTTPStatus.INSUFFICIENT_STORAGE
            for attempt in self.attempts(*self.endpoint_probes, _NODE_LOCAL_PROBE)
        ):
            headline = "holdfast stopped writing, because the cache's memory was nearly full"
            remedy = "Raise the cache's `maxmemory`, or lower `most_per_second` in the profile."
            raise Unknown(Explanation(headline, remedies=[remedy]))

    def fill_ledger(self, since: float, within: float) -> None:
        """Wait up to `within` seconds until enough writes that started after `since` have reached a replica."""

        def count_replicated() -> int:
            attempts = self.run.attempts(self.leading)
            return sum(attempt.outcome == "ok" and attempt.start >= since for attempt in attempts)

        if not self.running_probes.stopped:
            self.fault_watch.await_successes(count_replicated, within)


def start_write_probes(system: Installation) -> Traffic:
    """Start a write probe on each endpoint through which applications reach the master, and register the clean-up."""
    ledger = new_ledger(system)
    redis = redis_of(system)
    view = redis.view()  # raises at once if holdfast is denied access
    redis.require_no_foreign_endpoints(view.servers)
    if redis.entry.user and view.master:
        redis.require_write_permissions(view.master.pod)
    targets = {
        endpoint: _target_settings(redis, view, endpoint)
        for endpoint in redis.entry.write_endpoints or [_FALLBACK_ENDPOINT]
    }
    settings = {**redis.login, **_key_settings(redis), "waits": bool(redis.entry.failover)}
    settings |= test_keys.lifetime_settings()

    def build_probe(endpoint: WriteEndpoint, name: str, rate: float) -> StoreProbe:
        return StoreProbe(PROBE, name, rate, ledger, settings | targets[endpoint])

    leftover_record = redis.record_leftover_keys()
    writers = CacheWriters.start(
        redis, list(targets), build_probe, ledger=ledger, leading=MAIN_PROBE, rate=_RATE * len(targets)
    )
    probe_names = (*writers.writers, _NODE_LOCAL_PROBE)
    # Clean-ups run in reverse order, so this one runs after the probes have stopped and the cache has recovered.
    system.clean_up(
        "remove the keys of the writers",
        lambda: remove(redis, test_keys.written_keys(redis.key(""), writers, *probe_names), leftover_record),
    )
    return writers


def remove(redis: Redis, keys: Sequence[str], leftover_record: LeftoverCounter) -> None:
    """Delete these test keys. A failure changes no verdict, because the keys expire by themselves."""
    test_keys.clean_up(partial(redis.remove, keys), redis.name, redis.key(f"{redis.system.run}-"), leftover_record)


def _key_settings(redis: Redis) -> dict[str, Any]:
    """Return the probe settings for the key prefix, and for how many bytes of memory to leave free."""
    reserve = 0 if redis.system.profile.may_lose_data(redis.name) else RESERVE_BYTES
    return {"prefix": redis.key(""), "reserve": reserve}


def start_node_local_probe(redis: Redis, traffic: Traffic, master: Pod) -> str:
    """Start a write probe on the master's node that stays connected to it, and return the probe's name.

    Like most applications, it does not wait for a replica. Its writes are not checked for loss.
    """
    host = with_port(master.ip, redis.entry.port)
    rate = redis.system.cap_rate(_RATE)
    settings = {**redis.login, "host": host, **_key_settings(redis), "waits": False, "keeps": True}
    settings["ttl_s"] = test_keys.KEY_TTL_S
    probe = StoreProbe(PROBE, _NODE_LOCAL_PROBE, rate, traffic.ledger, settings)
    traffic.specification = replace(
        traffic.specification, titles={**traffic.specification.titles, _NODE_LOCAL_PROBE: "writes on its node"}
    )
    traffic.running_probes.extra_runs.append(
        redis.system.observer.start(ProbePlan([probe], MAX_PROBE_RUN_S), node=master.node)
    )
    return _NODE_LOCAL_PROBE


def _target_settings(redis: Redis, view: CacheView, endpoint: WriteEndpoint) -> dict[str, Any]:
    """Return the probe settings that say how to find the master: a fixed host, or a Sentinel or Cluster lookup."""
    if endpoint.port:
        return {"host": with_port(redis.host_of(endpoint.name), endpoint.port)}
    if redis.entry.cluster:
        return {**_lookup_settings(redis), "slot": shards.SLOT}
    if redis.entry.sentinel:
        return {
            **_lookup_settings(redis.sentinels),
            "master": redis.sentinels.master,
            "watcher_login": redis.sentinels.login,
        }
    if view.master is None:
        raise Unknown(f"the cache has no master: {view}")
    return {"host": with_port(view.master.pod.ip, redis.entry.port)}


def _lookup_settings(workload: RespWorkload) -> dict[str, list[str]]:
    """Return the probe settings that say where to ask for the master's address.

    They list the workload's ready pods, and its Services in case those pods are replaced.
    """
    pods = [with_port(pod.ip, workload.entry.port) for pod in workload.ready_pods()]
    if not pods:
        raise Unknown(f"no pod of {the(workload.name)} is ready, so the master's address cannot be looked up")
    return {"watchers": pods, "services": service_addresses(workload)}


def service_addresses(workload: RespWorkload) -> list[str]:
    """Return `<name>.<namespace>:<port>` for each Service that routes to the workload's port."""
    system = workload.system
    addresses: list[str] = []
    for service in system.service_reader.services_of(workload.name):
        with contextlib.suppress(NotFound):
            ports = [
                route.port
                for route in system.service_reader.endpoints_of(service)
                if route.target == workload.entry.port
            ]
            if ports:
                addresses.append(f"{workload.host_of(service)}:{ports[0]}")
    return addresses


def compare_writes_with_pod(incident: Incident, pod: Pod, place: str) -> LedgerVerdict:
    """Compare the writes of every endpoint with the keys that this pod has. `place` names the pod in the verdict."""
    traffic = incident.traffic
    attempts: list[Attempt] = []
    for probe in traffic.endpoint_probes:
        attempts.extend(traffic.run.attempts(probe))
    rows = read_stored_rows(redis_of(incident.system), pod, traffic.ledger, attempts)
    return compare_writes(attempts, rows, place, incident.fault_started_at)


def read_stored_rows(redis: Redis, pod: Pod, ledger: str, attempts: Sequence[Attempt]) -> list[StoredRow]:
    """Read the keys of these write attempts from one server, and return a row for each key that exists."""
    return test_keys.read(partial(redis.send_to_server, pod), redis.key(""), ledger, attempts)
