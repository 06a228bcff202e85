"""Keeps a fault from removing a pod that admission control would not let its controller create again.

A policy does not stop the pods that are older than it. Once they are gone, the workload stays down until a person
changes it or the policy. A run and `holdfast profile check` both ask this module.
"""

from __future__ import annotations

from collections.abc import Iterable

from holdfast.kube import ApiError, Cluster, Json
from holdfast.kube.admission import KYVERNO_API, NotAdmitted, denial_message
from holdfast.kube.workloads import is_finished

_COPIED_METADATA = ("name", "generateName", "labels", "annotations", "ownerReferences")
_SET_AFTER_CREATION = ("nodeName", "ephemeralContainers")


def require_admitted_replacements(cluster: Cluster, namespace: str, pods: Iterable[Json]) -> None:
    """Create a copy of one pod of each controller, as a dry run. Raise NotAdmitted if one is denied."""
    by_controller = {}
    for pod in pods:
        if (owners := pod["metadata"].get("ownerReferences")) and not is_finished(pod):
            by_controller[owners[0]["kind"], owners[0]["name"]] = pod
    if not by_controller:
        return
    if cluster.allowed("create", "pods", namespace):
        for pod in by_controller.values():
            _create_copy(cluster.dry(), namespace, pod)
    elif cluster.serves(KYVERNO_API):
        raise NotAdmitted(
            "holdfast cannot prove that Kyverno would admit the replacement of a pod: that takes a dry run, for which "
            f"this account must be allowed to create pods in {namespace}; `holdfast rights` prints the roles to grant"
        )


def _create_copy(dry: Cluster, namespace: str, pod: Json) -> None:
    # The copy can keep the name, because admission runs before the API server notices the duplicate.
    metadata = {key: value for key, value in pod["metadata"].items() if key in _COPIED_METADATA}
    spec = {key: value for key, value in pod["spec"].items() if key not in _SET_AFTER_CREATION}
    try:
        dry.create("pods", {"metadata": metadata, "spec": spec}, namespace)
    except ApiError as error:
        if message := denial_message(error):
            raise NotAdmitted(
                f"the cluster would not admit a replacement for the pod {metadata['name']} ({message}): "
                "change its workload to meet that policy, because it cannot recover from losing a pod"
            ) from error
