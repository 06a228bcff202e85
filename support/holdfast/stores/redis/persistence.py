"""What a restart would cost a Redis, and a partition: by its live settings, and by those with which it starts."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator, Mapping

from holdfast.base.waiting import Unknown
from holdfast.discovery.workload import workloads
from holdfast.findings.finding import Finding
from holdfast.kube import ApiError
from holdfast.kube.workloads import outlives_pod
from holdfast.observer.observer import ObserverError, RespError
from holdfast.scenario.platform.workloads import Pod
from holdfast.stores.redis import rules, start
from holdfast.stores.redis.answering import facts_of
from holdfast.stores.redis.cluster import Redis
from holdfast.stores.redis.configuration import CUT_OFF, CUT_OFF_S, Configuration, writes_alone

_CHANGED = re.compile(r"cmdstat_config(\|set|\|resetstat)?")  # before Redis 7, any CONFIG


def restart_risks(redis: Redis) -> list[Finding]:
    """A master that crashes restarts with what its disk has, and its replicas then sync from that."""
    if not (pods := redis.ready_pods()):
        raise Unknown(f"no server of {redis.name} is ready to tell its settings")
    fixed = redis.entry.copies and not (redis.entry.failover or redis.entry.cluster)  # no replica is ever promoted
    found = []
    for pod in [redis.leading_pod()] if fixed else pods:
        try:
            facts = facts_of("\n".join(redis.ask_server(pod, ["INFO"], ["INFO", "commandstats"])))
            told = _configuration(redis, pod)
            found += [*_of_file(redis, pod, facts, told), *_of_memory(redis, pod, facts, told)]
        except (ObserverError, RespError) as error:
            redis.access.judge([pod], {pod.name: redis.why_silent(pod.name, pod.ip, error)})
            raise
    return found


def split_risks(redis: Redis) -> list[Finding]:
    """A master that is cut off goes on confirming writes, which are dropped when it learns of its successor."""
    if not redis.entry.failover:
        return []
    master = redis.leading_pod()
    # A limit of the profile's own may allow any time, but not for ever.
    bounded = CUT_OFF not in redis.system.profile.limits
    if redis.entry.cluster:  # where a master stops by itself when it has missed the others for so many milliseconds
        timeout = int(redis.setting(master, "cluster-node-timeout") or 0)
        if timeout <= CUT_OFF_S * 1000 or not bounded:
            return []
    least, lag = (redis.setting(master, name) for name in ("min-replicas-to-write", "min-replicas-max-lag"))
    if least is None or lag is None:  # without CONFIG: INFO has this field only when both are set
        guarded = "min_slaves_good_slaves" in facts_of(redis.ask_server(master, ["INFO", "replication"])[0])
        seen = "" if guarded else writes_alone("0", "")
    else:
        seen = writes_alone(least, lag, bounded=bounded)
    told = _configuration(redis, master)
    if not seen and told and told.stated("min-replicas-to-write", "0") == "0":
        seen = f"after a restart {writes_alone('0', '')}"
    return [rules.WRITES_ALONE.found(seen, CUT_OFF)] if seen else []


def _of_file(redis: Redis, pod: Pod, facts: Mapping[str, str], told: Configuration | None) -> Iterator[Finding]:
    if facts.get("aof_enabled") != "1":
        yield rules.NO_AOF.found(f"{pod.name} {_without_file(redis.setting(pod, 'save'))}", redis.lost_promises)
        return
    if _starts_without_file(redis, pod, facts, told):
        seen = (
            f"{pod.name} has an append-only file now, but starts without it (appendonly no): "
            "a restart loads the last snapshot, and loses every write since"
        )
        yield rules.AOF_OFF_AT_START.found(seen, redis.lost_promises)
    body = redis.system.cluster.get("pods", pod.name, redis.system.namespace)
    if not outlives_pod(body, redis.entry.container, redis.data_folder(pod)):
        seen = f"{pod.name} has its append-only file on no persistent volume: a new pod comes back empty"
        yield rules.AOF_NOT_ON_VOLUME.found(seen, redis.lost_promises)
    if facts.get("aof_last_write_status", "ok") != "ok":
        seen = f"{pod.name} cannot write its append-only file"
        yield rules.AOF_UNWRITABLE.found(seen, redis.lost_promises, passing=True)


def _without_file(save: str | None) -> str:
    if save is None:
        return "has no append-only file (appendonly no): a crash loses every write since its last snapshot, if any"
    if save:
        return f"has snapshots only (save {save}, appendonly no): a crash loses every write since the last one"
    return "keeps nothing on disk, neither an append-only file nor snapshots"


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


def _of_memory(redis: Redis, pod: Pod, facts: Mapping[str, str], told: Configuration | None) -> Iterator[Finding]:
    most, used = start.size_of(told.stated("maxmemory") if told else ""), int(facts.get("used_memory", 0))
    policy = told.stated("maxmemory-policy") if told else ""
    changed = (str(most), policy) != (facts.get("maxmemory"), facts.get("maxmemory_policy"))
    if most and most < used and changed and policy.startswith(("allkeys", "volatile")):
        seen = f"{pod.name} holds {used} bytes, but starts with maxmemory {most} and {policy}: a restart evicts keys"
        yield rules.EVICTS_AT_START.found(seen, redis.lost_promises)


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
