"""Detects NetworkPolicies that block holdfast's observer, and builds a policy that allows its traffic."""

from __future__ import annotations

import json
from collections.abc import Collection, Iterable, Mapping, Sequence

from holdfast.kube.kinds import Json
from holdfast.kube.selectors import selects

_NAME_LABEL = "kubernetes.io/metadata.name"  # the label that every namespace has
_NAMESPACE_LABELS = {_NAME_LABEL: "holdfast", "app.kubernetes.io/managed-by": "holdfast"}
_OBSERVER_LABELS = {"holdfast.dev/role": "observer", "app.kubernetes.io/managed-by": "holdfast"}


def isolating_policies(policies: Iterable[Json], labels: Mapping[str, str]) -> list[Json]:
    """Return the NetworkPolicies that restrict ingress to a pod with these labels."""
    selecting = (policy for policy in policies if selects(policy["spec"].get("podSelector") or {}, labels))
    return [policy for policy in selecting if "Ingress" in policy["spec"].get("policyTypes", ["Ingress"])]


def closed_ports(policies: Iterable[Json], labels: Mapping[str, str], ports: Collection[int]) -> list[int]:
    """Return the ports of a pod with these labels that the NetworkPolicies certainly block for the observer.

    A rule with an ipBlock or a named port counts as open, because only a connection attempt could show otherwise.
    """
    applicable = isolating_policies(policies, labels)
    if not applicable:
        return []
    rules = []
    for policy in applicable:
        for rule in policy["spec"].get("ingress") or []:
            if _may_allow_observer(rule):
                rules.append(rule)
    return sorted(port for port in set(ports) if not any(_may_allow_port(rule, port) for rule in rules))


def _may_allow_observer(rule: Json) -> bool:
    """Return whether the `from` list of an ingress rule may include the observer's pod."""
    if not rule.get("from"):
        return True
    for peer in rule["from"]:
        if "ipBlock" in peer:
            return True
        namespace_selector = peer.get("namespaceSelector")
        if namespace_selector is None or not selects(namespace_selector, _NAMESPACE_LABELS):
            continue
        if selects(peer.get("podSelector") or {}, _OBSERVER_LABELS):
            return True
    return False


def _may_allow_port(rule: Json, port: int) -> bool:
    """Return whether an ingress rule may include this port. A named port is assumed to match."""
    for entry in rule.get("ports") or [{}]:
        first = entry.get("port")
        if not isinstance(first, int) or first <= port <= entry.get("endPort", first):
            return True
    return False


def observer_ingress_rule(ports: Iterable[int]) -> Json:
    """Return a NetworkPolicy ingress rule that allows holdfast's namespace to reach these ports."""
    sender = {"namespaceSelector": {"matchLabels": {_NAME_LABEL: _NAMESPACE_LABELS[_NAME_LABEL]}}}
    return {"from": [sender], "ports": [{"port": port} for port in sorted(set(ports))]}


def allow_observer_command(namespace: str, policy: Json, ports: Sequence[int]) -> str:
    """Return a kubectl command that adds a NetworkPolicy to let the observer reach ports that `policy` blocks.

    The new policy selects only pods that are isolated already. On any other pod it would block all other traffic.
    """
    body = {
        "apiVersion": "networking.k8s.io/v1",
        "kind": "NetworkPolicy",
        "metadata": {"name": f"holdfast-{policy['metadata']['name'][:200]}-{ports[0]}", "namespace": namespace},
        "spec": {"podSelector": policy["spec"].get("podSelector") or {}, "ingress": [observer_ingress_rule(ports)]},
    }
    return f"echo '{json.dumps(body)}' | kubectl apply -f -"


def why_observer_blocked(
    namespace: str, policies: Sequence[Json], labels: Mapping[str, str], ports: Collection[int]
) -> str:
    """Return a message that names the NetworkPolicy blocking the observer from these ports, with the fix, or ""."""
    if not (closed := closed_ports(policies, labels, ports)):
        return ""
    policy, port_list = isolating_policies(policies, labels)[0], ", ".join(map(str, closed))
    problem = f"the NetworkPolicy {policy['metadata']['name']} blocks holdfast's pods from port {port_list}"
    return f"{problem}. To let them in: {allow_observer_command(namespace, policy, closed)}"
