"""A frozen pod must leave the Service's endpoints, be restarted and return, while the others keep serving."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field

from holdfast.base.english import the
from holdfast.base.errors import Broken, Unknown
from holdfast.base.hosts import with_port
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline, fixed_interval
from holdfast.facts.attach import attach_table
from holdfast.faults.base import Injection
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod, Workload
from holdfast.scenario.world import World
from holdfast.verdicts.verdict import ServiceStatistics, compute_service_statistics
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints
lazy from holdfast.checks.web.reach.proof import pods_with_traffic
lazy from holdfast.scenario.guards.pod_data.guard import data_at_risk
lazy from holdfast.scenario.injection.injector import injector, warm_up
lazy from holdfast.scenario.platform import grpc_health
lazy from holdfast.scenario.platform.grpc_health import SERVING

FREEZE_S = 150.0  # seconds: far longer than a restart may take; the restart ends it
_POLL_INTERVAL_S = 0.25  # between two reads of the EndpointSlices
_MIN_REQUESTS_PER_POD = 100  # requests to each other pod that a verdict needs
_RESPONSE_TIMEOUT_S = 3.0
_SERVICE_NAME_LABEL = "kubernetes.io/service-name"


@dataclass(slots=True)
class HungPod:
    """A pod whose processes were all stopped."""

    system: Installation
    pod: Pod
    injection: Injection
    before: float  # the time just before the fault, on holdfast's clock
    in_effect: float
    probe_weaknesses: Sequence[str] = field(default=(), kw_only=True)  # why its readiness probe may not notice it
    last_in: float = field(default=0.0)  # start of the last poll that found it among the endpoints
    first_out: float = field(default=0.0)  # end of the first poll that did not


def freeze_one_pod(world: World, workload: str) -> HungPod:
    """Suspend all processes of one pod of the application. Raise Unknown unless at least two pods are ready."""
    system, traffic = world.installation, world.traffic
    if workload != system.application:
        raise Unknown(f"only a pod of the {system.application} can be frozen here, not one of {the(workload)}")
    data_at_risk(world, workload)  # assess now, so that the guard takes none of the measured time
    warm_up(world)
    application = system.the(Workload, system.application)
    pods = application.ready_pods()
    if len(pods) < 2:  # the others have to serve
        raise Unknown(f"this needs two ready pods of the application, but it has {len(pods)}")
    pods = pods_with_traffic(world, application)
    weaknesses = _readiness_probe_weaknesses(system, pods[0])
    fault_injector, before = injector(world), SYSTEM_CLOCK.now()
    injection = fault_injector.inject(application.freeze_fault([pods[0]], FREEZE_S), [traffic.run], [pods[0]])
    in_effect = traffic.run.to_suite_time(traffic.run.marks[injection.after])
    return HungPod(system, pods[0], injection, before, in_effect, probe_weaknesses=weaknesses)


def ready_endpoint_ips(system: Installation, workload: str = "") -> set[str]:
    """Return the ready endpoint addresses of a workload's Service, by default the application's.

    Raise Unknown if there is no such Service. Without Kubernetes, they are the instances that pass their health check.
    """
    name = workload or system.application
    if not system.platform.is_kubernetes:
        return {pod.ip for pod in system.parts.ready_pods(name)}
    services = list(system.profile.entry(name).services) or system.service_reader.services_of(name)
    if not services:
        raise Unknown(f"no Service leads to {the(name)}, so it has no endpoints to check")
    labels = f"{_SERVICE_NAME_LABEL}={services[0]}"
    slices = system.cluster.list("endpointslices", system.profile.namespace_of(name), labels=labels)
    addresses: set[str] = set()
    for body in slices:
        for endpoint in body.get("endpoints") or []:
            if endpoint.get("conditions", {}).get("ready"):
                addresses.update(str(address) for address in endpoint["addresses"])
    return addresses


def assert_out_of_service(world: World, limit: float) -> None:
    """Raise Broken unless the frozen pod leaves the ready endpoints within `limit` seconds."""
    hung = world.things.get(HungPod)

    def poll(_: Deadline) -> bool:
        begun = SYSTEM_CLOCK.now()
        is_endpoint = hung.pod.ip in ready_endpoint_ips(hung.system)
        if is_endpoint:
            hung.last_in = begun
            hung.first_out = 0.0
        else:
            hung.first_out = SYSTEM_CLOCK.now()
        return is_endpoint

    problem = f"pods receive requests although they do not answer: {hung.pod.name} is still in service"
    removed: ComplaintMatcher[bool] = without_complaints(
        "the pod removed from the Service's endpoints",
        lambda is_endpoint: [problem, *hung.probe_weaknesses] if is_endpoint else [],
    )
    reason = f"A pod that hangs was not taken out of service within {limit:g} s"
    remaining_s = max(0.0, limit - (SYSTEM_CLOCK.now() - hung.in_effect))
    world.eventually(poll, removed, remaining_s, reason, pause=fixed_interval(_POLL_INTERVAL_S))
    _assert_removal_time(hung, limit, reason)
    bounds = f"{max(0.0, hung.last_in - hung.in_effect):.1f} to {hung.first_out - hung.before:.1f} s"
    attach_table("Out of service", ["figure", "value"], [("promised", f"{limit:g} s"), ("after", bounds)])


def _readiness_probe_weaknesses(system: Installation, pod: Pod) -> list[str]:
    """Return the reasons, judging by its spec, why the pod's readiness probe cannot detect a frozen process."""
    bodies = [body for body in system.parts.pod_objects(system.application) if body["metadata"]["name"] == pod.name]
    name = system.profile.entry(system.application).container
    probes = []
    for body in bodies:
        for container in body["spec"]["containers"]:
            if container["name"] == name:
                probes.append(container.get("readinessProbe"))
    if None in probes:
        return ["it has no readiness probe"]
    only_connects = "its readiness probe is a tcpSocket, which the kernel accepts for a frozen process"
    return [only_connects for probe in probes if "tcpSocket" in probe]


def assert_all_out_of_service(world: World, workload: str, limit: float) -> None:
    """Raise Broken unless all pods of a workload stop receiving requests within `limit` seconds of the fault.

    gRPC clients keep their connections, so each pod's health service must also stop reporting SERVING.
    """
    none_in_service: ComplaintMatcher[Collection[str]] = without_complaints(
        "no ready endpoint", lambda reasons: [*reasons]
    )
    remaining_s = world.incident.seconds_left(limit)
    reason = f"{the(workload, 'The')} was not taken out of service within {limit:g} s"
    world.eventually(
        lambda _: _reasons_still_in_service(world.installation, workload),
        none_in_service,
        remaining_s,
        reason,
        pause=fixed_interval(_POLL_INTERVAL_S),
    )


def _reasons_still_in_service(system: Installation, workload: str) -> Collection[str]:
    """Return why clients still use the workload's pods: they are ready endpoints, or their gRPC health is SERVING."""
    endpoints, port = ready_endpoint_ips(system, workload), system.profile.entry(workload).grpc
    addresses = [with_port(pod.ip, port) for pod in system.parts.pods(workload) if port and not pod.leaving]
    statuses = {
        address: grpc_health.query_status(system.observer, address, _RESPONSE_TIMEOUT_S) for address in addresses
    }
    reasons = [f"{len(endpoints)} pods pass their readiness probe, and receive requests"] if endpoints else []
    for status in statuses.values():
        if status == SERVING:
            reasons.append(f"{the(workload)} calls itself ready although it is not")
    return reasons


def _assert_removal_time(hung: HungPod, limit: float, reason: str) -> None:
    """Raise Broken if the pod certainly left the endpoints after the limit, and Unknown if it is too close to tell."""
    lower, upper = hung.last_in - hung.in_effect, hung.first_out - hung.before
    if lower > limit:
        raise Broken(f"{reason} (at least {lower:.1f} s).")
    if upper > limit:
        took = f"A pod that hangs was out of service after {max(0.0, lower):.1f} to {upper:.1f} s"
        raise Unknown(f"{took}, too close to the promised {limit:g} s to tell. Run it again.")


def assert_back_in_service(world: World, limit: float) -> None:
    """Raise Broken unless the frozen pod serves again within `limit` seconds, after exactly one restart."""
    hung, system = world.things.get(HungPod), world.installation

    def poll(_: Deadline) -> Pod | None:
        return next((pod for pod in system.parts.pods(system.application) if pod.uid == hung.pod.uid), None)

    def complaints(pod: Pod | None) -> list[str]:
        if pod is None:
            return [f"{hung.pod.name} is gone"]
        restarts = pod.restarts - hung.pod.restarts
        if restarts != 1:
            return [f"{pod.name} was restarted {restarts} times"]
        served = pod.ready and pod.ip in ready_endpoint_ips(system)
        problem = (
            system.health_checks[system.application](pod.ip, _RESPONSE_TIMEOUT_S) if served else "is not in service"
        )
        return [f"{pod.name} {problem}"] if problem else []

    matcher: ComplaintMatcher[Pod | None] = without_complaints("the pod back after one restart", complaints)
    remaining_s = max(0.0, limit - (SYSTEM_CLOCK.now() - hung.before))
    world.eventually(poll, matcher, remaining_s, f"A pod that hung was not back within {limit:g} s")
    rows = [("promised", f"{limit:g} s"), ("after", f"{SYSTEM_CLOCK.now() - hung.before:.1f} s")]
    attach_table("Back in service", ["figure", "value"], rows)
    injector(world).end(hung.injection)


@dataclass(frozen=True, slots=True)
class OtherPodsResults:
    """Results of the requests to the other pods, from the fault to the end."""

    services: Mapping[str, ServiceStatistics]  # by pod

    def __str__(self) -> str:
        return ", ".join(
            f"{name} {statistics.failed} of {statistics.attempts} failed" for name, statistics in self.services.items()
        )


def evaluate_other_pods(world: World) -> OtherPodsResults:
    """Stop the traffic, and evaluate it for each pod except the hung one. Raise Unknown if it was interrupted."""
    hung = world.things.get(HungPod)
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
            service_by_pod[pod_name] = compute_service_statistics(attempts, since, until)
    return OtherPodsResults(service_by_pod)


def all_served() -> ComplaintMatcher[OtherPodsResults]:
    """Match if no request to another pod failed. Raise Unknown if there were too few."""

    def complaints(results: OtherPodsResults) -> list[str]:
        problems = [
            _describe_failures(name, statistics) for name, statistics in results.services.items() if statistics.failed
        ]
        few = [name for name, statistics in results.services.items() if statistics.attempts < _MIN_REQUESTS_PER_POD]
        if not problems and (few or not results.services):
            raise Unknown(f"too few requests: {results}")
        return problems

    return without_complaints("every request to the other pods answered", complaints)


def _describe_failures(name: str, statistics: ServiceStatistics) -> str:
    errors: Sequence[str] = [f"{count} x {text}" for text, count in statistics.errors.items()]
    return f"{name}: {statistics.failed} of {statistics.attempts} requests failed: {'; '.join(errors)}"
