"""Tells a blocked observer (NetworkPolicy, service mesh, DNS, firewall) from a website that is down."""

from __future__ import annotations

import contextlib
from collections.abc import Collection
from ipaddress import ip_address, ip_network

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Detail, Explanation
from holdfast.checks.web.ingress import unserved_ingresses
from holdfast.checks.web.site import SiteInstallation
from holdfast.clients.http import HttpRequest, HttpResponse
from holdfast.kube import ApiError, Json
from holdfast.kube.meshes import SIDECARS
from holdfast.kube.policies import letting_in
from holdfast.kube.selectors import selects
from holdfast.observer.agent.failure import NetworkFailure
from holdfast.observer.install import NAMESPACE
from holdfast.scenario.platform.installation import Installation

_ROLE = {"holdfast.dev/role": "observer"}
_NAME = "kubernetes.io/metadata.name"  # the label that every namespace has
_RETRIES = 10  # retries per ingress address: a single response shows that the observer gets in


def refuse_if_blocked(system: SiteInstallation, pages: Collection[HttpResponse]) -> None:
    """Raise Unknown with the remedy if these responses, one per address, suggest that only the observer is blocked.

    A Service without endpoints or an Ingress without a controller fails real clients too, and is left to the caller.
    """
    site = system.profile.site
    if not pages or any(map(_got_in, pages)) or _has_no_endpoints(system):
        return
    unanswered = not any(page.status for page in pages)
    obstacle = _by_policy(system) if unanswered else ""
    if not obstacle:
        obstacle = _by_mesh(system, pages)
    if not obstacle and unanswered and not unserved_ingresses(system, site):
        obstacle = _by_network(system, pages)
    if not obstacle:
        return
    retries = [HttpRequest("GET", site.page)] * _RETRIES
    for client in system.ways.values():
        if any(_got_in(page) for page in client.send_all(retries)):
            return
    headline = f"The observer cannot get to {site.url}, so nothing is known of its customers."
    raise Unknown(Explanation(headline, details=[Detail("", obstacle)]))


def _got_in(page: HttpResponse) -> bool:
    """Whether there is an answer, other than the refusal of Istio's or Linkerd's sidecar."""
    if page.status != 403 or page.error:  # a sidecar's refusal can be read
        return bool(page.status)
    return not (page.text.startswith("RBAC: access denied") or "l5d-proxy-error" in page.headers)


def _has_no_endpoints(system: Installation) -> bool:
    name = system.profile.site.service
    if not name:
        return False
    there = {one["metadata"]["name"] for one in system.cluster.list("services", system.namespace)}
    return name not in there or not system.addresses.arrivals(name)


def _by_policy(system: Installation) -> str:
    """A NetworkPolicy that blocks only the observer. One behind an ingress controller blocks real clients, too."""
    for pod in _endpoint_pods(system):
        chosen = _selecting(system.cluster.list("networkpolicies", system.namespace), "Ingress", _labels(pod))
        rules = [rule for one in chosen for rule in one["spec"].get("ingress") or []]
        if chosen and not any(_admits_observer(system, rule) for rule in rules):
            ports = [one.target for one in system.addresses.arrivals(system.profile.site.service)]
            command = letting_in(system.namespace, chosen[0], ports)
            return f"The NetworkPolicy {_names(chosen)} in {system.namespace} does not let it in. Let it: {command}"
    with contextlib.suppress(ApiError):  # this RBAC permission is optional
        chosen = _selecting(system.cluster.list("networkpolicies", NAMESPACE), "Egress", _ROLE)
        if chosen and not any(not rule for one in chosen for rule in one["spec"].get("egress") or []):
            return (
                f"The NetworkPolicy {_names(chosen)} in {NAMESPACE} limits its egress. Add one with `egress: [{{}}]`."
            )
    return ""


def _endpoint_pods(system: Installation) -> list[Json]:
    """The pods that the observer connects to directly: the Service's endpoints, if the URL is a Service."""
    name = system.profile.site.service
    behind = {one.ip for one in system.addresses.arrivals(name)} if name else set()
    pods = system.cluster.list("pods", system.namespace) if behind else []
    return [pod for pod in pods if pod.get("status", {}).get("podIP") in behind]


def _selecting(policies: Collection[Json], way: str, labels: Json) -> list[Json]:
    chosen = [one for one in policies if selects(one["spec"].get("podSelector", {}), labels)]
    return [one for one in chosen if way in one["spec"].get("policyTypes", ["Ingress"])]


def _names(policies: Collection[Json]) -> str:
    return ", ".join(one["metadata"]["name"] for one in policies)


def _admits_observer(system: Installation, rule: Json) -> bool:
    """Ignores ports: a rule with the wrong port blocks real clients, too."""
    if not rule.get("from"):
        return True
    home = system.cluster.get("namespaces", NAMESPACE)["metadata"].get("labels") or {}
    observers = [pod for pod in system.cluster.list("pods", NAMESPACE) if selects({"matchLabels": _ROLE}, _labels(pod))]
    return any(_is_peer(peer, pod, {**home, _NAME: NAMESPACE}) for peer in rule["from"] for pod in observers)


def _labels(pod: Json) -> Json:
    return pod["metadata"].get("labels") or {}


def _is_peer(peer: Json, pod: Json, home: Json) -> bool:
    if block := peer.get("ipBlock"):
        address, ranges = pod.get("status", {}).get("podIP"), [block["cidr"], *(block.get("except") or [])]
        inside = [ip_address(address) in ip_network(one, strict=False) for one in ranges] if address else []
        return inside[:1] == [True] and not any(inside[1:])
    spaces = peer.get("namespaceSelector")  # without one, it means pods of the policy's own namespace
    return spaces is not None and selects(spaces, home) and selects(peer.get("podSelector") or {}, _labels(pod))


def _by_mesh(system: Installation, pages: Collection[HttpResponse]) -> str:
    """A mesh that demands mutual TLS cuts a plain connection."""
    refused = all(page.status or page.failure == NetworkFailure.CUT for page in pages)
    specs = [pod["spec"] for pod in _endpoint_pods(system) if refused]
    names = {one["name"] for spec in specs for one in [*spec["containers"], *spec.get("initContainers", [])]}
    if sidecar := next((name for name in SIDECARS if name in names), ""):
        return (
            f"The pods are in a service mesh ({sidecar}), and the observer is not. Let the mesh accept plain "
            f"connections from the namespace {NAMESPACE}, or put the public `url` into the profile."
        )
    return ""


def _by_network(system: Installation, pages: Collection[HttpResponse]) -> str:
    """DNS failures and dropped packets. A refused connection is a reply from the target, so it does not count."""
    site = system.profile.site
    if not site.service and all(page.failure == NetworkFailure.UNRESOLVED for page in pages):
        return (
            f"The cluster's DNS does not resolve {site.address or site.hostname}. "
            "Put the IP address of the load balancer into the profile (key `address` of the website)."
        )
    if all(page.failure in (NetworkFailure.DROPPED, NetworkFailure.UNRESOLVED) for page in pages):
        return (
            f"No connection was established ({next(iter(pages)).error}). Let pods of the namespace {NAMESPACE} through "
            "every firewall and NetworkPolicy on the way, or name an `address` in the profile that they reach."
        )
    return ""
