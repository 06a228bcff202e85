"""Checks that the servers of a Redis have free memory and evict no keys."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from holdfast.plugin.store import ComplaintMatcher, Finding, Pod, RespError, Unknown, without_complaints
from holdfast.stores.redis import authentication, rules
from holdfast.stores.redis.cluster import Redis, parse_info
from holdfast.stores.redis.keys import unused_name

_MEGABYTE = 1_000_000  # also the minimum of free memory: with less, the next few writes evict keys
RESERVE_BYTES = _MEGABYTE  # the memory that the write probes leave free
_TEST_DATA_BYTES = 2 * _MEGABYTE  # about ten thousand keys, which is what a long scenario writes
_NO_EVICTION = "noeviction"


@dataclass(frozen=True, slots=True)
class RedisMemory:
    """A server's memory usage and eviction statistics."""

    server: str
    evicted: int  # keys evicted since the server started
    policy: str  # its maxmemory-policy
    maxmemory: int  # in bytes; 0 means no limit
    used: int
    write_error: str = ""  # why the server rejects a new key, if it does

    @property
    def is_about_to_evict(self) -> bool:
        """Whether the server is about to evict keys: its policy allows that, and less than a megabyte is free."""
        return self.policy != _NO_EVICTION and 0 < self.maxmemory < self.used + _MEGABYTE

    def __str__(self) -> str:
        limit = f"of {self.maxmemory / _MEGABYTE:.1f} MB used" if self.maxmemory else "used with no limit"
        return (
            f"{self.server}: {self.evicted} keys evicted, {self.used / _MEGABYTE:.1f} MB {limit}, policy {self.policy}"
        )


def find_memory_shortages(redis: Redis) -> list[Finding]:
    """Report the servers on which holdfast's test keys would reach `maxmemory` or the container's memory limit."""
    specs = redis.system.parts.specs(redis.name)
    findings = []
    for pod in redis.holders():
        if not pod.ready or pod.name not in specs:
            continue
        info = _read_info(redis, pod)
        if full_maxmemory := check_maxmemory(memory_from_info(pod.name, info)):
            findings += full_maxmemory
            continue
        limit = specs[pod.name].memory_limit
        used = int(info.get("used_memory_rss", 0))
        findings += rules.detect_full_container(
            pod.name, used=used, limit=limit, needed=RESERVE_BYTES + _TEST_DATA_BYTES
        )
    return findings


def check_maxmemory(memory: RedisMemory) -> list[Finding]:
    """Return a finding if the server's `maxmemory` leaves too little space for holdfast's test keys."""
    needed = RESERVE_BYTES + _TEST_DATA_BYTES
    return rules.detect_full_maxmemory(
        str(memory), memory.policy, used=memory.used, limit=memory.maxmemory, needed=needed
    )


def infer_write_error(memory: RedisMemory) -> RedisMemory:
    """Return the statistics, marked as rejecting writes if the server is nearly full and may not evict keys.

    This replaces a test write, for servers that holdfast must not write to.
    """
    full = memory.policy == _NO_EVICTION and 0 < memory.maxmemory < memory.used + _MEGABYTE
    return replace(memory, write_error="less than a megabyte is free") if full else memory


def read_memory(redis: Redis) -> list[RedisMemory]:
    """Return the memory statistics of every ready server, and test whether the master accepts a new key.

    The test write is skipped if it could evict a key, or if the cache is in another namespace and lacks the opt-in.
    """
    master = redis.view().master
    if master is None:
        raise Unknown("the cache has no master, so holdfast cannot test whether it accepts new keys")
    usages = [memory_from_info(pod.name, _read_info(redis, pod)) for pod in redis.ready_pods()]
    if redis.entry.kubernetes_namespace and redis.system.profile.why_no_test_data_in(redis.name):
        return [infer_write_error(usage) for usage in usages]
    write_error = "" if any(usage.is_about_to_evict for usage in usages) else _try_write(redis, master.pod)
    return [replace(usage, write_error=write_error) if usage.server == master.pod.name else usage for usage in usages]


def _read_info(redis: Redis, pod: Pod) -> dict[str, str]:
    """Run INFO on one server, and return its fields."""
    return parse_info(redis.send_to_server(pod, ["INFO"])[0])


def memory_from_info(server: str, info: Mapping[str, str]) -> RedisMemory:
    """Extract a server's memory statistics from its INFO fields."""
    evicted, maxmemory, used = (int(info.get(name, 0)) for name in ("evicted_keys", "maxmemory", "used_memory"))
    return RedisMemory(server, evicted, info.get("maxmemory_policy", _NO_EVICTION), maxmemory, used)


def _try_write(redis: Redis, master: Pod) -> str:
    """Write a tiny, short-lived key to the master. Return the error reply, or an empty string if it was accepted."""
    try:
        redis.send_to_server(master, ["SET", redis.key(unused_name()), "x", "PX", "1"])  # gone after a millisecond
    except RespError as error:
        if error.code == "NOPERM":
            authentication.raise_if_access_denied(
                redis.name, master.name, "", error, has_responded=False, user=redis.entry.user
            )
        return str(error)
    return ""


def evicts_no_keys() -> ComplaintMatcher[Sequence[RedisMemory]]:
    """Match if no server has evicted a key, and all have memory for new keys. An empty list does not match."""

    def complaints(usages: Sequence[RedisMemory]) -> list[str]:
        if not usages:
            return ["no Redis server is ready"]
        problems = [f"keys are evicted: {usage}" for usage in usages if usage.evicted]
        problems += [
            f"keys will soon be evicted: {usage}" for usage in usages if usage.is_about_to_evict and not usage.evicted
        ]
        problems += [
            f"new keys cannot be stored: {usage.write_error} ({usage})" for usage in usages if usage.write_error
        ]
        return problems

    return without_complaints("no evicted keys, and free memory for new ones", complaints)
