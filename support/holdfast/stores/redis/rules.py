"""The kinds of finding of a Redis."""

from __future__ import annotations

from holdfast.findings.finding import Rule, Stops

_IN_FILE = "Set `appendonly yes` in the file or the arguments with which the server starts"

NO_AOF = Rule("redis-no-aof", f"{_IN_FILE}.", Stops.PRIMARY)
AOF_OFF_AT_START = Rule("redis-aof-off-at-start", f"{_IN_FILE}: `CONFIG SET` comes too late.", Stops.PRIMARY)
AOF_NOT_ON_VOLUME = Rule("redis-aof-not-on-volume", "Put its `dir` on a PersistentVolumeClaim.", Stops.PRIMARY)
AOF_UNWRITABLE = Rule("redis-aof-unwritable", "Free space on its volume, and read its log.", Stops.PRIMARY)
EVICTS_AT_START = Rule(
    "redis-evicts-at-start", "Raise `maxmemory` in the file or the arguments with which it starts.", Stops.PRIMARY
)
EVICTS = Rule("redis-evicts", "Set `maxmemory-policy noeviction`, if its keys are more than a cache.")
MEMORY_LOW = Rule("redis-memory-low", "Raise `maxmemory` and the container's memory limit.", Stops.WRITES)
WRITES_ALONE = Rule(
    "redis-writes-without-replica", "Set `min-replicas-to-write 1` and `min-replicas-max-lag 10`.", Stops.PARTITION
)
QUORUM = Rule("redis-sentinel-quorum", "Run three Sentinels or more, with a quorum below their number.")
