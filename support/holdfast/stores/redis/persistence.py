"""What a restart would cost a Redis, and a partition: by its live settings, and by those with which it starts."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator, Mapping

from holdfast.base.errors import Unknown
from holdfast.discovery.workload import workloads
from holdfast.failover.base_store import main_data_folder
from holdfast.findings.finding import Finding
from holdfast.kube import ApiError
from holdfast.kube.workloads import outlives_pod
from holdfast.observer.observer import ObserverError, RespError
from holdfast.scenario.platform.workloads import Pod
from holdfast.stores.redis import rules, start
from holdfast.stores.redis.answering import facts_of
from holdfast.stores.redis.cluster import Redis
from holdfast.stores.redis.configuration import Configuration

_CHANGED = re.compile(r"cmdstat_config(\|set|\|resetstat)?")  # before Redis 7, any CONFIG


def restart_risks(redis: Redis) -> list[Finding]:
    """A master that crashes restarts with what its disk has, and its replicas then sync from that."""
    if not (pods := redis.ready_pods()):
        raise Unknown(f"no server of {redis.name} is ready to tell its settings")
    fixed = redis.entry.copies and not (redis.entry.failover or redis.entry.cluster)  # no replica is ever promoted
    findings: list[Finding] = []
    for pod in [redis.leading_pod()] if fixed else pods:
        try:
            findings.extend(_check_server(redis, pod))
        except (ObserverError, RespError) as error:
            redis.access.judge([pod], {pod.name: redis.why_silent(pod.name, pod.ip, error)})
            raise
    return findings


def split_risks(redis: Redis) -> list[Finding]:
    """A master that is cut off goes on confirming writes, which are dropped when it learns of its successor."""
    if not redis.entry.failover:
        return []
    master = redis.leading_pod()
    # A limit of the profile's own may allow any time, but not for ever.
    bounded = rules.CUT_OFF not in redis.system.profile.limits
    if redis.entry.cluster:  # where a master stops by itself when it has missed the others for so many milliseconds
        timeout = int(redis.setting(master, "cluster-node-timeout") or 0)
        if timeout <= rules.CUT_OFF_S * 1000 or not bounded:
            return []
    least, lag = (redis.setting(master, name) for name in ("min-replicas-to-write", "min-replicas-max-lag"))
    if least is None or lag is None:  # without CONFIG: INFO has this field only when both are set
        guarded = "min_slaves_good_slaves" in facts_of(redis.ask_server(master, ["INFO", "replication"])[0])
        least = "" if guarded else "0"
        lag = ""
    return rules.detect_writes_alone(least, lag, _configuration(redis, master), bounded=bounded)


def _check_server(redis: Redis, pod: Pod) -> Iterator[Finding]:
    info = facts_of("\n".join(redis.ask_server(pod, ["INFO"], ["INFO", "commandstats"])))
    at_start = _configuration(redis, pod)
    promises = redis.lost_promises
    if info.get("aof_enabled") == "1":
        off_at_start = _starts_without_file(redis, pod, info, at_start)
        body = redis.system.cluster.get("pods", pod.name, redis.system.namespace)
        on_volume = outlives_pod(body, redis.entry.container, main_data_folder(redis, pod))
        yield from rules.detect_unreliable_aof(pod.name, info, promises, off_at_start=off_at_start, on_volume=on_volume)
    else:
        yield rules.running_without_aof(pod.name, redis.setting(pod, "save"), promises)
    if at_start:
        yield from rules.detect_eviction_at_start(pod.name, info, at_start, promises)


def _starts_without_file(redis: Redis, pod: Pod, facts: Mapping[str, str], told: Configuration | None) -> bool:
    """Where the manifests leave a doubt, only of a server that may have been told to append after its start."""
    if told and (stated := told.stated("appendonly", "no")):
        return stated == "no"
    rewritten = facts.get("aof_last_rewrite_time_sec") != "-1" or "1" in map(
        facts.get, ("aof_rewrite_in_progress", "aof_rewrite_scheduled")
    )
    if not (rewritten and any(map(_CHANGED.fullmatch, facts))):  # switching it on writes it anew
        return False
    if told and (told.may_append or told.appends):
        return not told.may_append
    if not (file := facts.get("config_file", "").strip()):
        return bool(told and told.is_stock)
    lines = start.in_lines([f"include {file}"], lambda path: _read(redis, pod, path))
    # A script in the image may add arguments: then only a file that says "no" counts.
    return lines is not None and lines.get("appendonly", "no" if told and told.shows_arguments else "") == "no"


def _configuration(redis: Redis, pod: Pod) -> Configuration | None:
    """By the template of its own workload: a master and its replicas may have one each."""
    for one in (one for one in workloads(redis.around) if one.name in redis.entry.names):
        if any(its["metadata"]["name"] == pod.name for its in one.pods):
            own = (its for its in one.containers if its["name"] == redis.entry.container)
            return next((Configuration(one, its) for its in own), None)
    return None


def _read(redis: Redis, pod: Pod, path: str) -> str | None:
    """A file in its container, which may hold passwords: only the values of a few directives are ever shown."""
    with contextlib.suppress(ApiError):
        if not redis.system.profile.lacks.exec:
            told = redis.system.cluster.exec(
                redis.system.namespace, pod.name, ["cat", path], container=redis.entry.container
            )
            return None if told.code else told.stdout
    return None
