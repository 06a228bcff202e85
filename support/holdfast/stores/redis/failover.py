"""Judges Redis incidents: a lost or frozen master, frozen replicas, or a complete outage."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from holdfast.plugin.store import (
    Complaint,
    ComplaintMatcher,
    Failover,
    LedgerVerdict,
    Measurement,
    Unknown,
    World,
    attach_table,
    expect,
    format_value,
    record_causes,
    without_complaints,
)
from holdfast.plugin.traffic import Attempt, Incident
from holdfast.stores.redis import rules
from holdfast.stores.redis.cluster import redis_of
from holdfast.stores.redis.section import CACHE
from holdfast.stores.redis.view import (
    CacheView,
    SentinelView,
    SentinelViews,
    describe_reported_masters,
    sentinels_without_quorum,
    sentinels_without_replicas,
)
from holdfast.stores.redis.writer import compare_writes_with_pod

_SWITCH_EVENT = "+switch-master"
_LOG_WINDOW_S = 300  # how far back the Sentinels' logs are read
_MIN_REJECTED_WRITES = 40  # two seconds of writes; fewer do not prove that the master rejects them all
_MIN_REPLICAS_SETTINGS = ("min-replicas-to-write", "min-replicas-max-lag")


@dataclass(slots=True)
class MasterFailover(Failover):
    """One fault against a Redis under traffic, with the state of its servers and Sentinels before the fault."""

    before: CacheView
    noun: str = field(default=CACHE, kw_only=True)
    replaced: bool = field(default=False, kw_only=True)  # whether another server was seen as master

    @property
    def name(self) -> str:
        """The master's host before the fault, as the Sentinels reported it. Empty without Sentinels."""
        return next((sentinel.master for sentinel in self.before.sentinels if not sentinel.error), "")

    @property
    def term(self) -> int:
        """Always 0, because Redis has no election term for holdfast to compare."""
        return 0

    def downtime_causes(self, limit: float) -> Sequence[Complaint]:
        """Return the findings that may explain a slow failover.

        They include dead members that the Sentinels still listed before the fault.
        """
        redis = redis_of(self.system)
        dead_members = [finding.of(redis.name) for finding in rules.detect_dead_members(self.before, redis.entry)]
        return [*Failover.downtime_causes(self, limit), *record_causes(self.world, dead_members)]

    def explain(self, measurement: Measurement, limit: float) -> Sequence[Complaint]:
        """Return the likely causes of the downtime that was measured in `measurement`.

        Redis adds two to the general ones: a second master, or else a master that rejected writes because it had no
        replica.
        """
        causes = [] if measurement.bounds.recovered else rules.detect_several_masters(redis_of(self.system).view())
        causes = causes or rules.detect_refusals_without_replica(
            self.traffic.attempts(measurement.probe), self.fault_started_at
        )
        return [
            *Failover.explain(self, measurement, limit),
            *record_causes(self.world, [cause.of(self.store.name) for cause in causes]),
        ]

    def require_promotion(self, limit: float | None, reason: str) -> None:
        """Wait until a replica is promoted. On timeout, raise Broken with `reason` as the headline.

        With Sentinels, all must report the same new master. The servers are not queried, because a frozen one would
        delay the check.
        """
        if not self.before.sentinels:
            Failover.require_promotion(self, limit, reason)
            self.replaced = True
            return
        old_addresses = {(sentinel.master, sentinel.port) for sentinel in self.before.sentinels}

        def complaints(sentinels: Sequence[SentinelView]) -> list[Complaint]:
            addresses = {(sentinel.master, sentinel.port) for sentinel in sentinels if not sentinel.error}
            if len(addresses) == 1 and addresses.isdisjoint(old_addresses):
                return []
            reported = describe_reported_masters(host for host, _ in addresses)
            return [
                *sentinels_without_replicas(sentinels),
                *sentinels_without_quorum(sentinels),
                *self.downtime_causes(limit or math.inf),
                reported,
            ]

        matcher = without_complaints("all Sentinels report the same new master", complaints)
        within = self.promotion_time(limit)
        self.world.eventually(lambda _: SentinelViews(redis_of(self.system).query_sentinels()), matcher, within, reason)
        if not _sentinels_that_logged_switch(self):
            raise Unknown("all Sentinels report a new master, but none of their logs confirms it with +switch-master")
        self.replaced = True

    def require_writes_resume(self, limit: float) -> None:
        """Raise Broken unless writes succeed again within `limit` seconds.

        If the fault froze all replicas, so that no write could be replicated, the time counts from when they resumed.
        """
        if writes := self.world.things.find(WritesWithoutReplica):  # the write probe has already stopped
            expect(writes, accepts_writes_again(limit), f"The cache did not accept new data again within {limit:g} s")
        else:
            Failover.require_writes_resume(self, limit)

    def figures(self, limit: float) -> Sequence[tuple[str, str]]:
        """Return report rows with the master before and after the fault, and the number of unreplicated writes."""
        del limit
        master = redis_of(self.system).view().master
        new_master = master.pod.name if master else "no member"
        recovery = "in place" if new_master == self.primary.name else "promotion"
        unreplicated = sum(attempt.outcome == "uncopied" for attempt in self.traffic.attempts(*self.traffic.writers))
        return [
            ("outcome", f"{recovery}: {self.primary.name}, then {new_master}"),
            ("written without a replica", str(unreplicated)),
        ]


def _sentinels_that_logged_switch(incident: Incident) -> list[str]:
    """Return the names of the Sentinel pods that logged +switch-master. A pod with an empty log counts too."""
    system = incident.system
    names: list[str] = []
    for pod in redis_of(system).sentinels.ready_pods():
        container = redis_of(system).sentinel.container
        log = system.platform.logs(pod.namespace or system.namespace, pod.name, container, since_s=_LOG_WINDOW_S)
        if _SWITCH_EVENT in log or not log.strip():
            names.append(pod.name)
    return names


def require_former_master_rejoins(world: World, limit: float) -> None:
    """Raise Broken unless all replicas, including the old master, are online `limit` seconds after the fault ends."""
    incident = MasterFailover.of(world)
    expected_replicas = redis_of(world.installation).data_member_count - 1

    def complaints(view: CacheView) -> list[str]:
        problems: list[str] = []
        name = incident.primary.name
        former = next((server for server in view.servers if server.pod.name == name), None)
        role = former.role if former else "gone"
        if role != "slave":
            problems.append(f"the former master {name} is {role or 'unresponsive'}")
        replicas = view.master.replicas if view.master else ()
        online = sum("state=online" in replica for replica in replicas)
        if online != expected_replicas:
            problems.append(f"{online} replicas are online instead of {expected_replicas}")
        return problems

    matcher: ComplaintMatcher[CacheView] = without_complaints(
        f"{expected_replicas} online replicas, including the former master", complaints
    )
    within = incident.seconds_left(incident.injection.fault.seconds) + limit
    headline = "The former cache master has not rejoined as a replica"
    world.eventually(lambda _: redis_of(world.installation).view(), matcher, within, headline)


@dataclass(frozen=True, slots=True)
class WritesWithoutReplica:
    """The outcomes of writes while all replicas were frozen, and afterwards."""

    limit: float
    attempts: Sequence[Attempt]  # from `limit` seconds after the fault until its end
    stored: LedgerVerdict  # all writes, compared with what the master has stored
    settings: Mapping[str, str]  # the master's min-replicas settings
    recovery_s: float | None  # seconds from the end of the fault until writes were steadily replicated; None if never

    def __str__(self) -> str:
        outcomes = Counter(attempt.outcome for attempt in self.attempts)
        return f"{len(self.attempts)} writes: {format_value(outcomes)}"


def collect_writes_without_replica(world: World, limit: float) -> WritesWithoutReplica:
    """Return what happened to the writes while the replicas were frozen, from `limit` seconds into the fault.

    This waits for the fault to end and for writes to recover or time out, and then stops the write probe.
    """
    cached = world.things.find(WritesWithoutReplica)
    if cached and limit == cached.limit:  # the write probe has already stopped
        return cached
    incident = MasterFailover.of(world)
    traffic = world.incident.traffic
    # The replicas resume by themselves. The fault's duration counts from the first SIGSTOP.
    fault_end = incident.fault_started_at + incident.injection.fault.seconds
    incident.await_end()
    traffic.settle(fault_end, world.suite.limits.settle)
    settings: dict[str, str] = {}
    for name in _MIN_REPLICAS_SETTINGS:
        value = redis_of(world.installation).setting(incident.primary, name)
        if value is not None:
            settings[name] = value
    journal = traffic.stop()

    attempts_per_endpoint: list[list[Attempt]] = []
    for probe in traffic.endpoint_probes:
        attempts_per_endpoint.append(
            [attempt for attempt in journal.attempts(probe) if attempt.start < traffic.fault_watch.settled_until]
        )
    recovery_times = [_seconds_until_recovery(attempts, fault_end) for attempts in attempts_per_endpoint]
    during_fault = [
        attempt
        for attempt in attempts_per_endpoint[0]
        if incident.injected_at + limit <= attempt.start and attempt.end <= fault_end
    ]
    stored = compare_writes_with_pod(incident, incident.primary, incident.primary.name)
    slowest = max(recovery_times, key=lambda seconds: math.inf if seconds is None else seconds)
    writes = WritesWithoutReplica(limit, during_fault, stored, settings, slowest)
    if journal.interrupted:
        raise Unknown(f"the write probe was interrupted: {journal.end_reason}")

    recovery = "not observed" if slowest is None else f"{slowest:.1f} s after the replicas resumed"
    rows = [
        ("promised", f"writes are rejected after {limit:g} s"),
        ("observed", str(writes)),
        ("replicated again", recovery),
    ]
    attach_table("Writes without a replica", ["figure", "value"], [*rows, *settings.items()])
    world.things.put(writes)
    return writes


def _seconds_until_recovery(attempts: Sequence[Attempt], fault_end: float) -> float | None:
    """Return the time from `fault_end` to the first success after the last failed write, or None if there was none."""
    last_failure = max((attempt.start for attempt in attempts if attempt.outcome != "ok"), default=fault_end)
    success_times = [attempt.end for attempt in attempts if attempt.start > last_failure]
    return max(0.0, min(success_times) - fault_end) if success_times else None


def rejects_unreplicated_writes() -> ComplaintMatcher[WritesWithoutReplica]:
    """Match if the master rejected every write while it had no replica, and stored none of the rejected writes."""

    def complaints(writes: WritesWithoutReplica) -> list[str]:
        accepted = [attempt for attempt in writes.attempts if attempt.outcome in ("ok", "uncopied")]
        problems: list[str] = []
        if accepted:
            settings = ", ".join(f"{name} {value}" for name, value in writes.settings.items())
            problems.append(
                "the cache accepts writes that no replica has: "
                f"{len(accepted)} of {len(writes.attempts)} were accepted "
                f"although the replicas had been frozen for {writes.limit:g} s or more ({settings})"
            )
        if writes.stored.phantom:
            problems.append(f"{len(writes.stored.phantom)} rejected writes were stored anyway")
        if not problems:
            _require_noreplicas_errors(writes)
        return problems

    return without_complaints("every write is rejected while the replicas are frozen", complaints)


def _require_noreplicas_errors(writes: WritesWithoutReplica) -> None:
    """Raise Unknown unless there were enough writes to judge, and all of them failed with NOREPLICAS."""
    others = [
        attempt for attempt in writes.attempts if attempt.outcome != "fail" or rules.NO_REPLICAS not in attempt.error
    ]
    rejected = len(writes.attempts) - len(others)
    if rejected < _MIN_REJECTED_WRITES:
        raise Unknown(
            f"only {rejected} writes were rejected with NOREPLICAS, "
            f"but a verdict needs {_MIN_REJECTED_WRITES} ({writes})"
        )
    if others:
        first = others[0]
        raise Unknown(
            f"{len(others)} writes failed for a reason other than NOREPLICAS, "
            f"such as: {first.error} (outcome: {first.outcome})"
        )


def accepts_writes_again(limit: float) -> ComplaintMatcher[WritesWithoutReplica]:
    """Match if writes were accepted and replicated again within `limit` seconds after the replicas resumed."""

    def complaints(writes: WritesWithoutReplica) -> list[str]:
        if writes.recovery_s is None:
            return ["writes were still not being replicated after the replicas resumed"]
        if writes.recovery_s <= limit:
            return []
        return [f"writes took {writes.recovery_s:.1f} s to recover after the replicas resumed"]

    return without_complaints(f"writes are replicated again within {limit:g} s, without intervention", complaints)
