"""An instance of the application that hangs: taken out of service, restarted, back; the others serve on."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Broken, Deadline, Unknown
from holdfast.faults.base import Injection
from holdfast.observer.verdicts import Service, service
from holdfast.report.attach import attach_table
from holdfast.scenario import grpc_health
from holdfast.scenario.fault_injection import injector, warm_up
from holdfast.scenario.grpc_health import SERVING
from holdfast.scenario.incident import let_happen
from holdfast.scenario.installation import Installation
from holdfast.scenario.workloads import Pod, Workload
from holdfast.scenario.world import World

_HANGS_S = 150.0  # seconds: far longer than a restart may take; the restart ends it
_LOOK_EVERY_S = 0.25  # seconds between two looks at who is in service
_NEEDED = 100  # looks at each other instance without which nothing is said
_ANSWER_S = 3.0  # seconds for one answer of the instance that is back
_SERVICE = "kubernetes.io/service-name"


@dataclass(slots=True)
class Hanging:
    """An instance whose processes were all stopped."""

    system: Installation
    pod: Pod
    injection: Injection
    before: float  # on the suite's clock, before the fault
    in_effect: float
    blind: Sequence[str] = field(default=(), kw_only=True)  # why its readiness check may not notice it
    last_in: float = field(default=0.0)  # the last look that found it in service began then
    first_out: float = field(default=0.0)  # the first look that did not find it ended then


def hang_one(world: World, part: str) -> Hanging:
    """Stops all processes of one instance of the application. Raises Unknown when none or only one is ready."""
    system, traffic = world.installation, world.traffic
    if part != system.application:
        raise Unknown(f"only of the {system.application} it is known who receives requests: no {part} can hang here")
    warm_up(world)
    application = system.the(Workload, system.application)
    pods = application.ready_pods()
    if len(pods) < 2:  # the others have to serve
        raise Unknown(f"{len(pods)} instances of the application are ready")
    blind = _blind_check(system, pods[0])
    ready, before = injector(world), SYSTEM_CLOCK.now()
    injection = ready.inject(application.frozen([pods[0]], _HANGS_S), [traffic.run], [pods[0]])
    in_effect = traffic.run.to_suite_time(traffic.run.marks[injection.after])
    return Hanging(system, pods[0], injection, before, in_effect, blind=blind)


def silence(world: World, part: str, seconds: float) -> None:
    """All instances of a part stop answering without ending, and go on by themselves after so many seconds."""
    workload = world.installation.the(Workload, part)
    pods = workload.ready_pods()
    if not pods:
        raise Unknown(f"no instance of the {part} is ready that could stop answering")
    let_happen(world, workload.frozen(pods, seconds), pods)


def in_service(system: Installation, part: str = "") -> set[str]:
    """Addresses to which the Service of a workload, of the application unless another is named, sends requests now.

    Raises Unknown when there is no such Service.
    """
    name = part or system.application
    services = list(system.profile.entry(name).services) or system.addresses.in_front_of(name)
    if not services:
        raise Unknown(f"no Service leads to the {name}, so nobody knows which of its instances receive requests")
    labels = f"{_SERVICE}={services[0]}"
    slices = system.cluster.list("endpointslices", system.namespace, labels=labels)
    ready = [one for body in slices for one in body.get("endpoints") or [] if one.get("conditions", {}).get("ready")]
    return {str(address) for one in ready for address in one["addresses"]}


def demand_out_of_service(world: World, limit: float) -> None:
    """Raises Broken unless the instance receives no more requests, `limit` seconds after it hung at the latest."""
    story = world.things.get(Hanging)

    def look(_: Deadline) -> bool:
        begun = SYSTEM_CLOCK.now()
        inside = story.pod.ip in in_service(story.system)
        story.last_in, story.first_out = (begun, 0.0) if inside else (story.last_in, SYSTEM_CLOCK.now())
        return inside

    still = f"instances receive requests although they do not answer: {story.pod.name} is still in service"
    outside: ComplaintMatcher[bool] = without_complaints(
        "no more requests for it",
        lambda inside: [still, *story.blind] if inside else [],
    )
    reason = f"An instance that hangs was not taken out of service within {limit:g} s"
    left = max(0.0, limit - (SYSTEM_CLOCK.now() - story.in_effect))
    world.eventually(look, outside, left, reason, pause=_pause)
    _judge_out(story, limit, reason)
    bounds = f"{max(0.0, story.last_in - story.in_effect):.1f} to {story.first_out - story.before:.1f} s"
    attach_table("Out of service", ["figure", "value"], [("promised", f"{limit:g} s"), ("after", bounds)])


def _blind_check(system: Installation, pod: Pod) -> list[str]:
    """What keeps the readiness check of the instance from noticing that it hangs, as far as its settings tell."""
    bodies = [one for one in system.parts.bodies(system.application) if one["metadata"]["name"] == pod.name]
    name = system.profile.entry(system.application).container
    checks = [one.get("readinessProbe") for body in bodies for one in body["spec"]["containers"] if one["name"] == name]
    if None in checks:
        return ["it has no readiness check"]
    only_connects = "its readiness check only opens a connection, which the machine accepts for a program that hangs"
    return [only_connects for check in checks if "tcpSocket" in check]


def demand_all_out(world: World, part: str, limit: float) -> None:
    """Raises Broken unless no instance of a workload receives requests, `limit` seconds after the failure.

    Callers over gRPC keep their connections: there each instance must say itself that it does not serve.
    """
    nobody: ComplaintMatcher[Collection[str]] = without_complaints("no instance in service", lambda inside: [*inside])
    left, reason = world.incident.left(limit), f"The {part} was not taken out of service within {limit:g} s"
    world.eventually(lambda _: _serving(world.installation, part), nobody, left, reason, pause=_pause)


def _serving(system: Installation, part: str) -> Collection[str]:
    """Why callers still take instances of a workload for good ones, as their Service or they themselves say so."""
    inside, port = in_service(system, part), system.profile.entry(part).grpc
    addresses = [f"{pod.ip}:{port}" for pod in system.parts.pods(part) if port and not pod.leaving]
    said = {one: grpc_health.say(system.observer, one, _ANSWER_S) for one in addresses}
    still = [f"{len(inside)} instances say that they are ready, and receive requests"] if inside else []
    return still + [f"the {part} calls itself ready although it is not" for one in said.values() if one == SERVING]


def _pause(deadline: Deadline) -> None:
    SYSTEM_CLOCK.sleep(deadline.left(at_most=_LOOK_EVERY_S))


def _judge_out(story: Hanging, limit: float, reason: str) -> None:
    """Kept by the upper bound only, broken by the lower one only."""
    lower, upper = story.last_in - story.in_effect, story.first_out - story.before
    if lower > limit:
        raise Broken(f"{reason} (at least {lower:.1f} s).")
    if upper > limit:
        raise Unknown(f"{reason}: out of service after {max(0.0, lower):.1f} to {upper:.1f} s, look more often")


def demand_back(world: World, limit: float) -> None:
    """Raises Broken unless the same instance serves again after exactly one restart, in time."""
    story, system = world.things.get(Hanging), world.installation

    def look(_: Deadline) -> Pod | None:
        return next((pod for pod in system.parts.pods(system.application) if pod.uid == story.pod.uid), None)

    def complaints(pod: Pod | None) -> list[str]:
        if pod is None:
            return [f"{story.pod.name} is gone"]
        number = pod.restarts - story.pod.restarts
        if number != 1:
            return [f"{pod.name} was restarted {number} times"]
        served = pod.ready and pod.ip in in_service(system)
        silent = system.exchanges[system.application](pod.ip, _ANSWER_S) if served else "is not in service"
        return [f"{pod.name} {silent}"] if silent else []

    matcher: ComplaintMatcher[Pod | None] = without_complaints("the instance back after one restart", complaints)
    left = max(0.0, limit - (SYSTEM_CLOCK.now() - story.before))
    world.eventually(look, matcher, left, f"An instance that hung was not back within {limit:g} s")
    rows = [("promised", f"{limit:g} s"), ("after", f"{SYSTEM_CLOCK.now() - story.before:.1f} s")]
    attach_table("Back in service", ["figure", "value"], rows)
    injector(world).end(story.injection)


@dataclass(frozen=True, slots=True)
class Others:
    """What customers got at the other instances, from the fault to the end."""

    services: Mapping[str, Service]  # by instance

    def __str__(self) -> str:
        return ", ".join(f"{name} {one.failed} of {one.attempts} failed" for name, one in self.services.items())


def looks_at_others(world: World) -> Others:
    """Ends the customers and reads what they got. Raises Unknown when they were interrupted."""
    story, traffic = world.things.get(Hanging), world.traffic
    since, journal = traffic.run.marks[story.injection.before], traffic.stop()
    if journal.interrupted:
        raise Unknown(f"the customers were interrupted: {journal.end_reason}")
    found, asked = {}, traffic.leading.rpartition("-")[0]
    for number, name in enumerate(traffic.instances):
        attempts = journal.attempts(f"{asked}-{number}")
        if name != story.pod.name:
            found[name] = service(attempts, since, max((one.start for one in attempts), default=since))
    return Others(found)


def all_served() -> ComplaintMatcher[Others]:
    """Matches when no look at any other instance failed. Raises Unknown when there were too few."""

    def complaints(seen: Others) -> list[str]:
        found = [_failed(name, one) for name, one in seen.services.items() if one.failed]
        few = [name for name, one in seen.services.items() if one.attempts < _NEEDED]
        if not found and (few or not seen.services):
            raise Unknown(f"too few looks: {seen}")
        return found

    return without_complaints("every look at the other instances answered", complaints)


def _failed(name: str, seen: Service) -> str:
    errors: Sequence[str] = [f"{count} x {text}" for text, count in seen.errors.items()]
    return f"{name}: {seen.failed} of {seen.attempts} looks failed: {'; '.join(errors)}"
