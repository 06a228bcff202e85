"""A frozen pod must leave the Service's endpoints, be restarted and return, while the others keep serving."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field

from holdfast.base.english import the
from holdfast.base.errors import Broken, Unknown
from holdfast.base.hosts import with_port
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline, steadily
from holdfast.checks.web.reach.proof import pods_with_traffic
from holdfast.faults.base import Injection
from holdfast.report.attach import attach_table
from holdfast.scenario.guards.pod_data.guard import data_at_risk
from holdfast.scenario.injection.injector import injector, warm_up
from holdfast.scenario.platform import grpc_health
from holdfast.scenario.platform.grpc_health import SERVING
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod, Workload
from holdfast.scenario.world import World
from holdfast.verdicts.verdict import ServiceStatistics, service

HANGS_S = 150.0  # seconds: far longer than a restart may take; the restart ends it
_LOOK_EVERY_S = 0.25  # between two reads of the EndpointSlices
_NEEDED = 100  # requests to each other pod that a verdict needs
_ANSWER_S = 3.0  # seconds for one answer of the pod that is back
_SERVICE = "kubernetes.io/service-name"


@dataclass(slots=True)
class Hanging:
    """A pod whose processes were all stopped."""

    system: Installation
    pod: Pod
    injection: Injection
    before: float  # on the suite's clock, before the fault
    in_effect: float
    blind: Sequence[str] = field(default=(), kw_only=True)  # why its readiness probe may not notice it
    last_in: float = field(default=0.0)  # start of the last poll that found it among the endpoints
    first_out: float = field(default=0.0)  # end of the first poll that did not


def hang_one(world: World, part: str) -> Hanging:
    """Stops all processes of one pod of the application. Raises Unknown when none or only one is ready."""
    system, traffic = world.installation, world.traffic
    if part != system.application:
        raise Unknown(f"only a pod of the {system.application} can be frozen here, not one of {the(part)}")
    data_at_risk(world, part)  # assess now, so that the guard takes none of the measured time
    warm_up(world)
    application = system.the(Workload, system.application)
    pods = application.ready_pods()
    if len(pods) < 2:  # the others have to serve
        raise Unknown(f"{len(pods)} pods of the application are ready, two are needed")
    pods = pods_with_traffic(world, application)
    blind = _blind_check(system, pods[0])
    ready, before = injector(world), SYSTEM_CLOCK.now()
    injection = ready.inject(application.frozen([pods[0]], HANGS_S), [traffic.run], [pods[0]])
    in_effect = traffic.run.to_suite_time(traffic.run.marks[injection.after])
    return Hanging(system, pods[0], injection, before, in_effect, blind=blind)


def in_service(system: Installation, part: str = "") -> set[str]:
    """The ready endpoint addresses of a workload's Service (default: the application's).

    Raises Unknown when there is no such Service.
    """
    name = part or system.application
    services = list(system.profile.entry(name).services) or system.addresses.in_front_of(name)
    if not services:
        raise Unknown(f"no Service leads to {the(name)}, so it has no endpoints to check")
    labels = f"{_SERVICE}={services[0]}"
    slices = system.cluster.list("endpointslices", system.namespace, labels=labels)
    ready = [one for body in slices for one in body.get("endpoints") or [] if one.get("conditions", {}).get("ready")]
    return {str(address) for one in ready for address in one["addresses"]}


def demand_out_of_service(world: World, limit: float) -> None:
    """Raises Broken unless the frozen pod leaves the ready endpoints within `limit` seconds."""
    hung = world.things.get(Hanging)

    def look(_: Deadline) -> bool:
        begun = SYSTEM_CLOCK.now()
        inside = hung.pod.ip in in_service(hung.system)
        hung.last_in, hung.first_out = (begun, 0.0) if inside else (hung.last_in, SYSTEM_CLOCK.now())
        return inside

    still = f"pods receive requests although they do not answer: {hung.pod.name} is still in service"
    outside: ComplaintMatcher[bool] = without_complaints(
        "no more requests for it",
        lambda inside: [still, *hung.blind] if inside else [],
    )
    reason = f"An instance that hangs was not taken out of service within {limit:g} s"
    left = max(0.0, limit - (SYSTEM_CLOCK.now() - hung.in_effect))
    world.eventually(look, outside, left, reason, pause=steadily(_LOOK_EVERY_S))
    _judge_out(hung, limit, reason)
    bounds = f"{max(0.0, hung.last_in - hung.in_effect):.1f} to {hung.first_out - hung.before:.1f} s"
    attach_table("Out of service", ["figure", "value"], [("promised", f"{limit:g} s"), ("after", bounds)])


def _blind_check(system: Installation, pod: Pod) -> list[str]:
    """Why the pod's readiness probe cannot detect a frozen process, judged by its spec."""
    bodies = [one for one in system.parts.bodies(system.application) if one["metadata"]["name"] == pod.name]
    name = system.profile.entry(system.application).container
    checks = [one.get("readinessProbe") for body in bodies for one in body["spec"]["containers"] if one["name"] == name]
    if None in checks:
        return ["it has no readiness probe"]
    only_connects = "its readiness probe is a tcpSocket, which the kernel accepts for a frozen process"
    return [only_connects for check in checks if "tcpSocket" in check]


def demand_all_out(world: World, part: str, limit: float) -> None:
    """Raises Broken unless no pod of a workload receives requests, `limit` seconds after the failure.

    Callers over gRPC keep their connections: each pod's health service must stop reporting SERVING.
    """
    nobody: ComplaintMatcher[Collection[str]] = without_complaints("no ready endpoint", lambda inside: [*inside])
    left = world.incident.left(limit)
    reason = f"{the(part, 'The')} was not taken out of service within {limit:g} s"
    world.eventually(lambda _: _serving(world.installation, part), nobody, left, reason, pause=steadily(_LOOK_EVERY_S))


def _serving(system: Installation, part: str) -> Collection[str]:
    """Why callers still use the workload's pods: ready endpoints, or gRPC health SERVING."""
    inside, port = in_service(system, part), system.profile.entry(part).grpc
    addresses = [with_port(pod.ip, port) for pod in system.parts.pods(part) if port and not pod.leaving]
    said = {one: grpc_health.say(system.observer, one, _ANSWER_S) for one in addresses}
    still = [f"{len(inside)} pods pass their readiness probe, and receive requests"] if inside else []
    return still + [f"{the(part)} calls itself ready although it is not" for one in said.values() if one == SERVING]


def _judge_out(hung: Hanging, limit: float, reason: str) -> None:
    """Passes only by the upper bound, fails only by the lower one."""
    lower, upper = hung.last_in - hung.in_effect, hung.first_out - hung.before
    if lower > limit:
        raise Broken(f"{reason} (at least {lower:.1f} s).")
    if upper > limit:
        took = f"An instance that hangs was out of service after {max(0.0, lower):.1f} to {upper:.1f} s"
        raise Unknown(f"{took}, too close to the promised {limit:g} s to tell. Run it again.")


def demand_back(world: World, limit: float) -> None:
    """Raises Broken unless the same pod serves again after exactly one restart, in time."""
    hung, system = world.things.get(Hanging), world.installation

    def look(_: Deadline) -> Pod | None:
        return next((pod for pod in system.parts.pods(system.application) if pod.uid == hung.pod.uid), None)

    def complaints(pod: Pod | None) -> list[str]:
        if pod is None:
            return [f"{hung.pod.name} is gone"]
        number = pod.restarts - hung.pod.restarts
        if number != 1:
            return [f"{pod.name} was restarted {number} times"]
        served = pod.ready and pod.ip in in_service(system)
        silent = system.exchanges[system.application](pod.ip, _ANSWER_S) if served else "is not in service"
        return [f"{pod.name} {silent}"] if silent else []

    matcher: ComplaintMatcher[Pod | None] = without_complaints("the pod back after one restart", complaints)
    left = max(0.0, limit - (SYSTEM_CLOCK.now() - hung.before))
    world.eventually(look, matcher, left, f"An instance that hung was not back within {limit:g} s")
    rows = [("promised", f"{limit:g} s"), ("after", f"{SYSTEM_CLOCK.now() - hung.before:.1f} s")]
    attach_table("Back in service", ["figure", "value"], rows)
    injector(world).end(hung.injection)


@dataclass(frozen=True, slots=True)
class Others:
    """Results of the requests to the other pods, from the fault to the end."""

    services: Mapping[str, ServiceStatistics]  # by pod

    def __str__(self) -> str:
        return ", ".join(f"{name} {one.failed} of {one.attempts} failed" for name, one in self.services.items())


def looks_at_others(world: World) -> Others:
    """Stop the traffic, and evaluate it for each pod except the hung one. Raises Unknown if it was interrupted."""
    hung = world.things.get(Hanging)
    traffic = world.traffic
    since = traffic.run.marks[hung.injection.before]
    journal = traffic.stop()
    if journal.interrupted:
        raise Unknown(f"the traffic was interrupted: {journal.end_reason}")
    probe_prefix = traffic.leading.rpartition("-")[0]
    service_by_pod = {}
    for number, pod_name in enumerate(traffic.running_probes.addressed_pods):
        if pod_name != hung.pod.name:
            attempts = journal.attempts(f"{probe_prefix}-{number}")
            until = max((attempt.start for attempt in attempts), default=since)
            service_by_pod[pod_name] = service(attempts, since, until)
    return Others(service_by_pod)


def all_served() -> ComplaintMatcher[Others]:
    """Matches when no request to another pod failed. Raises Unknown when there were too few."""

    def complaints(seen: Others) -> list[str]:
        found = [_failed(name, one) for name, one in seen.services.items() if one.failed]
        few = [name for name, one in seen.services.items() if one.attempts < _NEEDED]
        if not found and (few or not seen.services):
            raise Unknown(f"too few requests: {seen}")
        return found

    return without_complaints("every request to the other pods answered", complaints)


def _failed(name: str, seen: ServiceStatistics) -> str:
    errors: Sequence[str] = [f"{count} x {text}" for text, count in seen.errors.items()]
    return f"{name}: {seen.failed} of {seen.attempts} requests failed: {'; '.join(errors)}"
