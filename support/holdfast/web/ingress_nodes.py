"""A website visited through every entrance of the cluster, and why one of them leads nowhere."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import ClassVar

from holdfast.base.waiting import Unknown
from holdfast.clients.http import Answer, Way
from holdfast.kube.selectors import selects
from holdfast.profiles.model import Web
from holdfast.scenario.inspection_results import Answers
from holdfast.scenario.installation import Installation
from holdfast.scenario.services import unheard
from holdfast.scenario.workloads import all_pods
from holdfast.web.generic_system import GenericSystem
from holdfast.web.ingress import unknown_at_entrance
from holdfast.web.observer_blocked import refuse_if_shut_out
from holdfast.web.visitors import open_page, wrong_with

# Visits at one entrance for each instance that may answer: one that answers wrongly is missed once in e^10 = 22,000.
_VISITS_EACH = 10
_MOST_VISITS = 100  # it is a quick check


@dataclass(frozen=True, slots=True)
class Visits(Answers):
    """What customers got who asked for the page under its public address."""

    unserved: ClassVar[str] = "A customer did not get the page of the website"
    site: Web
    pages: Mapping[str, Answer]  # by the entrance through which it came: the first wrong one, else the slowest
    causes: Callable[[], Sequence[str]]  # asked only when something was wrong

    def trouble(self, limit: float) -> Sequence[str]:
        """See Answers: the right page through each entrance, in time."""
        found = [] if self.pages else ["nobody asked"]
        for entrance, page in self.pages.items():
            if wrong := wrong_with(page, self.site):
                found.append(f"through {entrance}: {wrong}")
            elif page.seconds > limit:
                found.append(f"through {entrance}: {page.path} took {page.seconds:.2f} s")
        return [*self.causes(), *found] if found else []


def visit(system: Installation) -> Visits:
    """Customers ask at each entrance so often that every instance is very likely among those that answer.

    Raises Unknown where nobody knows them, or the observer is shut out.
    """
    if not isinstance(system, GenericSystem):
        raise Unknown(f"nobody knows how to visit the website of {system.profile.title}")
    site = system.profile.site
    behind = [len({one.ip for one in system.addresses.arrivals(service)}) for service in _services(system)]
    times = min(_MOST_VISITS, _VISITS_EACH * max([1, *behind]))
    pages = {name: _worst(way, site, times) for name, way in system.ways.items()}
    refuse_if_shut_out(system, pages.values())
    return Visits(site, pages, lambda: _causes(system, pages.values()))


def _worst(way: Way, site: Web, times: int) -> Answer:
    pages = []
    for _ in range(times):
        pages.append(open_page(way, site))
        if wrong_with(pages[-1], site):
            return pages[-1]
    return max(pages, key=lambda page: page.seconds)


def _services(system: Installation) -> list[str]:
    """Those in front of what serves the website; one of the profile that is not there is told by the diagnosis."""
    there = {body["metadata"]["name"] for body in system.cluster.list("services", system.namespace)}
    named = (name for part in system.profile.site.workloads for name in system.addresses.in_front_of(part))
    asked = system.profile.site.host.partition(":")[0]  # also when its selector fits none of them
    return [name for name in dict.fromkeys([*named, asked]) if name in there]


def _causes(system: Installation, pages: Collection[Answer]) -> list[str]:
    found = [*unknown_at_entrance(system, pages), *_nobody_listens(system), *_strangers(system)]
    return found or (_policies(system) if any(not page.status for page in pages) else [])


def _strangers(system: Installation) -> list[str]:
    own = {pod.name for pod in all_pods(system)}
    return [
        f"the Service {service} also leads to pod {pod}, which the profile does not know"
        for service in _services(system)
        for pod in sorted(system.addresses.pods_behind(service) - own)
    ]


def _policies(system: Installation) -> list[str]:
    """Those that decide who may call the first part of the website: what they hold back gets no answer at all."""
    return [
        f"the network policy {policy['metadata']['name']} may keep customers from the {part}"
        for part in system.profile.site.workloads[:1]
        for policy in system.cluster.list("networkpolicies", system.namespace)
        if "Ingress" in policy["spec"].get("policyTypes", ())
        and any(selects(policy["spec"].get("podSelector", {}), pod.labels) for pod in system.parts.pods(part))
    ]


def _nobody_listens(system: Installation) -> list[str]:
    """Services of the website that lead to nobody, or to ports where nobody accepts a connection."""
    called = {service: system.addresses.arrivals(service) for service in _services(system)}
    nowhere = [
        f"{service} leads nowhere{_unselected(system, service)}" for service, arrivals in called.items() if not arrivals
    ]
    return [*nowhere, *unheard(system.observer, [one for arrivals in called.values() for one in arrivals])]


def _unselected(system: Installation, service: str) -> str:
    """The Service's selector, where no pod has such labels; else empty."""
    found = [one for one in system.cluster.list("services", system.namespace) if one["metadata"]["name"] == service]
    labels = ",".join(f"{key}={value}" for one in found for key, value in (one["spec"].get("selector") or {}).items())
    nobody = labels and not system.cluster.list("pods", system.namespace, labels)
    return f": no pod has the labels of its selector, {labels}" if nobody else ""
