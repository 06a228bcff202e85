"""The Sentinels of a Redis: what each knows of the master, and how one is taken away."""

from __future__ import annotations

import contextlib
import re
from collections import Counter
from collections.abc import Mapping
from functools import cached_property
from typing import Any, cast

from holdfast.base.errors import Skipped, Unknown
from holdfast.base.hosts import is_address
from holdfast.faults.base import Fault
from holdfast.faults.node_agent.fault import why_no_agent
from holdfast.faults.processes import Place, unstoppable
from holdfast.faults.scripts import Processes
from holdfast.kube import ApiError, Cluster, NotFound
from holdfast.kube.workloads import instances, is_ready, objects_of
from holdfast.observer.observer import ObserverError, RespError
from holdfast.profiles import Profile
from holdfast.profiles.stores import CACHE
from holdfast.scenario.platform.workloads import Pod
from holdfast.stores.redis.answering import Answering, facts_of, pairs_of
from holdfast.stores.redis.section import RedisSection, SentinelSection
from holdfast.stores.redis.view import SentinelView

_ANNOUNCED = re.compile(r"^slave\d+:ip=([^,]+)", re.MULTILINE)  # a replica in its master's INFO
_LOG_LINES = 200


class OtherMaster(RespError):
    """A Sentinel does not watch the master that others do. The text names both."""


class Sentinels(Answering):
    """The Sentinels of a Redis, which itself checks that they agree."""

    entry: SentinelSection
    keys = "sentinel."
    _only = ""  # the name of the only master that most of them watch, where the profile names none

    @cached_property
    def login(self) -> Mapping[str, Any]:
        """Charts hand the Sentinels the servers' password whether or not they demand it."""
        return {**super().login, "optional": True}

    @property
    def master(self) -> str:
        """The name by which they know the master."""
        return self._only or self.entry.master

    def data_folders(self, pod: Pod) -> list[str]:
        """The folder of the configuration file, which a Sentinel rewrites."""
        file = facts_of(self.ask(pod.ip, ["INFO", "server"])[0]).get("config_file", "").strip()
        return [file.rpartition("/")[0]] if file else []

    def views(self) -> list[SentinelView]:
        pods, name = [pod for pod in self.pods() if not pod.leaving], self.master
        found = [self._view(pod) for pod in pods]
        return found if name == self.master else [self._view(pod) for pod in pods]  # some were asked by another name

    def down_after(self) -> float:
        """The live down-after-milliseconds of the first that answers, in seconds."""
        for pod in self.ready_pods():
            with contextlib.suppress(ObserverError, OtherMaster):
                return float(self._of_master(pod)[0]["down-after-milliseconds"]) / 1000  # it is in milliseconds
        raise Unknown("no Sentinel is ready to tell its settings")

    def one_stopped(self, seconds: float) -> tuple[Fault, Pod]:
        """Its process is frozen where a scale-down would take a server along, or would be undone."""
        system, cache = self.system, self.system.cache
        if _can_be_scaled(system.cluster, system.namespace, cast(RedisSection, cache.entry)):
            return super().one_stopped(seconds)
        master = cache.leading_pod()
        if (pod := next((one for one in reversed(self.ready_pods()) if one.uid != master.uid), None)) is None:
            raise Unknown("no Sentinel is ready outside the pod of the master")
        by_shell = why_no_agent(system.cluster, system.profile)
        if by_shell and (why := unstoppable(system.cluster, self.place(pod), self.processes)):
            raise Skipped(f"a Sentinel cannot be stopped alone: {why}")
        return self.frozen([pod], seconds), pod

    def _of_master(self, pod: Pod) -> tuple[dict[str, str], dict[str, str]]:
        """What it says of the master, and of itself."""
        try:
            master, own = self.ask(pod.ip, ["SENTINEL", "MASTER", self.master], ["INFO", "sentinel"])
        except RespError as error:
            if "No such master" not in str(error):
                raise
            watched = self._watched()
            if "master" not in self.entry.model_fields_set and self._adopt(list(watched.values())):
                return self._of_master(pod)
            if pod.name not in watched or not any(self.master in names for names in watched.values()):
                raise
            raise OtherMaster(f"watches {', '.join(watched[pod.name]) or 'no master'}, not {self.master}") from error
        return pairs_of(master), facts_of(own)

    def _watched(self) -> dict[str, list[str]]:
        """Each that answers -> the names of its masters."""
        found = {}
        for pod in (one for one in self.pods() if one.ip and not one.leaving):
            with contextlib.suppress(ObserverError, RespError):
                found[pod.name] = [pairs_of(one)["name"] for one in self.ask(pod.ip, ["SENTINEL", "MASTERS"])[0]]
        return found

    def _adopt(self, watched: list[list[str]]) -> bool:
        """Takes the name that most watch as their only one, if these are more than watch the present one."""
        for name, number in Counter(names[0] for names in watched if len(names) == 1).most_common(1):
            if number > sum(self.master in names for names in watched):
                self._only = name
                return True
        return False

    def _view(self, pod: Pod) -> SentinelView:
        try:
            facts, own = self._of_master(pod)
            followers, quorum_reply = int(facts.get("num-slaves", 0)), self._check_quorum(pod)
            unresolved = () if followers else self._unresolved(pod)
        except OtherMaster as error:
            return SentinelView(pod, "", 0, 0, 0, False, False, (), str(error))
        except (ObserverError, RespError) as error:
            return SentinelView(pod, "", 0, 0, 0, False, False, (), self.why_silent(pod.name, pod.ip, error))
        misses = not {"s_down", "disconnected"}.isdisjoint(facts.get("flags", "").split(","))
        usable = re.search(r"(\d+) usable", quorum_reply)
        return SentinelView(
            pod=pod,
            master=facts.get("ip", ""),
            followers=followers,
            others=int(facts.get("num-other-sentinels", 0)),
            quorum=int(facts.get("quorum", 0)),
            quorum_ok=quorum_reply.startswith("OK"),
            tilted=own.get("sentinel_tilt", "0") != "0",
            unresolved=unresolved,
            reconfiguring=facts.get("failover-state") == "reconf_slaves",
            misses_master=misses,
            port=facts.get("port", ""),
            process="" if misses else facts.get("runid", ""),
            was_reset=misses and not followers and self._was_reset(pod),  # only a master could tell it of replicas
            parallel_syncs=int(facts.get("parallel-syncs", 1)),
            usable_sentinels=int(usable[1]) if usable else 0,
        )

    def _unresolved(self, pod: Pod) -> list[str]:
        """By the last INFO that it has from its master, which outlasts the master."""
        asked = (["SENTINEL", "CONFIG", "GET", "resolve-hostnames"], ["SENTINEL", "INFO-CACHE", self.master])
        try:
            setting, (_, ((_, info), *_)) = self.ask(pod.ip, *asked)
        except (RespError, ValueError):  # before Redis 6.2, or forbidden; it would only name a cause
            return []
        hosts = _ANNOUNCED.findall(str(info)) if pairs_of(setting).get("resolve-hostnames") == "no" else []
        return [host for host in hosts if not is_address(host)]

    def _was_reset(self, pod: Pod) -> bool:
        try:
            log = self.system.cluster.logs(self.system.namespace, pod.name, self.entry.container, tail=_LOG_LINES)
        except ApiError:
            return False
        _, reset, since = log.rpartition(f"+reset-master master {self.master} ")
        return bool(reset) and "+slave " not in since

    def _check_quorum(self, pod: Pod) -> str:
        try:
            return str(self.ask(pod.ip, ["SENTINEL", "CKQUORUM", self.master])[0])
        except RespError as error:
            if error.code == "NOPERM":
                raise
            return ""  # CKQUORUM answers with an error when there is no quorum


def _can_be_scaled(cluster: Cluster, namespace: str, redis: RedisSection) -> bool:
    """Whether the Sentinels are one StatefulSet that has no server, and that no operator scales back."""
    entry = redis.sentinel
    if entry is None or not entry.statefulset or entry.names[1:] or entry.name in redis.names:
        return False
    try:
        return not objects_of(cluster, namespace, entry)[0]["metadata"].get("ownerReferences")
    except NotFound:  # a difference, which the scenario reports
        return True


def why_none_can_stop(cluster: Cluster, profile: Profile) -> str:
    """Why no Sentinel can be taken away without a server; empty when one can."""
    home = profile.cluster.namespace
    if not why_no_agent(cluster, profile):
        return ""
    for redis in profile.section(CACHE).values():
        if (entry := getattr(redis, "sentinel", None)) and not _can_be_scaled(cluster, home, redis):
            ready = [body["metadata"]["name"] for body in instances(cluster, home, entry) if is_ready(body)]
            place = Place(home, next(iter(ready), ""), entry.container, entry.port)
            if why := profile.lacking("exec") or (ready and unstoppable(cluster, place, [Processes.APPLICATION])):
                return f"a Sentinel cannot be stopped alone: {why}"
    return ""
