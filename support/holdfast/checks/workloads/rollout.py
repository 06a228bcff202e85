"""Rolls out a new version, or a defective one, under traffic, and checks the rollout."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial

from holdfast.base.english import the
from holdfast.base.errors import Broken, Skipped, Unknown
from holdfast.base.explanation import Detail, Explanation
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline, steadily
from holdfast.checks.workloads.hung_instance import in_service
from holdfast.checks.workloads.replacement import begin_to_count
from holdfast.clients.answers import cause_of
from holdfast.failover.store import KINDS
from holdfast.faults import means
from holdfast.faults.base import Injection, Marker
from holdfast.faults.releases import Released, rolled_out
from holdfast.kube import Json
from holdfast.kube.rollouts import gap_in_rollout, why_not_released
from holdfast.kube.workloads import desired_of, objects_of
from holdfast.report.attach import attach_table
from holdfast.scenario.guards.safety import demand_harmless
from holdfast.scenario.injection.hits import Hit, Whom, application
from holdfast.scenario.injection.injector import find_injector, injector, nothing_stopped
from holdfast.scenario.injection.victim import VictimAction, run
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.world import World

ROLLBACK_S = 400.0  # until the janitor rolls a release back, even if holdfast has died
_NEXT_S = 300.0  # seconds until the next workload of a website may be released
_ANSWER_S = 3.0  # seconds for one answer of a pod
_LOOK_EVERY_S = 0.5  # between two reads of the endpoints
_STUCK = "ProgressDeadlineExceeded"
_COMPLETE = "NewReplicaSetAvailable"
_VERSION_LABEL = "app.kubernetes.io/version"
_RELEASED = "holdfast.dev/released"  # annotation that forces new pods, like `kubectl rollout restart`
_NEW = "2.0.0"  # the version that a release sets; it must differ from the installed one
# Container patches that make a version defective, keyed by the features' wording.
_DEFECTS: Mapping[str, Callable[[str], Json]] = {  # from the present image
    "a program that cannot be downloaded": lambda image: {"image": missing_image(image)},
    "a wrong database address": lambda _: {
        "env": [{"name": one.host_variable, "value": "nowhere.invalid"} for one in KINDS.values() if one.host_variable]
    },
}


@dataclass(slots=True)
class Release:
    """A release under way."""

    system: Installation
    injection: Injection
    at: float  # on the suite's clock, before it began
    old: Sequence[Pod]  # the pods before the rollout
    desired: int
    version: str  # that the pods must report; empty when none is set, and for a defective release
    part: str = ""  # the workload; empty: the application
    works: bool = True  # False: it never completes, and is in effect until it is rolled back


@dataclass(frozen=True, slots=True)
class Rollout:
    """A workload and its pods at one moment; of several objects, one whose rollout is not complete."""

    body: Json
    pods: Sequence[Pod]
    serving: frozenset[str]  # ready endpoint addresses
    beside: int = 0  # the pods that its other objects are to have

    @property
    def reason(self) -> str:
        if "updateStrategy" in self.body["spec"]:  # a StatefulSet or a DaemonSet has no such condition
            return _COMPLETE if rolled_out(self.body) else ""
        conditions = self.body.get("status", {}).get("conditions", [])
        return next((str(one.get("reason", "")) for one in conditions if one["type"] == "Progressing"), "")

    @property
    def gap(self) -> list[str]:
        """The strategy setting that leaves no pod serving during a rollout, if there is one."""
        setting = gap_in_rollout(self.body)
        return [f"all old pods are terminated before a new one starts ({setting})"] if setting else []

    def __str__(self) -> str:
        return f"{self.reason}; {', '.join(map(str, self.pods))}"


def release(world: World, part: str = "") -> Release:
    """Rolls out the same application, or another workload, under another version.

    A website that only its profile describes has no version: all its workloads are restarted, backends first.
    """
    system = world.installation
    if system.version_setting and not system.is_website:
        change = {"env": [{"name": system.version_setting, "value": _NEW}]}
        return _roll_out(
            world, f"version {_NEW}", _template_patch(system, change, {_VERSION_LABEL: _NEW}, part), _NEW, part
        )
    *first, last = released_by(system, part)
    for part in first:
        world.things.put(restart(world, part))
        demand_complete(world, _NEXT_S)
    return restart(world, last)


def restart(world: World, part: str, markers: Sequence[Marker] = ()) -> Release:
    """Rolls a workload out as it is. `markers` are called just before the patch and just after it."""
    return _roll_out(world, "the same version", patch_for(world.installation), part=part, markers=markers)


def released_by(system: Installation, part: str = "") -> list[str]:
    """The workloads that `release` rolls out, in that order."""
    if system.version_setting and not system.is_website:
        return [part or system.application]
    return [part] if part and not system.subject else list(reversed(system.serving))


def release_defect(world: World, defect: str) -> Release:
    """Rolls out a version of the application that cannot work."""
    return _roll_out(world, f"a version with {defect}", patch_for(world.installation, defect), works=False)


def patch_for(system: Installation, defect: str = "") -> Json:
    """Return the patch of a pod template that gives the application this defect, or else only restarts it."""
    if not defect:
        return {"metadata": {"annotations": {_RELEASED: system.run}}}
    if defect not in _DEFECTS:
        choices = " or ".join(f'"{name}"' for name in _DEFECTS)
        raise Unknown(Explanation(f'holdfast cannot release a version with "{defect}".', remedies=[f"Use {choices}."]))
    name = system.profile.entry(system.application).container
    containers = look_at(system).body["spec"]["template"]["spec"]["containers"]
    images = {container["name"]: str(container.get("image", "")) for container in containers}
    return {"spec": {"containers": [{"name": name, **_DEFECTS[defect](images.get(name, ""))}]}}


def missing_image(image: str) -> str:
    """An impossible digest in the same repository; an unused name or tag could be published by an attacker."""
    repository = re.sub(r"(:[^:/@]+)?(@.*)?$", "", image, count=1)
    return f"{repository}@sha256:{'0' * 64}"  # the length of a digest


def releases(parts: Iterable[str]) -> Mapping[str, Callable[[World], Release]]:
    """The releases, keyed by the features' wording; `parts` are workload names."""

    def working(part: str) -> VictimAction:
        hit = Hit(means.RELEASE, Whom.WORKLOAD, partial(released_by, part=part), ROLLBACK_S)
        return run(release, part).hitting(hit)

    def defective(defect: str) -> VictimAction:
        hit = Hit(means.RELEASE, Whom.WORKLOAD, application, ROLLBACK_S, defect=defect)
        return run(release_defect, defect).hitting(hit)

    return {
        "a new version": working(""),
        **{f"a new version of the {part}": working(part) for part in parts},
        **{f"a version with {defect}": defective(defect) for defect in _DEFECTS},
    }


def _template_patch(system: Installation, container: Json, labels: Json, part: str = "") -> Json:
    """A pod template patch for a workload (default: the application)."""
    name = system.profile.entry(part or system.application).container
    return {"metadata": {"labels": labels}, "spec": {"containers": [{"name": name, **container}]}}


def _roll_out(
    world: World,
    what: str,
    change: Json,
    version: str = "",
    part: str = "",
    *,
    works: bool = True,
    markers: Sequence[Marker] = (),
) -> Release:
    system, traffic = world.installation, world.traffic
    name = part or system.application
    entry = system.profile.entry(name)
    if why := why_not_released(system.cluster, system.namespace, entry):
        raise Skipped(why)
    begin_to_count(world)
    old, state = system.parts.ready_pods(name), system.parts.state(name)
    ready, at = injector(world), SYSTEM_CLOCK.now()
    kind = f"{entry.kind.lower()}s"
    fault = Released(
        system.namespace,
        entry.name,
        change,
        what,
        ROLLBACK_S,
        workload=kind,
        others=entry.names[1:],
        defective=not works,
    )
    demand_harmless(world, fault, old, nothing_stopped(world))  # the injector is told of no pod: none may restart
    injection = ready.inject(fault, [*markers, traffic.run], [])
    return Release(system, injection, at, old, state.wanted, version, name, works)


def look_at(system: Installation, part: str = "") -> Rollout:
    """The current rollout state of a workload (default: the application)."""
    name = part or system.application
    bodies = objects_of(system.cluster, system.namespace, system.profile.entry(name))
    body = min(bodies, key=rolled_out) if bodies[1:] else bodies[0]
    beside = sum(desired_of(one) for one in bodies if one is not body)
    return Rollout(body, system.parts.pods(name), frozenset(in_service(system, name)), beside)


def demand_complete(world: World, limit: float) -> None:
    """Raise Broken unless the release is reported complete in time and every pod reports its version."""
    current = world.things.get(Release)
    reason = f"A release was not complete within {limit:g} s"

    def complaints(state: Rollout) -> list[str]:
        if state.reason == _COMPLETE and rolled_out(state.body):
            return []
        return [*_troubles(current, state), f"it is reported {state.reason or 'nothing'}"]

    def poll(_: Deadline) -> Rollout:
        state = look_at(current.system, current.part)
        if state.reason == _STUCK:  # it will not become complete any more
            raise Broken(Explanation(f"{reason}.", observations=complaints(state)))
        return state

    is_complete: ComplaintMatcher[Rollout] = without_complaints("the release reported complete", complaints)
    remaining_s = max(0.0, limit - (SYSTEM_CLOCK.now() - current.at))
    world.eventually(poll, is_complete, remaining_s, reason)
    _attach("The release was complete", limit, current)


def _troubles(current: Release, seen: Rollout) -> list[str]:
    known = {pod.uid for pod in current.old}
    return [f"replacement pod {pod.trouble}" for pod in seen.pods if pod.uid not in known and pod.trouble]


@dataclass(frozen=True, slots=True)
class PodVersions:
    """The version that each pod reports."""

    told: Mapping[str, str]
    desired: int
    old: Sequence[str]  # old pods that are still endpoints


def versions(world: World) -> PodVersions:
    """Asks every pod that is in service."""
    current, system = world.things.get(Release), world.installation
    pods = system.parts.ready_pods(system.application)
    answers = {pod.name: system.instance(pod).send("GET", system.version_page, within=_ANSWER_S) for pod in pods}
    told = {name: str(one.json_field("version") or cause_of(one)) for name, one in answers.items()}
    serving, before = in_service(system), {pod.uid for pod in current.old}
    desired = system.parts.state(system.application).wanted
    return PodVersions(told, desired, [pod.name for pod in pods if pod.uid in before and pod.ip in serving])


def all_report(version: str) -> ComplaintMatcher[PodVersions]:
    def complaints(seen: PodVersions) -> list[str]:
        found = [f"{name} reports {told}" for name, told in seen.told.items() if told != version]
        found += [f"{len(seen.told)} of {seen.desired} pods"] if len(seen.told) < seen.desired else []
        return found + [f"{name} of the former version still serves" for name in seen.old]

    return without_complaints(f"every pod in version {version}", complaints)


def demand_stuck(world: World, limit: float) -> None:
    """Raise Broken unless the release is reported as stuck in time, and the old pods serve at every poll."""
    current = world.things.get(Release)

    def poll(_: Deadline) -> Rollout:
        state = look_at(current.system, current.part)
        if not_serving := _not_serving(current, state):
            problems = [*_unready_endpoints(world.installation, current, state), *not_serving]
            details = [Detail("", problem) for problem in problems]
            raise Broken(Explanation("A release that cannot work has taken over.", details=details))
        return state

    def complaints(state: Rollout) -> list[str]:
        return [] if state.reason == _STUCK else [f"it is reported {state.reason or 'nothing'}"]

    reported_stuck: ComplaintMatcher[Rollout] = without_complaints("the release reported as stuck", complaints)
    reason = f"A release that cannot work was not reported as stuck within {limit:g} s"
    remaining_s = max(0.0, limit - (SYSTEM_CLOCK.now() - current.at))
    world.eventually(poll, reported_stuck, remaining_s, reason, pause=steadily(_LOOK_EVERY_S))
    _attach("The release was reported as stuck", limit, current)


def _attach(what: str, limit: float, current: Release) -> None:
    rows = [("promised", f"{limit:g} s"), ("after", f"{SYSTEM_CLOCK.now() - current.at:.1f} s")]
    attach_table(what, ["figure", "value"], [*rows, ("release", current.injection.proof)])


def _not_serving(current: Release, seen: Rollout) -> list[str]:
    """Old pods that are missing, restarted or out of service, if fewer than desired are left."""
    now = {pod.uid: pod for pod in seen.pods if pod.ready and not pod.leaving and pod.ip in seen.serving}
    well = [pod for pod in current.old if pod.uid in now and now[pod.uid].restarts == pod.restarts]
    wanted = min(current.desired, desired_of(seen.body) + seen.beside)  # the HPA may have scaled down
    if len(well) >= wanted:
        return []
    gone = ", ".join(pod.name for pod in current.old if pod not in well)
    return [*seen.gap, f"{len(well)} of {wanted} old pods serve ({gone} do not)"]


def _unready_endpoints(system: Installation, current: Release, seen: Rollout) -> list[str]:
    """New pods that are sent requests although they cannot work."""
    known = {pod.uid for pod in current.old}
    new = [pod for pod in seen.pods if pod.uid not in known and pod.ip in seen.serving]
    answers = {pod.name: system.instance(pod).send("GET", system.ready_page, within=_ANSWER_S) for pod in new}
    bad = [f"{name} ({cause_of(one)})" for name, one in answers.items() if one.status != 200]
    return [f"pods receive requests although they do not answer: {', '.join(bad)}"] if bad else []


def take_back(world: World) -> None:
    world.suite.check_lease()  # afterwards nobody could tell that GitOps had been first
    injector(world).end(world.things.get(Release).injection)


def open_releases(world: World) -> list[Injection]:
    """Return the scenario's releases that are not rolled back yet, newest first."""
    faults = find_injector(world)
    if faults is None:
        return []
    return [injection for injection in reversed(faults.open) if isinstance(injection.fault, Released)]


def is_stuck(world: World) -> bool:
    """Whether a version that cannot work has been released and is still there."""
    current = world.things.find(Release)
    return current is not None and not current.works and current.injection in open_releases(world)


def released_parts(world: World) -> Sequence[str]:
    """The workloads that the scenario has rolled out: all of a website's, if that is its subject."""
    current, system = world.things.find(Release), world.installation
    if current is None:
        return []
    return system.serving if current.works and system.is_website else [current.part]


def under_way(world: World) -> list[str]:
    """The rollouts of the scenario, forwards or back, that are not complete yet."""
    seen = {part: look_at(world.installation, part) for part in released_parts(world)}
    return [f"{the(part)} is being rolled out: {one}" for part, one in seen.items() if not rolled_out(one.body)]


def demand_no_remains(world: World) -> None:
    """Raises Broken unless only the old pods remain, ready and without restarts."""
    current, system = world.things.get(Release), world.installation

    def complaints(seen: Rollout) -> list[str]:
        known = {pod.uid for pod in current.old}
        new = [pod.name for pod in seen.pods if pod.uid not in known]
        found = [f"{', '.join(new)} of the release are still there"] if new else []
        found += _not_serving(current, seen)
        whole = rolled_out(seen.body) and seen.reason == _COMPLETE
        return found if whole else [*found, f"the former version is reported {seen.reason or 'nothing'}"]

    matcher: ComplaintMatcher[Rollout] = without_complaints("only the old pods, without restarts", complaints)
    within = world.suite.limits.settle
    world.eventually(lambda _: look_at(system), matcher, within, "Something of a release that was taken back remains")
