"""holdfast's own writers to a Redis: where it fails over, the ledger takes only writes that a replica has."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from math import inf
from typing import Any

from holdfast.base.english import the
from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.hosts import with_port
from holdfast.failover.writers import WayWriters
from holdfast.kube import NotFound
from holdfast.observer.agent.ledger_ids import NO_ROOM
from holdfast.observer.leftovers import Share
from holdfast.observer.plan import LONGEST_S, ProbePlan, StoreProbe
from holdfast.profiles.ways import Way
from holdfast.scenario.incident import Incident
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.traffic import CACHE, Traffic, new_ledger
from holdfast.stores.redis import keys as own_keys
from holdfast.stores.redis import shards
from holdfast.stores.redis.answering import Answering
from holdfast.stores.redis.cluster import Redis, redis_of
from holdfast.stores.redis.memory import RESERVE
from holdfast.stores.redis.view import CacheView
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.ledger import LedgerVerdict, StoredRow, compare

PROBE = f"{__package__}.probe"
_BESIDE = "beside"  # the name of a probe
_RATE = 20.0  # steady writes per second, on each way
_SERVERS = Way("servers")  # where the profile names no way in


class CacheWriters(WayWriters):
    """Writers to a Redis. An accepted SET is a success, but it counts for the ledger only once a replica has it."""

    def warm_up(self, within: float) -> None:
        try:
            super().warm_up(within)
            self.fill_ledger(-inf, within)
        finally:
            self._require_free_memory()

    def settle(self, since: float, within: float, spent: Callable[[], bool] = lambda: False) -> None:
        self._require_free_memory()
        super().settle(since, within, spent)
        self._require_free_memory()

    def _require_free_memory(self) -> None:
        """Raise Unknown if a writer has stopped in order not to fill the server's memory."""
        if any(attempt.status == NO_ROOM for attempt in self.attempts(*self.endpoint_probes, _BESIDE)):
            headline = "holdfast has stopped writing, since the cache's memory was about to be full"
            remedy = "Raise its `maxmemory`, or lower most_per_second in the profile."
            raise Unknown(Explanation(headline, remedies=[remedy]))

    def fill_ledger(self, since: float, within: float) -> None:
        """Wait until enough writes since that moment have reached a replica."""

        def count_replicated() -> int:
            attempts = self.run.attempts(self.leading)
            return sum(attempt.outcome == "ok" and attempt.start >= since for attempt in attempts)

        if not self.running_probes.stopped:
            self.fault_watch.await_successes(count_replicated, within)


def write_copied(system: Installation) -> Traffic:
    """Starts a writer on each way by which programs find the master."""
    ledger, redis = new_ledger(system), redis_of(system)
    view = redis.view()  # which tells at once if the suite is kept out
    redis.demand_own_ways(view.servers)
    if redis.entry.user and view.master:
        redis.demand_rights(view.master.pod)
    places = {way: _place(redis, view, way) for way in redis.entry.ways or [_SERVERS]}
    settings = {**redis.login, **_keys(redis), "waits": bool(redis.entry.failover)}

    def probe(way: Way, name: str, rate: float) -> StoreProbe:
        return StoreProbe(PROBE, name, rate, ledger, settings | places[way])

    noted = redis.note_keys()
    writers = CacheWriters.start(redis, list(places), probe, ledger=ledger, leading=CACHE, rate=_RATE * len(places))
    probes = (*writers.writers, _BESIDE)
    # Registered before their end is, so that it runs after that, and after the cache has recovered.
    system.clean_up(
        "remove the keys of the writers",
        lambda: remove(redis, [_key(redis, ledger, one) for one in writers.attempts(*probes)], noted),
    )
    return writers


def remove(redis: Redis, keys: Sequence[str], noted: Share) -> None:
    """Where that fails they expire by themselves, so it changes no verdict."""
    own_keys.clean_up(partial(redis.remove, keys), redis.name, redis.key(f"{redis.system.run}-"), noted)


def _keys(redis: Redis) -> dict[str, Any]:
    return {"prefix": redis.key(""), "reserve": 0 if redis.system.profile.allow.data_loss else RESERVE}


def _key(redis: Redis, ledger: str, attempt: Attempt) -> str:
    return own_keys.key_of(redis.key(""), ledger, attempt)


def write_beside(redis: Redis, traffic: Traffic, master: Pod) -> str:
    """Start a writer on the master's node, and return its name.

    Like most programs, it does not wait for a replica. Its writes are not in the ledger.
    """
    host = with_port(master.ip, redis.entry.port)
    rate = redis.system.capped(_RATE)
    settings = {**redis.login, "host": host, **_keys(redis), "waits": False, "keeps": True}
    probe = StoreProbe(PROBE, _BESIDE, rate, traffic.ledger, settings)
    traffic.specification = replace(
        traffic.specification, titles={**traffic.specification.titles, _BESIDE: "writes on its node"}
    )
    traffic.running_probes.extra_runs.append(
        redis.system.observer.start(ProbePlan([probe], LONGEST_S), node=master.node)
    )
    return _BESIDE


def _place(redis: Redis, view: CacheView, way: Way) -> dict[str, Any]:
    if way.port:
        return {"host": with_port(f"{way.name}.{redis.system.namespace}", way.port)}
    if redis.entry.cluster:
        return {**_asked(redis), "slot": shards.SLOT}
    if redis.entry.sentinel:
        return {**_asked(redis.sentinels), "master": redis.sentinels.master, "watcher_login": redis.sentinels.login}
    if view.master is None:
        raise Unknown(f"the cache has no master: {view}")
    return {"host": with_port(view.master.pod.ip, redis.entry.port)}


def _asked(workload: Answering) -> dict[str, list[str]]:
    """Its pods, and the Services by which their successors are found."""
    if not (pods := [with_port(pod.ip, workload.entry.port) for pod in workload.ready_pods()]):
        raise Unknown(f"no pod of {the(workload.name)} is ready to name the master")
    return {"watchers": pods, "services": services_of(workload)}


def services_of(workload: Answering) -> list[str]:
    """<name>:<port> of each Service that leads to the port of its pods."""
    system, found = workload.system, []
    for service in system.addresses.in_front_of(workload.name):
        with contextlib.suppress(NotFound):
            ports = [one.port for one in system.addresses.arrivals(service) if one.target == workload.entry.port]
            found += [f"{service}.{system.namespace}:{port}" for port in ports[:1]]
    return found


def read_at(incident: Incident, pod: Pod, place: str) -> LedgerVerdict:
    """Compare the writes of every endpoint with the keys that this pod has."""
    traffic = incident.traffic
    attempts: list[Attempt] = []
    for probe in traffic.endpoint_probes:
        attempts.extend(traffic.run.attempts(probe))
    rows = stored(redis_of(incident.system), pod, traffic.ledger, attempts)
    return compare(attempts, rows, place, incident.fault)


def stored(redis: Redis, pod: Pod, ledger: str, attempts: Sequence[Attempt]) -> list[StoredRow]:
    return own_keys.read(partial(redis.ask_server, pod), redis.key(""), ledger, attempts)
