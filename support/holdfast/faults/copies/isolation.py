"""Builds the NetworkPolicies that isolate a restored copy, and detects policies that weaken them."""

from __future__ import annotations

import ipaddress
from collections.abc import Mapping, Sequence

from holdfast.kube import Json
from holdfast.kube.policies import observer_ingress_rule
from holdfast.kube.selectors import selects
lazy from holdfast.faults.copies.objects import COPY

NAME = "holdfast-copy-fence"
# DNS is allowed to any destination, because it may run on the node itself.
_DNS = {"ports": [{"port": 53, "protocol": "UDP"}, {"port": 53, "protocol": "TCP"}]}
_OPENSHIFT_DNS = "openshift-dns"  # whose pods listen on 5353


def namespace_peer(name: str) -> Json:
    """Return a NetworkPolicy peer that selects the namespace with this name."""
    return {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": name}}}


def copy_network_policy(
    ports: Sequence[int], ingress: Sequence[Json], egress: Sequence[Json], backup_namespace: str
) -> Json:
    """Return the NetworkPolicy that isolates a restored copy, with the given rules added.

    It covers the whole namespace, since an operator's pods may have any label. The observer may reach `ports`.
    `backup_namespace` holds the pods that serve the backup, and is empty if there are none.
    """
    same_namespace: list[Json] = [{"podSelector": {}}]
    backup_servers = (
        [namespace_peer(backup_namespace) | {"podSelector": {"matchLabels": COPY}}] if backup_namespace else []
    )
    observer_rules = [observer_ingress_rule(ports)] if ports else []
    egress_rules = [{"to": same_namespace + backup_servers}, _DNS, {"to": [namespace_peer(_OPENSHIFT_DNS)]}, *egress]
    return _network_policy({}, [{"from": same_namespace}, *observer_rules, *ingress], egress_rules)


def backup_server_policy(copy_namespace: str) -> Json:
    """Return the NetworkPolicy for the pods that serve a backup: ingress only from the copy, and no egress."""
    return _network_policy({"matchLabels": COPY}, [{"from": [namespace_peer(copy_namespace)]}], [])


def _network_policy(pod_selector: Json, ingress: list[Json], egress: list[Json]) -> Json:
    spec = {"podSelector": pod_selector, "policyTypes": ["Ingress", "Egress"], "ingress": ingress, "egress": egress}
    return {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": NAME}, "spec": spec}


def find_isolation_gap(
    policy: Json,
    live_namespace_labels: Mapping[str, str],
    live_pods: Sequence[Json],
    external_addresses: Sequence[str],
    ports: Sequence[int],
) -> str:
    """Describe how a NetworkPolicy breaks the isolation of a restored copy, or return "" if it does not.

    Policies are additive, so one such rule is enough. The live store listens on `ports`, in `live_pods` or at
    `external_addresses`.
    """
    spec = policy.get("spec") or {}
    for rule in spec.get("ingress") or []:
        if _allows_any_port(rule, ports) and any(_matches_everything(peer) for peer in rule.get("from") or [{}]):
            return "lets everybody reach the copy"
    for rule in spec.get("egress") or []:
        if not _allows_any_port(rule, ports):
            continue
        peers = rule.get("to") or [{}]
        if any(_matches_everything(peer) for peer in peers):
            return "lets the copy reach everything"
        for pod in live_pods:
            if any(_matches_pod(peer, live_namespace_labels, pod) for peer in peers):
                return f"lets the copy reach the live pod {pod['metadata']['name']}"
        for address in external_addresses:
            if any(_ip_block_contains(peer.get("ipBlock") or {}, address) for peer in peers):
                return f"lets the copy reach the live server at {address}"
    return ""


def _allows_any_port(rule: Json, ports: Sequence[int]) -> bool:
    """Return whether a NetworkPolicy rule may allow TCP on one of these ports."""
    for entry in rule.get("ports") or [{}]:
        if entry.get("protocol", "TCP") != "TCP":
            continue
        first = entry.get("port")
        if not isinstance(first, int):  # all ports, or a named one that could be any
            return True
        if any(first <= port <= entry.get("endPort", first) for port in ports or [0]):
            return True
    return False


def _matches_everything(peer: Json) -> bool:
    """Return whether a NetworkPolicy peer matches all addresses, or all pods of all namespaces."""
    if block := peer.get("ipBlock"):
        return str(block.get("cidr")).endswith("/0") and not block.get("except")
    return not peer or (peer.get("namespaceSelector") == {} and not peer.get("podSelector"))


def _matches_pod(peer: Json, namespace_labels: Mapping[str, str], pod: Json) -> bool:
    """Return whether a NetworkPolicy peer matches a pod in another namespace, which has these labels."""
    if block := peer.get("ipBlock"):
        return _ip_block_contains(block, pod.get("status", {}).get("podIP", ""))
    namespace_selector = peer.get("namespaceSelector")
    if namespace_selector is None or not selects(namespace_selector, namespace_labels):
        return False
    return selects(peer.get("podSelector") or {}, pod["metadata"].get("labels") or {})


def _ip_block_contains(block: Json, address: str) -> bool:
    if not _cidr_contains(block.get("cidr", ""), address):
        return False
    return not any(_cidr_contains(excluded, address) for excluded in block.get("except") or [])


def _cidr_contains(network: str, address: str) -> bool:
    try:
        return ipaddress.ip_address(address) in ipaddress.ip_network(network, strict=False)
    except ValueError:  # the pod has no address yet, or the CIDR is invalid, which the API server will report
        return False
