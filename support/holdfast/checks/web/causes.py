"""Why requests failed while a website's pods were replaced: settings, and the terminations that they met."""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence
from datetime import datetime

from holdfast.base.english import the
from holdfast.base.explanation import complaint_text
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks.workloads.replacement import Deletion
from holdfast.checks.workloads.rollout import look_at, released_parts
from holdfast.findings import rules
from holdfast.kube import ApiError, Json
from holdfast.kube.clock import refined
from holdfast.kube.meshes import own_containers
from holdfast.kube.workloads import last_timestamp
from holdfast.scenario.incident import Incident
from holdfast.scenario.judging.blame import blamed
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.world import World

# Errors of a backend that is gone, not up yet or lost mid-request, as sockets and ingress controllers word them.
_BACKEND_GONE = re.compile(
    r"not connected|line was cut|reset|broken pipe|upstream|bad gateway|unavailable|^status 50[234]", re.IGNORECASE
)
_UNREADY = "publishNotReadyAddresses"
# Seconds around the stamp of a Killing event in which a failure has met that termination; stamps are cut to seconds.
_EARLIER_S, _LATER_S = 1.0, 5.0


def causes_of_errors(world: World, errors: Collection[str], failed_at: Sequence[float] = ()) -> list[str]:
    """Causes of these errors; most need a rollout or a website as the scenario's subject.

    `failed_at`: when each failed request ended, on the suite's clock.
    """
    incident = world.find_incident(Incident)
    known = incident.causes if incident and errors else ()  # what was checked before the fault, as for a drain
    causes = list(known)
    for cause in _found_now(world, errors, failed_at):
        if not any(complaint_text(cause) in complaint_text(earlier) for earlier in known):
            causes.append(cause)
    return blamed(world, causes)


def _found_now(world: World, errors: Collection[str], failed_at: Sequence[float]) -> list[str]:
    system = world.installation
    if errors and (gaps := [(text, part) for part in released_parts(world) for text in look_at(system, part).gap]):
        return [rules.ROLLOUT_GAP.found(text).of(part) for text, part in gaps]
    if not any(map(_BACKEND_GONE.search, errors)):
        return []
    found = _of_pods(system, failed_at if _ended_gently(world) else ()) if world.subject in system.profile.web else []
    services = _publishing_unready(system)
    return [*(f"the Service {name} leads to pods that are not ready ({_UNREADY})" for name in services), *found]


def _ended_gently(world: World) -> bool:
    """Whether pods were given their grace period: no hook helps one that is killed."""
    deletion = world.things.find(Deletion)
    return deletion is None or deletion.gently


def _of_pods(system: Installation, failed_at: Sequence[float]) -> list[str]:
    parts = system.profile.site.workloads
    if alone := [part for part in parts if system.parts.state(part).desired == 1]:
        return [rules.SINGLE_REPLICA.found(f"there is only one replica of {the(part)}").of(part) for part in alone]
    lacking = (part for part in parts if _lacks_readiness_probe(system, part))
    blind = [rules.NO_READINESS_PROBE.found(f"{the(part)} has no readiness probe").of(part) for part in lacking]
    return [*blind, *(_met_terminations(system, failed_at) if failed_at else ())]


def _met_terminations(system: Installation, failed_at: Sequence[float]) -> list[str]:
    """The workloads right after whose pods were told to stop most failures came, each with how it shuts down."""
    try:
        events = system.cluster.list("events", system.namespace, fields="reason=Killing")
    except ApiError:
        return []
    shift, found = refined(system.cluster.now()) - SYSTEM_CLOCK.now(), []
    for part in system.profile.site.workloads:
        stamps = [last_timestamp(one) for one in events if _part_of(system, one["involvedObject"]["name"]) == part]
        stops = [datetime.fromisoformat(one).timestamp() - shift for one in stamps if one]
        met = sum(any(-_EARLIER_S <= end - stop <= _LATER_S for stop in stops) for end in failed_at)
        if met * 2 > len(failed_at):
            when = f"{met} of {len(failed_at)} within {_LATER_S:g} s after a pod of {the(part)} was told to stop"
            found += [f"requests were cut off while a pod terminated: {when}", *_early_exit(system, part)]
    return found


def _part_of(system: Installation, pod: str) -> str:
    """The workload of a pod that may be gone, by the longest name with which its own begins."""
    names = {name: part for part, entry in system.profile.entries.items() for name in entry.names}
    return names.get(max((name for name in names if pod.startswith(f"{name}-")), key=len, default=""), "")


def _early_exit(system: Installation, part: str) -> list[str]:
    """The setting that lets pods exit before every proxy has dropped their endpoints."""
    pod, name = _pod_spec(system, part), system.profile.entry(part).container
    own = [one for one in pod["containers"] if one["name"] == name] or own_containers(pod)[:1]
    seen = rules.early_exit({**pod, "containers": own})  # a sidecar's hook delays only the sidecar
    return [rules.NO_PRE_STOP.found(f"{the(part)} has {seen}").of(part)] if seen else []


def _publishing_unready(system: Installation) -> list[str]:
    """Services that publish unready addresses, except headless ones, which pods use for peer discovery."""
    parts = [part for site in system.profile.web.values() for part in site.workloads]
    in_front = {name for part in parts for name in system.addresses.in_front_of(part)}
    specs = {one["metadata"]["name"]: one["spec"] for one in system.cluster.list("services", system.namespace)}
    eager = {name for name, spec in specs.items() if spec.get(_UNREADY)}
    return sorted(name for name in in_front & eager if specs[name].get("clusterIP") != "None")


def _lacks_readiness_probe(system: Installation, part: str) -> bool:
    return not any("readinessProbe" in one for one in _pod_spec(system, part)["containers"])


def _pod_spec(system: Installation, part: str) -> Json:
    spec: Json = system.parts.objects(part)[0]["spec"]["template"]["spec"]
    return spec
