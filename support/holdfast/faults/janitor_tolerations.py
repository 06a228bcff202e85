"""Lets the janitor run beside a profile's pods, in a cluster that has no other node for it."""

from __future__ import annotations

from holdfast.kube import Json
from holdfast.observer.install import NAMESPACE
from holdfast.observer.instances import Instance

# Of a node that is cordoned or in trouble. Every pod tolerates some for a while, and a DaemonSet's pod all of them.
_PASSING = "node.kubernetes.io/"


def extend(janitor: Instance, namespace: str) -> bool:
    """Tolerates the taints of their nodes that a namespace's pods tolerate by name; whether any is new.

    A taint that empties a node is none of those, so an evicted janitor does not return there. Raises ApiError.
    """
    cluster = janitor.cluster
    taints = {node["metadata"]["name"]: node.get("spec", {}).get("taints") or [] for node in cluster.list("nodes")}
    found = cluster.get(janitor.kind, janitor.name, NAMESPACE)
    before = found["spec"]["template"]["spec"]["tolerations"]
    after = list(before)
    for spec in (pod["spec"] for pod in cluster.list("pods", namespace)):
        named = {one.get("key") for one in spec.get("tolerations") or []}
        for taint in taints.get(spec.get("nodeName"), []):
            if taint["key"] in named and not taint["key"].startswith(_PASSING) and _toleration(taint) not in after:
                after.append(_toleration(taint))
    if after != before:
        cluster.patch(janitor.kind, janitor.name, {"spec": {"template": {"spec": {"tolerations": after}}}}, NAMESPACE)
    return bool(after != before)


def _toleration(taint: Json) -> Json:
    value = {"operator": "Equal", "value": taint["value"]} if taint.get("value") else {"operator": "Exists"}
    return {"key": taint["key"], **value, "effect": taint["effect"]}
