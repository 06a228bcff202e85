"""Injects the fault into the website's own pods, while a page that needs no dependency is requested as well."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from math import inf
from typing import cast

from holdfast.base.errors import Unknown
from holdfast.checks.silence import UnreachableDependency
from holdfast.checks.web.pages import BROWSER_HEADERS, open_page, page_problem
from holdfast.checks.web.site import SiteInstallation
from holdfast.faults import means
from holdfast.observer.plan import MAX_PROBE_RUN_S, HttpProbe, ProbePlan
from holdfast.profiles import Profile
from holdfast.scenario.incident import inject
from holdfast.scenario.injection.disturbances import network_of
from holdfast.scenario.injection.hits import Hit, Whom
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.world import World

INDEPENDENT_PROBE = "independent"
_PAGE_RATE = 5.0
_MAX_RATE_WITH_THIRD_PARTY = 10.0  # each request may make the website call somebody else's server


def used_dependency(profile: Profile, name: str) -> str:
    """Return the dependency that a step means. An empty `name` means the only one. Raise Unknown if there is none."""
    names = profile.dependencies_of(profile.site) if profile.web else []
    if not name and len(names) == 1:
        return names[0]
    if name not in names:
        raise Unknown(
            "the step must name a workload or an address that the website `uses`, "
            f'as in `the dependency "NAME"`: {", ".join(names) or "the profile has none"}'
        )
    return name


def calling_workloads(system: Installation, name: str) -> list[str]:
    """Return the website's workloads that get the fault: those in its own namespace, except for the dependency."""
    profile = system.profile
    dependency = used_dependency(profile, name)
    own = [workload for workload in system.website_workloads if not profile.shared_name(workload)]
    return [workload for workload in own if workload != dependency]


def declare(name: str, seconds: float) -> Hit:
    """Declare to the safety guards which pods `disturb` will hit."""
    return Hit(means.DEPENDENCY, Whom.ALL, partial(calling_workloads, name=name), seconds)


def disturb(world: World, name: str, seconds: float, delay_s: float | None = None) -> None:
    """For `seconds`, delay a dependency's answers to the website by `delay_s`, or without that, drop the calls."""
    if delay_s == 0:
        raise Unknown("a delay of 0 seconds has no effect: use a longer one")
    system = world.installation
    name = used_dependency(system.profile, name)
    network = network_of(system)
    pods: list[Pod] = []
    for workload in calling_workloads(system, name):
        pods.extend(system.parts.ready_pods(workload))
    if not pods:
        raise Unknown(f"the website has no ready pod that could call {name}")
    destination = network.destination(system.profile, name)

    if traffic := world.find_traffic():
        if system.profile.addresses_used_by(system.profile.site):
            max_rate = min(traffic.specification.max_rate, _MAX_RATE_WITH_THIRD_PARTY)
            traffic.specification = replace(traffic.specification, max_rate=max_rate)
        if INDEPENDENT_PROBE not in traffic.specification.titles:
            _start_independent_page(cast(SiteInstallation, system), traffic)
    world.things.put(UnreachableDependency(f'dependency "{name}"', has_proven_calls=True, is_slow=bool(delay_s)))
    names = [pod.name for pod in pods]
    fault = network.disturb_calls(system.profile, names, seconds, system.run, destination, float(delay_s or 0))
    inject(world, fault, pods)
    if traffic and traffic.specification.response_timeout_s:
        # Patient traffic is light. If it backed off from slow answers, it would hide that they use up the workers.
        traffic.run.keep_rate()


def _start_independent_page(system: SiteInstallation, traffic: Traffic) -> None:
    """Add requests for the page that must keep working to the traffic. Raise Unknown if it does not work now."""
    site = system.profile.site
    if site.independent_page not in ("", site.page):
        site = site.model_copy(update={"page": site.independent_page, "status": 200, "contains": ""})
    page = open_page(system.website, site)
    if problem := page_problem(page, site):
        raise Unknown(f"the page that must work without the dependency fails before any fault: {problem}")
    probe = HttpProbe(
        INDEPENDENT_PROBE,
        min(system.pace(_PAGE_RATE), system.fixed_rate or inf),
        [system.website.base + page.path],
        {"Host": site.host, **BROWSER_HEADERS},
        expect_status=[site.status],
        expect_words=site.contains,
    )
    traffic.running_probes.extra_runs.append(system.observer.start(ProbePlan([probe], MAX_PROBE_RUN_S, yields=True)))
    titles = {**traffic.specification.titles, INDEPENDENT_PROBE: "requests that need no dependency"}
    traffic.specification = replace(traffic.specification, titles=titles)
