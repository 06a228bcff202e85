"""Checks that each component really works, and that it reports itself as not ready when it cannot."""

from __future__ import annotations

import contextlib
import math
import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import ClassVar

from holdfast import HttpResponse, Pod, Unknown, World
from holdfast.plugin.checks import Inspection, TimedResponses
from holdfast.plugin.store import Complaint
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.persys_cloud.binding.checks import CloudCheck, start_limit_timer_after_fault
from holdfast_examples.persys_cloud.binding.cloud import cloud_of
from holdfast_examples.persys_cloud.binding.operating import metric_checks, service_discovery
from holdfast_examples.persys_cloud.binding.records import NODES, prefix_range
from holdfast_examples.persys_cloud.binding.settings import AGENT, DATABASE, GATEWAY, PROGRAMS, SCHEDULER

_STAYS_UNREADY_S = 5.0  # two readiness probes plus one second
_UNREADY_TIMEOUT_S = 30.0  # for a new pod to start responding, and then to stay unready that long
_UNREADY = CloudCheck(
    "the affected pod not ready and giving the reason, and all others ready",
    "A component that cannot work does not report it",
)
_READY = CloudCheck("every component ready", "A component is still not ready after the failure has ended")


@dataclass(frozen=True, slots=True)
class ComponentResponses(TimedResponses, Inspection):
    """Each pod's responses to a health check and a real request, and a timed DNS lookup."""

    late_headline: ClassVar[str] = "A component does not respond"
    mismatch_headline: ClassVar[str] = "A component responds with an error"
    answers: Sequence[tuple[str, HttpResponse]]
    dns_s: float
    schedulers_in_dns: Sequence[str]

    def late_or_failed(self, limit: float) -> Sequence[str]:
        """Return a problem for each request or DNS lookup that failed or took longer than `limit` seconds."""
        problems = []
        for pod, response in self.answers:
            if response.status != 200:
                problems.append(f"the request for {response.path} to {pod} failed: {response.describe_error()}")
        for pod, response in self.answers:
            if response.seconds > limit:
                problems.append(f"{pod} took {response.seconds:.1f} s to respond to {response.path}")
        if not self.schedulers_in_dns or self.dns_s > limit:
            problems.append("the DNS server did not return any scheduler in time")
        return problems

    def differences(self) -> Sequence[str]:
        """Return a problem for each request or DNS lookup that failed, however long it took."""
        return self.late_or_failed(math.inf)

    def __str__(self) -> str:
        return "\n".join(
            f"{pod}: {response.path} {response.status} after {response.seconds:.2f} s" for pod, response in self.answers
        )


def probe_components(world: World) -> ComponentResponses:
    """Send test requests to every pod that is not terminating, ready or not, and to the Services and DNS.

    Raise Unknown if one of the example's sabotages is active, because the responses would then prove nothing.
    """
    cloud = cloud_of(world)
    pods: list[tuple[str, Pod]] = []
    for part in cloud.profile.workloads:
        pods.extend((part, pod) for pod in cloud.parts.pods(part) if not pod.leaving)
    requests = [
        (pod, cloud.http_endpoint(part, pod).build_request("GET", cloud.profile.entry(part).health))
        for part, pod in pods
    ]
    for part, pod in pods:
        if part in (GATEWAY, SCHEDULER):
            requests.append((pod, cloud.secure(part, pod.ip).build_request("GET", "/workloads")))
    for part, pod in pods:
        if part == DATABASE:
            requests.append(
                (pod, cloud.http_endpoint(part, pod).build_request("POST", "/v3/kv/range", prefix_range(NODES)))
            )
    responses = cloud.send_all([request for _, request in requests])
    results = [(pod.name, response) for (pod, _), response in zip(requests, responses, strict=True)]
    for part, endpoint in ((GATEWAY, cloud.gateway), (SCHEDULER, cloud.schedulers)):
        results.append(
            (f"the {part} at {endpoint.base}", cloud.send_request(endpoint.build_request("GET", "/workloads")))
        )

    dns_started = time.monotonic()
    schedulers: list[str] = []
    with contextlib.suppress(service_discovery.DnsUnavailable):
        schedulers += service_discovery.resolve_schedulers(cloud)
    dns_s = time.monotonic() - dns_started

    sabotages: list[str] = []
    if cloud.own.cloud_telemetry:  # only the example has sabotages
        snapshot = metric_checks.scrape_metrics(cloud, PROGRAMS)
        for part in PROGRAMS:
            sabotages.extend(f"{name} in the {part}" for name in snapshot.labels(part, "sabotage_active"))
    if sabotages:
        raise Unknown(f"a sabotage of the example is still active: {', '.join(sabotages)}")
    return ComponentResponses(results, dns_s, schedulers)


@dataclass(frozen=True, slots=True)
class OriginalPods:
    """The UIDs of the pods that existed before a scheduler was replaced."""

    uids: frozenset[str]


@dataclass(frozen=True, slots=True)
class PodReadiness:
    """The pods that lack a dependency, with their health responses, and the other pods, which must stay ready."""

    affected: Sequence[tuple[Pod, HttpResponse]]
    others: Sequence[Pod]

    def complaints(self, missing: str) -> Iterator[str]:
        """Yield a problem for each pod whose readiness is wrong, or that does not name the `missing` dependency."""
        for pod, response in self.affected:
            if pod.ready or response.status == 200:
                yield f"{pod.name} is reported as ready although it cannot reach the {missing}"
            elif missing not in str(response.json_field("reason")):
                yield f"the health check of {pod.name} does not name the {missing} as the reason: {response}"
        for pod in self.others:
            if not pod.ready:
                yield f"{pod.name} should be unaffected, but is no longer ready"
        if not self.affected:
            yield "the pod that should be unready does not exist"


# Step text -> (component, the dependency that it lacks).
MISSING_DEPENDENCIES: Mapping[str, tuple[str, str]] = {
    "the new scheduler": (SCHEDULER, "database"),
    "the agent of this server": (AGENT, "engine"),
}


def read_pod_readiness(world: World, part: str) -> PodReadiness:
    """Read the readiness of the affected pod (a new scheduler, or the current server's agent) and of all others.

    Raise Unknown while the affected pod has no IP address.
    """
    require_capabilities(world.installation.profile, "status_pages")
    cloud = cloud_of(world)
    pods: dict[str, Pod] = {}
    for component in PROGRAMS:
        pods |= {pod.name: pod for pod in cloud.parts.pods(component) if not pod.leaving}
    if part == AGENT:
        affected = [pods[cloud.current_server]]
    else:
        affected = [pod for pod in pods.values() if pod.uid not in world.things.get(OriginalPods).uids]
    if not all(pod.ip for pod in affected):
        raise Unknown("the new pod has no IP address yet")
    responses = cloud.send_all(
        [cloud.http_endpoint(part, pod).build_request("GET", cloud.profile.entry(part).health) for pod in affected]
    )
    others = [pod for pod in pods.values() if pod not in affected]
    return PodReadiness(list(zip(affected, responses, strict=True)), others)


def assert_only_affected_pod_unready(world: World, affected: tuple[str, str]) -> None:
    """Raise Broken unless only the affected pod becomes unready, stays so, and names its missing dependency.

    `affected` is (component, missing dependency).
    """
    part, missing = affected
    _UNREADY.assert_within(
        world, _UNREADY_TIMEOUT_S, lambda: read_pod_readiness(world, part).complaints(missing), lasting=_STAYS_UNREADY_S
    )


def read_component_problems(world: World) -> Sequence[Complaint]:
    """Return the problems of all components, such as missing or unready pods."""
    states = world.installation.parts.states()
    if not states:
        return ["no component of the platform was found"]
    problems: list[Complaint] = []
    for state in states:
        problems.extend(state.complaints())
    return problems


def assert_ready_again(world: World, limit: float) -> None:
    """Wait for the fault to end. Raise Broken unless every component is ready within `limit` seconds after that."""
    start_limit_timer_after_fault(world)
    _READY.assert_within(world, limit, lambda: read_component_problems(world))
