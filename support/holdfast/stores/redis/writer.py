"""Writers of the suite's own to a Redis: each write is confirmed when a follower has it, and looked for again."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Unknown
from holdfast.observer.attempts import Attempt
from holdfast.observer.ledger import LedgerVerdict, StoredRow, compare, row_of_cache
from holdfast.observer.plan import CacheProbe, ProbePlan
from holdfast.scenario.comparison import Compared
from holdfast.scenario.incident import Incident
from holdfast.scenario.installation import Installation
from holdfast.scenario.traffic import CACHE, LONGEST_S, Traffic, new_ledger
from holdfast.scenario.workloads import Pod
from holdfast.scenario.world import World
from holdfast.stores.redis.cluster import demand_followers

_BACK_S = 60.0  # seconds until the former master follows: what the business was promised for two online followers
_RATE = 20.0  # writes per second: an interruption is known to a twentieth of a second
_KEYS_AT_ONCE = 500  # keys read with one command
CONFIRMED = "data that the cache has confirmed"  # as the features call it


class CacheWriters(Traffic):
    """Writers whose verdicts wait for a replica, which a program that sends a plain SET does not."""

    def noticed(self, attempt: Attempt) -> Attempt:
        """See Traffic: a write that no replica has yet was accepted all the same."""
        return replace(attempt, outcome="ok") if attempt.outcome == "uncopied" else attempt

    @property
    def all_titles(self) -> Mapping[str, str]:
        """See Traffic."""
        return {**super().all_titles, CACHE: "cache writes"}


def write_copied(system: Installation) -> Traffic:
    """Somebody writes to the master that a Sentinel names, and has each write copied."""
    ledger, redis = new_ledger(system), system.cache
    sentinels = [f"{pod.ip}:{redis.sentinel.port}" for pod in redis.sentinels.ready_pods()]
    if not sentinels:
        raise Unknown("no watcher of the cache is ready to name the master")
    named = (sentinels, redis.sentinel.master, redis.password, ledger, redis.sentinels.password)
    probe = CacheProbe(CACHE, _RATE, *named)
    return CacheWriters(
        system.observer.start(ProbePlan([probe], LONGEST_S)),
        ledger,
        CACHE,
        who="programs",
        written="writes",
        members=redis,
    )


@dataclass(frozen=True, slots=True)
class CopiesRead:
    """The copied writes as they were found: on the master at once, then on every server when all are back."""

    verdicts: Sequence[LedgerVerdict]

    def __str__(self) -> str:
        return "; ".join(map(str, self.verdicts))


def read_back(incident: Incident) -> CopiesRead:
    """Reads the writes from the master, waits until everybody follows it, reads them from every server."""
    redis = incident.system.cache
    view = redis.view()
    if view.master is None:
        raise Unknown(f"the cache has no master: {view}")
    found = [read_at(incident, view.master.pod, "the master")]
    demand_followers(incident.world, _BACK_S)
    return CopiesRead([*found, *(read_at(incident, one.pod, one.pod.name) for one in redis.view().servers)])


def keeps_every_copied_write() -> ComplaintMatcher[CopiesRead]:
    """Matches when every write that was confirmed with a copy is there with its value, everywhere."""

    def complaints(read: CopiesRead) -> list[str]:
        broken = [one for one in read.verdicts if one.judge().kind == "broken"]
        empty = [one for one in broken if len(one.lost) >= one.confirmed_before > 0]
        for one in read.verdicts:
            verdict = one.judge()
            if verdict.kind not in ("kept", "broken"):
                raise Unknown(f"{one.place}: {verdict}")
        cause = [f"cache master came back empty: {len(empty[0].lost)} confirmed writes are gone"] if empty else []
        return [*cause, *map(str, broken)]

    return without_complaints("every write with a copy present with its value", complaints)


def read_at(incident: Incident, pod: Pod, place: str) -> LedgerVerdict:
    """The writes around an incident beside what one server has stored."""
    traffic = incident.traffic
    attempts = traffic.run.attempts(traffic.leading)
    return compare(attempts, _stored(incident, pod, attempts), place, incident.fault)


def _stored(incident: Incident, pod: Pod, attempts: Sequence[Attempt]) -> list[StoredRow]:
    """What became of each attempt. By its own key: nobody knows how many others a search would have to go through."""
    redis, ledger = incident.system.cache, incident.traffic.ledger
    keys = [f"hf:{ledger}:{one.probe}:{one.seq:06d}" for one in attempts]
    rows: list[StoredRow | None] = []
    for start in range(0, len(keys), _KEYS_AT_ONCE):
        some = keys[start : start + _KEYS_AT_ONCE]
        values = redis.ask_server(pod, ["MGET", *some])[0]
        rows += [row_of_cache(key, value, ledger) for key, value in zip(some, values, strict=True)]
    return [row for row in rows if row]


def confirmed_data(world: World) -> Compared:
    """Everything that was confirmed with a copy, beside what every server has."""
    world.incident.settle()  # a cache can be whole again before enough was written for a verdict
    return Compared(CONFIRMED, keeps_every_copied_write().complaints(read_back(world.incident)))
