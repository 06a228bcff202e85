"""Why customers of a website were turned away while instances came and went, as far as its settings tell."""

from __future__ import annotations

import re
from collections.abc import Collection

from support.components.installation import Installation
from support.components.workloads.rollout import Release, look_at
from support.world import World

# Nobody was there any more, or not yet, or was gone in the middle: as a connection tells it, and as entrances tell it.
_CUT = re.compile(
    r"not connected|line was cut|reset|broken pipe|upstream|bad gateway|unavailable|^status 50[234]", re.IGNORECASE
)
_UNREADY = "publishNotReadyAddresses"


def why_turned_away(world: World, told: Collection[str]) -> list[str]:
    """Causes behind these answers; most are known only where the scenario speaks of a release or a website."""
    system, release = world.installation, world.things.find(Release)
    if told and release and (gap := look_at(system, release.part).gap):
        return gap
    if not any(map(_CUT.search, told)):
        return []
    found = _of_instances(system) if world.subject in system.profile.web else []
    services = _leading_to_the_unready(system)
    return [*(f"the Service {name} leads to instances that are not ready ({_UNREADY})" for name in services), *found]


def _of_instances(system: Installation) -> list[str]:
    parts = system.profile.site.workloads
    if alone := [part for part in parts if system.parts.state(part).desired == 1]:
        return [f"there is only one instance of the {part}" for part in alone]
    if blind := [part for part in parts if _is_unchecked(system, part)]:
        names = ", ".join(blind)
        return [f"instances receive requests although they do not answer: no readiness check of the {names}"]
    return ["requests were cut off while an instance ended, or before another one could serve"]


def _leading_to_the_unready(system: Installation) -> list[str]:
    """Services of websites that wait for no readiness. Not the headless ones: by those, instances find each other."""
    parts = [part for site in system.profile.web.values() for part in site.workloads]
    in_front = {name for part in parts for name in system.addresses.in_front_of(part)}
    specs = {one["metadata"]["name"]: one["spec"] for one in system.cluster.list("services", system.namespace)}
    eager = {name for name, spec in specs.items() if spec.get(_UNREADY)}
    return sorted(name for name in in_front & eager if specs[name].get("clusterIP") != "None")


def _is_unchecked(system: Installation, part: str) -> bool:
    """Whether nobody asks its instances if they can serve."""
    entry = system.profile.entry(part)
    body = system.cluster.get(f"{entry.kind.lower()}s", entry.name, system.namespace)
    containers = body["spec"]["template"]["spec"]["containers"]
    return not any("readinessProbe" in one for one in containers)
