"""Checks that a key and its TTL survive the loss of every Redis server in turn."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from itertools import pairwise
from typing import Protocol

from holdfast.plugin.checks import Comparison
from holdfast.plugin.faults import PodLoss, ScenarioFaults, reject_data_loss_risk
from holdfast.plugin.store import (
    SYSTEM_CLOCK,
    Broken,
    Complaint,
    ComplaintMatcher,
    Installation,
    ObserverError,
    Pod,
    RespError,
    Unknown,
    World,
    attach_table,
    is_cluster_connection_error,
    new_ledger,
    without_complaints,
)
from holdfast.stores.redis.cluster import redis_of
from holdfast.stores.redis.view import CacheView
lazy from holdfast.stores.redis.writer import remove

_RECOVERY_TIMEOUT_S = 90.0  # longer than promised, so that a late recovery can be measured
_VALUE_TTL_S = 300.0  # long enough for the value to outlast four server losses of a minute each
_TTL_TOLERANCE_S = 3.0  # TTLs are reported in whole seconds, and node clocks differ a little
_CRASHED, _DELETED = "crashed", "deleted"  # what the report says of a lost server


@dataclass(frozen=True, slots=True)
class CacheValue:
    """A test value, and the name that it is stored under."""

    name: str
    content: str
    key: str = ""  # the exact Redis key; if empty, any key that contains the name


class ValueClient(Protocol):
    """Stores a test value and reads it back, either directly or through an application."""

    @property
    def word(self) -> str:
        """The noun that messages use for the value, such as "basket"."""

    @property
    def place(self) -> str:
        """The phrase that messages use for where the value is read back, such as "the master"."""

    def put(self, world: World, value: CacheValue, seconds: int) -> None:
        """Store the value with a TTL of `seconds`. Raise Broken with the cause if the write is rejected."""

    def show(self, world: World, value: CacheValue) -> ValueReading:
        """Read the value and its remaining TTL, as a user of this client would see them."""

    def plain(self, stored: str) -> str:
        """Decode the raw string that Redis holds into the content that was originally stored."""


@dataclass(frozen=True, slots=True)
class DirectValueClient:
    """A `ValueClient` that writes to and reads from the master directly, with no application in between."""

    word: str = "value"
    place: str = "the master"

    def put(self, world: World, value: CacheValue, seconds: int) -> None:
        """Write the value to the master, with a TTL of `seconds`."""
        cache = redis_of(world.installation)
        cache.send_to_server(master_of(cache.view()), ["SET", value.name, value.content, "EX", str(seconds)])

    def show(self, world: World, value: CacheValue) -> ValueReading:
        """Read the value and its remaining TTL from the current master."""
        master = master_of(redis_of(world.installation).view())
        return replace(_read_from_server(world.installation, self, master, value), place=self.place)

    def plain(self, stored: str) -> str:
        """Return the stored string unchanged, because this client does not encode its values."""
        return stored


@dataclass(frozen=True, slots=True)
class StoredValue:
    """A test value that was stored with a TTL of `ttl_s`, at some time between `before` and `after`."""

    client: ValueClient
    value: CacheValue
    ttl_s: float
    before: float  # on holdfast's clock
    after: float


@dataclass(frozen=True, slots=True)
class ValueReading:
    """The result of reading the test value from one server or client, at some time between `before` and `after`."""

    place: str  # the client's `place`, or the name of a server
    content: str | None  # None if the value is missing
    ttl_s: float  # the remaining TTL in seconds; negative if the key never expires
    before: float
    after: float
    error: str = ""  # why the read failed

    def differences_from(self, stored: StoredValue) -> list[str]:
        """Describe how this reading differs from what was stored: unreadable, missing, changed, or with a wrong TTL."""
        noun = stored.client.word
        if self.error:
            return [f"{self.place} {self.error}"]
        if self.content is None:
            return [f"{self.place} does not have the {noun} any more"]
        problems: list[str] = []
        if self.content != stored.value.content:
            problems.append(f"{self.place} has different content than was stored: {self.content!r}")
        if self.ttl_s < 0:
            return [*problems, f"{self.place} has no TTL for the {noun}, so it never expires"]
        max_ttl = stored.after + stored.ttl_s + _TTL_TOLERANCE_S - self.before
        min_ttl = stored.before + stored.ttl_s - _TTL_TOLERANCE_S - self.after
        if not min_ttl <= self.ttl_s <= max_ttl:
            problems.append(
                f"{self.place} reports a TTL of {self.ttl_s:.0f} s instead of {min_ttl:.0f} to {max_ttl:.0f} s"
            )
        return problems


@dataclass(frozen=True, slots=True)
class ServerLoss:
    """The crash or kill of one server, and the readings of the test value after it."""

    server: str
    loss_kind: str
    was_master: bool
    recovery_s: float | None  # seconds until the server had rejoined and Redis was healthy; None if the wait timed out
    recovery_problem: str  # what was still wrong at the timeout
    server_readings: Sequence[ValueReading]
    client_reading: ValueReading  # read through the client that stored the value

    def __str__(self) -> str:
        role = "master" if self.was_master else "replica"
        recovery = f"back after {self.recovery_s:.1f} s" if self.recovery_s else "not back"
        return f"{role} {self.server} {self.loss_kind}, {recovery}"

    @property
    def value_is_gone(self) -> bool:
        """Whether at least one server responded, and none of those that did still has the test value."""
        successful = [reading for reading in self.server_readings if not reading.error]
        return bool(successful) and all(reading.content is None for reading in successful)


@dataclass(frozen=True, slots=True)
class ServerLosses:
    """The server losses of one scenario, in order. The sequence stops early if the test value is gone."""

    stored: StoredValue
    server_count: int
    losses: Sequence[ServerLoss]

    def __str__(self) -> str:
        return "; ".join(map(str, self.losses)) or "no server was lost"


def store_test_value(world: World) -> StoredValue:
    """Write a test value to the master, and wait until every server has it. Raise Broken on timeout."""
    redis = redis_of(world.installation)
    redis.require_may_write()
    name = redis.key(f"{new_ledger(redis.system)}:kept:000000")  # in the format that `holdfast uninstall` looks for
    leftover_record = redis.record_leftover_keys()
    world.register("remove the value", lambda: remove(redis, [name], leftover_record), keepable=True)
    return store_everywhere(world, DirectValueClient(), CacheValue(name, f"kept {name}", name), _VALUE_TTL_S)


def compare_stored_value(world: World) -> Comparison:
    """Compare the stored test value with what the master returned after each server loss."""
    return Comparison("value", preserve_value_for_client().complaints(world.things.get(ServerLosses)))


def store_everywhere(world: World, client: ValueClient, value: CacheValue, seconds: float) -> StoredValue:
    """Store a value with a TTL of `seconds`, and wait until every server has it. Raise Broken on timeout."""
    system = world.installation
    started_at = SYSTEM_CLOCK.now()
    client.put(world, value, int(seconds))
    stored = StoredValue(client, value, seconds, started_at, SYSTEM_CLOCK.now())
    on_all_servers = is_stored_on_servers(redis_of(system).data_member_count, stored)
    headline = f"A {client.word} was not replicated to every server of the {redis_of(system).name}"
    world.eventually(
        lambda _: _read_from_all_servers(system, stored), on_all_servers, world.suite.limits.at_rest, headline
    )
    return stored


def is_stored_on_servers(server_count: int, stored: StoredValue) -> ComplaintMatcher[Sequence[ValueReading]]:
    """Match if at least `server_count` servers were read, and each has the stored value with the right TTL."""

    def complaints(readings: Sequence[ValueReading]) -> list[str]:
        problems: list[str] = []
        if len(readings) < server_count:
            problems.append(f"found {len(readings)} servers instead of {server_count}")
        for reading in readings:
            problems.extend(reading.differences_from(stored))
        return problems

    return without_complaints(f"the {stored.client.word} on {server_count} servers", complaints)


def lose_every_server(world: World) -> ServerLosses:
    """Crash the master, then force-delete each server in turn.

    After each loss, wait for recovery and read the test value.
    """
    reject_data_loss_risk(world, redis_of(world.installation))
    stored = world.things.get(StoredValue)
    view = redis_of(world.installation).view()
    losses = [_lose_server(world, stored, master_of(view).name, PodLoss.CRASH)]
    for name in sorted(server.pod.name for server in view.servers):
        if losses[-1].recovery_s is None or losses[-1].value_is_gone:
            break  # the promise is already broken, and another loss would hide the cause
        losses.append(_lose_server(world, stored, name, PodLoss.KILL))
    rows: list[tuple[str, str]] = []
    for loss in losses:
        ttls = [f"{reading.place} {reading.ttl_s:.0f} s" for reading in [*loss.server_readings, loss.client_reading]]
        rows.append((str(loss), "; ".join(ttls)))
    attach_table(f"TTL of the {stored.client.word} after each server loss", ["loss", "remaining TTL"], rows)
    return ServerLosses(stored, len(view.servers), losses)


def _lose_server(world: World, stored: StoredValue, name: str, pod_loss: PodLoss) -> ServerLoss:
    """Crash or kill the named server, wait for it to rejoin, and read the test value from every server."""
    system = world.installation
    faults = ScenarioFaults(world)
    faults.prepare()
    view = redis_of(system).view()
    pod = next((server.pod for server in view.servers if server.pod.name == name), None)
    if pod is None:
        raise Unknown(f"the server {name} no longer exists, so the fault cannot be injected: {view}")
    was_master = view.master is not None and view.master.pod.name == name
    is_first = pod_loss is PodLoss.CRASH  # only the first loss is subject to all guards
    started_at = SYSTEM_CLOCK.now()
    faults.inject_once(redis_of(system).lost(pod, pod_loss), [pod], alongside=not is_first)
    problem = _wait_for_recovery(world, name)
    recovery_s = None if problem else SYSTEM_CLOCK.now() - started_at
    server_readings = _read_from_all_servers(system, stored)
    client_reading = stored.client.show(world, stored.value)
    loss_kind = _CRASHED if pod_loss is PodLoss.CRASH else _DELETED
    return ServerLoss(name, loss_kind, was_master, recovery_s, problem, server_readings, client_reading)


def _wait_for_recovery(world: World, name: str) -> str:
    """Wait until the named server is ready and Redis is healthy.

    Return an empty string on success, or a description of what was still wrong at the timeout.
    """
    system = world.installation
    is_healthy = redis_of(system).healthy_matcher()

    def complaints(state: tuple[CacheView, Sequence[Pod]]) -> list[Complaint]:
        view, ready_pods = state
        not_ready = [] if name in {pod.name for pod in ready_pods} else [f"{name} is not ready"]
        return [*not_ready, *is_healthy.check(view)]

    def poll(_: object) -> tuple[CacheView, Sequence[Pod]]:
        return redis_of(system).view(), system.parts.ready_pods(redis_of(system).name)

    matcher = without_complaints("the server is ready, and one master has all its replicas", complaints)
    try:
        world.eventually(poll, matcher, _RECOVERY_TIMEOUT_S, f"{name} has not recovered")
    except Broken as broken:
        return "; ".join(broken.explanation.observations) or broken.explanation.headline
    return ""


def _read_from_all_servers(system: Installation, stored: StoredValue) -> list[ValueReading]:
    """Read the test value and its TTL from every server that should have it."""
    return [_read_from_server(system, stored.client, pod, stored.value) for pod in redis_of(system).holders()]


def _read_from_server(system: Installation, client: ValueClient, pod: Pod, value: CacheValue) -> ValueReading:
    """Read the test value and its TTL from one server. If the server fails, the reading holds the error."""
    started_at = SYSTEM_CLOCK.now()
    try:
        keys = [value.key] if value.key else redis_of(system).scan_keys(pod, f"*{value.name}*")
        if not keys:
            return ValueReading(pod.name, None, 0.0, started_at, SYSTEM_CLOCK.now())
        text, ttl_ms = redis_of(system).send_to_server(pod, ["GET", keys[0]], ["PTTL", keys[0]])
    except (ObserverError, RespError) as error:
        if is_cluster_connection_error(error):
            raise
        return ValueReading(pod.name, None, 0.0, started_at, SYSTEM_CLOCK.now(), f"does not respond: {error}")
    content = None if text is None else client.plain(str(text))
    return ValueReading(pod.name, content, int(ttl_ms) / 1000, started_at, SYSTEM_CLOCK.now())


def master_of(view: CacheView) -> Pod:
    """Return the master's pod. Raise Unknown if there is no master."""
    if view.master is None:
        raise Unknown(f"there is no master: {view}")
    return view.master.pod


def recover_with_value(limit: float) -> ComplaintMatcher[ServerLosses]:
    """Match if every lost server recovered within `limit` seconds, and all servers still had the test value each time.

    The matcher raises Unknown if the evidence is incomplete. For example, losing only replicas proves nothing.
    """

    def complaints(result: ServerLosses) -> list[str]:
        problems: list[str] = []
        for loss in result.losses:
            problems.extend(_problems_after_loss(result.stored, loss, limit))
        if not problems:
            _require_complete_evidence(result)
        return problems

    return without_complaints(f"every server recovers within {limit:g} s, with its data", complaints)


def _problems_after_loss(stored: StoredValue, loss: ServerLoss, limit: float) -> list[str]:
    """Describe what went wrong after one server loss: a late recovery, or a missing or changed test value."""
    problems: list[str] = []
    if loss.value_is_gone:
        server = f"the master {loss.server}" if loss.was_master else loss.server
        problems.append(
            f"the {stored.client.word} is gone from the cache: no server has it after {server} was {loss.loss_kind}"
        )
    if loss.recovery_s is None:
        problems.append(f"{loss.server} had not recovered after {_RECOVERY_TIMEOUT_S:g} s: {loss.recovery_problem}")
    elif loss.recovery_s > limit:
        problems.append(f"{loss.server} took {loss.recovery_s:.1f} s to recover, but the limit is {limit:g} s")
    for reading in loss.server_readings:
        problems.extend(reading.differences_from(stored))
    return problems


def _require_complete_evidence(result: ServerLosses) -> None:
    """Raise Unknown unless every server, including a master, was killed and read before the test value expired."""
    if not any(loss.was_master for loss in result.losses):
        raise Unknown("the faults hit only replicas, so they do not show whether the master keeps its data")
    killed = {loss.server for loss in result.losses if loss.loss_kind == _DELETED}
    if len(killed) < result.server_count:
        raise Unknown(f"not every server was killed, so the test is incomplete: {result}")
    if any(len(loss.server_readings) != result.server_count for loss in result.losses):
        raise Unknown(f"not every server was read after each loss, so the test is incomplete: {result}")
    stored = result.stored
    expires_at = stored.before + stored.ttl_s
    for loss in result.losses:
        if any(reading.after > expires_at for reading in [*loss.server_readings, loss.client_reading]):
            raise Unknown(f"the test took longer than the TTL of the {stored.client.word} ({stored.ttl_s:g} s)")


def preserve_value_for_client() -> ComplaintMatcher[ServerLosses]:
    """Match if the client read the test value unchanged after each server loss, and its TTL never increased."""

    def complaints(result: ServerLosses) -> list[str]:
        readings = [loss.client_reading for loss in result.losses]
        if not readings:
            raise Unknown(f"the {result.stored.client.word} was never read back from {result.stored.client.place}")
        problems: list[str] = []
        for reading in readings:
            problems.extend(reading.differences_from(result.stored))
        ttls = [reading.ttl_s for reading in readings if not reading.error and reading.content is not None]
        for earlier, later in pairwise(ttls):
            if later > earlier:
                problems.append(f"the remaining TTL rose from {earlier:.0f} s to {later:.0f} s")
        return problems

    return without_complaints("the stored content, with a TTL that only decreases", complaints)
