"""Finds what a user has deployed to the embedded cluster, which recreating the cluster would destroy."""

from __future__ import annotations

import json
from collections.abc import Sequence

from holdfast.base.ownership import has_label
from holdfast.observer.install import NAMESPACE
from holdfast_lab.embedded import addons
from holdfast_lab.embedded.cluster import EmbeddedCluster
from holdfast_lab.systems import LABEL, RESTORE_LABEL, Object

_PLATFORM_NAMESPACES = ("default", "kube-node-lease", "kube-public", NAMESPACE, *addons.NAMESPACES)
_LISTED_KINDS = "namespaces,deployments,statefulsets,daemonsets,cronjobs,jobs,pods,persistentvolumeclaims"
_LABELLED_KINDS = ("Deployment", "StatefulSet")  # the only workloads of an example that get its label


def read_user_objects(cluster: EmbeddedCluster) -> list[str]:
    """Return a description of each of the user's objects in a running cluster."""
    listing = cluster.kubectl("get", _LISTED_KINDS, "--all-namespaces", "-o", "json")
    return describe_user_objects(json.loads(listing)["items"])


def describe_user_objects(items: Sequence[Object]) -> list[str]:
    """Describe what the user has created: namespaces, objects in `default`, and workloads beside an example's."""
    examples = [item for item in items if _is_from_example(item["metadata"])]
    example_namespaces = {item["metadata"]["name"] for item in examples if item["kind"] == "Namespace"}
    # Early releases labelled only an example's namespace. In their clusters, a missing label proves nothing.
    workloads_are_labelled = any(item["kind"] in _LABELLED_KINDS for item in examples)

    descriptions = []
    for item in items:
        kind, metadata = item["kind"], item["metadata"]
        if _is_from_example(metadata) or "deletionTimestamp" in metadata:
            continue
        if kind == "Namespace":
            if metadata["name"] not in _PLATFORM_NAMESPACES and not has_label("namespaces", metadata):
                descriptions.append(f"the namespace {metadata['name']}")
            continue
        is_beside_example = kind in _LABELLED_KINDS and metadata["namespace"] in example_namespaces
        if metadata["namespace"] == "default" or (is_beside_example and workloads_are_labelled):
            descriptions.append(f"the {kind} {metadata['namespace']}/{metadata['name']}")
    return descriptions


def _is_from_example(metadata: Object) -> bool:
    labels = metadata.get("labels") or {}
    return LABEL in labels or RESTORE_LABEL in labels
