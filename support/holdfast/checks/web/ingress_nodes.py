"""Requests a website through every ingress address, and finds out why one of them fails."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import ClassVar

from holdfast.base.english import the
from holdfast.base.errors import Unknown
from holdfast.checks.web.generic_system import GenericSystem
from holdfast.checks.web.ingress import unserved_host
from holdfast.checks.web.observer_blocked import refuse_if_blocked
from holdfast.checks.web.pages import open_page, wrong_with
from holdfast.clients.http import HttpResponse, HttpRoute
from holdfast.kube.policies import isolating
from holdfast.profiles.website import Web
from holdfast.scenario.inspections.results import TimedResponses
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.services import endpoints_without_listener
from holdfast.scenario.platform.workloads import all_pods

# Requests per address and backend pod: one faulty pod is missed once in e^10 = 22,000.
_REQUESTS_PER_POD = 10
_MAX_REQUESTS = 100  # it is a quick check


@dataclass(frozen=True, slots=True)
class Visits(TimedResponses):
    """Responses to requests for the site's page at its public URL."""

    late_headline: ClassVar[str] = "A customer did not get the page of the website"
    site: Web
    pages: Mapping[str, HttpResponse]  # by ingress address: the first wrong response, else the slowest
    causes: Callable[[], Sequence[str]]  # asked only when something was wrong

    def late_or_failed(self, limit: float) -> Sequence[str]:
        """See Answers: the right page at each ingress address, in time."""
        found = [] if self.pages else ["no request was sent"]
        for entrance, page in self.pages.items():
            if wrong := wrong_with(page, self.site):
                found.append(f"through {entrance}: {wrong}")
            elif page.seconds > limit:
                found.append(f"through {entrance}: {page.path} took {page.seconds:.2f} s")
        return [*self.causes(), *found] if found else []


def visit(system: Installation) -> Visits:
    """Requests the page at each ingress address often enough to hit every pod with high probability.

    Raises Unknown for a system with its own binding, or when the observer is blocked.
    """
    if not isinstance(system, GenericSystem):
        raise Unknown(f"{system.profile.title} has its own binding, which cannot request its page per address")
    site = system.profile.site
    behind = [len({one.ip for one in system.addresses.arrivals(service)}) for service in _services(system)]
    times = min(_MAX_REQUESTS, _REQUESTS_PER_POD * max([1, *behind]))
    pages = {name: _worst(way, site, times) for name, way in system.ways.items()}
    refuse_if_blocked(system, pages.values())
    return Visits(site, pages, lambda: _causes(system, pages.values()))


def _worst(way: HttpRoute, site: Web, times: int) -> HttpResponse:
    pages = []
    for _ in range(times):
        pages.append(open_page(way, site))
        if wrong_with(pages[-1], site):
            return pages[-1]
    return max(pages, key=lambda page: page.seconds)


def _services(system: Installation) -> list[str]:
    """The existing Services of the website's workloads; the diagnosis reports a missing one."""
    there = {body["metadata"]["name"] for body in system.cluster.list("services", system.namespace)}
    named = (name for part in system.profile.site.workloads for name in system.addresses.in_front_of(part))
    asked = system.profile.site.host.partition(":")[0]  # included even if its selector matches none of the workloads
    return [name for name in dict.fromkeys([*named, asked]) if name in there]


def _causes(system: Installation, pages: Collection[HttpResponse]) -> list[str]:
    found = [*unserved_host(system, pages), *_dead_services(system), *_foreign_pods(system)]
    return found or (_policies(system) if any(not page.status for page in pages) else [])


def _foreign_pods(system: Installation) -> list[str]:
    own = {pod.name for pod in all_pods(system)}
    return [
        f"the Service {service} also leads to pod {pod}, which the profile does not know"
        for service in _services(system)
        for pod in sorted(system.addresses.pods_behind(service) - own)
    ]


def _policies(system: Installation) -> list[str]:
    """NetworkPolicies none of whose rules can admit the ingress controller, or anybody, to the first workload."""
    site, found = system.profile.site, []
    listed = system.cluster.list("networkpolicies", system.namespace)
    for part in site.workloads[:1]:
        for pod in system.parts.pods(part)[:1]:
            chosen = isolating(listed, pod.labels)
            senders = [rule.get("from") or [{}] for one in chosen for rule in one["spec"].get("ingress") or []]
            within = all(set(peer) == {"podSelector"} for peers in senders for peer in peers)
            if chosen and within and not (senders and site.entrance == system.namespace):
                names = ", ".join(one["metadata"]["name"] for one in chosen)
                found.append(f"the NetworkPolicy {names} admits nothing from other namespaces to {the(part)}")
    return found


def _dead_services(system: Installation) -> list[str]:
    """Services of the website that have no endpoints, or whose target port refuses connections."""
    called = {service: system.addresses.arrivals(service) for service in _services(system)}
    nowhere = [
        f"{service} has no endpoints{_unselected(system, service)}"
        for service, arrivals in called.items()
        if not arrivals
    ]
    return [
        *nowhere,
        *endpoints_without_listener(system.observer, [one for arrivals in called.values() for one in arrivals]),
    ]


def _unselected(system: Installation, service: str) -> str:
    """The Service's selector, where no pod has such labels; else empty."""
    found = [one for one in system.cluster.list("services", system.namespace) if one["metadata"]["name"] == service]
    labels = ",".join(f"{key}={value}" for one in found for key, value in (one["spec"].get("selector") or {}).items())
    nobody = labels and not system.cluster.list("pods", system.namespace, labels)
    return f": no pod has the labels of its selector, {labels}" if nobody else ""
