"""Lets the janitor run beside a profile's pods, in a cluster that has no other node for it."""

from __future__ import annotations

from holdfast.kube import Json
from holdfast.observer.install import NAMESPACE
from holdfast.observer.instances import SharedWorkload

# Taints of a cordoned or unhealthy node. Every pod tolerates some for a while, and a DaemonSet's pod all of them.
TRANSIENT_TAINT_PREFIX = "node.kubernetes.io/"


def extend(janitor: SharedWorkload, namespace: str) -> bool:
    """Add tolerations that let the janitor run on the same nodes as a namespace's pods. Return whether any is new.

    Only taints that those pods tolerate by key are added. A taint that drains a node is not among them, so an evicted
    janitor does not return there. May raise ApiError.
    """
    cluster = janitor.cluster
    taints = {node["metadata"]["name"]: node.get("spec", {}).get("taints") or [] for node in cluster.list("nodes")}
    deployment = cluster.get(janitor.kind, janitor.name, NAMESPACE)
    before = deployment["spec"]["template"]["spec"]["tolerations"]
    after = list(before)
    for pod in cluster.list("pods", namespace):
        tolerated_keys = {toleration.get("key") for toleration in pod["spec"].get("tolerations") or []}
        for taint in taints.get(pod["spec"].get("nodeName"), []):
            if taint["key"] not in tolerated_keys or taint["key"].startswith(TRANSIENT_TAINT_PREFIX):
                continue
            if toleration_for(taint) not in after:
                after.append(toleration_for(taint))
    if after != before:
        cluster.patch(janitor.kind, janitor.name, {"spec": {"template": {"spec": {"tolerations": after}}}}, NAMESPACE)
    return bool(after != before)


def toleration_for(taint: Json) -> Json:
    """Return the toleration for exactly this taint."""
    value = {"operator": "Equal", "value": taint["value"]} if taint.get("value") else {"operator": "Exists"}
    return {"key": taint["key"], **value, "effect": taint["effect"]}
