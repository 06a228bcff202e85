"""Finds configuration causes of requests that failed while a website's pods were replaced."""

from __future__ import annotations

import re
from collections.abc import Collection

from holdfast.kube import Json
from holdfast.scenario.installation import Installation
from holdfast.scenario.world import World
from holdfast.workloads.replacement import Deletion
from holdfast.workloads.rollout import look_at, released_parts

# Errors of a backend that is gone, not up yet or lost mid-request, as sockets and ingress controllers word them.
_BACKEND_GONE = re.compile(
    r"not connected|line was cut|reset|broken pipe|upstream|bad gateway|unavailable|^status 50[234]", re.IGNORECASE
)
_UNREADY = "publishNotReadyAddresses"
_GRACE_S = 30  # the default of Kubernetes


def causes_of_errors(world: World, errors: Collection[str]) -> list[str]:
    """Causes of these errors; most need a rollout or a website as the scenario's subject."""
    system = world.installation
    if errors and (gaps := [text for part in released_parts(world) for text in look_at(system, part).gap]):
        return gaps
    if not any(map(_BACKEND_GONE.search, errors)):
        return []
    found = _of_pods(system, gently=_ended_gently(world)) if world.subject in system.profile.web else []
    services = _publishing_unready(system)
    return [*(f"the Service {name} leads to pods that are not ready ({_UNREADY})" for name in services), *found]


def _ended_gently(world: World) -> bool:
    """Whether pods were given their grace period: no hook helps one that is killed."""
    deletion = world.things.find(Deletion)
    return deletion is None or deletion.gently


def _of_pods(system: Installation, *, gently: bool) -> list[str]:
    parts = system.profile.site.workloads
    if alone := [part for part in parts if system.parts.state(part).desired == 1]:
        return [f"there is only one replica of the {part}" for part in alone]
    if blind := [part for part in parts if _lacks_readiness_probe(system, part)]:
        names = ", ".join(blind)
        return [f"pods receive requests although they do not answer: no readiness probe of the {names}"]
    hasty = [text for part in parts if gently and (text := _early_exit(system, part))]
    return ["requests were cut off while a pod terminated, or before its replacement could serve", *hasty]


def _early_exit(system: Installation, part: str) -> str:
    """The setting that lets pods exit before every proxy has dropped their endpoints; empty when they wait."""
    spec = _pod_spec(system, part)
    if (grace := spec.get("terminationGracePeriodSeconds", _GRACE_S)) <= 1:
        return f"the {part} has terminationGracePeriodSeconds: {grace}"
    waits = any("preStop" in (one.get("lifecycle") or {}) for one in spec["containers"])
    return "" if waits else f"the {part} has no preStop hook that keeps it serving while its endpoint is removed"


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
