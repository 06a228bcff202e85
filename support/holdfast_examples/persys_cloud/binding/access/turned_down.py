"""Requests that must be refused: what they have changed, who has noted them, and the correct one beside them."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import ClassVar

from holdfast import HttpResponse, Unknown, World
from holdfast.plugin.checks import HttpResponses
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests
from holdfast_examples.persys_cloud.binding.checks import Check, count_from_now
from holdfast_examples.persys_cloud.binding.cloud import STAND_IN, Cloud, cloud_of
from holdfast_examples.persys_cloud.binding.operating import counts
from holdfast_examples.persys_cloud.binding.records import NODES, WORKLOADS
from holdfast_examples.persys_cloud.binding.tls_requests import Request

ToSend = Sequence[Request] | Callable[[], Sequence[Request]]  # the latter for what is signed at the last moment
OUT_OF_SERVICE = "the schedulers were taken out of service"
_SETTLES_S = 1.0  # in which an agent would have made the container of an order that was stored after all
_FIGURES = ("tls_refused_total", "auth_refused_total")
_EVENTS = ("tls_refused", "auth_refused", "signin_refused")
_CHANGING = ("statusUpdatedAt", "nextRetryAt", "retryCount", "inactiveSince", "status")  # by themselves, in time
_BESIDE = Check("the correct request accepted and carried out", "A correct request was not accepted")
_NOTED = Check("one count and one line for each, with its reason", "A refusal was not counted or not logged")


@dataclass(frozen=True, slots=True)
class Refuser:
    """The part that must note refusals, and the reason of each, in the order of the requests."""

    part: str
    reasons: Sequence[str]


@dataclass(frozen=True, slots=True)
class TurnedDown(HttpResponses):
    """The answers to what must be refused. That none comes may be the refusal, so only time counts here."""

    late_headline: ClassVar[str] = "A refusal did not come in time"
    answers: Sequence[HttpResponse]
    beside: Sequence[HttpResponse] = ()
    undone: Callable[[], Sequence[str]] = list  # what the correct requests have not brought about yet
    refuser: Refuser | None = None
    counted_before: Mapping[str, float] = field(default_factory=dict)

    def late_or_failed(self, limit: float) -> Sequence[str]:
        """See Answers."""
        late = [
            f"{one.path}: {one.error or one.status} after {one.seconds:.2f} s"
            for one in self.answers
            if one.seconds > limit
        ]
        return late if self.answers else ["nobody asked"]


def attempt(
    world: World,
    what: str,
    requests: ToSend,
    names: Sequence[str],
    *,
    beside: ToSend = (),
    undone: Callable[[], Sequence[str]] = list,
    refuser: Refuser | None = None,
    titles: Sequence[str] = (),
    in_turn: bool = False,
    also_changed: Callable[[Sequence[HttpResponse]], Sequence[str]] = lambda _: (),
) -> InvalidRequests:
    """Sends what must be refused, then what must not. `names`: the workloads and servers that the former are about."""
    cloud = cloud_of(world)
    stored = _stored(cloud, names)
    counted = _counted(cloud, refuser.part) if refuser and cloud.own.cloud_telemetry else {}
    at_once = 1 if in_turn else 0
    answers, accepted = (cloud.ask_all(some() if callable(some) else some, at_once) for some in (requests, beside))
    count_from_now(world)
    world.things.put(TurnedDown(answers, accepted, undone, refuser, counted))

    def changes() -> list[str]:
        now = _stored(cloud, names)
        new = [f"a refused request left {thing}" for thing in sorted(now.keys() - stored.keys())]
        return [
            *new,
            *(f"{thing} has changed" for thing in stored if now.get(thing) != stored[thing]),
            *also_changed(answers),
        ]

    told = [f"{what} with {title}" for title in titles] or [what] * len(answers)
    made = InvalidRequests(
        what, [InvalidRequest(*pair) for pair in zip(told, answers, strict=True)], changes, _SETTLES_S
    )
    world.things.put(made)
    return made


def _stored(cloud: Cloud, names: Sequence[str]) -> dict[str, object]:
    if not names:
        return {}
    records = cloud.records.read(WORKLOADS + cloud.prefix) | cloud.records.read(NODES + STAND_IN + cloud.prefix)
    lasting = {
        name: {key: one[key] for key in one.keys() - _CHANGING} for name, one in records.items() if name in names
    }
    containers = [one for one in cloud.engines.containers(cloud.prefix) if one.workload in names]
    return {f"a record of {name}": one for name, one in lasting.items()} | {
        f"a container {one.name}": one for one in containers
    }


def _counted(cloud: Cloud, part: str) -> dict[str, float]:
    figures = counts.read(cloud, [part])
    return {word: figures.total(part, name, word) for name in _FIGURES for word in figures.labels(part, name)}


def demand_correct_accepted(world: World) -> None:
    """Raises Broken unless each correct request was accepted, and comes to have its effect once."""
    seen = world.things.get(TurnedDown)
    if not seen.beside:
        raise Unknown("no correct request was made")
    refused = [one for one in seen.beside if not 200 <= one.status < 300]  # the statuses that mean "done"
    away = [OUT_OF_SERVICE] if any(one.json_field("error.code") == "scheduler_unavailable" for one in refused) else []
    _BESIDE.now([*away, *(f"{one.method} {one.path}: {one.describe_error()}" for one in refused)])
    _BESIDE.soon(world, seen.undone)


@dataclass(frozen=True, slots=True)
class Noted:
    """Refusals by their reasons: those that happened, by how many the figures have risen, and the lines."""

    happened: Mapping[str, int]
    counted: Mapping[str, float]
    logged: Mapping[str, int]

    def complaints(self) -> Iterator[str]:
        """Others may be refused for the same reason meanwhile, so more is no mistake."""
        for reason, number in self.happened.items():
            if self.logged.get(reason, 0) < number:
                yield f"a refusal is not in the log: {self.logged.get(reason, 0)} lines for {number} times {reason}"
            if self.counted.get(reason, 0) < number:
                yield f"{reason} is counted {self.counted.get(reason, 0):g} times instead of {number}"


def look(world: World) -> Noted:
    """A line counts if it has the number of one of the requests, or none because no request was read."""
    cloud, seen = cloud_of(world), world.things.get(TurnedDown)
    if seen.refuser is None:
        raise Unknown("nobody is to note such a refusal")
    part, numbers = seen.refuser.part, {None, *seen.ids}
    lines = [one for one in cloud.lines(part) if one["event"] in _EVENTS and one.get("request_id") in numbers]
    risen = {word: count - seen.counted_before.get(word, 0) for word, count in _counted(cloud, part).items()}
    return Noted(
        Counter(seen.refuser.reasons), risen, Counter(str(one.get("reason") or one.get("code")) for one in lines)
    )


def demand_noted(world: World, limit: float) -> None:
    """Raises Broken unless each refusal is in figures and log in time."""
    _NOTED.within(world, limit, lambda: look(world).complaints())
