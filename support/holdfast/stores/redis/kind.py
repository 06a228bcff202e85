"""Registers Redis as a kind of store, and defines the store class that scenarios use."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace

from holdfast.plugin.faults import Cluster, ContainerRef, why_cannot_freeze
from holdfast.plugin.kube import is_ready, list_owned_pods
from holdfast.plugin.store import (
    Complaint,
    ConnectionLimit,
    Deadline,
    ExplainsLostWrites,
    Finding,
    Kind,
    LedgerVerdict,
    ObserverError,
    Pod,
    Profile,
    ReadsMembers,
    ReportsConnectionLimits,
    ReportsOtherRisks,
    ReportsPartitionRisks,
    RespError,
    StoredRow,
    Traffic,
    Unknown,
    VerifiesGuesses,
    World,
    WritesToMember,
    collect_all_problems,
    expect,
    is_cluster_connection_error,
)
from holdfast.stores.redis.cluster import SERVER_PROCESSES, Redis
from holdfast.stores.redis.compose import discover_services
from holdfast.stores.redis.connections import limits_from_info
from holdfast.stores.redis.external import ExternalRedis
from holdfast.stores.redis.keys import unused_name
from holdfast.stores.redis.resp_workload import parse_info
from holdfast.stores.redis.section import CACHE, RedisSection, SentinelSection
from holdfast.stores.redis.sentinels import Sentinels
from holdfast.stores.redis.victims import VICTIMS
lazy from holdfast.stores.redis import (
    authentication,
    discovery,
    durability,
    failover,
    guesses,
    memory,
    persistence,
    roles,
    rules,
    sentinels,
    tolerated_loss,
    writer,
)


class RedisStore(
    Redis,
    ExplainsLostWrites,
    ReadsMembers,
    ReportsConnectionLimits,
    ReportsOtherRisks,
    ReportsPartitionRisks,
    VerifiesGuesses,
    WritesToMember,
):
    """An in-cluster Redis as scenarios use it: it writes test data, reads it back, and reports risky settings."""

    answers = (*Redis.answers, rules.NO_AOF, rules.WRITES_WITHOUT_REPLICA)

    def risks(self, deadline: Deadline) -> Sequence[Complaint]:
        """Return the persistence settings under which a restart could lose confirmed writes."""
        del deadline  # each query has its own timeout
        return [*persistence.restart_risks(self)]

    def verify_guess(self, guess: Finding) -> Sequence[Finding]:
        """Check a finding that was guessed from the manifests against the servers. Return the findings that hold."""
        return guesses.verify(self, guess)

    def split_risks(self) -> Sequence[Complaint]:
        """Return the settings under which a network partition could lose confirmed writes."""
        return persistence.partition_risks(self)

    def connection_limits(self) -> Sequence[ConnectionLimit]:
        """Return the `maxclients` limit and current usage of each ready server that holds the test keys."""
        limits: list[ConnectionLimit] = []
        for pod in self.holders():
            if pod.ready:
                limits += limits_from_info(pod.name, parse_info(self.send_to_server(pod, ["INFO"])[0]))
        return limits

    def other_risks(self) -> Sequence[Complaint]:
        """Return findings about Sentinels that still list peers or replicas which no longer exist."""
        return rules.detect_dead_members(self.view(), self.entry) if self.entry.sentinel else ()

    def space_shortages(self) -> Sequence[Complaint]:
        """Report the servers that have too little free memory or disk space for holdfast's test data."""
        return [*memory.find_memory_shortages(self), *super().space_shortages()]

    def write(self) -> Traffic:
        """Check that there is space for test data, then start a write probe on each endpoint."""
        self.require_may_write()
        return writer.start_write_probes(self.system)

    def write_beside(self, traffic: Traffic, primary: Pod) -> str:
        """Start a write probe on the master's node that stays connected to it, and return the probe's name."""
        probe = writer.start_node_local_probe(self, traffic, primary)
        traffic.specification = replace(traffic.specification, extra_writers=(probe,))
        return probe

    def isolated_write_risks(self, primary: Pod) -> Sequence[str]:
        """Explain why an isolated master kept confirming writes, with its min-replicas settings if readable."""
        min_replicas = self.setting(primary, "min-replicas-to-write")
        max_lag = self.setting(primary, "min-replicas-max-lag")
        message = "the master confirms writes without any replica"
        if min_replicas:
            message += f" (min-replicas-to-write {min_replicas}, min-replicas-max-lag {max_lag})"
        return [message]

    def try_out(self) -> list[str]:
        """Check access to the master, the test keys and the Sentinels without writing, and return the problems.

        This serves `holdfast profile check`. It raises AccessDenied if denied access is the only problem.
        """
        return collect_all_problems(
            self._check_master_access, self._require_acl_permissions, self._require_sentinel_access
        )

    def _require_acl_permissions(self) -> None:
        """Raise AccessDenied, with every missing permission, if the ACL user may not run holdfast's commands.

        Each command is sent separately, because one rejection would hide the next. Nothing is written, because SET XX
        has no effect on a key that does not exist.
        """
        key = self.key(unused_name())
        commands = [["INFO", "server"], ["GET", key], ["MGET", key], ["SET", key, "", "XX"]]
        if self.entry.failover:
            commands.append(["WAIT", "0", "1"])
        pods = self.ready_pods()
        if not pods:
            return
        pod = pods[0]
        errors: list[RespError] = []
        for command in commands:
            try:
                self.send_commands(pod.ip, command)
            except RespError as error:
                if error.code == "NOPERM":
                    errors.append(error)
            except ObserverError:  # `_check_master_access` has already reported that
                break
        authentication.raise_all_denials(self.name, pod.name, errors, self.entry.user)

    def _require_sentinel_access(self) -> None:
        """Raise AccessDenied if this Redis has Sentinels and they deny holdfast access."""
        if self.entry.sentinel:
            self.query_sentinels()

    def _check_master_access(self) -> list[str]:
        """Read a key from the master, at its pod IP and at the address that Sentinel announces.

        Return any problems.
        """
        view = self.view()
        problems = self.disputes(view)
        if problems or view.master is None:
            return problems
        self.require_no_foreign_endpoints(view.servers)
        addresses = [(view.master.pod.ip, 0)]
        if view.sentinels and self.entry.looks_up_master:
            sentinel = view.sentinels[0]
            addresses.append((sentinel.master, int(sentinel.port)))
        for host, port in addresses:
            try:
                self.send_commands(host, ["GET", self.key(unused_name())], port=port)
            except RespError as error:
                authentication.raise_if_access_denied(
                    self.name, host, "", error, has_responded=False, user=self.entry.user
                )
                problems.append(f"the master at {host} rejects GET: {error}")
            except ObserverError as error:
                if is_cluster_connection_error(error):
                    raise
                problems.append(f"the master does not respond at the address that the Sentinels announce: {error}")
        return problems

    def stored(self, pod: Pod, traffic: Traffic) -> Iterable[StoredRow]:
        """Read the scenario's test writes back from one server."""
        attempts = traffic.attempts(*traffic.writers)
        return writer.read_stored_rows(self, pod, traffic.ledger, attempts)

    def why_lost(self, verdicts: Sequence[LedgerVerdict]) -> Sequence[str]:
        """Report the first server, if any, that has lost every write that was confirmed before the fault."""
        for verdict in verdicts:
            if len(verdict.lost) >= verdict.confirmed_before > 0:
                return [f"all earlier writes are gone from the cache on {verdict.place}"]
        return []

    def incident(self, world: World) -> failover.MasterFailover:
        """Record the state of Redis before a fault is injected. Raise Unknown if there is no master."""
        view = self.view()
        if view.master is None:
            raise Unknown(f"the cache has no master before the fault: {view}")
        return failover.MasterFailover(world, world.traffic, view.master.pod, view)

    def require_all_rejoined(self, world: World, within: float) -> None:
        """Raise Broken unless all servers rejoin in `within` seconds.

        A server that was restarted or replaced must also have its correct role, and still have its data.
        """
        if losses := world.things.find(durability.ServerLosses):
            reason = "A cache server did not come back in time with its data"
            expect(losses, durability.recover_with_value(within), reason)
        if world.things.find(roles.RestartedServer):
            roles.require_rejoined_as_replica(world)
        if incident := world.find_incident(failover.MasterFailover):
            incident.await_end()
            if incident.replaced:
                failover.require_former_master_rejoins(world, within)
        self.await_rejoin(world, within)

    def split_brain_evidence(self, world: World) -> Sequence[str]:
        """Return any evidence of two masters at once, from the roles that were sampled while a server restarted."""
        return roles.never_two_masters().complaints(world.things.get(roles.RestartedServer))


def _why_servers_cannot_freeze(cluster: Cluster, profile: Profile) -> str:
    """Return why the Redis servers cannot be made to hang, or an empty string if they can.

    This affects only Cluster mode, because any other Redis can fall back to CLIENT PAUSE.
    """
    if profile.allow.node_agent:
        return ""
    for name, entry in profile.section(CACHE).items():
        namespace = profile.namespace_of(name)
        if not getattr(entry, "cluster", None):
            continue
        for pod in list_owned_pods(cluster, namespace, entry):
            if is_ready(pod):
                place = ContainerRef(namespace, pod["metadata"]["name"], entry.container, entry.port)
                return profile.unmet_need("exec") or why_cannot_freeze(cluster, place, [SERVER_PROCESSES])
    return ""


KIND = Kind(
    "Redis",
    RedisSection,
    RedisStore,
    runs=discovery.is_redis,
    discover=discovery.discover_redis,
    promises="redis",
    discover_services=discover_services,
    requires=("redis",),
    companions={SentinelSection: Sentinels},
    needs={
        "pods": "a Redis in the cluster",
        "external": "a Redis outside the cluster",
        "fail_over": "a Redis outside the cluster, with a `fail_over` command that holdfast may run",
        "sentinel": "a Redis with Sentinels",
        "failover": "a Redis with automatic failover by Sentinel, an operator or Cluster mode",
        "no_failover": "a Redis without automatic failover",
        "replication": "a Redis with replicas or with failover",
        "watcher_apart": "a Sentinel that can be stopped without stopping a Redis server",
        "freezing": "a Redis that can be made to hang",
    },
    asks={"watcher_apart": sentinels.why_no_sentinel_can_stop, "freezing": _why_servers_cannot_freeze},
    victims=VICTIMS,
    outside=ExternalRedis,
    words={"Keepsake": {"value": durability.compare_stored_value, **tolerated_loss.PHRASES}},
)
