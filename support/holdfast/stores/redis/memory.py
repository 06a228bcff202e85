"""Checks that the servers of a Redis have free memory and evict no keys."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Unknown
from holdfast.observer.observer import RespError
from holdfast.stores.redis import authentication
from holdfast.stores.redis.cluster import Redis, facts_of

_LIVES_S = 60  # seconds; then the key goes by itself
_MEGABYTE = 1_000_000  # bytes that must be free: with less, the next few writes evict keys
_KEEPS_ALL = "noeviction"


@dataclass(frozen=True, slots=True)
class Memory:
    """A server's memory statistics; `refused` is the master's error for a new key."""

    server: str
    evicted: int  # keys that it has thrown away since its start
    policy: str  # which it throws away when there is no room
    most: int  # bytes that it may use; 0: as many as there are
    used: int
    refused: str = ""

    @property
    def scarce(self) -> bool:
        """Whether it will have to throw something away soon."""
        return self.policy != _KEEPS_ALL and 0 < self.most < self.used + _MEGABYTE

    def __str__(self) -> str:
        room = f"{self.most / _MEGABYTE:.1f} MB" if self.most else "all memory that there is"
        return f"{self.server}: {self.evicted} keys evicted, {self.used / _MEGABYTE:.1f} MB of {room}, {self.policy}"


def read_memory(redis: Redis) -> list[Memory]:
    """Every server, after the master was given something small: only then it shows whether there is room."""
    master, found = redis.view().master, []
    if master is None:
        raise Unknown("the cache has no master that could be given anything")
    refused = ""
    try:
        redis.ask_server(master.pod, ["SET", redis.key("room"), "x", "EX", str(_LIVES_S)])
    except RespError as error:
        if error.code == "NOPERM":
            authentication.demand(redis.name, master.pod.name, "", error, proven=False, user=redis.entry.user)
        refused = str(error)
    for pod in redis.ready_pods():
        told = redis.ask_server(pod, ["INFO", "stats"], ["INFO", "memory"])
        facts = {**facts_of(told[0]), **facts_of(told[1])}
        evicted, most, used = (int(facts[name]) for name in ("evicted_keys", "maxmemory", "used_memory"))
        said = refused if pod.uid == master.pod.uid else ""
        found.append(Memory(pod.name, evicted, facts.get("maxmemory_policy", _KEEPS_ALL), most, used, said))
    return found


def throws_nothing_away() -> ComplaintMatcher[Sequence[Memory]]:
    """Matches when no server has evicted a key, and there is room for new ones; no server at all proves nothing."""

    def complaints(seen: Sequence[Memory]) -> list[str]:
        found = [f"keys are evicted: {one}" for one in seen if one.evicted]
        found += [f"keys are evicted soon: {one}" for one in seen if one.scarce and not one.evicted]
        found += [f"there is no room for anything new: {one.refused} ({one})" for one in seen if one.refused]
        return found if seen else ["there is no server"]

    return without_complaints("no key evicted, and room for new ones", complaints)
