"""Checks whether nodes and add-ons are ready, ignoring stale status from before a power cut."""

from __future__ import annotations

import time
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.limits import scale_timeout
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.kube import ApiError
from holdfast_lab import addons, api
from holdfast_lab.freshness import Object, condition, pod_ready, to_unix_time

READY_WITHIN_S = 300.0
POLL_TIMEOUT_S = 5.0  # for one request about the readiness
_METRICS_WITHIN_S = 100.0
_POD_METRICS = "metrics.k8s.io/v1beta1/pods"


def wait_until_ready(
    kubeconfig: Path, nodes: Sequence[str], since: float, namespaces: Sequence[str] = addons.NAMESPACES
) -> None:
    """Wait until all nodes, and the add-ons in these namespaces, are ready. Raises Refusal on timeout.

    `since` is the Unix time at which the nodes were started. A status from before then is stale, and is ignored.
    """
    timeout = scale_timeout(READY_WITHIN_S)
    deadline = time.monotonic() + timeout
    missing: list[str] = []
    while time.monotonic() < deadline:
        missing = not_ready(kubeconfig, nodes, since, namespaces)
        if not missing:
            if api.is_ready(kubeconfig, within=POLL_TIMEOUT_S):
                return
            missing = ["the API server"]
        SYSTEM_CLOCK.sleep(0.5)  # poll interval
    raise Refusal(
        f"The cluster did not become ready within {timeout:.0f} s: {', '.join(missing[:5])}.",
        "Check `holdfast doctor` and `holdfast kubectl get pods,events -A`, then run `holdfast up` again.",
        ExitCode.PLATFORM_FAILED,
    )


def wait_for_metrics(kubeconfig: Path) -> None:
    """Wait until metrics-server has scraped twice, and every active HPA has read metrics once.

    A timeout is not an error: the scenarios report an HPA that gets no metrics.
    """
    deadline = time.monotonic() + scale_timeout(_METRICS_WITHIN_S)
    while time.monotonic() < deadline:
        with suppress(ApiError):  # metrics-server does not serve its API yet
            hpas = api.list_objects(kubeconfig, ["horizontalpodautoscalers"], within=POLL_TIMEOUT_S)
            failing = any(condition(hpa, "ScalingActive").get("reason", "").startswith("FailedGet") for hpa in hpas)
            if not failing and api.list_objects(kubeconfig, [_POD_METRICS], "kube-system", within=POLL_TIMEOUT_S):
                return
        SYSTEM_CLOCK.sleep(1.0)  # poll interval


def not_ready(
    kubeconfig: Path, nodes: Sequence[str], since: float = 0.0, namespaces: Sequence[str] = addons.NAMESPACES
) -> list[str]:
    """Return the names of the nodes and add-ons that are not ready, ignoring any status older than `since`."""
    try:
        objects = api.list_objects(kubeconfig, ("nodes", "pods", "deployments", "daemonsets"), within=POLL_TIMEOUT_S)
    except ApiError as error:
        return [f"the API server ({error.message})"]
    return unready_components(objects, nodes, since, namespaces)


def unready_components(
    items: Sequence[Object], nodes: Sequence[str], since: float, namespaces: Sequence[str] = addons.NAMESPACES
) -> list[str]:
    """Return the names of the nodes and add-ons that are not ready, or whose status predates Unix time `since`."""
    add_ons = [item for item in items if item["metadata"].get("namespace") in namespaces]
    ready = {item["metadata"]["name"] for item in items if item["kind"] == "Node" and _node_ready(item, since)}
    unready = [f"node {name}" for name in nodes if name not in ready]
    workloads = [item for item in add_ons if item["kind"] in ("Deployment", "DaemonSet")]
    if {item["metadata"]["namespace"] for item in workloads} != set(namespaces):
        unready.append("add-ons")
    unready += [item["metadata"]["name"] for item in workloads if not _all_replicas_ready(item)]
    unready += [item["metadata"]["name"] for item in add_ons if item["kind"] == "Pod" and not pod_ready(item, since)]
    return unready


def _node_ready(node: Object, since: float) -> bool:
    """Return whether a node is Ready, with a heartbeat at or after Unix time `since`."""
    ready = condition(node, "Ready")
    # API timestamps are truncated to whole seconds.
    return ready.get("status") == "True" and to_unix_time(ready["lastHeartbeatTime"]) + 1 >= since


def _all_replicas_ready(workload: Object) -> bool:
    status = workload.get("status", {})
    if workload["kind"] == "DaemonSet":
        desired, ready = status.get("desiredNumberScheduled", 0), status.get("numberReady", 0)
        return bool(desired > 0 and ready >= desired)
    return bool(status.get("readyReplicas", 0) >= workload["spec"].get("replicas", 1))
