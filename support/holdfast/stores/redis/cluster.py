"""Finds the master and replicas of an in-cluster Redis by querying its servers, Sentinels and write endpoints."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Sequence
from functools import cached_property, partial
from typing import Any, cast

from holdfast.plugin.faults import Fault, Processes, why_cannot_freeze
from holdfast.plugin.store import (
    NOT_DERIVED,
    Complaint,
    ComplaintMatcher,
    Deadline,
    EstimatesTakeover,
    Installation,
    Leadership,
    LeftoverCounter,
    ObserverError,
    Pod,
    PrimaryService,
    RecoveryBudget,
    RemovesTestData,
    RespError,
    Skipped,
    Store,
    Unknown,
    WorkloadSection,
    World,
    WriteEndpoint,
    access_denied,
    budget,
    is_cluster_connection_error,
)
from holdfast.stores.redis import keys as test_keys
from holdfast.stores.redis.faults import ClientsPaused
from holdfast.stores.redis.resp_workload import QUERY_TIMEOUT_S, RespWorkload, parse_pairs
from holdfast.stores.redis.resp_workload import parse_info as parse_info
from holdfast.stores.redis.section import RedisSection, SentinelSection
from holdfast.stores.redis.sentinels import Sentinels
from holdfast.stores.redis.view import (
    CacheView,
    RedisServerState,
    SentinelView,
    agrees_on_one_master,
    can_never_fail_over,
    find_failover_obstacles,
    find_master_disputes,
    is_address_of_pod,
)
lazy from holdfast.plugin.probe import short_name
lazy from holdfast.stores.redis import authentication, shards

_UNSUPPORTED_COMMAND = re.compile(r"(unknown|unsupported) command", re.IGNORECASE)
SERVER_PROCESSES = Processes(
    "cache",
    """cache() { first=$(listener); tree "${first:-$(root '(redis|valkey|keydb)-server|dragonfly')}"; }""",
)
_REPLICA_FIELD = re.compile(r"slave\d+")
_PAUSE_TIMEOUT_S = 1.0  # a paused server does not respond at all, and any other responds within milliseconds


class Redis(RespWorkload, Store, EstimatesTakeover, RemovesTestData):
    """A Redis that runs in the Kubernetes cluster, as described by one entry of the profile."""

    entry: RedisSection

    def __init__(self, system: Installation, name: str) -> None:
        super().__init__(system, name)
        self._write_services = {
            endpoint: PrimaryService(self, endpoint.name, endpoint.word)
            for endpoint in self.entry.write_endpoints
            if endpoint.port
        }
        self._shard_pods = frozenset[str]()  # in Cluster mode: the pods that last held the shard with holdfast's keys

    @classmethod
    def processes_of(cls, entry: WorkloadSection) -> Sequence[Processes]:
        """Return the processes that faults send signals to: the server of Redis or one of its forks."""
        del entry
        return (SERVER_PROCESSES,)

    @property
    def sentinel(self) -> SentinelSection:
        """The `sentinel` section of the profile. Raises Unknown if there is none."""
        if self.entry.sentinel is None:
            raise Unknown(f"the profile has no `sentinel` section for {self.name}")
        return self.entry.sentinel

    @cached_property
    def sentinels(self) -> Sentinels:
        """The workload of the Sentinels that monitor this Redis."""
        names = [name for name, entry in self.system.profile.entries.items() if entry is self.sentinel]
        return self.system.the(Sentinels, names[0])

    def key(self, name: str) -> str:
        """Return the full name of a test key: the profile's prefix, the hash tag in Cluster mode, and `name`."""
        hash_tag = shards.HASH_TAG if self.entry.cluster else ""
        return f"{self.entry.key_prefix}{hash_tag}{name}"

    def view(self) -> CacheView:
        """Query the state of all servers and Sentinels. Raise AccessDenied if they deny holdfast access."""
        servers = [self._query_server(pod) for pod in self.pods() if not pod.leaving]
        if self.entry.sentinel:
            return self._view_with_sentinels(servers)
        self.access.raise_if_blocked([server.pod for server in servers], _errors_by_pod(servers))
        if self.entry.cluster:
            view = shards.build_shard_view(servers, self._shard_pods, fails_over=bool(self.entry.failover))
            if not view.replica_problems or not self._shard_pods:
                self._shard_pods = frozenset(server.pod.name for server in view.servers)
            return view
        if not self.entry.client_service:
            master_name = next((server.pod.name for server in servers if server.role == "master"), "")
            return CacheView(servers, [], 0, master_name)
        write_target, problems = self.resolve_endpoint(servers)
        return CacheView(servers, [], 0, write_target, problems)

    def _view_with_sentinels(self, servers: Sequence[RedisServerState]) -> CacheView:
        """Query the Sentinels, and combine their replies with the servers' states. May raise AccessDenied."""
        if sum(server.role == "master" for server in servers) > 1:  # breaks the promise, even if others are unreachable
            return CacheView(servers, self.sentinels.views(), self.sentinel.quorum)
        sentinels = self.query_sentinels()
        without_master = [sentinel for sentinel in sentinels if sentinel.master_unreachable]
        aliases: dict[str, str] = {}
        down: list[str] = []
        for server in servers:
            for sentinel in sentinels:
                if sentinel.reports_as_master(server):
                    aliases[short_name(sentinel.master)] = server.pod.name
            if any(is_address_of_pod(sentinel.master, server.pod) for sentinel in without_master):
                down.append(server.pod.name)
        self.aliases |= aliases
        # If no server responds and the Sentinels cannot reach the master either, Redis is down, not firewalled.
        if without_master and (not down or all(server.error for server in servers)):
            down = [server.pod.name for server in servers]
        self.access.raise_if_blocked([server.pod for server in servers], _errors_by_pod(servers), down=down)
        return CacheView(servers, sentinels, self.sentinel.quorum)

    def resolve_endpoint(
        self, servers: Sequence[RedisServerState], endpoint: WriteEndpoint | None = None
    ) -> tuple[str, list[str]]:
        """Return the name of the pod that a write endpoint routes to, and the problems with that endpoint.

        The name is empty if no single pod was identified. `endpoint` defaults to the first in the profile.
        """
        endpoint = endpoint or next(iter(self._write_services))
        service = self._write_services[endpoint]
        backends = service.read_backends()
        if not backends.proxied:
            selected = [server for server in servers if server.pod.ip in backends.addresses]
            if len(selected) > 1:
                names = ", ".join(server.pod.name for server in selected if server.role != "master")
                remedy = "set `writes_to` in the profile to a Service that selects only the master"
                return "", [f"the Service {endpoint.name} also routes to {names}; {remedy}"]
            return selected[0].pod.name if selected else "", []
        try:
            run_id = self.run_id_at(self.host_of(endpoint.name), endpoint.port)
        except (ObserverError, RespError) as error:
            if is_cluster_connection_error(error):
                raise
            service.require_proxy_access(backends, str(error))
            if not (isinstance(error, RespError) and _UNSUPPORTED_COMMAND.search(str(error))):
                return "", [f"no server responds through {endpoint.word}: {error}"]
            run_id = ""
        if not run_id and any(server.run_id for server in servers):
            symptom = f"{endpoint.word} does not forward INFO, so holdfast cannot identify the server behind it"
            raise access_denied(self.name, symptom, "Remove this endpoint from `writes_to` in the profile.")
        pod_name = next((server.pod.name for server in servers if server.run_id == run_id), "")
        if servers and not pod_name and not _errors_by_pod(servers):
            service.reject_foreign_server()
        service.has_responded = True
        return pod_name, []

    def require_no_foreign_endpoints(self, servers: Sequence[RedisServerState]) -> None:
        """Raise AccessDenied if a write endpoint routes to a server that does not belong to this store."""
        for endpoint, service in self._write_services.items():
            service.require_no_foreign_pods()
            self.resolve_endpoint(servers, endpoint)

    def query_sentinels(self) -> list[SentinelView]:
        """Query the state of each Sentinel. Raise AccessDenied if they deny holdfast access."""
        sentinels = self.sentinels.views()
        self.sentinels.access.raise_if_blocked([sentinel.pod for sentinel in sentinels], _errors_by_pod(sentinels))
        return sentinels

    def send_to_server(
        self, pod: Pod, *commands: Sequence[str], within: float = QUERY_TIMEOUT_S, node: str | None = None
    ) -> list[Any]:
        """Send commands to one server over one connection, and return their replies.

        Raise ObserverError if the server does not respond, and RespError for an error reply.
        """
        preamble = [["READONLY"]] if self.entry.cluster else []  # otherwise a replica redirects reads to its master
        replies = self.send_commands(pod.ip, *preamble, *commands, within=within, node=node)
        return replies[len(preamble) :]

    def send_to_sentinel(self, pod: Pod, *commands: Sequence[str]) -> list[Any]:
        """Send commands to one Sentinel over one connection, and return their replies.

        Raise ObserverError if the Sentinel does not respond, and RespError for an error reply.
        """
        return self.sentinels.send_commands(pod.ip, *commands)

    def require_write_permissions(self, master: Pod) -> None:
        """Raise AccessDenied if the ACL user may not run the commands that the write probes need.

        Nothing is written, because SET XX has no effect on a key that does not exist.
        """
        wait_commands = [["WAIT", "0", "1"]] if self.entry.failover else []
        key = self.key(test_keys.unused_name())
        try:
            self.send_commands(master.ip, ["SET", key, "", "XX"], ["MGET", key], *wait_commands)
        except (ObserverError, RespError) as error:  # the write probes will record any other failure
            if isinstance(error, RespError) and error.code == "NOPERM":
                authentication.raise_if_access_denied(
                    self.name, master.name, "", error, has_responded=False, user=self.entry.user
                )

    def remove(self, keys: Sequence[str]) -> None:
        """Delete these test keys on the master. Raise Unknown if there is no master.

        ObserverError and RespError are passed on.
        """
        test_keys.delete(partial(self.send_to_server, self.leading_pod()), keys)

    def setting(self, pod: Pod, name: str) -> str | None:
        """Read a setting with CONFIG GET. Return None if it does not exist, or if CONFIG is renamed or forbidden."""
        with contextlib.suppress(RespError):
            return parse_pairs(self.send_to_server(pod, ["CONFIG", "GET", name])[0]).get(name)
        return None

    def run_id_at(self, host: str, port: int = 0) -> str:
        """Return the `run_id` of the server that responds at an in-cluster address, or "" if it has none."""
        return parse_info(self.send_commands(host, ["INFO", "server"], port=port)[0]).get("run_id", "")

    def scan_keys(self, pod: Pod, pattern: str) -> list[str]:
        """Return a server's keys that match a glob pattern. This uses SCAN, so that other clients are not blocked."""
        return test_keys.scan_keys(partial(self.send_to_server, pod), pattern)

    def record_leftover_keys(self) -> LeftoverCounter:
        """Record that this run may leave test keys behind, and return that record. Call this before writing."""
        return test_keys.record_leftover_keys(self.system, self.name, self.key(""))

    def remove_own_data(self) -> str:
        """Delete the test keys that earlier runs left behind. Return a description of them, or "" if none."""
        return test_keys.remove_leftover_keys(
            self.system, partial(self.send_to_server, self.leading_pod()), self.key("")
        )

    @property
    def data_member_count(self) -> int:
        """The number of servers that must have each write. In Cluster mode, only the test keys' shard counts."""
        if self.entry.cluster:
            return len(self._shard_pods or self.view().servers)
        return self.entry.min_pods

    def holders(self) -> list[Pod]:
        """Return the pods that must have each write. In Cluster mode, these are the pods of the test keys' shard."""
        return [server.pod for server in self.view().servers] if self.entry.cluster else super().holders()

    def has_primary_among(self, pods: Sequence[Pod]) -> bool:
        """Return whether any of these pods may be the master of any shard. An unresponsive server may be one."""
        return any(self._query_server(pod).role != "slave" for pod in pods)

    def followers(self) -> list[Pod]:
        """Return the ready replicas. In Cluster mode, return only those of the test keys' shard."""
        member_uids = {pod.uid for pod in self.holders()}
        return [pod for pod in super().followers() if pod.uid in member_uids]

    def healthy_matcher(self) -> ComplaintMatcher[CacheView]:
        """Return a matcher that requires one master, all its replicas online, and agreement among the Sentinels."""
        return agrees_on_one_master(self.entry.min_pods - 1, self._expected_sentinels)

    @property
    def _expected_sentinels(self) -> int:
        """The number of Sentinels that the profile expects, or 0 if it describes none."""
        return self.entry.sentinel.min_pods if self.entry.sentinel else 0

    def unsettled(self, deadline: Deadline) -> Sequence[Complaint]:
        """Describe any missing replicas or Sentinels, and any disagreement about the master or the members."""
        del deadline  # each query has its own timeout
        return list(self.healthy_matcher().check(self.view())) if self.roles_affect_health else []

    def leadership(self, deadline: Deadline) -> Leadership:
        """Query all servers and Sentinels, and return the master together with any problems.

        It also counts as a problem if the Sentinels have not discovered each other and every replica.
        """
        del deadline  # each query has its own timeout
        view = self.view()
        gaps = find_failover_obstacles(view, self.entry.min_pods - 1, self._expected_sentinels)
        master = view.master.pod if view.master else None
        unresponsive = [server.pod.name for server in view.servers if server.error]
        unresponsive += [sentinel.pod.name for sentinel in view.sentinels if sentinel.error]
        return Leadership(str(view), self.disputes(view), len(view.servers) - 1, gaps, master, silent=unresponsive)

    def disputes(self, view: CacheView) -> list[str]:
        """Describe every disagreement about who is master, including write endpoints that do not route to it."""
        problems = find_master_disputes(view)
        if problems or view.master is None:
            return problems
        endpoints = list(self._write_services)
        if not self.entry.sentinel:
            endpoints = endpoints[1:]  # the view has already checked the first
        for endpoint in endpoints:
            pod_name, endpoint_problems = self.resolve_endpoint(view.servers, endpoint)
            if endpoint_problems:
                problems.extend(endpoint_problems)
            elif pod_name != view.master.pod.name:
                problems.append(f"{endpoint.word} does not route to the master")
        return problems

    @property
    def promises_broken_by_data_loss(self) -> Sequence[str]:
        """The ids of the promises that a restart breaks if it loses data."""
        return ("RD-104", "RD-105") if self.entry.failover else ("RD-108",)

    def freeze_fault(self, pods: Sequence[Pod], seconds: float) -> Fault:
        """Return a fault that makes these servers hang for `seconds`.

        If their processes cannot be frozen, fall back to CLIENT PAUSE. In Cluster mode, raise Skipped instead, because
        CLIENT PAUSE leaves the cluster bus running.
        """
        if self.system.platform.is_kubernetes and not self.system.profile.allow.node_agent:
            for pod in pods:
                if reason := why_cannot_freeze(self.system.cluster, self.place(pod), self.processes):
                    if self.entry.cluster:
                        raise Skipped(reason)
                    return ClientsPaused([self.place(target) for target in pods], seconds, self._send_to_pod)
        return super().freeze_fault(pods, seconds)

    def _send_to_pod(self, pod_name: str, command: Sequence[str]) -> None:
        """Send one command to a pod with a short timeout. Raise ObserverError if the server does not respond."""
        pod = next(candidate for candidate in self.pods() if candidate.name == pod_name)
        self.send_commands(pod.ip, command, within=_PAUSE_TIMEOUT_S)

    def never_settles(self) -> bool:
        """Return whether waiting for recovery is pointless, because the Sentinels' settings rule out a failover."""
        return bool(can_never_fail_over(self.view().sentinels))

    def await_rejoin(self, world: World, within: float) -> None:
        """Wait until the master has all its replicas and the Sentinels agree. Raise Broken after `within` seconds."""
        world.eventually(lambda _: self.view(), self.healthy_matcher(), within, "The cache has not fully recovered")

    def data_folders(self, pod: Pod) -> list[str]:
        """Return the server's `dir`, or the profile's volume path if CONFIG is disabled. Empty if neither is known."""
        folder = self.setting(pod, "dir")
        if not folder and self.entry.volume:
            folder = self.entry.volume.path
        return [folder] if folder else []

    def takeover(self) -> RecoveryBudget:
        """Return how long Sentinel or Redis Cluster may take to replace a hung master, under the live settings."""
        if self.entry.sentinel:
            delays = [("down-after", self.down_after()), ("ping", 1), ("random delay and election", 2)]
        elif self.entry.cluster and (timeout_ms := self.setting(self.leading_pod(), "cluster-node-timeout")):
            seconds = float(timeout_ms) / 1000
            delays = [("cluster-node-timeout", seconds), ("ping and gossip", seconds / 2), ("election", 2)]
        else:
            return NOT_DERIVED
        delays.append(("master lookup by clients", 2))
        dns_ttl_s = self.system.profile.cluster.times.dns_ttl_s
        if dns_ttl_s > 5:  # the allowance for the lookup covers shorter TTLs
            delays.append(("DNS caching", dns_ttl_s))
        return budget("cache failover", *delays)

    def down_after(self) -> float:
        """Return the `down-after-milliseconds` of a running Sentinel, converted to seconds."""
        return self.sentinels.down_after()

    def _query_server(self, pod: Pod) -> RedisServerState:
        """Query a server's role and replication state. If it does not respond, the result holds the error."""
        cluster_commands = [["CLUSTER", "INFO"], ["CLUSTER", "NODES"]] if self.entry.cluster else []
        try:
            replies = self.send_commands(pod.ip, ["INFO"], *cluster_commands)
        except (ObserverError, RespError) as error:
            return RedisServerState(pod, "", (), "", self.describe_query_error(pod.name, pod.ip, error))
        info = parse_info(replies[0])
        if info.get("cluster_enabled") == "1" and not cluster_commands:
            raise access_denied(self.name, f"{pod.name} is in Cluster mode", "Set `cluster: true` in the profile.")
        # Dragonfly reports "replica" and "stable_sync" where Redis reports "slave" and "online".
        role = info.get("role", "").replace("replica", "slave")
        replicas = [
            text.replace("state=stable_sync", "state=online")
            for key, text in info.items()
            if _REPLICA_FIELD.fullmatch(key)
        ]
        cluster_state = cluster_nodes = ""
        if cluster_commands:
            cluster_state = parse_info(replies[1]).get("cluster_state", "")
            cluster_nodes = str(replies[2])
        link_status = info.get("master_link_status", "")
        return RedisServerState(
            pod, role, replicas, link_status, "", info.get("run_id", ""), cluster_state, cluster_nodes
        )


def _errors_by_pod(members: Sequence[RedisServerState | SentinelView]) -> dict[str, str]:
    """Return the error of each server or Sentinel whose query failed, by pod name."""
    return {member.pod.name: member.error for member in members if member.error}


def redis_of(system: Installation) -> Redis:
    """Return the installation's cache as a `Redis`, for steps that apply only to Redis."""
    return cast(Redis, system.cache)
