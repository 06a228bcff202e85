"""Queries the Sentinels of a Redis, and builds the fault that stops one of them."""

from __future__ import annotations

import contextlib
import re
from collections import Counter
from collections.abc import Mapping
from functools import cached_property
from typing import Any, cast

from holdfast.plugin.faults import ApiError, Cluster, ContainerRef, Fault, NotFound, Processes, why_cannot_freeze
from holdfast.plugin.kube import is_ready, list_owned_pods
from holdfast.plugin.store import ObserverError, Pod, Profile, RespError, Skipped, Unknown
from holdfast.stores.redis.resp_workload import RespWorkload, parse_info, parse_pairs
from holdfast.stores.redis.section import CACHE, RedisSection, SentinelSection
from holdfast.stores.redis.view import SentinelView

_REPLICA_HOST = re.compile(r"^slave\d+:ip=([^,]+)", re.MULTILINE)  # a replica in its master's INFO
_IP_ADDRESS = re.compile(r"[\d.]+|.*:.*")
_LOG_LINES = 200


class MasterNameMismatch(RespError):
    """Raised if a Sentinel does not monitor the same master name as the others. The message gives both names."""


class Sentinels(RespWorkload):
    """The workload of a Redis's Sentinels. Whether they agree with each other is checked by `Redis`."""

    entry: SentinelSection
    profile_key_prefix = "sentinel."
    _detected_master_name = ""  # if the profile gives no master name: the only one that most Sentinels monitor

    @cached_property
    def login(self) -> Mapping[str, Any]:
        """The login settings, with the password marked as optional.

        Helm charts give the Sentinels the servers' password whether or not the Sentinels require it.
        """
        return {**super().login, "optional": True}

    @property
    def master(self) -> str:
        """The name under which the Sentinels monitor the master, such as "mymaster"."""
        return self._detected_master_name or self.entry.master

    def data_folders(self, pod: Pod) -> list[str]:
        """Return the directory of the configuration file in which the Sentinel stores its state, if it has one."""
        file = parse_info(self.send_commands(pod.ip, ["INFO", "server"])[0]).get("config_file", "").strip()
        return [file.rpartition("/")[0]] if file else []

    def views(self) -> list[SentinelView]:
        """Query the state of every Sentinel whose pod is not terminating."""
        pods = [pod for pod in self.pods() if not pod.leaving]
        master_name = self.master
        views = [self._query_sentinel(pod) for pod in pods]
        if self.master != master_name:  # the real name was only just detected, so some queries used the wrong one
            views = [self._query_sentinel(pod) for pod in pods]
        return views

    def down_after(self) -> float:
        """Return the `down-after-milliseconds` of the first Sentinel that responds, converted to seconds."""
        for pod in self.ready_pods():
            with contextlib.suppress(ObserverError, MasterNameMismatch):
                master_state, _ = self._query_master_state(pod)
                return float(master_state["down-after-milliseconds"]) / 1000
        raise Unknown("no Sentinel is ready and responding, so down-after-milliseconds cannot be read")

    def scale_down_by_one_fault(self, seconds: float) -> tuple[Fault, Pod]:
        """Return a fault that stops one Sentinel for `seconds`, and the pod that it hits.

        The fault scales the Sentinels down. If that would also stop a server, or be undone by an operator, it freezes
        the Sentinel's process instead.
        """
        system = self.system
        cache = system.cache
        entry = cast(RedisSection, cache.entry)
        if not system.platform.is_kubernetes or _can_be_scaled(system.cluster, system.namespace, entry):
            return super().scale_down_by_one_fault(seconds)
        master = cache.leading_pod()
        pod = next((candidate for candidate in reversed(self.ready_pods()) if candidate.uid != master.uid), None)
        if pod is None:
            raise Unknown("there is no Sentinel to stop, because none is ready outside the master's pod")
        lacks_node_agent = not system.profile.allow.node_agent
        if lacks_node_agent and (reason := why_cannot_freeze(system.cluster, self.place(pod), self.processes)):
            raise Skipped(f"a single Sentinel cannot be stopped: {reason}")
        return self.freeze_fault([pod], seconds), pod

    def _query_master_state(self, pod: Pod) -> tuple[dict[str, str], dict[str, str]]:
        """Return the fields of a Sentinel's replies to SENTINEL MASTER and to INFO.

        If the profile gives no master name and the default is wrong, detect the name and try again. Raise
        `MasterNameMismatch` if other Sentinels monitor the master but this one does not.
        """
        try:
            master, info = self.send_commands(pod.ip, ["SENTINEL", "MASTER", self.master], ["INFO", "sentinel"])
        except RespError as error:
            if "No such master" not in str(error):
                raise
            monitored = self._list_monitored_masters()
            if "master" not in self.entry.model_fields_set and self._adopt_master_name(list(monitored.values())):
                return self._query_master_state(pod)
            if pod.name not in monitored or not any(self.master in names for names in monitored.values()):
                raise
            other_names = ", ".join(monitored[pod.name]) or "no master"
            raise MasterNameMismatch(f"monitors {other_names} instead of {self.master}") from error
        return parse_pairs(master), parse_info(info)

    def _list_monitored_masters(self) -> dict[str, list[str]]:
        """Return the names of the masters that each responding Sentinel monitors, by pod name."""
        monitored: dict[str, list[str]] = {}
        for pod in self.pods():
            if pod.ip and not pod.leaving:
                with contextlib.suppress(ObserverError, RespError):
                    masters = self.send_commands(pod.ip, ["SENTINEL", "MASTERS"])[0]
                    monitored[pod.name] = [parse_pairs(master)["name"] for master in masters]
        return monitored

    def _adopt_master_name(self, names_per_sentinel: list[list[str]]) -> bool:
        """Switch to the master name that most Sentinels monitor as their only one, and return whether the name changed.

        The current name stays if at least as many Sentinels monitor it.
        """
        for name, count in Counter(names[0] for names in names_per_sentinel if len(names) == 1).most_common(1):
            if count > sum(self.master in names for names in names_per_sentinel):
                self._detected_master_name = name
                return True
        return False

    def _query_sentinel(self, pod: Pod) -> SentinelView:
        """Query what one Sentinel knows about the master, the replicas and its peers.

        If the query fails, the result holds the error.
        """
        try:
            master_state, info = self._query_master_state(pod)
            replica_count = int(master_state.get("num-slaves", 0))
            quorum_reply = self._check_quorum(pod)
            unresolved = () if replica_count else self._find_unresolved_replica_hosts(pod)
        except MasterNameMismatch as error:
            return SentinelView(pod, "", 0, 0, 0, False, False, (), str(error))
        except (ObserverError, RespError) as error:
            return SentinelView(pod, "", 0, 0, 0, False, False, (), self.describe_query_error(pod.name, pod.ip, error))
        flags = master_state.get("flags", "").split(",")
        master_unreachable = "s_down" in flags or "disconnected" in flags
        usable = re.search(r"(\d+) usable", quorum_reply)
        return SentinelView(
            pod=pod,
            master=master_state.get("ip", ""),
            replica_count=replica_count,
            other_sentinel_count=int(master_state.get("num-other-sentinels", 0)),
            quorum=int(master_state.get("quorum", 0)),
            quorum_ok=quorum_reply.startswith("OK"),
            tilted=info.get("sentinel_tilt", "0") != "0",
            unresolved_hosts=unresolved,
            reconfiguring=master_state.get("failover-state") == "reconf_slaves",
            master_unreachable=master_unreachable,
            port=master_state.get("port", ""),
            master_run_id="" if master_unreachable else master_state.get("runid", ""),
            # After a reset, a Sentinel can rediscover the replicas only through the master.
            was_reset=master_unreachable and not replica_count and self._was_reset(pod),
            parallel_syncs=int(master_state.get("parallel-syncs", 1)),
            usable_sentinels=int(usable[1]) if usable else 0,
        )

    def _find_unresolved_replica_hosts(self, pod: Pod) -> list[str]:
        """Return the replicas' host names that this Sentinel cannot use, because it has `resolve-hostnames no`.

        They come from the Sentinel's cached copy of the master's INFO, which remains available if the master is down.
        """
        commands = (["SENTINEL", "CONFIG", "GET", "resolve-hostnames"], ["SENTINEL", "INFO-CACHE", self.master])
        try:
            setting, info_cache = self.send_commands(pod.ip, *commands)
            _master_name, cached_replies = info_cache
            (_age, info), *_ = cached_replies  # the master's comes first
        except RespError, ValueError:
            # The commands are forbidden, or Redis is older than 6.2. The result only helps to explain a failure.
            return []
        hosts = _REPLICA_HOST.findall(str(info)) if parse_pairs(setting).get("resolve-hostnames") == "no" else []
        return [host for host in hosts if not _IP_ADDRESS.fullmatch(host)]

    def _was_reset(self, pod: Pod) -> bool:
        """Return whether the Sentinel's recent log shows a SENTINEL RESET, with no replica discovered since."""
        try:
            log = self.system.platform.logs(self.system.namespace, pod.name, self.entry.container, tail=_LOG_LINES)
        except ApiError:
            return False
        _, reset, since = log.rpartition(f"+reset-master master {self.master} ")
        return bool(reset) and "+slave " not in since

    def _check_quorum(self, pod: Pod) -> str:
        """Return the Sentinel's reply to CKQUORUM, or an empty string if it cannot reach a quorum."""
        try:
            return str(self.send_commands(pod.ip, ["SENTINEL", "CKQUORUM", self.master])[0])
        except RespError as error:
            if error.code == "NOPERM":
                raise
            return ""  # CKQUORUM replies with an error when there is no quorum


def _can_be_scaled(cluster: Cluster, namespace: str, redis: RedisSection) -> bool:
    """Return whether the Sentinels can be scaled down: they have their own StatefulSet, which no operator owns."""
    entry = redis.sentinel
    if entry is None or not entry.statefulset or len(entry.names) > 1 or entry.name in redis.names:
        return False
    try:
        return not cluster.get("statefulsets", entry.name, namespace)["metadata"].get("ownerReferences")
    except NotFound:  # the scenario reports that the cluster differs from the profile
        return True


def why_no_sentinel_can_stop(cluster: Cluster, profile: Profile) -> str:
    """Return why no Sentinel can be stopped without also stopping a Redis server, or an empty string if one can."""
    if profile.allow.node_agent:
        return ""
    for name, redis in profile.section(CACHE).items():
        namespace = profile.namespace_of(name)
        entry = getattr(redis, "sentinel", None)
        if not entry or _can_be_scaled(cluster, namespace, redis):
            continue
        ready_pods = [pod["metadata"]["name"] for pod in list_owned_pods(cluster, namespace, entry) if is_ready(pod)]
        reason = profile.unmet_need("exec")
        if not reason and ready_pods:
            place = ContainerRef(namespace, ready_pods[0], entry.container, entry.port)
            reason = why_cannot_freeze(cluster, place, [Processes.APPLICATION])
        if reason:
            return f"a single Sentinel cannot be stopped: {reason}"
    return ""
