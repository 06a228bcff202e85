"""The kinds of finding of a Redis."""

from __future__ import annotations

from holdfast.findings.finding import Rule, Stops
from holdfast.findings.rules import COPY_FIRST, IF_BLAMED

_IN_FILE = "`appendonly yes` in the file or the arguments with which the server starts"

# A server that starts with `appendonly yes` and has no such file disregards its snapshot.
NO_AOF = Rule(
    "redis-no-aof",
    "First run `CONFIG SET appendonly yes` on every server, and wait until INFO shows `aof_rewrite_in_progress:0`: "
    f"else it restarts empty. Only then set {_IN_FILE}.",
    Stops.PRIMARY,
)
AOF_OFF_AT_START = Rule("redis-aof-off-at-start", f"Set {_IN_FILE}, too.", Stops.PRIMARY)
AOF_NOT_ON_VOLUME = Rule("redis-aof-not-on-volume", f"{COPY_FIRST} Put its `dir` on one.", Stops.PRIMARY)
AOF_UNWRITABLE = Rule("redis-aof-unwritable", "Free space on its volume, and read its log.", Stops.PRIMARY)
EVICTS_AT_START = Rule(
    "redis-evicts-at-start", "Raise `maxmemory` in the file or the arguments with which it starts.", Stops.PRIMARY
)
EVICTS = Rule(
    "redis-evicts",
    "If its keys are more than a cache, set `maxmemory-policy noeviction`: when full, it then refuses writes.",
)
MEMORY_LOW = Rule("redis-memory-low", "Raise `maxmemory` and the container's memory limit.", Stops.WRITES)
WRITES_ALONE = Rule(
    "redis-writes-without-replica",
    "Set `min-replicas-to-write 1` and `min-replicas-max-lag 10`. This costs availability: without a replica, "
    "a master refuses writes (NOREPLICAS), so every failover lasts until a replica follows the new master.",
    Stops.PARTITION,
)
NO_SECOND_COPY = Rule(
    "redis-no-second-copy",
    "At its provider, choose a plan with a replica and automatic failover, or with an append-only file.",
    Stops.PRIMARY,
)
QUORUM = Rule("redis-sentinel-quorum", "Run three Sentinels or more, with a quorum below their number.")
DEAD_MEMBERS = Rule(
    "redis-sentinel-dead-members",
    "While all servers are healthy, reset one Sentinel at a time, and wait until it knows the others and the replicas "
    "again. To prevent it, let servers and Sentinels announce stable host names instead of pod addresses.",
    explains=IF_BLAMED,
)
SEVERAL_MASTERS = Rule(
    "redis-several-masters",
    "If this lasts, a person must choose one master, normally the one that the Sentinels name, and make the others "
    "its replicas with REPLICAOF. That erases their data, so first save what only they have. Look for the cause in "
    "the logs of the Sentinels and of any operator, which may have interfered with the failover.",
    explains=IF_BLAMED,
)
WAITS_FOR_REPLICA = Rule(
    "redis-waits-for-replica",
    "Find out in the replicas' logs why none followed the master sooner, or agree on a longer time under `limits`. "
    "Without `min-replicas-to-write`, a master that is cut off would confirm writes that are then lost.",
    explains=IF_BLAMED,
)
