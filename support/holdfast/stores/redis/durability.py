"""Checks that a key and its TTL survive the loss of every Redis server in turn."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Protocol

from holdfast.base.errors import Broken, Unknown
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, is_own_trouble
from holdfast.failover.health_checks import refuse_loss
from holdfast.observer.observer import ObserverError, RespError
from holdfast.report.attach import attach_table
from holdfast.scenario.guards.safety import demand_room
from holdfast.scenario.injection.injector import injector
from holdfast.scenario.inspections.comparison import Comparison
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod, PodLoss
from holdfast.scenario.traffic import new_ledger
from holdfast.scenario.world import World
from holdfast.stores.redis.cluster import redis_of
from holdfast.stores.redis.view import CacheView
from holdfast.stores.redis.writer import remove

_PATIENCE_S = 90.0  # seconds to wait for a lost server: longer than promised, so that lateness is measured
_LOSSES_S = 300.0  # seconds that a value lives which is to outlive every server: four losses of a minute each
_DRIFT_S = 3.0  # TTLs are reported in whole seconds, and node clocks differ a little


@dataclass(frozen=True, slots=True)
class Value:
    """What is stored, and under which name it is found."""

    name: str
    content: str
    key: str = ""  # under which the Redis has it; empty: some key that has the name in it


class ValueClient(Protocol):
    """Stores a value and reads it back as its owner would."""

    @property
    def word(self) -> str:
        """What the value is to its owner, such as basket."""

    @property
    def place(self) -> str:
        """Where it is read back, such as "the master"."""

    def put(self, world: World, value: Value, seconds: int) -> None:
        """Stores it for so long. Raises Broken with the cause when that is refused."""

    def show(self, world: World, value: Value) -> ValueReading:
        """What its owner is shown now."""

    def plain(self, stored: str) -> str:
        """The content as it was given, from what the Redis has."""


@dataclass(frozen=True, slots=True)
class DirectValueClient:
    """Without a system the value is written to the Redis itself, and read from its master."""

    word: str = "value"
    place: str = "the master"

    def put(self, world: World, value: Value, seconds: int) -> None:
        """Written to the master; it ends by itself."""
        cache = redis_of(world.installation)
        cache.ask_server(master_of(cache.view()), ["SET", value.name, value.content, "EX", str(seconds)])

    def show(self, world: World, value: Value) -> ValueReading:
        master = master_of(redis_of(world.installation).view())
        return replace(_on_server(world.installation, self, master, value), place=self.place)

    def plain(self, stored: str) -> str:
        return stored


@dataclass(frozen=True, slots=True)
class KeptValue:
    """A value that was stored for so many seconds, at some moment between `before` and `after`."""

    keeper: ValueClient
    value: Value
    seconds: float
    before: float  # on the suite's clock
    after: float


@dataclass(frozen=True, slots=True)
class ValueReading:
    """What was found at one place, asked between `before` and `after`."""

    place: str  # the client's place, or the name of a server
    content: str | None  # None: it is not there
    left: float  # seconds of lifetime that remain; negative: it has none
    before: float
    after: float
    trouble: str = ""  # why nothing could be read

    def wrong(self, kept: KeptValue) -> list[str]:
        word = kept.keeper.word
        if self.trouble:
            return [f"{self.place} {self.trouble}"]
        if self.content is None:
            return [f"{self.place} does not have the {word} any more"]
        found = [] if self.content == kept.value.content else [f"{self.place} has another content: {self.content!r}"]
        if self.left < 0:
            return [*found, f"{self.place} keeps the {word} for ever"]
        latest = kept.after + kept.seconds + _DRIFT_S - self.before
        earliest = kept.before + kept.seconds - _DRIFT_S - self.after
        if not earliest <= self.left <= latest:
            found.append(f"{self.place} keeps it for {self.left:.0f} s, not for {earliest:.0f} to {latest:.0f} s")
        return found


@dataclass(frozen=True, slots=True)
class ServerLoss:
    """A server that was lost, and what was found when it was back."""

    server: str
    how: str
    was_master: bool
    back: float | None  # seconds until all agreed again, this server included; None: not within _PATIENCE_S
    trouble: str  # what was still wrong then
    on_servers: Sequence[ValueReading]
    shown: ValueReading  # to its owner

    def __str__(self) -> str:
        role = "master" if self.was_master else "replica"
        return f"{role} {self.server} {self.how}, {f'back after {self.back:.1f} s' if self.back else 'not back'}"

    @property
    def emptied(self) -> bool:
        read = [one for one in self.on_servers if not one.trouble]
        return bool(read) and all(one.content is None for one in read)


@dataclass(frozen=True, slots=True)
class ServerLosses:
    """All losses of one scenario in their order; it ends early when the value is gone."""

    kept: KeptValue
    servers: int
    losses: Sequence[ServerLoss]

    def __str__(self) -> str:
        return "; ".join(map(str, self.losses)) or "no server was lost"


def keep_value(world: World) -> KeptValue:
    """Writes a value to the master and waits until every server has it. Raises Broken when that does not come."""
    redis = redis_of(world.installation)
    demand_room(redis)
    name, noted = redis.key(f"{new_ledger(redis.system)}:kept:000000"), redis.note_keys()  # as `uninstall` finds it
    world.register("remove the value", lambda: remove(redis, [name], noted), keepable=True)
    return store_everywhere(world, DirectValueClient(), Value(name, f"kept {name}", name), _LOSSES_S)


def kept_value(world: World) -> Comparison:
    """The value as the master had it after each loss."""
    return Comparison("value", show_the_value().complaints(world.things.get(ServerLosses)))


def store_everywhere(world: World, keeper: ValueClient, value: Value, seconds: float) -> KeptValue:
    """Stores a value and waits until every server has it. Raises Broken when that does not come."""
    system, before = world.installation, SYSTEM_CLOCK.now()
    keeper.put(world, value, int(seconds))
    kept = KeptValue(keeper, value, seconds, before, SYSTEM_CLOCK.now())
    everywhere = lies_on(redis_of(system).holding, kept)
    reason = f"A {keeper.word} was not copied to every server of the {redis_of(system).name}"
    world.eventually(lambda _: _on_servers(system, kept), everywhere, world.suite.limits.at_rest, reason)
    return kept


def lies_on(servers: int, kept: KeptValue) -> ComplaintMatcher[Sequence[ValueReading]]:
    def complaints(readings: Sequence[ValueReading]) -> list[str]:
        few = [f"{len(readings)} servers instead of {servers}"] if len(readings) < servers else []
        return few + [text for one in readings for text in one.wrong(kept)]

    return without_complaints(f"the {kept.keeper.word} on {servers} servers", complaints)


def lose_every_server(world: World) -> ServerLosses:
    """The master crashes and returns; then each server is deleted by force, the next when the one before is back."""
    refuse_loss(world, redis_of(world.installation))
    kept, view = world.things.get(KeptValue), redis_of(world.installation).view()
    losses = [_lose(world, kept, master_of(view).name, PodLoss.CRASH)]
    for name in sorted(server.pod.name for server in view.servers):
        if losses[-1].back is None or losses[-1].emptied:
            break  # the promise is broken already; another loss would hide how
        losses.append(_lose(world, kept, name, PodLoss.KILL))
    rows = [
        (str(loss), "; ".join(f"{one.place} {one.left:.0f} s" for one in [*loss.on_servers, loss.shown]))
        for loss in losses
    ]
    attach_table(f"Servers lost, and the lifetime of the {kept.keeper.word} then", ["loss", "lifetime"], rows)
    return ServerLosses(kept, len(view.servers), losses)


def _lose(world: World, kept: KeptValue, name: str, pod_loss: PodLoss) -> ServerLoss:
    system, ready = world.installation, injector(world)
    view = redis_of(system).view()
    pod = next((server.pod for server in view.servers if server.pod.name == name), None)
    if pod is None:
        raise Unknown(f"the server {name} is not there to be lost: {view}")
    was_master = view.master is not None and view.master.pod.name == name
    # The report, and plugins that override `lost`, know a crash here by the word "crashed".
    how = "crashed" if pod_loss is PodLoss.CRASH else pod_loss
    is_first = pod_loss is PodLoss.CRASH  # only the first loss is subject to all guards
    since = SYSTEM_CLOCK.now()
    ready.end(ready.inject(redis_of(system).lost(pod, how), [], [pod], alongside=not is_first))
    trouble = _await_back(world, name)
    back = None if trouble else SYSTEM_CLOCK.now() - since
    shown = kept.keeper.show
    return ServerLoss(name, how, was_master, back, trouble, _on_servers(system, kept), shown(world, kept.value))


def _await_back(world: World, name: str) -> str:
    """Waits until the server is ready and all agree on one master; returns what is still wrong at the end."""
    system = world.installation
    whole = redis_of(system).whole()

    def complaints(seen: tuple[CacheView, Sequence[Pod]]) -> list[str]:
        view, ready = seen
        away = [] if name in {pod.name for pod in ready} else [f"{name} is not ready"]
        return [*away, *whole.complaints(view)]

    def look(_: object) -> tuple[CacheView, Sequence[Pod]]:
        return redis_of(system).view(), system.parts.ready_pods(redis_of(system).name)

    matcher = without_complaints("the server back and one master with all replicas", complaints)
    try:
        world.eventually(look, matcher, _PATIENCE_S, f"{name} is away")
    except Broken as broken:
        return "; ".join(broken.explanation.observations) or broken.explanation.headline
    return ""


def _on_servers(system: Installation, kept: KeptValue) -> list[ValueReading]:
    return [_on_server(system, kept.keeper, pod, kept.value) for pod in redis_of(system).holders()]


def _on_server(system: Installation, keeper: ValueClient, pod: Pod, value: Value) -> ValueReading:
    before = SYSTEM_CLOCK.now()
    try:
        keys = [value.key] if value.key else redis_of(system).keys_of(pod, f"*{value.name}*")
        if not keys:
            return ValueReading(pod.name, None, 0.0, before, SYSTEM_CLOCK.now())
        text, left = redis_of(system).ask_server(pod, ["GET", keys[0]], ["PTTL", keys[0]])
    except (ObserverError, RespError) as error:
        if is_own_trouble(error):
            raise
        return ValueReading(pod.name, None, 0.0, before, SYSTEM_CLOCK.now(), f"does not answer: {error}")
    content = None if text is None else keeper.plain(str(text))
    # The answer comes in milliseconds.
    return ValueReading(pod.name, content, int(left) / 1000, before, SYSTEM_CLOCK.now())


def master_of(view: CacheView) -> Pod:
    if view.master is None:
        raise Unknown(f"there is no master: {view}")
    return view.master.pod


def come_back_with_the_value(limit: float) -> ComplaintMatcher[ServerLosses]:
    """Matches when every lost server was back in time and each time every server had the value unchanged.

    Raises Unknown when no server that held the master's role was lost: a lost replica alone proves nothing.
    """

    def complaints(seen: ServerLosses) -> list[str]:
        found = [text for loss in seen.losses for text in _wrong_on_servers(seen.kept, loss, limit)]
        return found or _doubts(seen)

    return without_complaints(f"every server back within {limit:g} s, with what it kept", complaints)


def _wrong_on_servers(kept: KeptValue, loss: ServerLoss, limit: float) -> list[str]:
    found = []
    if loss.emptied:
        lost = f"{'the master ' * loss.was_master}{loss.server} was {loss.how}"
        found.append(f"the {kept.keeper.word} is gone from the cache: it is on no server after {lost}")
    if loss.back is None:
        found.append(f"{loss.server} was not back after {_PATIENCE_S:g} s: {loss.trouble}")
    elif loss.back > limit:
        found.append(f"{loss.server} was back after {loss.back:.1f} s only")
    return found + [text for one in loss.on_servers for text in one.wrong(kept)]


def _doubts(seen: ServerLosses) -> list[str]:
    if not any(loss.was_master for loss in seen.losses):
        raise Unknown("no server that held the master's role was lost: nothing is known of its data")
    if len({loss.server for loss in seen.losses if PodLoss.parse(loss.how) is PodLoss.KILL}) < seen.servers:
        raise Unknown(f"not every server was lost: {seen}")
    if any(len(loss.on_servers) != seen.servers for loss in seen.losses):
        raise Unknown(f"not every server was read: {seen}")
    over = seen.kept.before + seen.kept.seconds
    if any(one.after > over for loss in seen.losses for one in [*loss.on_servers, loss.shown]):
        raise Unknown(f"it took longer than the {seen.kept.keeper.word} was to be kept ({seen.kept.seconds:g} s)")
    return []


def show_the_value() -> ComplaintMatcher[ServerLosses]:
    """Matches when its owner was shown the value unchanged each time, with a lifetime that only falls."""

    def complaints(seen: ServerLosses) -> list[str]:
        shown = [loss.shown for loss in seen.losses]
        if not shown:
            raise Unknown(f"{seen.kept.keeper.place} was never asked for the {seen.kept.keeper.word}")
        lefts = [one.left for one in shown if not one.trouble and one.content is not None]
        rising = [text for text in map(_risen, lefts, lefts[1:]) if text]
        return [text for one in shown for text in one.wrong(seen.kept)] + rising

    return without_complaints("what was stored, for ever shorter", complaints)


def _risen(earlier: float, later: float) -> str:
    return f"its lifetime rose from {earlier:.0f} s to {later:.0f} s" if later > earlier else ""
