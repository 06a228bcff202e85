"""Distinguishes a website that is down from an observer that a NetworkPolicy, mesh, DNS or firewall blocks."""

from __future__ import annotations

import contextlib
from collections.abc import Collection
from ipaddress import ip_address, ip_network
from itertools import product

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Detail, Explanation
from holdfast.checks.web.ingress import ingresses_without_controller
from holdfast.checks.web.site import SiteInstallation
from holdfast.kube import ApiError, Json
from holdfast.kube.meshes import SIDECARS
from holdfast.kube.policies import allow_observer_command
from holdfast.kube.selectors import selects
from holdfast.observer.agent.failure import NetworkFailure
from holdfast.observer.clients.http import HttpRequest, HttpResponse
from holdfast.observer.install import NAMESPACE
from holdfast.scenario.platform.installation import Installation

_OBSERVER_LABELS = {"holdfast.dev/role": "observer"}
_NAMESPACE_NAME_LABEL = "kubernetes.io/metadata.name"  # the label that every namespace has
_API_SERVER_NAME = "kubernetes.default"  # a Service that every cluster has
_RETRIES = 10  # retries per ingress address: a single response shows that the observer gets in


class ObserverBlocked(Unknown):
    """No request of the observer reached the website, so the website's logs say nothing about it."""


def require_observer_not_blocked(system: SiteInstallation, pages: Collection[HttpResponse]) -> None:
    """Raise Unknown with the remedy if these responses, one per address, suggest that only the observer is blocked.

    A Service without endpoints or an Ingress without a controller fails real clients too, and is left to the caller.
    """
    site = system.profile.site
    if not system.platform.is_kubernetes:  # these obstacles are those of a cluster
        return
    if not pages or any(map(_reached_website, pages)) or _has_no_endpoints(system):
        return
    unanswered = not any(page.status for page in pages)
    obstacle = ""
    if unanswered:
        obstacle = _explain_dns_outage(system, pages) or _explain_policy_block(system) or _explain_egress_block(system)
    if not obstacle:
        obstacle = _explain_mesh_block(system, pages)
    if not obstacle and unanswered and not ingresses_without_controller(system, site):
        obstacle = _explain_network_block(system, pages)
    if not obstacle:
        return
    retries = [HttpRequest("GET", site.page)] * _RETRIES
    for client in system.clients_by_address.values():
        if any(_reached_website(page) for page in client.send_all(retries)):
            return
    headline = f"The observer cannot get to {site.url}, so the website was not tested."
    raise ObserverBlocked(Explanation(headline, details=[Detail("", obstacle)]))


def _reached_website(page: HttpResponse) -> bool:
    """Return whether there was an HTTP response, other than a denial by Istio's or Linkerd's sidecar."""
    if page.status != 403 or page.error:  # a sidecar's refusal can be read
        return bool(page.status)
    return not (page.text.startswith("RBAC: access denied") or "l5d-proxy-error" in page.headers)


def _has_no_endpoints(system: Installation) -> bool:
    """Return whether the website's URL names a Service that does not exist or has no endpoints."""
    name = system.profile.site.service
    if not name:
        return False
    existing = {body["metadata"]["name"] for body in system.cluster.list("services", system.namespace)}
    return name not in existing or not system.service_reader.endpoints_of(name)


def _explain_policy_block(system: Installation) -> str:
    """Return a message with the fix if a NetworkPolicy blocks only the observer, and otherwise an empty string.

    Policies behind an ingress controller are ignored, because they block real clients too.
    """
    for pod in _endpoint_pods(system):
        policies = _policies_selecting(
            system.cluster.list("networkpolicies", system.namespace), "Ingress", _labels(pod)
        )
        if policies and not any(_admits_observer(system, rule) for rule in _policy_rules(policies, "ingress")):
            ports = [endpoint.target for endpoint in system.service_reader.endpoints_of(system.profile.site.service)]
            command = allow_observer_command(system.namespace, policies[0], ports)
            names = _join_names(policies)
            return f"The NetworkPolicy {names} in {system.namespace} does not let it in. To allow it, run: {command}"
    return ""


def _explain_dns_outage(system: Installation, pages: Collection[HttpResponse]) -> str:
    """Return a message with the fix if the cluster's DNS fails for a name that exists, and otherwise an empty string.

    The caller has checked that the website's Service exists. For another host, the API server's name is tried.
    """
    if not any(page.failure == NetworkFailure.UNRESOLVED for page in pages):
        return ""
    if not system.profile.site.service and system.observer.ask_dns(_API_SERVER_NAME):
        return ""
    return _explain_egress_block(system) or (
        "The cluster's DNS does not resolve the names of Services. "
        "Check its pods: kubectl -n kube-system get pods -l k8s-app=kube-dns"
    )


def _explain_egress_block(system: Installation) -> str:
    """Return a message with the fix if a NetworkPolicy limits the observer's egress, and otherwise an empty string."""
    with contextlib.suppress(ApiError):  # this RBAC permission is optional
        policies = _policies_selecting(system.cluster.list("networkpolicies", NAMESPACE), "Egress", _OBSERVER_LABELS)
        if policies and all(_policy_rules(policies, "egress")):  # an empty rule allows everything
            names = _join_names(policies)
            return f"The NetworkPolicy {names} in {NAMESPACE} limits its egress. Add one with `egress: [{{}}]`."
    return ""


def _policy_rules(policies: Collection[Json], direction: str) -> list[Json]:
    """Return all "ingress" or "egress" rules of the NetworkPolicies."""
    rules: list[Json] = []
    for policy in policies:
        rules.extend(policy["spec"].get(direction) or [])
    return rules


def _endpoint_pods(system: Installation) -> list[Json]:
    """Return the pods that the observer connects to directly: the endpoints, if the website's URL is a Service."""
    name = system.profile.site.service
    addresses = {endpoint.ip for endpoint in system.service_reader.endpoints_of(name)} if name else set()
    pods = system.cluster.list("pods", system.namespace) if addresses else []
    return [pod for pod in pods if pod.get("status", {}).get("podIP") in addresses]


def _policies_selecting(policies: Collection[Json], policy_type: str, labels: Json) -> list[Json]:
    """Return the NetworkPolicies of type "Ingress" or "Egress" that select a pod with these labels."""
    selecting = [policy for policy in policies if selects(policy["spec"].get("podSelector", {}), labels)]
    return [policy for policy in selecting if policy_type in policy["spec"].get("policyTypes", ["Ingress"])]


def _join_names(policies: Collection[Json]) -> str:
    return ", ".join(policy["metadata"]["name"] for policy in policies)


def _admits_observer(system: Installation, rule: Json) -> bool:
    """Return whether a NetworkPolicy's ingress rule admits the observer.

    Ports are ignored, because a rule with the wrong port blocks real clients too.
    """
    if not rule.get("from"):
        return True
    namespace_labels = system.cluster.get("namespaces", NAMESPACE)["metadata"].get("labels") or {}
    observers = [
        pod
        for pod in system.cluster.list("pods", NAMESPACE)
        if selects({"matchLabels": _OBSERVER_LABELS}, _labels(pod))
    ]
    namespace_labels = {**namespace_labels, _NAMESPACE_NAME_LABEL: NAMESPACE}
    return any(_peer_matches(peer, pod, namespace_labels) for peer, pod in product(rule["from"], observers))


def _labels(pod: Json) -> Json:
    return pod["metadata"].get("labels") or {}


def _peer_matches(peer: Json, pod: Json, namespace_labels: Json) -> bool:
    """Return whether a NetworkPolicy peer, which is an ipBlock or selectors, matches a pod in another namespace."""
    if block := peer.get("ipBlock"):
        address, ranges = pod.get("status", {}).get("podIP"), [block["cidr"], *(block.get("except") or [])]
        inside = [ip_address(address) in ip_network(cidr, strict=False) for cidr in ranges] if address else []
        return inside[:1] == [True] and not any(inside[1:])
    namespace_selector = peer.get("namespaceSelector")  # without one, it means pods of the policy's own namespace
    return (
        namespace_selector is not None
        and selects(namespace_selector, namespace_labels)
        and selects(peer.get("podSelector") or {}, _labels(pod))
    )


def _explain_mesh_block(system: Installation, pages: Collection[HttpResponse]) -> str:
    """Return a message with the fix if a service mesh seems to block the observer, and otherwise an empty string.

    A mesh that requires mutual TLS closes plain connections.
    """
    refused = all(page.status or page.failure == NetworkFailure.CUT for page in pages)
    specs = [pod["spec"] for pod in _endpoint_pods(system) if refused]
    names: set[str] = set()
    for spec in specs:
        names.update(container["name"] for container in [*spec["containers"], *spec.get("initContainers", [])])
    if sidecar := next((name for name in SIDECARS if name in names), ""):
        return (
            f"The pods are in a service mesh ({sidecar}), and the observer is not. Let the mesh accept plain "
            f"connections from the namespace {NAMESPACE}, or put the public `url` into the profile."
        )
    return ""


def _explain_network_block(system: Installation, pages: Collection[HttpResponse]) -> str:
    """Return a message with the fix if all requests failed in DNS or were dropped, and otherwise an empty string.

    A refused connection is a reply from the target, so it does not count.
    """
    site = system.profile.site
    if all(page.failure == NetworkFailure.UNRESOLVED for page in pages):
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
