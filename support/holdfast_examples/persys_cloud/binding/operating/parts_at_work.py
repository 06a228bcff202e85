"""Whether each part really works, and whether one that cannot says so."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import ClassVar

from holdfast import HttpResponse, Pod, Unknown, World
from holdfast.plugin.checks import Inspection, TimedResponses
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.persys_cloud.binding.checks import Check, count_from_the_end
from holdfast_examples.persys_cloud.binding.cloud import cloud_of
from holdfast_examples.persys_cloud.binding.operating import announced, counts
from holdfast_examples.persys_cloud.binding.records import NODES, beginning_with
from holdfast_examples.persys_cloud.binding.settings import AGENT, DATABASE, GATEWAY, PROGRAMS, SCHEDULER

_HOLDS_S = 5.0  # for which a part must stay unready: two of Kubernetes' checks, and a second
_PATIENCE_S = 30.0  # until a new instance answers, and has done so for that long
_UNREADY = Check("unready with the reason, and the others ready", "A part that cannot work does not say so")
_READY = Check("every part there and ready", "A part is not ready again although nothing is missing any more")


@dataclass(frozen=True, slots=True)
class AtWork(TimedResponses, Inspection):
    """Each instance's own word and a real answer of it; the seconds of DNS, whom it names; the defects that are on."""

    late_headline: ClassVar[str] = "A part does not answer"
    mismatch_headline: ClassVar[str] = "A deliberate defect is switched on"
    answers: Sequence[tuple[str, HttpResponse]]
    dns_s: float
    named: Sequence[str]
    defects: Sequence[str]

    def late_or_failed(self, limit: float) -> Sequence[str]:
        """See Answers."""
        found = [
            f"{pod} does not answer {one.path}: {one.describe_error()}"
            for pod, one in self.answers
            if one.status != 200
        ]
        found += [f"{pod} took {one.seconds:.1f} s for {one.path}" for pod, one in self.answers if one.seconds > limit]
        return found + ([] if self.named and self.dns_s <= limit else ["the DNS server names no scheduler in time"])

    def differences(self) -> Sequence[str]:
        """See Inspection."""
        return self.defects

    def __str__(self) -> str:
        return "\n".join(f"{pod}: {one.path} {one.status} after {one.seconds:.2f} s" for pod, one in self.answers)


def look_up(world: World) -> AtWork:
    """Every instance that is not leaving is asked, whatever Kubernetes says of it, and so are the addresses."""
    cloud = cloud_of(world)
    pods = [(part, pod) for part in cloud.profile.workloads for pod in cloud.parts.pods(part) if not pod.leaving]
    asked = [(pod, cloud.plain(part, pod).to("GET", cloud.profile.entry(part).health)) for part, pod in pods]
    asked += [
        (pod, cloud.secure(part, pod.ip).to("GET", "/workloads")) for part, pod in pods if part in (GATEWAY, SCHEDULER)
    ]
    read = beginning_with(NODES)
    asked += [(pod, cloud.plain(part, pod).to("POST", "/v3/kv/range", read)) for part, pod in pods if part == DATABASE]
    answers = [(pod.name, one) for (pod, _), one in zip(asked, cloud.ask_all([one for _, one in asked]), strict=True)]
    for part, way in ((GATEWAY, cloud.gateway), (SCHEDULER, cloud.schedulers)):
        answers.append((f"the {part} at its address {way.base}", cloud.ask(way.to("GET", "/workloads"))))
    begun, named = time.monotonic(), list[str]()
    with contextlib.suppress(announced.Silent):
        named += announced.named(cloud)
    took = time.monotonic() - begun
    if not cloud.own.cloud_telemetry:  # only the example has defects to switch on
        return AtWork(answers, took, named, [])
    figures = counts.read(cloud, PROGRAMS)
    return AtWork(
        answers,
        took,
        named,
        [f"{word} in the {part}" for part in PROGRAMS for word in figures.labels(part, "sabotage_active")],
    )


@dataclass(frozen=True, slots=True)
class Before:
    """The instances that ran before something was taken away, by their identities."""

    uids: frozenset[str]


@dataclass(frozen=True, slots=True)
class Readiness:
    """Instances that cannot work, each with its own word, and those that ran before and must stay ready."""

    unable: Sequence[tuple[Pod, HttpResponse]]
    others: Sequence[Pod]

    def complaints(self, missing: str) -> Iterator[str]:
        """Who is ready and cannot work, does not name what is missing, or is not ready and could be."""
        for pod, answer in self.unable:
            if pod.ready or answer.status == 200:
                yield f"{pod.name} counts as ready although it cannot reach the {missing}"
            elif missing not in str(answer.json_field("reason")):
                yield f"{pod.name} does not name the {missing}: {answer}"
        yield from (f"{pod.name} ran before and is not ready any more" for pod in self.others if not pod.ready)
        if not self.unable:
            yield "no such instance is there"


# Whom a sentence speaks of -> the part, and the word for what it lacks.
UNABLE: Mapping[str, tuple[str, str]] = {
    "the new scheduler": (SCHEDULER, "database"),
    "the agent of this server": (AGENT, "engine"),
}


def look(world: World, part: str) -> Readiness:
    """A new scheduler, or the agent of this server. Raises Unknown while it has no address."""
    demand_open(world.installation.profile, "status_pages")
    cloud = cloud_of(world)
    pods = {pod.name: pod for one in PROGRAMS for pod in cloud.parts.pods(one) if not pod.leaving}
    unable = (
        [pods[cloud.server]]
        if part == AGENT
        else [pod for pod in pods.values() if pod.uid not in world.things.get(Before).uids]
    )
    if not all(pod.ip for pod in unable):
        raise Unknown("the new instance has no address yet")
    answers = cloud.ask_all([cloud.plain(part, pod).to("GET", cloud.profile.entry(part).health) for pod in unable])
    return Readiness(list(zip(unable, answers, strict=True)), [pod for pod in pods.values() if pod not in unable])


def demand_unready(world: World, who: tuple[str, str]) -> None:
    """Raises Broken unless it comes to be unready, stays so and names what it lacks, while the others are ready."""
    part, missing = who
    _UNREADY.within(world, _PATIENCE_S, lambda: look(world, part).complaints(missing), lasting=_HOLDS_S)


def look_at_parts(world: World) -> Sequence[str]:
    """What is missing of any part."""
    states = world.installation.parts.states()
    if not states:
        return ["no part at all was found"]
    problems: list[str] = []
    for state in states:
        problems.extend(state.complaints())
    return problems


def demand_ready_again(world: World, limit: float) -> None:
    """Ends the failure. Raises Broken unless every part is ready in time."""
    count_from_the_end(world)
    _READY.within(world, limit, lambda: look_at_parts(world))
