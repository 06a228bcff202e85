"""Requests a website through every ingress address, and finds out why one of them fails."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass
from itertools import chain
from typing import ClassVar

from holdfast.base.english import the
from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation
from holdfast.checks.web.generic_system import GenericSystem
from holdfast.checks.web.ingress import explain_unknown_host
from holdfast.checks.web.observer_blocked import require_observer_not_blocked
from holdfast.checks.web.pages import NOT_PUBLIC_STATUSES, open_page, page_problem
from holdfast.kube import Json
from holdfast.kube.policies import isolating_policies
from holdfast.observer.clients.http import HttpResponse, HttpRoute
from holdfast.profiles.website import Web
from holdfast.scenario.inspections.results import TimedResponses
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.services import endpoints_without_listener
from holdfast.scenario.platform.workloads import all_pods

# Requests per address and backend pod: one faulty pod is missed once in e^10 = 22,000.
_REQUESTS_PER_POD = 10
_MAX_REQUESTS = 100  # it is a quick check


@dataclass(frozen=True, slots=True)
class PageResponses(TimedResponses):
    """Responses to requests for the site's page at its public URL."""

    late_headline: ClassVar[str] = "A customer did not get the page of the website"
    site: Web
    pages: Mapping[str, HttpResponse]  # by ingress address: the first wrong response, else the slowest
    causes: Callable[[], Sequence[str]]  # called only if the check fails

    def late_or_failed(self, limit: float) -> Sequence[str]:
        """Return messages, causes first, if an address served the wrong page or took more than `limit` seconds."""
        problems = [] if self.pages else ["no request was sent"]
        for address, page in self.pages.items():
            if problem := page_problem(page, self.site):
                problems.append(f"through {address}: {problem}")
            elif page.seconds > limit:
                problems.append(f"through {address}: {page.path} took {page.seconds:.2f} s")
        return [*self.causes(), *problems] if problems else []


def request_at_every_address(system: Installation) -> PageResponses:
    """Request the page at each ingress address often enough to hit every pod with high probability.

    Raise Unknown if the observer is blocked, the profile names no page and `/` is not public, or the system has its own
    Python class.
    """
    if not isinstance(system, GenericSystem):
        raise Unknown(
            "this step works only for a website that is described by its profile alone, "
            f"but {system.profile.title} has its own Python `Installation` class"
        )
    site = system.profile.site
    times = min(_MAX_REQUESTS, _REQUESTS_PER_POD * max([1, *_pod_counts(system)]))
    pages = {name: _worst_response(client, site, times) for name, client in system.clients_by_address.items()}
    require_observer_not_blocked(system, pages.values())
    _require_known_page(system, pages.values())
    return PageResponses(site, pages, lambda: _diagnose_failed_pages(system, pages.values()))


def _pod_counts(system: Installation) -> list[int]:
    """Return how many pods each layer of the website has."""
    if not system.platform.is_kubernetes:
        return [len(system.parts.pods(name)) for name in system.profile.site.workloads]
    services = _website_services(system)
    return [len({endpoint.ip for endpoint in system.service_reader.endpoints_of(name)}) for name in services]


def _require_known_page(system: Installation, pages: Collection[HttpResponse]) -> None:
    """Raise Unknown if the profile says nothing about the page, and the default path is not public."""
    site = system.profile.site
    is_guess = site.model_fields_set.isdisjoint(("page", "status", "contains"))
    is_not_public = pages and all(page.status in NOT_PUBLIC_STATUSES for page in pages)
    if is_guess and is_not_public and not _diagnose_failed_pages(system, pages):
        raise Unknown(
            Explanation(
                "The profile does not say which page customers open, and the home page is not public.",
                observations=list(dict.fromkeys(page_problem(page, site) for page in pages)),
                remedies=["Set the website's `page` to a public page, or set its `status` to the status code above."],
            )
        )


def _worst_response(client: HttpRoute, site: Web, times: int) -> HttpResponse:
    """Request the site's page up to `times` times. Return the first wrong response, or else the slowest."""
    pages = []
    for _ in range(times):
        pages.append(open_page(client, site))
        if page_problem(pages[-1], site):
            return pages[-1]
    return max(pages, key=lambda page: page.seconds)


def _website_services(system: Installation) -> list[str]:
    """Return the names of the website's Services that exist. The diagnosis reports any that are missing."""
    existing = {body["metadata"]["name"] for body in system.cluster.list("services", system.namespace)}
    names: list[str] = []
    for workload in system.profile.site.workloads:
        if not system.profile.shared_name(workload):
            names.extend(system.service_reader.services_of(workload))
    names.append(system.profile.site.host.partition(":")[0])  # even if its selector matches none of the workloads
    return [name for name in dict.fromkeys(names) if name in existing]


def _diagnose_failed_pages(system: Installation, pages: Collection[HttpResponse]) -> list[str]:
    """Return what is wrong with the website's Ingresses and Services, or else with its NetworkPolicies."""
    if not system.platform.is_kubernetes:
        return []
    problems = [
        *explain_unknown_host(system, pages),
        *_describe_dead_services(system),
        *_describe_foreign_endpoints(system),
    ]
    if not problems and any(not page.status for page in pages):
        return _describe_blocking_policies(system)
    return problems


def _describe_foreign_endpoints(system: Installation) -> list[str]:
    """Return a message for each pod behind the website's Services that belongs to no workload of the profile."""
    known_pods = {pod.name_from(system.namespace) for pod in all_pods(system)}
    problems = []
    for service in _website_services(system):
        for name in sorted(system.service_reader.pods_behind(service) - known_pods):
            problems.append(f"the Service {service} also leads to pod {name}, which the profile does not know")
    return problems


def _describe_blocking_policies(system: Installation) -> list[str]:
    """Return a message if NetworkPolicies keep the ingress controller from reaching the website's front workload."""
    site = system.profile.site
    all_policies = system.cluster.list("networkpolicies", system.namespace)
    own_workloads = [name for name in site.workloads if not system.profile.shared_name(name)]
    pods = system.parts.pods(own_workloads[0]) if own_workloads else []
    if not pods:
        return []
    policies = isolating_policies(all_policies, pods[0].labels)
    peers: list[Json] = []
    for policy in policies:
        for rule in policy["spec"].get("ingress") or []:
            peers.extend(rule.get("from") or [{}])
    same_namespace_only = all(set(peer) == {"podSelector"} for peer in peers)
    may_admit_controller = peers and site.entrance == system.namespace
    if policies and same_namespace_only and not may_admit_controller:
        names = ", ".join(policy["metadata"]["name"] for policy in policies)
        return [f"the NetworkPolicy {names} admits nothing from other namespaces to {the(own_workloads[0])}"]
    return []


def _describe_dead_services(system: Installation) -> list[str]:
    """Return a message for each of the website's Services that has no endpoints, or whose target port is closed."""
    endpoints_by_service = {
        service: system.service_reader.endpoints_of(service) for service in _website_services(system)
    }
    problems = []
    for service, endpoints in endpoints_by_service.items():
        if not endpoints:
            problems.append(f"{service} has no endpoints{_selector_mismatch_note(system, service)}")
    all_endpoints = list(chain.from_iterable(endpoints_by_service.values()))
    return [*problems, *endpoints_without_listener(system.observer, all_endpoints)]


def _selector_mismatch_note(system: Installation, service: str) -> str:
    """Return a suffix for a message if the Service's selector matches no pod, and otherwise an empty string."""
    selector: dict[str, str] = {}
    for body in system.cluster.list("services", system.namespace):
        if body["metadata"]["name"] == service:
            selector = body["spec"].get("selector") or {}
    labels = ",".join(f"{key}={value}" for key, value in selector.items())
    if labels and not system.cluster.list("pods", system.namespace, labels):
        return f": no pod has the labels of its selector, {labels}"
    return ""
