"""Whether NetworkPolicies keep holdfast's observer from a pod, and the policy that lets it in."""

from __future__ import annotations

import json
from collections.abc import Collection, Iterable, Mapping, Sequence

from holdfast.kube.kinds import Json
from holdfast.kube.selectors import selects

_NAME = "kubernetes.io/metadata.name"  # the label that every namespace has
_HOME = {_NAME: "holdfast", "app.kubernetes.io/managed-by": "holdfast"}
_OBSERVER = {"holdfast.dev/role": "observer", "app.kubernetes.io/managed-by": "holdfast"}


def isolating(policies: Iterable[Json], labels: Mapping[str, str]) -> list[Json]:
    """Those that isolate a pod with these labels for ingress."""
    chosen = (one for one in policies if selects(one["spec"].get("podSelector") or {}, labels))
    return [one for one in chosen if "Ingress" in one["spec"].get("policyTypes", ["Ingress"])]


def closed_ports(policies: Iterable[Json], labels: Mapping[str, str], ports: Collection[int]) -> list[int]:
    """Those at which no rule can admit the observer. An ipBlock or a named port may: only trying tells."""
    chosen = isolating(policies, labels)
    rules = [rule for one in chosen for rule in one["spec"].get("ingress") or [] if _is_for_observer(rule)]
    return sorted(port for port in set(ports) if chosen and not any(_opens(rule, port) for rule in rules))


def _is_for_observer(rule: Json) -> bool:
    return not rule.get("from") or any(
        "ipBlock" in peer
        or (
            peer.get("namespaceSelector") is not None
            and selects(peer["namespaceSelector"], _HOME)
            and selects(peer.get("podSelector") or {}, _OBSERVER)
        )
        for peer in rule["from"]
    )


def _opens(rule: Json, port: int) -> bool:
    return any(
        not isinstance(first := one.get("port"), int) or first <= port <= one.get("endPort", first)
        for one in rule.get("ports") or [{}]
    )


def rule_for(ports: Iterable[int]) -> Json:
    """The ingress rule that admits the observer."""
    sender = {"namespaceSelector": {"matchLabels": {_NAME: _HOME[_NAME]}}}
    return {"from": [sender], "ports": [{"port": port} for port in sorted(set(ports))]}


def letting_in(namespace: str, policy: Json, ports: Sequence[int]) -> str:
    """The command. Its policy selects only pods that are isolated already: on any other it would block all else."""
    body = {
        "apiVersion": "networking.k8s.io/v1",
        "kind": "NetworkPolicy",
        "metadata": {"name": f"holdfast-{policy['metadata']['name'][:200]}-{ports[0]}", "namespace": namespace},
        "spec": {"podSelector": policy["spec"].get("podSelector") or {}, "ingress": [rule_for(ports)]},
    }
    return f"echo '{json.dumps(body)}' | kubectl apply -f -"


def shut_out(namespace: str, policies: Sequence[Json], labels: Mapping[str, str], ports: Collection[int]) -> str:
    """The policy that keeps the observer from these ports, and the remedy; empty when none does."""
    if not (closed := closed_ports(policies, labels, ports)):
        return ""
    policy, where = isolating(policies, labels)[0], ", ".join(map(str, closed))
    told = f"the NetworkPolicy {policy['metadata']['name']} keeps the suite's pods from port {where}"
    return f"{told}. To let them in: {letting_in(namespace, policy, closed)}"
