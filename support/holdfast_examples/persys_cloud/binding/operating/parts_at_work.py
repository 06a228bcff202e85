"""Checks that each component really works, and that it reports itself as not ready when it cannot."""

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

_STAYS_UNREADY_S = 5.0  # two readiness probes plus one second
_UNREADY_TIMEOUT_S = 30.0  # for a new pod to start responding, and then to stay unready that long
_UNREADY = Check(
    "the affected pod not ready and giving the reason, and all others ready",
    "A component that cannot work does not report it",
)
_READY = Check("every component ready", "A component is still not ready after the failure has ended")


@dataclass(frozen=True, slots=True)
class AtWork(TimedResponses, Inspection):
    """Each pod's responses to a health check and a real request, a timed DNS lookup, and the active sabotages."""

    late_headline: ClassVar[str] = "A component does not respond"
    mismatch_headline: ClassVar[str] = "A deliberate defect is switched on"
    answers: Sequence[tuple[str, HttpResponse]]
    dns_s: float
    named: Sequence[str]
    defects: Sequence[str]

    def late_or_failed(self, limit: float) -> Sequence[str]:
        """Return a problem for each request or DNS lookup that failed or took longer than `limit` seconds."""
        problems = []
        for pod, response in self.answers:
            if response.status != 200:
                problems.append(f"the request for {response.path} to {pod} failed: {response.describe_error()}")
        for pod, response in self.answers:
            if response.seconds > limit:
                problems.append(f"{pod} took {response.seconds:.1f} s to respond to {response.path}")
        if not self.named or self.dns_s > limit:
            problems.append("the DNS server did not return any scheduler in time")
        return problems

    def differences(self) -> Sequence[str]:
        """Return the sabotages (deliberate defects) that are switched on."""
        return self.defects

    def __str__(self) -> str:
        return "\n".join(
            f"{pod}: {response.path} {response.status} after {response.seconds:.2f} s" for pod, response in self.answers
        )


def look_up(world: World) -> AtWork:
    """Send test requests to every pod that is not terminating, ready or not, and to the Services and DNS."""
    cloud = cloud_of(world)
    pods: list[tuple[str, Pod]] = []
    for part in cloud.profile.workloads:
        pods.extend((part, pod) for pod in cloud.parts.pods(part) if not pod.leaving)
    requests = [(pod, cloud.plain(part, pod).to("GET", cloud.profile.entry(part).health)) for part, pod in pods]
    for part, pod in pods:
        if part in (GATEWAY, SCHEDULER):
            requests.append((pod, cloud.secure(part, pod.ip).to("GET", "/workloads")))
    for part, pod in pods:
        if part == DATABASE:
            requests.append((pod, cloud.plain(part, pod).to("POST", "/v3/kv/range", beginning_with(NODES))))
    responses = cloud.ask_all([request for _, request in requests])
    results = [(pod.name, response) for (pod, _), response in zip(requests, responses, strict=True)]
    for part, endpoint in ((GATEWAY, cloud.gateway), (SCHEDULER, cloud.schedulers)):
        results.append((f"the {part} at {endpoint.base}", cloud.ask(endpoint.to("GET", "/workloads"))))

    dns_started = time.monotonic()
    schedulers: list[str] = []
    with contextlib.suppress(announced.Silent):
        schedulers += announced.named(cloud)
    dns_s = time.monotonic() - dns_started

    sabotages: list[str] = []
    if cloud.own.cloud_telemetry:  # only the example has sabotages
        snapshot = counts.read(cloud, PROGRAMS)
        for part in PROGRAMS:
            sabotages.extend(f"{name} in the {part}" for name in snapshot.labels(part, "sabotage_active"))
    return AtWork(results, dns_s, schedulers, sabotages)


@dataclass(frozen=True, slots=True)
class Before:
    """The UIDs of the pods that existed before a scheduler was replaced."""

    uids: frozenset[str]


@dataclass(frozen=True, slots=True)
class Readiness:
    """The pods that lack a dependency, with their health responses, and the other pods, which must stay ready."""

    unable: Sequence[tuple[Pod, HttpResponse]]
    others: Sequence[Pod]

    def complaints(self, missing: str) -> Iterator[str]:
        """Yield a problem for each pod whose readiness is wrong, or that does not name the `missing` dependency."""
        for pod, response in self.unable:
            if pod.ready or response.status == 200:
                yield f"{pod.name} is reported as ready although it cannot reach the {missing}"
            elif missing not in str(response.json_field("reason")):
                yield f"the health check of {pod.name} does not name the {missing} as the reason: {response}"
        for pod in self.others:
            if not pod.ready:
                yield f"{pod.name} should be unaffected, but is no longer ready"
        if not self.unable:
            yield "the pod that should be unready does not exist"


# Step text -> (component, the dependency that it lacks).
UNABLE: Mapping[str, tuple[str, str]] = {
    "the new scheduler": (SCHEDULER, "database"),
    "the agent of this server": (AGENT, "engine"),
}


def look(world: World, part: str) -> Readiness:
    """Read the readiness of the affected pod (a new scheduler, or the current server's agent) and of all others.

    Raise Unknown while the affected pod has no IP address.
    """
    demand_open(world.installation.profile, "status_pages")
    cloud = cloud_of(world)
    pods: dict[str, Pod] = {}
    for component in PROGRAMS:
        pods |= {pod.name: pod for pod in cloud.parts.pods(component) if not pod.leaving}
    if part == AGENT:
        affected = [pods[cloud.server]]
    else:
        affected = [pod for pod in pods.values() if pod.uid not in world.things.get(Before).uids]
    if not all(pod.ip for pod in affected):
        raise Unknown("the new pod has no IP address yet")
    responses = cloud.ask_all([cloud.plain(part, pod).to("GET", cloud.profile.entry(part).health) for pod in affected])
    others = [pod for pod in pods.values() if pod not in affected]
    return Readiness(list(zip(affected, responses, strict=True)), others)


def demand_unready(world: World, affected: tuple[str, str]) -> None:
    """Raise Broken unless only the affected pod becomes unready, stays so, and names its missing dependency.

    `affected` is (component, missing dependency).
    """
    part, missing = affected
    _UNREADY.within(world, _UNREADY_TIMEOUT_S, lambda: look(world, part).complaints(missing), lasting=_STAYS_UNREADY_S)


def look_at_parts(world: World) -> Sequence[str]:
    """Return the problems of all components, such as missing or unready pods."""
    states = world.installation.parts.states()
    if not states:
        return ["no component of the platform was found"]
    problems: list[str] = []
    for state in states:
        problems.extend(state.complaints())
    return problems


def demand_ready_again(world: World, limit: float) -> None:
    """Wait for the fault to end. Raise Broken unless every component is ready within `limit` seconds after that."""
    count_from_the_end(world)
    _READY.within(world, limit, lambda: look_at_parts(world))
