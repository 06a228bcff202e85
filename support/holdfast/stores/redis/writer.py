"""holdfast's own writers to a Redis: a write is confirmed when a replica has it, and is read back later."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace

from holdfast.base.waiting import Unknown
from holdfast.observer.attempts import Attempt
from holdfast.observer.ledger import LedgerVerdict, StoredRow, compare, row_of_note
from holdfast.observer.plan import ProbePlan, StoreProbe
from holdfast.scenario.incident import Incident
from holdfast.scenario.installation import Installation
from holdfast.scenario.traffic import CACHE, LONGEST_S, Traffic, Writers, new_ledger
from holdfast.scenario.workloads import Pod
from holdfast.stores.redis.cluster import Redis, redis_of

_PROBE = f"{__package__}.probe"
_RATE = 20.0  # steady writes per second
_KEYS_AT_ONCE = 500  # keys read with one command


class CacheWriters(Writers):
    """Writers whose verdicts wait for a replica, which a program that sends a plain SET does not."""

    def noticed(self, attempt: Attempt) -> Attempt:
        """A write that no replica has yet was accepted all the same."""
        return replace(attempt, outcome="ok") if attempt.outcome == "uncopied" else attempt

    @property
    def all_titles(self) -> Mapping[str, str]:
        return {**super().all_titles, CACHE: "cache writes"}


def write_copied(system: Installation) -> Traffic:
    """Starts a writer that sends SET and WAIT to the master that a Sentinel names."""
    ledger, redis = new_ledger(system), redis_of(system)
    sentinels = [f"{pod.ip}:{redis.sentinel.port}" for pod in redis.sentinels.ready_pods()]
    if not sentinels:
        raise Unknown("no Sentinel of the cache is ready to name the master")
    settings = {"watchers": sentinels, "master": redis.sentinel.master, "password": redis.password}
    probe = StoreProbe(
        _PROBE, CACHE, system.capped(_RATE), ledger, {**settings, "watcher_password": redis.sentinels.password}
    )
    return CacheWriters(
        system.observer.start(ProbePlan([probe], LONGEST_S)),
        ledger,
        CACHE,
        members=redis,
    )


def read_at(incident: Incident, pod: Pod, place: str) -> LedgerVerdict:
    traffic = incident.traffic
    attempts = traffic.run.attempts(traffic.leading)
    return compare(attempts, stored(redis_of(incident.system), pod, traffic.ledger, attempts), place, incident.fault)


def stored(redis: Redis, pod: Pod, ledger: str, attempts: Sequence[Attempt]) -> list[StoredRow]:
    """Reads each attempt's own key: a SCAN would have to go through an unknown number of other keys."""
    rows = []
    for start in range(0, len(attempts), _KEYS_AT_ONCE):
        some = attempts[start : start + _KEYS_AT_ONCE]
        values = redis.ask_server(pod, ["MGET", *(f"hf:{ledger}:{one.probe}:{one.seq:06d}" for one in some)])[0]
        found = zip(some, values, strict=True)
        rows += [row_of_note(ledger, one.probe, one.seq, value) for one, value in found if value is not None]
    return rows
