"""The findings of a Redis: each rule, the functions that detect it, and its fix.

discovery.py passes in the manifests; persistence.py, memory.py and failover.py pass in what they read from the servers.
changes.py builds the commands that the fixes need.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from functools import partial

from holdfast.plugin.discovery import (
    Change,
    DeclaredWorkload,
    Finding,
    Json,
    PromisesAtRisk,
    Rule,
    Stops,
    StoreData,
    as_guess,
    change_in_words,
    is_known,
)
from holdfast.plugin.discovery import rules as general
from holdfast.plugin.traffic import Attempt
from holdfast.stores.redis import startup_directives
from holdfast.stores.redis.configuration import RedisStartupConfig
from holdfast.stores.redis.section import RedisSection
from holdfast.stores.redis.view import CacheView
lazy from holdfast.stores.redis.changes import FixBuilders, RedisReconfigurer

Info = Mapping[str, str]  # a server's reply to INFO

# --- The general findings, with Redis's promises ---

_WITH_FAILOVER = PromisesAtRisk(
    spare=("RD-103",), readiness=("RD-102",), budget=("RD-102",), machines=("RD-103",), volume=("RD-105",)
)
_WITHOUT_FAILOVER = PromisesAtRisk(spare=(), readiness=("RD-108",), budget=(), machines=(), volume=("RD-108",))
PROXY_PROMISES = ("RD-102",)
NO_FAILOVER_FINDING = general.NO_FAILOVER.found(
    "there is no automatic failover: if the master fails, writes stop until it is back", ("RD-102", "RD-103")
)


def check_manifests(workload: DeclaredWorkload, server: Json, *, fails_over: bool) -> Iterator[Finding]:
    """Yield the findings in a Redis server's manifests: general workload risks, missing persistence, and eviction."""
    configuration = RedisStartupConfig(workload, server)
    yield from workload.risks(server, _WITH_FAILOVER if fails_over else _WITHOUT_FAILOVER)
    yield from detect_no_aof_in_manifests(configuration, ("RD-104", "RD-105") if fails_over else ("RD-108",))
    yield from detect_eviction_in_manifests(configuration)


# --- The append-only file ---

_AOF_AT_STARTUP = "`appendonly yes` in the server's configuration file or arguments"
# A server that starts with `appendonly yes` ignores its snapshot, even if there is no append-only file yet.
NO_AOF = Rule(
    "redis-no-aof",
    summary="`appendonly no`",
    fix="First run `CONFIG SET appendonly yes` on every server, and wait until INFO shows `aof_rewrite_in_progress:0`: "
    f"otherwise it would restart empty. Only then set {_AOF_AT_STARTUP}.",
    stops=Stops.PRIMARY,
    chart_values={
        "bitnami-redis": {"commonConfiguration": "appendonly yes\n"},
        "valkey": {"valkeyConfig": "appendonly yes\n"},
        "redis-ha": {"redis": {"config": {"appendonly": "yes"}}},
    },
)
AOF_OFF_AT_START = Rule(
    "redis-aof-off-at-start",
    summary="`appendonly` is on now, but off in the startup configuration",
    fix=f"Set {_AOF_AT_STARTUP}, too.",
    stops=Stops.PRIMARY,
)
AOF_NOT_ON_VOLUME = Rule(
    "redis-aof-not-on-volume",
    summary="the data directory (`dir`) is not on a persistent volume",
    fix=f"{general.COPY_FIRST} Put Redis's `dir` on a persistent volume.",
    stops=Stops.PRIMARY,
    chart_values={
        "bitnami-redis-master": {"master": {"persistence": {"enabled": True}}},
        "bitnami-redis": {"replica": {"persistence": {"enabled": True}}},
        # A rolling update would run two servers on one volume.
        "valkey": {"dataStorage": {"enabled": True, "requestedSize": "5Gi"}, "deploymentStrategy": "Recreate"},
    },
)
AOF_UNWRITABLE = Rule(
    "redis-aof-unwritable",
    summary="the last write to the append-only file failed",
    fix="Free up space on the server's volume, and check its log.",
    stops=Stops.PRIMARY,
)
_AOF_IS_WRITTEN = "aof_enabled:1|aof_rewrite_in_progress:0|aof_rewrite_scheduled:0|aof_last_bgrewrite_status:ok"


def detect_no_aof_in_manifests(configuration: RedisStartupConfig, promises: Sequence[str]) -> Iterator[Finding]:
    """Yield a finding if the manifests start the server without an append-only file."""
    if configuration.appendonly != "no":
        return
    if configuration.disables_snapshots:
        text = "nothing is kept on disk: a master restarts empty, and its replicas then drop their data too"
    else:
        text = "there is no append-only file: a crash loses every write since the last snapshot"
    is_certain = bool(configuration.certain_value("appendonly", "no"))
    yield as_guess(NO_AOF.found(text, promises), unless=is_certain)


def running_without_aof(pod: str, save: str | None, promises: Sequence[str]) -> Finding:
    """Return the finding for a running server that has no append-only file.

    `save` is the server's snapshot schedule, or None if that setting cannot be read.
    """
    if save is None:
        text = "has no append-only file (appendonly no): a crash loses every write since its last snapshot, if any"
    elif save:
        text = f"has snapshots only (save {save}, appendonly no): a crash loses every write since the last one"
    else:
        text = "keeps nothing on disk, neither an append-only file nor snapshots"
    return NO_AOF.found(f"{pod} {text}", promises)


def detect_unreliable_aof(
    pod: str, info: Info, promises: Sequence[str], *, off_at_start: bool, on_volume: bool
) -> Iterator[Finding]:
    """Yield a finding for each reason why a server's append-only file would not restore its data after a restart."""
    if off_at_start:
        text = (
            f"{pod} has an append-only file now, but starts without it (appendonly no): "
            "a restart loads the last snapshot, and loses every write since"
        )
        yield AOF_OFF_AT_START.found(text, promises)
    if not on_volume:
        text = f"{pod} does not keep its append-only file on a persistent volume: a new pod starts empty"
        yield AOF_NOT_ON_VOLUME.found(text, promises)
    if info.get("aof_last_write_status", "ok") != "ok":
        yield AOF_UNWRITABLE.found(f"{pod} cannot write its append-only file", promises, passing=True)


def _enable_aof(servers: RedisReconfigurer, _finding: Finding) -> list[Change]:
    """Return the changes that enable the append-only file, first on the running servers and then at startup."""
    if not servers.on_volume:
        return _enable_aof_on_new_volume(servers.workload)
    text = (
        "Turn `appendonly` on in every running server, and wait until the file is written: "
        "a server that is restarted with that setting and without the file comes back empty."
    )
    wait = f'until [ "$(cli INFO persistence | grep -cE "{_AOF_IS_WRITTEN}")" = 4 ]; do sleep 1; done'
    script = f"cli CONFIG SET appendonly yes | grep OK && {wait}"
    return servers.build_setting_changes(NO_AOF, text, script, {"appendonly": "yes"}, restart=True)


def _enable_aof_on_new_volume(workload: DeclaredWorkload) -> list[Change]:
    """Return the changes that add a persistent volume and enable the append-only file on it."""
    enable = "Set `appendonly yes`."
    add_volume = general.volume_advice(workload)
    if is_known(workload, NO_AOF) and is_known(workload, AOF_NOT_ON_VOLUME):
        return [change_in_words(workload, NO_AOF, enable), change_in_words(workload, AOF_NOT_ON_VOLUME, add_volume)]
    # Helm values for only one of the two changes would empty the store for nothing, so use a rule without values.
    return [change_in_words(workload, general.OTHER, f"{enable} {add_volume}")]


# --- Eviction and memory ---

EVICTS = Rule(
    "redis-evicts",
    summary="`maxmemory-policy` allows keys to be evicted",
    fix="If Redis holds data that must not be lost, set `maxmemory-policy noeviction`. "
    "It then rejects writes when it is full.",
    promises=("RD-107",),
)
EVICTS_AT_START = Rule(
    "redis-evicts-at-start",
    summary="the server holds more data than its startup `maxmemory` allows",
    fix="Raise `maxmemory` in the server's configuration file or arguments.",
    stops=Stops.PRIMARY,
)
MEMORY_LOW = Rule(
    "redis-memory-low",
    summary="too little free memory",
    fix="Raise `maxmemory` and the container's memory limit.",
    promises=("RD-107",),
    stops=Stops.WRITES,
)
_EVICTING_POLICIES = ("allkeys", "volatile")
_MEGABYTE = 1_000_000


def detect_eviction(policy: str, maxmemory: str) -> list[Finding]:
    """Return a finding if these settings let Redis evict keys."""
    if policy.startswith(_EVICTING_POLICIES) and maxmemory not in ("", "0"):
        return [EVICTS.found("Redis evicts keys when its memory is full")]
    return []


def detect_eviction_in_manifests(configuration: RedisStartupConfig) -> Iterator[Finding]:
    """Yield a finding if the manifests start the server with settings that evict keys."""
    policy, maxmemory = configuration.likely_eviction_settings
    policy_is_certain = policy == configuration.certain_value("maxmemory-policy")
    is_certain = policy_is_certain and maxmemory == configuration.certain_value("maxmemory")
    for finding in detect_eviction(policy, maxmemory):
        yield as_guess(finding, unless=is_certain)


def detect_eviction_at_start(
    pod: str, info: Info, at_start: RedisStartupConfig, promises: Sequence[str]
) -> Iterator[Finding]:
    """Yield a finding if a restart would evict keys, because the server holds more than its startup `maxmemory`."""
    limit = startup_directives.parse_size(at_start.certain_value("maxmemory"))
    policy = at_start.certain_value("maxmemory-policy")
    used = int(info.get("used_memory", 0))
    changed_since_start = str(limit) != info.get("maxmemory") or policy != info.get("maxmemory_policy")
    if limit and limit < used and changed_since_start and policy.startswith(_EVICTING_POLICIES):
        text = f"{pod} holds {used} bytes, but starts with maxmemory {limit} and {policy}: a restart evicts keys"
        yield EVICTS_AT_START.found(text, promises)


def detect_full_maxmemory(description: str, policy: str, *, used: int, limit: int, needed: int) -> list[Finding]:
    """Return a finding if `maxmemory` leaves fewer bytes free than are needed. A limit of 0 means none."""
    if 0 < limit < used + needed:
        effect = "fill its memory" if policy == "noeviction" else "evict others"
        return [MEMORY_LOW.found(f"{description}, so new keys would {effect}")]
    return []


def detect_full_container(pod: str, *, used: int, limit: int, needed: int) -> list[Finding]:
    """Return a finding if the container's limit leaves fewer bytes free than are needed. A limit of 0 means none."""
    if 0 < limit < used + needed:
        text = f"{pod} uses {used / _MEGABYTE:.1f} MB of its container's memory limit of {limit / _MEGABYTE:.1f} MB"
        return [MEMORY_LOW.found(text)]
    return []


# --- A master without a replica ---

PARTITION_PROMISE = "RD-110"  # the promise about a master that is cut off
PARTITION_LIMIT_S = 15  # how long that promise allows the master to keep confirming writes
NO_REPLICAS = "NOREPLICAS"  # the error when min-replicas-to-write is not met
WRITES_WITHOUT_REPLICA = Rule(
    "redis-writes-without-replica",
    summary="a master that is cut off would confirm writes for more than 15 s",
    fix="Set `min-replicas-to-write 1` and `min-replicas-max-lag 10`. This costs availability: without a replica,"
    " a master refuses writes (NOREPLICAS), so every failover lasts until a replica follows the new master.",
    promises=(PARTITION_PROMISE,),
    stops=Stops.PARTITION,
    chart_values={
        "bitnami-redis": {
            "master": {"configuration": "min-replicas-to-write 1\nmin-replicas-max-lag 10\n"},
            "replica": {"configuration": "min-replicas-to-write 1\nmin-replicas-max-lag 10\n"},
        },
        "valkey": {"replica": {"minReplicasToWrite": 1, "minReplicasMaxLag": 10}},
        "redis-ha": {"redis": {"config": {"min-replicas-to-write": 1, "min-replicas-max-lag": 10}}},
        "spotahome-operator": {
            "spec": {"redis": {"customConfig": ["min-replicas-to-write 1", "min-replicas-max-lag 10"]}}
        },
    },
)
WAITS_FOR_REPLICA = Rule(
    "redis-waits-for-replica",
    summary="`min-replicas-to-write` refused writes during a failover",
    fix="Check the replicas' logs for why none connected to the new master sooner, or allow more time under "
    "`limits` in the profile. Keep `min-replicas-to-write`: without it, a master that is cut off would confirm "
    "writes that are then lost.",
    explains=(),
)


def describe_unsafe_min_replicas(min_replicas: str, max_lag: str, *, bounded: bool = True) -> str:
    """Return a message if these min-replicas settings let an isolated master confirm writes, or else an empty string.

    The arguments are the values of `min-replicas-to-write` and `min-replicas-max-lag`, and are empty if unknown. If
    `bounded`, a lag above the promised 15 seconds is reported too.
    """
    is_disabled = "0" in (min_replicas, max_lag)
    is_too_slow = bounded and max_lag.isdigit() and int(max_lag) > PARTITION_LIMIT_S
    if not is_disabled and not is_too_slow:
        return ""
    settings = {"min-replicas-to-write": min_replicas, "min-replicas-max-lag": max_lag}
    known = ", ".join(f"{name} {value}" for name, value in settings.items() if value)
    return f"the master confirms writes without any replica ({known})"


def detect_writes_without_replica(
    min_replicas: str, max_lag: str, at_start: RedisStartupConfig | None, *, bounded: bool
) -> list[Finding]:
    """Return a finding if the master's live or startup settings let it confirm writes without any replica.

    If `bounded`, a `min-replicas-max-lag` above the promised 15 seconds is reported too.
    """
    if text := describe_unsafe_min_replicas(min_replicas, max_lag, bounded=bounded):
        return [WRITES_WITHOUT_REPLICA.found(text)]
    if at_start and at_start.certain_value("min-replicas-to-write", "0") == "0":
        return [WRITES_WITHOUT_REPLICA.found(f"after a restart {describe_unsafe_min_replicas('0', '')}")]
    return []


def detect_writes_without_replica_in_manifests(configuration: RedisStartupConfig) -> Iterator[Finding]:
    """Yield a finding if the manifests let a master confirm writes without any replica."""
    has_default = configuration.leaves_default("min-(replicas|slaves)-to-write")
    min_replicas = configuration.certain_value("min-replicas-to-write")
    if not min_replicas and has_default:
        min_replicas = "0"
    if text := describe_unsafe_min_replicas(min_replicas, configuration.certain_value("min-replicas-max-lag")):
        is_certain = not has_default or configuration.is_fully_known
        yield as_guess(WRITES_WITHOUT_REPLICA.found(text), unless=is_certain)


def detect_refusals_without_replica(attempts: Sequence[Attempt], since: float) -> list[Finding]:
    """Report the writes that a master refused after `since` because of min-replicas-to-write."""
    refused = [attempt for attempt in attempts if attempt.start >= since and NO_REPLICAS in attempt.error]
    if not refused:
        return []
    first = min(attempt.start for attempt in refused) - since
    last = max(attempt.end for attempt in refused) - since
    message = (
        f"min-replicas-to-write made a master without a replica refuse {len(refused)} of the writes ({NO_REPLICAS}), "
        f"from {first:.1f} to {last:.1f} s after the fault"
    )
    return [WAITS_FOR_REPLICA.found(message)]


def _enable_min_replicas(servers: RedisReconfigurer, _finding: Finding) -> list[Change]:
    """Return the changes that make a master reject writes while it has no replica."""
    if servers.workload.size < 3:  # after a failover, the only other server would be down
        return [Change(f"Run three servers or more first. {WRITES_WITHOUT_REPLICA.fix}")]
    settings = {"min-replicas-to-write": "1"}
    if servers.configuration.certain_value("min-replicas-max-lag") not in ("", "10"):
        settings["min-replicas-max-lag"] = "10"
    script = "cli CONFIG SET min-replicas-to-write 1 | grep OK && cli CONFIG SET min-replicas-max-lag 10 | grep OK"
    survives_restart = servers.configuration.appendonly == "yes" and servers.on_volume
    return servers.build_setting_changes(
        WRITES_WITHOUT_REPLICA, WRITES_WITHOUT_REPLICA.fix, script, settings, restart=survives_restart
    )


# --- Sentinels ---

QUORUM = Rule(
    "redis-sentinel-quorum",
    summary="the quorum cannot be reached if one Sentinel is down, or at all",
    fix="Run three Sentinels or more, with a quorum below their number.",
)
DEAD_MEMBERS = Rule(
    "redis-sentinel-dead-members",
    summary="Sentinels remember peers or replicas that no longer exist",
    fix="While all servers are healthy, reset one Sentinel at a time, and wait until it knows the others and the "
    "replicas again. To prevent it, let servers and Sentinels announce stable host names instead of pod "
    "addresses.",
    promises=("RD-102", "RD-103"),
    explains=(),
)
SEVERAL_MASTERS = Rule(
    "redis-several-masters",
    summary="a failover has left more than one master",
    fix="If this lasts, a person must choose one master, normally the one that the Sentinels report, and make the "
    "others its replicas with REPLICAOF. That erases their data, so first save what only they have. Look for "
    "the cause in the logs of the Sentinels and of any operator, which may have interfered with the failover.",
    explains=(),
)
_FAILOVER_LIMIT_S = 30.0  # what RD-102 and RD-103 promise
_DOWN_AFTER_MS = 5000


def check_sentinel_manifests(sentinels: DeclaredWorkload, configuration: RedisStartupConfig) -> Iterator[Finding]:
    """Yield the findings in the manifests of the Sentinels."""
    yield from _detect_weak_quorum(sentinels, configuration.quorum)
    for finding in detect_slow_failover(configuration.down_after_ms / 1000):
        yield as_guess(finding, unless=bool(configuration.stated_down_after_ms))


def _detect_weak_quorum(sentinels: DeclaredWorkload, quorum: int) -> Iterator[Finding]:
    """Yield a finding if too few Sentinels would remain to elect a master after the loss of one Sentinel or node."""
    needed = max(quorum, sentinels.size // 2 + 1)  # the quorum declares the master down, and a majority elects another
    if needed > sentinels.size:
        text = f"the quorum of {quorum} cannot be reached by {sentinels.size} Sentinels"
        yield QUORUM.found(text, ("RD-102", "RD-103", "RD-106"))
    elif needed == sentinels.size:
        text = f"all {sentinels.size} Sentinels are needed for a failover: if one is down, no new master is elected"
        yield QUORUM.found(text, ("RD-106",))
    else:
        yield from general.detect_crowded_node(sentinels, sentinels.size - needed, ("RD-106",))


def detect_dead_members(view: CacheView, entry: RedisSection) -> list[Finding]:
    """Report the Sentinels that remember peers or replicas which no longer exist.

    A member that is only down for the moment is not reported, because the profile still counts it.
    """
    if entry.sentinel is None:
        return []
    connected = len(view.master.replicas) if view.master else 0
    replicas = max(entry.min_pods - 1, len(view.servers) - 1, connected)
    with_dead_peers: list[str] = []
    with_dead_replicas: list[str] = []
    for sentinel in view.sentinels:
        sentinels = max(entry.sentinel.min_pods, len(view.sentinels), sentinel.usable_sentinels)
        if sentinel.other_sentinel_count + 1 > sentinels:
            with_dead_peers.append(
                f"{sentinel.pod.name} counts {sentinel.other_sentinel_count + 1} instead of {sentinels}"
            )
        # Dead replicas delay the live ones only if they can take every slot of parallel-syncs.
        if sentinel.replica_count - replicas >= sentinel.parallel_syncs:
            with_dead_replicas.append(f"{sentinel.pod.name} counts {sentinel.replica_count} instead of {replicas}")
    problems = []
    if with_dead_peers:
        problems.append(
            f"dead Sentinels, which count towards the majority for a failover ({', '.join(with_dead_peers)})"
        )
    if with_dead_replicas:
        problems.append(f"dead replicas, for which a failover may wait ({', '.join(with_dead_replicas)})")
    return [DEAD_MEMBERS.found(f"the Sentinels remember {problem}") for problem in problems]


def detect_several_masters(view: CacheView) -> list[Finding]:
    """Report a failover by Sentinels that has left more than one master."""
    masters = [server for server in view.servers if server.role == "master"]
    if not view.sentinels or len(masters) <= 1:
        return []
    chosen = view.master.pod.name if view.master else "none of them"
    text = f"the fault has left {len(masters)} masters, and most Sentinels report {chosen} as the master"
    return [SEVERAL_MASTERS.found(text)]


def detect_slow_failover(down_after_s: float) -> list[Finding]:
    """Return a finding if the Sentinels detect an unresponsive master too late for the promised failover time."""
    if down_after_s < _FAILOVER_LIMIT_S:
        return []
    text = f"the Sentinels take {int(down_after_s)} s to detect an unresponsive master (down-after-milliseconds)"
    return [general.SLOW_FAILOVER.found(text, ("RD-102", "RD-103"))]


def _lower_down_after(sentinels: RedisReconfigurer, finding: Finding) -> list[Change]:
    """Return the changes that lower the Sentinels' `down-after-milliseconds` to 5 s, unless it is already that low."""
    if 0 < sentinels.configuration.down_after_ms <= _DOWN_AFTER_MS:
        return []
    text = f"Make every Sentinel detect an unresponsive master after 5 s (`down-after-milliseconds {_DOWN_AFTER_MS}`)."
    master = sentinels.configuration.master_name
    if not master:
        return [change_in_words(sentinels.workload, finding.rule, text)]
    script = f"cli SENTINEL SET {master} down-after-milliseconds {_DOWN_AFTER_MS} | grep OK"
    settings = {f"down-after-milliseconds {master}": str(_DOWN_AFTER_MS)}
    return sentinels.build_setting_changes(finding.rule, text, script, settings, restart=False)


# --- A Redis outside the cluster ---

NO_SECOND_COPY = Rule(
    "redis-no-second-copy",
    summary="an external Redis has neither a replica in sync nor a working append-only file",
    fix="At your provider, choose a plan with a replica and automatic failover, or with an append-only file.",
    stops=Stops.PRIMARY,
)


def detect_no_second_copy(address: str, info: Info, promises: Sequence[str]) -> list[Finding]:
    """Return a finding if a server that has no replica in sync also lacks a working append-only file."""
    if info.get("aof_enabled") != "1":
        text = f"{address} has neither a replica in sync nor an append-only file: if the server fails, data is lost"
    elif info.get("aof_last_write_status", "ok") != "ok":
        text = f"{address} has no replica, and cannot write its append-only file"
    else:
        return []
    return [NO_SECOND_COPY.found(text, promises, passing=True)]


# --- The fixes, by rule ---


def fixes_for_servers(workload: DeclaredWorkload, server: Json, port: int) -> FixBuilders:
    """Map each rule that is fixed on the Redis servers to the function that builds its changes."""
    servers = RedisReconfigurer(workload, server, port)
    return {
        NO_AOF: partial(_enable_aof, servers),
        AOF_OFF_AT_START: partial(_enable_aof, servers),
        WRITES_WITHOUT_REPLICA: partial(_enable_min_replicas, servers),
    }


def fixes_for_sentinels(workload: DeclaredWorkload, container: Json, port: int) -> FixBuilders:
    """Map each rule that is fixed on the Sentinels to the function that builds its changes."""
    return {
        general.SLOW_FAILOVER: partial(_lower_down_after, RedisReconfigurer(workload, container, port, sentinel=True))
    }


def build_backup_scripts(workload: DeclaredWorkload, server: Json, port: int) -> StoreData:
    """Return the scripts that save the data before a fix adds a new, empty volume, and restore it afterwards."""
    return RedisReconfigurer(workload, server, port).backup_scripts(need_volume=(NO_AOF, AOF_OFF_AT_START))
