"""Finds the live and startup settings under which a restart or a network partition would make Redis lose data."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator, Mapping

from holdfast.plugin.discovery import Finding, workloads
from holdfast.plugin.faults import ApiError
from holdfast.plugin.store import ObserverError, Pod, RespError, Unknown
from holdfast.stores.redis import rules, startup_directives
from holdfast.stores.redis.cluster import Redis
from holdfast.stores.redis.configuration import RedisStartupConfig
from holdfast.stores.redis.resp_workload import parse_info

# The INFO commandstats fields that show that the settings may have been changed. Before Redis 7, any CONFIG counts.
_CONFIG_COMMAND_STAT = re.compile(r"cmdstat_config(\|set|\|resetstat)?")


def restart_risks(redis: Redis) -> list[Finding]:
    """Return the findings under which a restart would lose data, for every server that is or can become master.

    Replicas are no protection: a crashed master restarts with what is on its disk, and they then sync from that.
    """
    pods = redis.ready_pods()
    if not pods:
        raise Unknown(f"no server of {redis.name} is ready, so its settings cannot be read")
    if redis.entry.copies and not (redis.entry.failover or redis.entry.cluster):  # no replica is ever promoted
        pods = [redis.leading_pod()]
    findings: list[Finding] = []
    for pod in pods:
        try:
            findings.extend(_check_server(redis, pod))
        except (ObserverError, RespError) as error:
            redis.access.raise_if_blocked([pod], {pod.name: redis.describe_query_error(pod.name, pod.ip, error)})
            raise
    return findings


def partition_risks(redis: Redis) -> list[Finding]:
    """Return a finding if the master would keep confirming writes for too long during a network partition.

    Those writes are discarded when it learns that another server has been promoted.
    """
    if not redis.entry.failover:
        return []
    master = redis.leading_pod()
    # If the profile overrides this promise's limit, any finite time may be acceptable.
    bounded = rules.PARTITION_PROMISE not in redis.system.profile.limits
    if redis.entry.cluster:  # an isolated master stops accepting writes by itself after this timeout
        timeout_ms = int(redis.setting(master, "cluster-node-timeout") or 0)
        if timeout_ms <= rules.PARTITION_LIMIT_S * 1000 or not bounded:
            return []
    min_replicas = redis.setting(master, "min-replicas-to-write")
    max_lag = redis.setting(master, "min-replicas-max-lag")
    if min_replicas is None or max_lag is None:
        # CONFIG is unavailable, but INFO has this field only if both settings are enabled.
        info = parse_info(redis.send_to_server(master, ["INFO", "replication"])[0])
        requires_replica = "min_slaves_good_slaves" in info
        min_replicas = "" if requires_replica else "0"
        max_lag = ""
    return rules.detect_writes_without_replica(
        min_replicas, max_lag, _find_startup_configuration(redis, master), bounded=bounded
    )


def _check_server(redis: Redis, pod: Pod) -> Iterator[Finding]:
    """Yield the findings under which a restart of this server would lose or evict data."""
    info = parse_info("\n".join(redis.send_to_server(pod, ["INFO"], ["INFO", "commandstats"])))
    at_start = _find_startup_configuration(redis, pod)
    promises = redis.promises_broken_by_data_loss
    if info.get("aof_enabled") == "1":
        off_at_start = _starts_without_aof(redis, pod, info, at_start)
        on_volume = redis.spec_of(pod).outlasts(redis.main_data_folder(pod))
        yield from rules.detect_unreliable_aof(pod.name, info, promises, off_at_start=off_at_start, on_volume=on_volume)
    else:
        yield rules.running_without_aof(pod.name, redis.setting(pod, "save"), promises)
    if at_start:
        yield from rules.detect_eviction_at_start(pod.name, info, at_start, promises)


def _starts_without_aof(redis: Redis, pod: Pod, info: Mapping[str, str], at_start: RedisStartupConfig | None) -> bool:
    """Return whether a server that now has `appendonly yes` would restart with `appendonly no`.

    If the manifests leave doubt, the server is suspected only if the setting may have been changed at run time.
    """
    if at_start and (appendonly := at_start.certain_value("appendonly", "no")):
        return appendonly == "no"
    if not _may_have_enabled_aof_at_runtime(info):
        return False
    if at_start and (at_start.may_enable_aof or at_start.appendonly):
        return not at_start.may_enable_aof
    config_file = info.get("config_file", "").strip()
    if not config_file:
        return bool(at_start and at_start.is_stock)
    directives = startup_directives.parse_config_lines(
        [f"include {config_file}"], lambda path: _read_container_file(redis, pod, path)
    )
    if directives is None:
        return False
    # Unless the manifests show the command line, a script in the image may add arguments. Then only a file that
    # explicitly says "no" counts.
    default = "no" if at_start and at_start.shows_arguments else ""
    return directives.get("appendonly", default) == "no"


def _may_have_enabled_aof_at_runtime(info: Mapping[str, str]) -> bool:
    """Return whether INFO shows both traces of enabling the append-only file live: a CONFIG call and a rewrite."""
    was_rewritten = (
        info.get("aof_last_rewrite_time_sec") != "-1"
        or info.get("aof_rewrite_in_progress") == "1"
        or info.get("aof_rewrite_scheduled") == "1"
    )
    return was_rewritten and any(_CONFIG_COMMAND_STAT.fullmatch(field) for field in info)


def _find_startup_configuration(redis: Redis, pod: Pod) -> RedisStartupConfig | None:
    """Return a pod's startup settings from its workload's template, or None if the template is not found.

    A master and its replicas may belong to different workloads.
    """
    for workload in workloads(redis.namespace_objects):
        if workload.name in redis.entry.names and any(body["metadata"]["name"] == pod.name for body in workload.pods):
            for container in workload.containers:
                if container["name"] == redis.entry.container:
                    return RedisStartupConfig(workload, container)
            return None
    return None


def _read_container_file(redis: Redis, pod: Pod, path: str) -> str | None:
    """Return the text of a file in the server's container, or None if it cannot be read.

    The file may hold passwords, so callers must show only the values of specific directives.
    """
    system = redis.system
    with contextlib.suppress(ApiError):
        if not system.profile.lacks.exec:
            result = system.platform.exec(system.namespace, pod.name, ["cat", path], container=redis.entry.container)
            return None if result.code else result.stdout
    return None
