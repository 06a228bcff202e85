"""Checks that the servers of a Redis have free memory and evict no keys."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from holdfast.base.errors import Unknown
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.findings.finding import Finding
from holdfast.kube.quantities import amount
from holdfast.observer.observer import RespError
from holdfast.scenario.platform.workloads import Pod
from holdfast.stores.redis import authentication, rules
from holdfast.stores.redis.cluster import Redis, facts_of
from holdfast.stores.redis.keys import unused_name

_MEGABYTE = 1_000_000  # bytes that must be free: with less, the next few writes evict keys
RESERVE = _MEGABYTE  # which the writers leave free
_FOR_WRITERS = 2 * _MEGABYTE  # some ten thousand keys, as many as a long scenario writes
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


def too_little(redis: Redis) -> list[Finding]:
    """Report the servers on which the writers' keys would evict others, or fill `maxmemory` or the container."""
    bodies = {body["metadata"]["name"]: body for body in redis.system.parts.bodies(redis.name)}
    findings = []
    for pod in redis.holders():
        if not pod.ready or pod.name not in bodies:
            continue
        info = _facts(redis, pod)
        if full_maxmemory := too_little_for_writers(of_facts(pod.name, info)):
            findings += full_maxmemory
            continue
        for container in bodies[pod.name]["spec"]["containers"]:
            if container["name"] == redis.entry.container:
                limit = int(amount(container.get("resources", {}).get("limits", {}).get("memory", 0)))
                used = int(info.get("used_memory_rss", 0))
                findings += rules.detect_full_container(pod.name, used=used, limit=limit, needed=RESERVE + _FOR_WRITERS)
    return findings


def too_little_for_writers(memory: Memory) -> list[Finding]:
    """Report a server whose `maxmemory` leaves too little room for the writers."""
    needed = RESERVE + _FOR_WRITERS
    return rules.detect_full_maxmemory(str(memory), memory.policy, used=memory.used, limit=memory.most, needed=needed)


def unwritten(memory: Memory) -> Memory:
    """Of a server that is given nothing: its figures must tell whether it would refuse."""
    full = memory.policy == _KEEPS_ALL and 0 < memory.most < memory.used + _MEGABYTE
    return replace(memory, refused="less than a megabyte is free") if full else memory


def read_memory(redis: Redis) -> list[Memory]:
    """Every server. The master is given something small, unless that would evict a key: it may refuse it."""
    master = redis.view().master
    if master is None:
        raise Unknown("the cache has no master that could be given anything")
    found = [of_facts(pod.name, _facts(redis, pod)) for pod in redis.ready_pods()]
    refused = "" if any(one.scarce for one in found) else _refusal(redis, master.pod)
    return [replace(one, refused=refused) if one.server == master.pod.name else one for one in found]


def _facts(redis: Redis, pod: Pod) -> dict[str, str]:
    return facts_of(redis.ask_server(pod, ["INFO"])[0])


def of_facts(server: str, facts: Mapping[str, str]) -> Memory:
    evicted, most, used = (int(facts.get(name, 0)) for name in ("evicted_keys", "maxmemory", "used_memory"))
    return Memory(server, evicted, facts.get("maxmemory_policy", _KEEPS_ALL), most, used)


def _refusal(redis: Redis, master: Pod) -> str:
    try:
        redis.ask_server(master, ["SET", redis.key(unused_name()), "x", "PX", "1"])  # gone after a millisecond
    except RespError as error:
        if error.code == "NOPERM":
            authentication.demand(redis.name, master.name, "", error, proven=False, user=redis.entry.user)
        return str(error)
    return ""


def throws_nothing_away() -> ComplaintMatcher[Sequence[Memory]]:
    """Matches when no server has evicted a key, and there is room for new ones; no server at all proves nothing."""

    def complaints(seen: Sequence[Memory]) -> list[str]:
        found = [f"keys are evicted: {one}" for one in seen if one.evicted]
        found += [f"keys are evicted soon: {one}" for one in seen if one.scarce and not one.evicted]
        found += [f"there is no room for anything new: {one.refused} ({one})" for one in seen if one.refused]
        return found if seen else ["there is no server"]

    return without_complaints("no key evicted, and room for new ones", complaints)
