"""Rolls out a new version, or a defective one, under traffic, and checks the rollout."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial

from holdfast.base.english import the
from holdfast.base.errors import Broken, Skipped, Unknown
from holdfast.base.explanation import Detail, Explanation
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline, fixed_interval
from holdfast.checks.workloads.hung_pod import ready_endpoint_ips
from holdfast.checks.workloads.replacement import start_counting_requests
from holdfast.facts.attach import attach_table
from holdfast.faults import means
from holdfast.faults.base import Injection, Marker
from holdfast.faults.releases import RolloutFault, is_rolled_out
from holdfast.kube import Json
from holdfast.kube.rollouts import rollout_downtime_cause, why_cannot_roll_out
from holdfast.kube.workloads import desired_pod_count, objects_of
from holdfast.scenario.injection.hits import Hit, Whom, application
from holdfast.scenario.injection.victim import VictimAction, run
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.world import World
from holdfast.stores.common.store_kind import KINDS
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints
lazy from holdfast.observer.clients.answers import cause_of
lazy from holdfast.scenario.guards.safety import require_safe_fault
lazy from holdfast.scenario.injection.injector import find_injector, injector, not_injected_clause

ROLLBACK_S = 400.0  # until the janitor rolls a release back, even if holdfast has died
_ROLLOUT_TIMEOUT_S = 300.0  # seconds until the next workload of a website may be released
_RESPONSE_TIMEOUT_S = 3.0
_POLL_INTERVAL_S = 0.5  # between two reads of the endpoints
_STUCK = "ProgressDeadlineExceeded"
_COMPLETE = "NewReplicaSetAvailable"
_VERSION_LABEL = "app.kubernetes.io/version"
_RELEASED = "holdfast.dev/released"  # annotation that forces new pods, like `kubectl rollout restart`
_NEW_VERSION = "2.0.0"  # the version that a release sets; it must differ from the installed one
# Container patches that make a version defective, keyed by the features' wording.
_DEFECTS: Mapping[str, Callable[[str], Json]] = {  # from the present image
    "a program that cannot be downloaded": lambda image: {"image": missing_image(image)},
    "a wrong database address": lambda _: {
        "env": [
            {"name": kind.host_variable, "value": "nowhere.invalid"} for kind in KINDS.values() if kind.host_variable
        ]
    },
}


@dataclass(slots=True)
class Release:
    """A release under way."""

    system: Installation
    injection: Injection
    at: float  # just before it began, on holdfast's clock
    old: Sequence[Pod]  # the pods before the rollout
    desired: int
    version: str  # that the pods must report; empty when none is set, and for a defective release
    part: str = ""  # the workload; empty: the application
    works: bool = True  # False: it never completes, and is in effect until it is rolled back
    unfinished_for_s: float = 0.0  # how long after its start a wait has last seen it incomplete


@dataclass(frozen=True, slots=True)
class Rollout:
    """A snapshot of a workload's rollout. If the workload consists of several objects, `body` is an unfinished one."""

    body: Json
    pods: Sequence[Pod]
    serving: frozenset[str]  # ready endpoint addresses
    sibling_replicas: int = 0  # the desired replicas of its other objects

    @property
    def reason(self) -> str:
        """The reason of the Progressing condition, such as "ProgressDeadlineExceeded", or "" if there is none."""
        if "updateStrategy" in self.body["spec"]:  # a StatefulSet or a DaemonSet has no such condition
            return _COMPLETE if is_rolled_out(self.body) else ""
        conditions = self.body.get("status", {}).get("conditions", [])
        return next(
            (str(condition.get("reason", "")) for condition in conditions if condition["type"] == "Progressing"), ""
        )

    @property
    def strategy_problems(self) -> list[str]:
        """A message if the update strategy leaves no pod serving during a rollout, and otherwise an empty list."""
        setting = rollout_downtime_cause(self.body)
        return [f"all old pods are terminated before a new one starts ({setting})"] if setting else []

    def __str__(self) -> str:
        return f"{self.reason}; {', '.join(map(str, self.pods))}"


def release(world: World, workload: str = "") -> Release:
    """Roll out a workload, by default the application, with a new version number and the same image.

    A website that is known only from its profile has no version, so all its workloads are restarted, backends first.
    """
    system = world.installation
    if system.version_setting and not system.is_website:
        change = {"env": [{"name": system.version_setting, "value": _NEW_VERSION}]}
        patch = _template_patch(system, change, {_VERSION_LABEL: _NEW_VERSION}, workload)
        return _roll_out(world, f"version {_NEW_VERSION}", patch, _NEW_VERSION, workload)
    *first, last = workloads_to_release(system, workload)
    for workload in first:
        world.things.put(restart(world, workload))
        assert_rollout_complete(world, _ROLLOUT_TIMEOUT_S)
    return restart(world, last)


def restart(world: World, workload: str, markers: Sequence[Marker] = ()) -> Release:
    """Start a rolling restart of a workload. The `markers` record the times just before and after the patch."""
    return _roll_out(world, "the same version", patch_for(world.installation), workload=workload, markers=markers)


def workloads_to_release(system: Installation, workload: str = "") -> list[str]:
    """Return the names of the workloads that `release` rolls out, in that order."""
    if system.version_setting and not system.is_website:
        return [workload or system.application]
    is_whole_website = not workload or (workload == "website" and system.subject)  # a workload may have that name
    return list(reversed(system.website_workloads)) if is_whole_website else [workload]


def release_defect(world: World, defect: str) -> Release:
    """Roll out a version of the application that cannot work."""
    return _roll_out(world, f"a version with {defect}", patch_for(world.installation, defect), works=False)


def patch_for(system: Installation, defect: str = "") -> Json:
    """Return the patch of a pod template that gives the application this defect, or else only restarts it."""
    if not defect:
        return {"metadata": {"annotations": {_RELEASED: system.run}}}
    if defect not in _DEFECTS:
        choices = " or ".join(f'"{name}"' for name in _DEFECTS)
        raise Unknown(Explanation(f'holdfast cannot release a version with "{defect}".', remedies=[f"Use {choices}."]))
    name = system.profile.entry(system.application).container
    containers = read_rollout(system).body["spec"]["template"]["spec"]["containers"]
    images = {container["name"]: str(container.get("image", "")) for container in containers}
    return {"spec": {"containers": [{"name": name, **_DEFECTS[defect](images.get(name, ""))}]}}


def missing_image(image: str) -> str:
    """Return a reference to the image's repository with a digest that cannot exist.

    An unused name or tag would not be safe, because an attacker could publish it.
    """
    repository = re.sub(r"(:[^:/@]+)?(@.*)?$", "", image, count=1)
    return f"{repository}@sha256:{'0' * 64}"  # the length of a digest


def releases(workloads: Iterable[str]) -> Mapping[str, Callable[[World], Release]]:
    """Map each phrase that steps use for a release, such as "a new version", to the action that rolls it out."""

    def working(workload: str) -> VictimAction:
        hit = Hit(means.RELEASE, Whom.WORKLOAD, partial(workloads_to_release, workload=workload), ROLLBACK_S)
        return run(release, workload).hitting(hit)

    def defective(defect: str) -> VictimAction:
        hit = Hit(means.RELEASE, Whom.WORKLOAD, application, ROLLBACK_S, defect=defect)
        return run(release_defect, defect).hitting(hit)

    return {
        "a new version": working(""),
        "a new version of the website": working(""),
        "the current version of the website": working(""),
        **{f"a new version of the {workload}": working(workload) for workload in workloads},
        **{f"a version with {defect}": defective(defect) for defect in _DEFECTS},
    }


def _template_patch(system: Installation, container: Json, labels: Json, workload: str = "") -> Json:
    """Return a pod template patch that sets labels, and fields of the workload's main container."""
    name = system.profile.entry(workload or system.application).container
    return {"metadata": {"labels": labels}, "spec": {"containers": [{"name": name, **container}]}}


def _roll_out(
    world: World,
    description: str,
    change: Json,
    version: str = "",
    workload: str = "",
    *,
    works: bool = True,
    markers: Sequence[Marker] = (),
) -> Release:
    """Patch a workload's pod template under traffic, and return without waiting for the rollout.

    `works` is False for a deliberately defective release. Raise Skipped if the workload cannot be rolled out.
    """
    system, traffic = world.installation, world.traffic
    name = workload or system.application
    entry = system.profile.entry(name)
    if reason := why_cannot_roll_out(system.cluster, system.profile.namespace_of(name), entry):
        raise Skipped(reason)
    start_counting_requests(world)
    old, state = system.parts.ready_pods(name), system.parts.state(name)
    fault_injector, at = injector(world), SYSTEM_CLOCK.now()
    kind = f"{entry.kind.lower()}s"
    fault = RolloutFault(
        system.profile.namespace_of(name),
        entry.name,
        change,
        description,
        ROLLBACK_S,
        workload=kind,
        other_workloads=entry.names[1:],
        defective=not works,
    )
    # Checked here, because the injector gets no pods: it would otherwise excuse their restarts.
    require_safe_fault(world, fault, old, not_injected_clause(world))
    injection = fault_injector.inject(fault, [*markers, traffic.run], [])
    return Release(system, injection, at, old, state.wanted, version, name, works)


def read_rollout(system: Installation, workload: str = "") -> Rollout:
    """Read the current rollout state of a workload, by default the application."""
    name = workload or system.application
    bodies = objects_of(system.cluster, system.profile.namespace_of(name), system.profile.entry(name))
    body = min(bodies, key=is_rolled_out) if bodies[1:] else bodies[0]
    sibling_replicas = sum(desired_pod_count(other) for other in bodies if other is not body)
    return Rollout(body, system.parts.pods(name), frozenset(ready_endpoint_ips(system, name)), sibling_replicas)


def assert_rollout_complete(world: World, limit: float) -> None:
    """Raise Broken unless Kubernetes reports the rollout as complete within `limit` seconds of its start."""
    current = world.things.get(Release)
    reason = f"A release was not complete within {limit:g} s"
    if current.unfinished_for_s > limit:  # an earlier step has waited for it
        observation = f"it was still under way after {current.unfinished_for_s:.0f} s"
        raise Broken(Explanation(f"{reason}.", observations=[observation]))

    def complaints(state: Rollout) -> list[str]:
        if state.reason == _COMPLETE and is_rolled_out(state.body):
            return []
        return [*_new_pod_problems(current, state), f"the rollout's status is {state.reason or 'not set'}"]

    def poll(_: Deadline) -> Rollout:
        state = read_rollout(current.system, current.part)
        if state.reason == _STUCK:  # it will not become complete any more
            raise Broken(Explanation(f"{reason}.", observations=complaints(state)))
        return state

    is_complete: ComplaintMatcher[Rollout] = without_complaints("the release reported complete", complaints)
    remaining_s = max(0.0, limit - (SYSTEM_CLOCK.now() - current.at))
    world.eventually(poll, is_complete, remaining_s, reason)
    _attach_timing("The release was complete", limit, current)


def _new_pod_problems(current: Release, state: Rollout) -> list[str]:
    """Return a message for each new pod of the release that cannot start or stay running."""
    old_uids = {pod.uid for pod in current.old}
    return [f"replacement pod {pod.problem}" for pod in state.pods if pod.uid not in old_uids and pod.problem]


@dataclass(frozen=True, slots=True)
class PodVersions:
    """The version that each pod reports."""

    reported: Mapping[str, str]
    desired: int
    old: Sequence[str]  # old pods that are still endpoints


def read_pod_versions(world: World) -> PodVersions:
    """Request the version page of every ready pod of the application."""
    current, system = world.things.get(Release), world.installation
    pods = system.parts.ready_pods(system.application)
    responses = {
        pod.name: system.pod_client(pod).send("GET", system.version_page, within=_RESPONSE_TIMEOUT_S) for pod in pods
    }
    reported = {name: str(response.json_field("version") or cause_of(response)) for name, response in responses.items()}
    serving, before = ready_endpoint_ips(system), {pod.uid for pod in current.old}
    desired = system.parts.state(system.application).wanted
    return PodVersions(reported, desired, [pod.name for pod in pods if pod.uid in before and pod.ip in serving])


def all_report_version(version: str) -> ComplaintMatcher[PodVersions]:
    """Match if all desired pods report this version, and no old pod is still in service."""

    def complaints(pods: PodVersions) -> list[str]:
        problems = [f"{name} reports {reported}" for name, reported in pods.reported.items() if reported != version]
        if len(pods.reported) < pods.desired:
            problems.append(f"only {len(pods.reported)} of {pods.desired} pods are ready")
        return problems + [f"{name} of the former version still serves" for name in pods.old]

    return without_complaints(f"every pod in version {version}", complaints)


def assert_rollout_stuck(world: World, limit: float) -> None:
    """Raise Broken unless the release is reported as stuck in time, and the old pods serve at every poll."""
    current = world.things.get(Release)

    def poll(_: Deadline) -> Rollout:
        state = read_rollout(current.system, current.part)
        if not_serving := _old_pod_problems(current, state):
            problems = [*_unready_endpoints(world.installation, current, state), *not_serving]
            details = [Detail("", problem) for problem in problems]
            raise Broken(Explanation("A defective release took working pods out of service.", details=details))
        return state

    def complaints(state: Rollout) -> list[str]:
        return [] if state.reason == _STUCK else [f"the rollout's status is {state.reason or 'not set'}"]

    reported_stuck: ComplaintMatcher[Rollout] = without_complaints("the release reported as stuck", complaints)
    reason = f"A release that cannot work was not reported as stuck within {limit:g} s"
    remaining_s = max(0.0, limit - (SYSTEM_CLOCK.now() - current.at))
    world.eventually(poll, reported_stuck, remaining_s, reason, pause=fixed_interval(_POLL_INTERVAL_S))
    _attach_timing("The release was reported as stuck", limit, current)


def _attach_timing(title: str, limit: float, current: Release) -> None:
    """Attach a table with the time since the release began, and its limit."""
    rows = [("promised", f"{limit:g} s"), ("after", f"{SYSTEM_CLOCK.now() - current.at:.1f} s")]
    attach_table(title, ["figure", "value"], [*rows, ("release", current.injection.proof)])


def _old_pod_problems(current: Release, state: Rollout) -> list[str]:
    """Return messages if fewer old pods than desired are still in service without a restart."""
    serving = {pod.uid: pod for pod in state.pods if pod.ready and not pod.leaving and pod.ip in state.serving}
    healthy = [pod for pod in current.old if pod.uid in serving and serving[pod.uid].restarts == pod.restarts]
    desired_now = desired_pod_count(state.body) + state.sibling_replicas
    wanted = min(current.desired, desired_now)  # the HPA may have scaled down
    if len(healthy) >= wanted:
        return []
    gone = ", ".join(pod.name for pod in current.old if pod not in healthy)
    return [*state.strategy_problems, f"{len(healthy)} of {wanted} old pods serve ({gone} do not)"]


def _unready_endpoints(system: Installation, current: Release, state: Rollout) -> list[str]:
    """Return a message if new pods are Service endpoints although their readiness page fails."""
    old_uids = {pod.uid for pod in current.old}
    new = [pod for pod in state.pods if pod.uid not in old_uids and pod.ip in state.serving]
    responses = {
        pod.name: system.pod_client(pod).send("GET", system.ready_page, within=_RESPONSE_TIMEOUT_S) for pod in new
    }
    bad = [f"{name} ({cause_of(response)})" for name, response in responses.items() if response.status != 200]
    return [f"pods receive requests although they do not answer: {', '.join(bad)}"] if bad else []


def roll_back_release(world: World) -> None:
    """Roll back the scenario's latest release."""
    world.suite.check_lease()  # after the rollback, it could not be detected that GitOps had already reverted it
    injector(world).end(world.things.get(Release).injection)


def open_releases(world: World) -> list[Injection]:
    """Return the scenario's releases that are not rolled back yet, newest first."""
    faults = find_injector(world)
    if faults is None:
        return []
    return [injection for injection in reversed(faults.active_injections) if isinstance(injection.fault, RolloutFault)]


def is_stuck(world: World) -> bool:
    """Return whether a defective version has been released and not yet rolled back."""
    current = world.things.find(Release)
    return current is not None and not current.works and current.injection in open_releases(world)


def released_workloads(world: World) -> Sequence[str]:
    """Return the names of the workloads that the scenario has rolled out. For a website, these are all of them."""
    current, system = world.things.find(Release), world.installation
    if current is None:
        return []
    return system.website_workloads if current.works and system.is_website else [current.part]


def unfinished_rollouts(world: World) -> list[str]:
    """Return a message for each of the scenario's rollouts or rollbacks that is not complete yet."""
    read_at = SYSTEM_CLOCK.now()
    states = {workload: read_rollout(world.installation, workload) for workload in released_workloads(world)}
    current = world.things.find(Release)
    is_unfinished = not all(is_rolled_out(state.body) for state in states.values())
    if current and is_unfinished and current.injection in open_releases(world):
        current.unfinished_for_s = read_at - current.at
    return [
        f"{the(workload)} is being rolled out: {state}"
        for workload, state in states.items()
        if not is_rolled_out(state.body)
    ]


def assert_rolled_back(world: World) -> None:
    """Raise Broken unless only the old pods remain, ready and without restarts."""
    current, system = world.things.get(Release), world.installation

    def complaints(state: Rollout) -> list[str]:
        old_uids = {pod.uid for pod in current.old}
        new = [pod.name for pod in state.pods if pod.uid not in old_uids]
        problems = [f"{', '.join(new)} of the release are still there"] if new else []
        problems += _old_pod_problems(current, state)
        is_complete = is_rolled_out(state.body) and state.reason == _COMPLETE
        return problems if is_complete else [*problems, f"the rollback's status is {state.reason or 'not set'}"]

    matcher: ComplaintMatcher[Rollout] = without_complaints("only the old pods, without restarts", complaints)
    within = world.suite.limits.settle
    world.eventually(lambda _: read_rollout(system), matcher, within, "The release was not rolled back completely")
