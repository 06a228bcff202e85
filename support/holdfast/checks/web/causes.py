"""Finds out why requests failed while a website's pods were replaced, from its settings and pod terminations."""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence
from datetime import datetime

from holdfast.base.english import the
from holdfast.base.explanation import Complaint
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks.workloads.replacement import Deletion
from holdfast.checks.workloads.rollout import read_rollout, released_workloads
from holdfast.findings import rules
from holdfast.kube import ApiError, Json
from holdfast.kube.clock import precise_timestamp
from holdfast.kube.meshes import containers_without_sidecars
from holdfast.kube.workloads import last_timestamp
from holdfast.scenario.incident import Incident
from holdfast.scenario.judging.blame import record_causes
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.world import World

# Errors of a backend that is gone, not up yet or lost mid-request, as sockets and ingress controllers word them.
_BACKEND_GONE = re.compile(
    r"not connected|line was cut|reset|broken pipe|upstream|bad gateway|unavailable|^status 50[234]", re.IGNORECASE
)
_UNREADY = "publishNotReadyAddresses"
# A failure this close to a Killing event is attributed to that termination. Event times are truncated to seconds.
_BEFORE_KILLING_S, _AFTER_KILLING_S = 1.0, 5.0


def causes_of_errors(world: World, errors: Collection[str], failed_at: Sequence[float] = ()) -> list[Complaint]:
    """Return the likely causes of these request errors. Most are only detected in a rollout or a website's scenario.

    `failed_at` holds the end time of each failed request, on holdfast's clock.
    """
    incident = world.find_incident(Incident)
    known = incident.causes if incident and errors else ()  # what was checked before the fault, as for a drain
    causes = list(known)
    for cause in _inspect_for_causes(world, errors, failed_at):
        if not any(str(cause) in str(earlier) for earlier in known):
            causes.append(cause)
    return record_causes(world, causes)


def _inspect_for_causes(world: World, errors: Collection[str], failed_at: Sequence[float]) -> list[Complaint]:
    """Inspect the rollout strategy, the Services and the pods, and return what would explain these errors."""
    system = world.installation
    if errors:
        rollout_gaps: list[Complaint] = []
        for workload in released_workloads(world):
            rollout_gaps.extend(rollout_gap_findings(system, workload))
        if rollout_gaps:
            return rollout_gaps
    if not any(map(_BACKEND_GONE.search, errors)):
        return []
    causes: list[Complaint] = []
    if workloads := _suspected_workloads(world):
        causes = _pod_level_causes(system, workloads, failed_at if _was_graceful_shutdown(world) else ())
    if not system.platform.is_kubernetes:
        return causes
    services = _services_with_unready_endpoints(system)
    return [*(f"the Service {name} also routes to unready pods (it sets {_UNREADY})" for name in services), *causes]


def rollout_gap_findings(system: Installation, workload: str) -> list[Complaint]:
    """Return a finding if the workload's rollout strategy stops the last old pod before a new one is ready."""
    return [rules.ROLLOUT_GAP.found(text).of(workload) for text in read_rollout(system, workload).strategy_problems]


def _suspected_workloads(world: World) -> Sequence[str]:
    """Return the workloads of the website under test. If the scenario names none, those of any that a fault has hit."""
    system = world.installation
    if world.subject in system.profile.web:
        return system.profile.site.workloads
    hit = set(released_workloads(world))
    if incident := world.find_incident(Incident):
        hit.update(
            _workload_of_pod(system, pod.namespace or system.namespace, pod.name) for pod in incident.affected_pods
        )
    return [name for name in sorted(hit) if any(name in site.workloads for site in system.profile.web.values())]


def _was_graceful_shutdown(world: World) -> bool:
    """Return whether the pods were given their grace period. A preStop hook cannot help a pod that is killed."""
    deletion = world.things.find(Deletion)
    return deletion is None or deletion.graceful


def _pod_level_causes(system: Installation, workloads: Sequence[str], failed_at: Sequence[float]) -> list[Complaint]:
    """Return the causes in the website's pods: a single replica, no readiness probe, or an abrupt shutdown."""
    if singles := [name for name in workloads if system.parts.state(name).desired == 1]:
        return [rules.SINGLE_REPLICA.found(f"there is only one replica of {the(name)}").of(name) for name in singles]
    causes: list[Complaint] = []
    if not system.platform.is_kubernetes:
        return causes
    for name in workloads:
        causes.extend(readiness_probe_findings(system, name))
    if failed_at:
        causes.extend(_correlate_with_terminations(system, workloads, failed_at))
    return causes


def _correlate_with_terminations(
    system: Installation, workloads: Sequence[str], failed_at: Sequence[float]
) -> list[Complaint]:
    """Return a cause for each workload whose pod terminations coincide with more than half of the failed requests."""
    try:
        events = {
            namespace: system.cluster.list("events", namespace, fields="reason=Killing")
            for namespace in set(map(system.profile.namespace_of, workloads))
        }
    except ApiError:
        return []
    clock_offset = precise_timestamp(system.cluster.now()) - SYSTEM_CLOCK.now()
    causes: list[Complaint] = []
    for workload in workloads:
        stop_times = []
        namespace = system.profile.namespace_of(workload)
        for event in events[namespace]:
            if _workload_of_pod(system, namespace, event["involvedObject"]["name"]) != workload:
                continue
            if timestamp := last_timestamp(event):
                stop_times.append(datetime.fromisoformat(timestamp).timestamp() - clock_offset)
        coinciding = 0
        for end in failed_at:
            if any(-_BEFORE_KILLING_S <= end - stop <= _AFTER_KILLING_S for stop in stop_times):
                coinciding += 1
        if coinciding * 2 > len(failed_at):
            causes.append(
                f"requests were cut off while a pod terminated: {coinciding} of {len(failed_at)} "
                f"within {_AFTER_KILLING_S:g} s after a pod of {the(workload)} was told to stop"
            )
            causes.extend(early_exit_findings(system, workload))
    return causes


def _workload_of_pod(system: Installation, namespace: str, pod: str) -> str:
    """Return the workload whose name is the longest prefix of the pod's name, or "". The pod may already be gone."""
    matches = {}
    for workload, entry in system.profile.entries_in(namespace).items():
        for name in entry.names:
            if pod.startswith(f"{name}-"):
                matches[name] = workload
    return matches[max(matches, key=len)] if matches else ""


def early_exit_findings(system: Installation, workload: str) -> list[Complaint]:
    """Return a finding if the workload's pods can exit before every proxy has dropped their endpoints."""
    pod, name = _pod_spec(system, workload), system.profile.entry(workload).container
    named = [container for container in pod["containers"] if container["name"] == name]
    main = named or containers_without_sidecars(pod)[:1]
    setting = rules.early_exit({**pod, "containers": main})  # a sidecar's hook delays only the sidecar
    return [rules.NO_PRE_STOP.found(f"{the(workload)} has {setting}").of(workload)] if setting else []


def _services_with_unready_endpoints(system: Installation) -> list[str]:
    """Return the websites' Services that set publishNotReadyAddresses.

    Headless Services are left out, because pods use them for peer discovery.
    """
    in_front: set[str] = set()
    for site in system.profile.web.values():
        for workload in site.workloads:
            if not system.profile.shared_name(workload):
                in_front.update(system.service_reader.services_of(workload))
    specs = {body["metadata"]["name"]: body["spec"] for body in system.cluster.list("services", system.namespace)}
    publishing = {name for name, spec in specs.items() if spec.get(_UNREADY)}
    return sorted(name for name in in_front & publishing if specs[name].get("clusterIP") != "None")


def readiness_probe_findings(system: Installation, workload: str) -> list[Complaint]:
    """Return a finding if the workload has no readiness probe."""
    if any("readinessProbe" in container for container in _pod_spec(system, workload)["containers"]):
        return []
    return [rules.NO_READINESS_PROBE.found(f"{the(workload)} has no readiness probe").of(workload)]


def _pod_spec(system: Installation, workload: str) -> Json:
    spec: Json = system.parts.objects(workload)[0]["spec"]["template"]["spec"]
    return spec
