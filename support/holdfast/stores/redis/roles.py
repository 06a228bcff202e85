"""Samples the roles of all Redis servers five times a second while one of them is restarted."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass, field
from threading import Event

from hamcrest import equal_to

from holdfast.plugin.faults import ApiError, PodLoss, ScenarioFaults
from holdfast.plugin.store import (
    SYSTEM_CLOCK,
    ComplaintMatcher,
    Deadline,
    Installation,
    ObserverError,
    Pod,
    RespError,
    Unknown,
    World,
    attach_table,
    without_complaints,
)
from holdfast.stores.redis.cluster import parse_info, redis_of
from holdfast.stores.redis.switchover import SentinelFailover
from holdfast.stores.redis.view import CacheView

_SAMPLES_PER_S = 5.0
_QUERY_TIMEOUT_S = 1.0  # a healthy server responds in milliseconds
_THREADS = 15  # three servers, each queried five times a second, for up to one second each
_RESTART_TIMEOUT_S = 60.0
# How long sampling continues after the restart. Sentinels take eight seconds to correct a wrong role.
_EXTRA_SAMPLING_S = 12.0
# A new server cannot be sampled at once, because its pod IP is reported a moment after it starts.
_MAX_UNSAMPLED_UPTIME_S = 3.0
_MIN_SAMPLE_SHARE = 0.8  # the share of the planned samples that a verdict needs


@dataclass(frozen=True, slots=True)
class RoleReply:
    """One server's reply to ROLE and INFO."""

    role: str  # empty if the server did not respond
    run_id: str = ""
    uptime_s: float = 0.0


@dataclass(frozen=True, slots=True)
class RoleSample:
    """The roles of all servers at one moment."""

    at: float  # on holdfast's clock
    servers: Mapping[str, RoleReply]

    @property
    def masters(self) -> list[str]:
        """The sorted names of the pods that reported the master role."""
        return sorted(name for name, reply in self.servers.items() if reply.role == "master")


@dataclass(slots=True)
class RoleSampler:
    """Samples every server's role in the background at a fixed rate, however slowly the servers respond."""

    system: Installation
    samples: list[RoleSample] = field(default_factory=list)
    _stop: Event = field(default_factory=Event)
    _pool: ThreadPoolExecutor = field(default_factory=lambda: ThreadPoolExecutor(max_workers=_THREADS + 1))
    _running: Future[None] | None = None
    error: str = ""

    def start(self) -> None:
        """Start sampling the servers' roles in a background thread."""
        self._running = self._pool.submit(self._sample_until_stopped, self.system.observer.nodes()[0])

    def stop(self) -> None:
        """Stop sampling, and wait until `samples` is filled in. It is safe to call this twice."""
        self._stop.set()
        if self._running is not None:
            self._running.result()
        self._pool.shutdown()

    def _sample_until_stopped(self, node: str) -> None:
        """Query all servers at a fixed rate through the observer on `node`. Once stopped, collect `samples`."""
        started_at = SYSTEM_CLOCK.now()
        tick = 0
        pending: list[tuple[float, dict[str, Future[RoleReply]]]] = []
        while not self._stop.is_set():
            SYSTEM_CLOCK.sleep(max(0.0, started_at + tick / _SAMPLES_PER_S - SYSTEM_CLOCK.now()))
            tick += 1
            try:
                pods = [pod for pod in redis_of(self.system).pods() if pod.ip]
            except ApiError as error:
                self.error = f"the servers could not be listed: {error}"
                continue
            futures = {pod.name: self._pool.submit(self._query_role, pod, node) for pod in pods}
            pending.append((SYSTEM_CLOCK.now(), futures))
        samples: list[RoleSample] = []
        for sampled_at, futures in pending:
            samples.append(RoleSample(sampled_at, {name: future.result() for name, future in futures.items()}))
        self.samples = samples

    def _query_role(self, pod: Pod, node: str) -> RoleReply:
        """Return a server's role, `run_id` and uptime. The role is empty if the query fails."""
        try:
            role, info = redis_of(self.system).send_to_server(
                pod, ["ROLE"], ["INFO", "server"], within=_QUERY_TIMEOUT_S, node=node
            )
        except ObserverError, RespError:
            return RoleReply("")
        fields = parse_info(info)
        return RoleReply(str(role[0]), fields.get("run_id", ""), float(fields.get("uptime_in_seconds", 0)))


@dataclass(frozen=True, slots=True)
class RestartedServer:
    """The restart of one replica, with the roles that all servers reported during it."""

    server: str
    old_run_id: str
    master: str  # the master before the restart
    begin: float
    end: float
    samples: Sequence[RoleSample]

    @property
    def samples_after_restart(self) -> list[RoleSample]:
        """The samples in which the server responded after its restart."""
        samples: list[RoleSample] = []
        for sample in self.samples:
            reply = sample.servers.get(self.server)
            if reply and reply.run_id and reply.run_id != self.old_run_id:
                samples.append(sample)
        return samples

    def report_rows(self) -> list[tuple[str, str]]:
        """Return (label, value) rows that summarise the samples for the report."""
        uptime = (
            f"{self.samples_after_restart[0].servers[self.server].uptime_s:.0f} s"
            if self.samples_after_restart
            else "it never responded"
        )
        return [
            ("samples", f"{len(self.samples)} in {self.end - self.begin:.1f} s"),
            ("samples with two masters", str(sum(len(sample.masters) > 1 for sample in self.samples))),
            ("samples with a reply from the restarted server", str(len(self.samples_after_restart))),
            ("its uptime at the first reply", uptime),
        ]

    def __str__(self) -> str:
        return (
            f"{self.server} restarted while {self.master} was master: {len(self.samples)} samples, "
            f"{len(self.samples_after_restart)} with a reply from the restarted server"
        )


def _ensure_first_pod_is_replica(world: World) -> None:
    """If the first pod by name is the master, have a Sentinel promote another server, and wait for recovery."""
    system = world.installation
    view = redis_of(system).view()
    if view.master is None:
        raise Unknown(f"the cache has no master: {view}")
    first = min(server.pod.name for server in view.servers)
    if view.master.pod.name == first:
        cache = redis_of(system)
        sentinel = view.sentinels[0].pod
        switchover = SentinelFailover(
            cache.sentinels.place(sentinel),
            cache.sentinels.master,
            lambda command: cache.send_to_sentinel(sentinel, command)[0],
        )
        ScenarioFaults(world).inject_once(switchover, [])
        redis_of(world.installation).await_rejoin(world, world.suite.limits.rejoin)


def restart_first_pod_as_replica(world: World) -> RestartedServer:
    """Force-delete a replica, and sample every server's role until shortly after its replacement is ready.

    The target is the first pod by name, because a faulty configuration always starts that one as a master.
    """
    _ensure_first_pod_is_replica(world)
    system = world.installation
    view = redis_of(system).view()
    first = min(view.servers, key=lambda server: server.pod.name)
    if view.master is None or view.master.pod.name == first.pod.name:
        raise Unknown(f"this test restarts {first.pod.name} as a replica, but no other server is the master: {view}")
    run_id = redis_of(system).run_id_at(first.pod.ip)
    sampler = RoleSampler(system)
    world.clean_ups.add("stop sampling the servers' roles", sampler.stop)
    started_at = SYSTEM_CLOCK.now()
    sampler.start()
    ScenarioFaults(world).inject_once(redis_of(system).lost(first.pod, PodLoss.KILL), [first.pod])
    _wait_for_replacement(world, first.pod)
    sampler.stop()
    if sampler.error:
        raise Unknown(sampler.error)
    restart = RestartedServer(
        first.pod.name, run_id, view.master.pod.name, started_at, SYSTEM_CLOCK.now(), sampler.samples
    )
    attach_table("Server roles during the restart", ["figure", "value"], restart.report_rows())
    return restart


def _wait_for_replacement(world: World, old_pod: Pod) -> None:
    """Wait until the pod's replacement has stayed ready for several seconds. Raise Broken on timeout."""

    def is_replacement_ready(_: Deadline) -> bool:
        ready = [pod.life for pod in redis_of(world.installation).ready_pods() if pod.name == old_pod.name]
        return bool(ready) and ready != [old_pod.life]

    reason = f"{old_pod.name} did not become ready again after it was deleted"
    world.eventually(
        is_replacement_ready, equal_to(True), _RESTART_TIMEOUT_S + _EXTRA_SAMPLING_S, reason, lasting=_EXTRA_SAMPLING_S
    )


def never_two_masters() -> ComplaintMatcher[RestartedServer]:
    """Match if no sample shows two masters. The matcher raises Unknown if there are too few samples to be sure."""

    def complaints(restart: RestartedServer) -> list[str]:
        split_samples = [sample for sample in restart.samples if len(sample.masters) > 1]
        if not split_samples:
            _require_enough_samples(restart)
            return []
        first = split_samples[0]
        problems: list[str] = []
        if restart.server in first.masters:
            problems.append("the restarted first server came up as second master")
        names = " and ".join(first.masters)
        problems.append(
            f"{names} were masters at the same time in {len(split_samples)} of {len(restart.samples)} samples, "
            f"starting {first.at - restart.begin:.1f} s into the restart"
        )
        return problems

    return without_complaints("at most one master in every sample", complaints)


def _require_enough_samples(restart: RestartedServer) -> None:
    """Raise Unknown if the samples are too sparse, or start too late, to rule out a short-lived second master."""
    planned = (restart.end - restart.begin) * _SAMPLES_PER_S
    if len(restart.samples) < planned * _MIN_SAMPLE_SHARE:
        raise Unknown(f"only {len(restart.samples)} of {planned:.0f} planned samples of the servers' roles were taken")
    after_restart = restart.samples_after_restart
    if not after_restart:
        raise Unknown(f"{restart.server} never responded after its restart, so its role is unknown")
    uptime = after_restart[0].servers[restart.server].uptime_s
    if uptime > _MAX_UNSAMPLED_UPTIME_S:
        raise Unknown(
            f"{restart.server} first responded {uptime:.0f} s after it started, so its initial role is unknown"
        )
    required = (restart.end - after_restart[0].at) * _SAMPLES_PER_S * _MIN_SAMPLE_SHARE
    if len(after_restart) < required:
        raise Unknown(
            f"{restart.server} responded in only {len(after_restart)} samples after its restart, "
            "too few to rule out a second master"
        )


def rejoined_as_replica(restart: RestartedServer) -> ComplaintMatcher[CacheView]:
    """Match if the master is unchanged, and the restarted server is a replica with a working link to it."""

    def complaints(view: CacheView) -> list[str]:
        if view.master is None:
            return [f"no master is confirmed by a majority of the Sentinels: {view}"]
        problems: list[str] = []
        if view.master.pod.name != restart.master:
            problems.append(f"the master has changed from {restart.master} to {view.master.pod.name}")
        restarted = next((server for server in view.servers if server.pod.name == restart.server), None)
        if restarted is None or not restarted.role:
            problems.append(f"{restart.server} is unresponsive")
        elif restarted.role != "slave":
            problems.append(f"{restart.server} is {restarted.role} instead of a replica")
        elif restarted.master_link_status != "up":  # such a replica receives no writes
            problems.append(f"{restart.server} has no link to its master")
        return problems

    return without_complaints(f"{restart.server} is a replica of {restart.master}", complaints)


def require_rejoined_as_replica(world: World) -> None:
    """Raise Broken unless the restarted server rejoins as a replica of the same master."""
    headline = "A restarted cache server did not rejoin as a replica of the same master"
    matcher = rejoined_as_replica(world.things.get(RestartedServer))
    world.eventually(lambda _: redis_of(world.installation).view(), matcher, world.suite.limits.at_rest, headline)
