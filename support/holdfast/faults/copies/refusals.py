"""Safety checks before a backup is restored as a copy. They are read-only, and raise Refusal."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NoReturn

from holdfast.base.errors import Refusal, unsafe_target
from holdfast.faults.copies.objects import (
    WORKLOADS,
    claims_in,
    find_nested_values,
    is_custom,
    kind_and_name,
    pod_in,
    resource_type_of,
)
from holdfast.faults.janitor_agent.removing import has_copy_label
from holdfast.kube import Cluster, Json
from holdfast.kube.errors import NotFound
from holdfast.kube.lookups import find
from holdfast.kube.selectors import selects
from holdfast.kube.workloads import is_finished
from holdfast.observer.install import NAMESPACE

RESTORES = "holdfast.dev/restores"  # the label of a namespace for copies; its value is the live namespace
BACKUP_SERVER_KINDS = ("Pod", "Service", "Secret", "ConfigMap")
KINDS = (*BACKUP_SERVER_KINDS, *WORKLOADS, "PersistentVolumeClaim", "ServiceAccount", "NetworkPolicy")
# Pods refer to these by name, so the copy's may have the same names as the live ones.
_MAY_REUSE_NAMES = ("Secret", "ConfigMap", "ServiceAccount", "NetworkPolicy")
_POD_LOCAL_VOLUMES = ("emptyDir", "configMap", "secret", "projected", "downwardAPI", "ephemeral", "image")
_SHARED_VOLUMES = ("persistentVolumeClaim", "nfs", "csi")
_HOST_ACCESS_KEYS = ("hostPath", "hostNetwork", "hostPID", "hostIPC", "hostPort", "privileged")
_DEFAULT_CLASS = "storageclass.kubernetes.io/is-default-class"
_CLAIMS = "persistentvolumeclaims"


def reject_restore(reason: str, remedy: str) -> NoReturn:
    """Raise the Refusal that says why the backup was not restored."""
    raise unsafe_target(f"The backup was not restored, and nothing was created: {reason}.", remedy)


def restore_namespace_problems(cluster: Cluster, live_namespace: str, namespace: str) -> list[str]:
    """Return the problems that rule out restoring backups into `namespace`, for `holdfast profile check`.

    This reads nothing inside the namespace.
    """
    try:
        _check_opt_in(cluster, live_namespace, namespace)
    except Refusal as refusal:
        return [f"restore: {refusal}"]
    return []


def _check_opt_in(cluster: Cluster, live_namespace: str, namespace: str) -> None:
    """Raise Refusal unless `namespace` exists and is labelled to receive restores from `live_namespace`."""
    if namespace in (live_namespace, "default", NAMESPACE) or namespace.startswith("kube-"):
        reject_restore(f"the namespace {namespace} must not be used for restores", "Use a dedicated namespace.")
    label_command = f"kubectl label namespace {namespace} {RESTORES}={live_namespace}"
    metadata = find(cluster, "namespaces", namespace).get("metadata")
    if not metadata or "deletionTimestamp" in metadata:
        reject_restore(
            f"there is no namespace {namespace}", f"Create it: kubectl create namespace {namespace} && {label_command}"
        )
    if (metadata.get("labels") or {}).get(RESTORES) != live_namespace:
        reject_restore(
            f"the namespace {namespace} has not opted in to restores from {live_namespace}",
            f"If it is meant for that: {label_command}",
        )


def check_restore_namespace(cluster: Cluster, live_namespace: str, namespace: str) -> None:
    """Raise Refusal unless `namespace` has opted in to restores from `live_namespace`, and runs no pods."""
    _check_opt_in(cluster, live_namespace, namespace)
    for pod in cluster.list("pods", namespace):
        if is_finished(pod):
            continue
        name = pod["metadata"]["name"]
        if has_copy_label(pod):
            reject_restore(
                f"the pod {name} of another restore is still in {namespace}",
                "Wait until it is gone, or run `holdfast halt`.",
            )
        reject_restore(
            f"the pod {name} runs in {namespace}, and the NetworkPolicy that isolates the restore would cut it off",
            "Use a dedicated namespace.",
        )


def check_manifest(body: Json, namespace: str, kinds: Sequence[str]) -> None:
    """Raise Refusal if a manifest is malformed, is not of an allowed kind, or could escape the copy's isolation."""
    metadata = body.get("metadata") if isinstance(body, dict) else None
    if not (isinstance(metadata, dict) and metadata.get("name") and body.get("apiVersion") and body.get("kind")):
        reject_restore("an object lacks apiVersion, kind or metadata.name", "Give each object all three.")
    subject = f"the {kind_and_name(body)}"
    declared_namespace = metadata.get("namespace") or namespace
    if declared_namespace != namespace:
        reject_restore(
            f"{subject} is for the namespace {declared_namespace}, not for {namespace}", "Leave out metadata.namespace."
        )
    if body["kind"] not in kinds and not (is_custom(body) and kinds is KINDS):
        reject_restore(
            f"{subject} is of a kind that a restore may not create", f"Use {', '.join(kinds)}, or a custom resource."
        )
    spec = body.get("spec") or {}
    for key in _HOST_ACCESS_KEYS:
        if any(find_nested_values(spec, key)):
            reject_restore(f"{subject} has {key}, which would bypass the copy's isolation", "Leave it out.")
    if any(find_nested_values(spec, "volumeName")) or any(
        (claim.get("spec") or {}).get("selector") for claim in claims_in(body)
    ):
        reject_restore(
            f"{subject} asks for an existing volume, which may hold live data", "Leave out volumeName and selector."
        )
    if any(
        isinstance(source, dict) and source.get("namespace") for source in find_nested_values(spec, "dataSourceRef")
    ):
        reject_restore(
            f"{subject} takes its data from another namespace",
            "Leave out dataSourceRef, and restore the data from the backup.",
        )
    exposed = {"LoadBalancer", "NodePort"} & {
        value for value in find_nested_values(spec, "type") if isinstance(value, str)
    }
    if exposed or spec.get("externalIPs") or (body["kind"] == "Service" and not spec.get("selector")):
        reject_restore(
            f"{subject} exposes the copy outside the cluster, or has no selector",
            "Use a ClusterIP Service with a selector.",
        )


def check_names(cluster: Cluster, objects: Sequence[Json], namespace: str, live_namespace: str) -> None:
    """Raise Refusal if an object already exists, is named like a live one, or matches a live Service's selector."""
    services = [service for service in cluster.list("services", live_namespace) if service["spec"].get("selector")]
    for body in objects:
        resource = resource_type_of(body)
        name = body["metadata"]["name"]
        if is_custom(body):
            _check_kind_exists(cluster, body, namespace)
        if find(cluster, resource, name, namespace):
            plural = resource.rpartition("/")[2]
            remedy = f"Rename it, or inspect the existing one: kubectl -n {namespace} get {plural} {name}"
            reject_restore(f"the {kind_and_name(body)} exists already in {namespace}", remedy)
        if (
            namespace != live_namespace
            and body["kind"] not in _MAY_REUSE_NAMES
            and find(cluster, resource, name, live_namespace)
        ):
            reject_restore(
                f"the {kind_and_name(body)} has the name of a live one in {live_namespace}",
                "Give the copy names of its own.",
            )
        labels = pod_in(body).get("metadata", {}).get("labels")
        for service in services:
            if labels and selects({"matchLabels": service["spec"]["selector"]}, labels):
                service_name = service["metadata"]["name"]
                reason = f"the {kind_and_name(body)} has the labels that the live Service {service_name} selects"
                reject_restore(reason, "Give the copy labels of its own.")


def _check_kind_exists(cluster: Cluster, body: Json, namespace: str) -> None:
    """Raise Refusal unless the API server serves this custom resource as a namespaced kind."""
    try:
        cluster.list(resource_type_of(body), namespace)
    except NotFound:
        reason = f"the cluster has no namespaced kind {body['kind']} of {body['apiVersion']}"
        reject_restore(reason, "Install its operator. A restore may not create cluster-scoped objects.")


def check_volumes(cluster: Cluster, objects: Sequence[Json], namespace: str, live_namespace: str) -> None:
    """Raise Refusal if the copy's pods use a live or missing PVC, or could write to a volume that is not theirs."""
    new_claims = {body["metadata"]["name"] for body in objects if body["kind"] == "PersistentVolumeClaim"}
    existing_claims = _list_claim_names(cluster, namespace)
    live_claims = _list_claim_names(cluster, live_namespace) if namespace != live_namespace else set()
    for body in objects:
        subject = f"the {kind_and_name(body)}"
        spec = body.get("spec") or {}
        other_claims = (str(name) for name in find_nested_values(spec, "claimName") if name not in new_claims)
        for claim in other_claims:
            if claim in live_claims:
                reject_restore(f"{subject} uses the live PVC {claim}", "Give the copy a PVC of its own.")
            if claim not in existing_claims:
                reject_restore(
                    f"{subject} uses the PVC {claim}, which is not in {namespace}", "Add it to the copy's objects."
                )
        for template in spec.get("volumeClaimTemplates") or []:
            prefix = f"{template['metadata'].get('name')}-{body['metadata']['name']}-"
            if adopted := [name for name in sorted(existing_claims) if name.startswith(prefix)]:
                reject_restore(f"{subject} would take over the PVC {adopted[0]}", "Give the copy names of its own.")
        for volumes in find_nested_values(spec, "volumes"):
            if isinstance(volumes, list):
                for volume in volumes:
                    _check_volume(volume, subject, new_claims, in_custom_resource=is_custom(body))


def _list_claim_names(cluster: Cluster, namespace: str) -> set[str]:
    return {claim["metadata"]["name"] for claim in cluster.list(_CLAIMS, namespace)}


def _check_volume(volume: object, subject: str, new_claims: set[str], *, in_custom_resource: bool) -> None:
    """Raise Refusal if a pod could write to live data through this volume. `subject` names its owner in messages."""
    if not isinstance(volume, dict):
        return
    for kind, source in volume.items():
        if kind in _SHARED_VOLUMES:
            options = source or {}
            if not options.get("readOnly") and options.get("claimName") not in new_claims:
                reason = f"{subject} could write to its volume {volume.get('name')}, which does not belong to the copy"
                reject_restore(reason, f"Set {kind}.readOnly to true.")
        elif kind not in ("name", *_POD_LOCAL_VOLUMES) and not in_custom_resource:
            reject_restore(
                f"{subject} has a volume of the type {kind}, which may hold live data",
                "Give the copy a PVC of its own.",
            )


def check_storage_classes(cluster: Cluster, objects: Sequence[Json]) -> None:
    """Raise Refusal unless every StorageClass that the copy would use deletes a volume together with its PVC."""
    claim_classes: set[str | None] = set()  # None selects the default class, and "" no class
    for body in objects:
        claim_classes.update((claim.get("spec") or {}).get("storageClassName") for claim in claims_in(body))
    custom_resources = [body for body in objects if is_custom(body)]
    custom_values = find_nested_values(custom_resources, "storageClass", "storageClassName")
    custom_classes = {value for value in custom_values if value and isinstance(value, str)}
    if not (claim_classes or custom_resources):
        return
    classes = {body["metadata"]["name"]: body for body in cluster.list("storageclasses")}
    defaults = [name for name, storage_class in classes.items() if _is_default(storage_class)]
    remedy = "Use a StorageClass whose reclaimPolicy is Delete."
    if "" in claim_classes or (None in claim_classes and not defaults):
        reject_restore("a PVC has no StorageClass, so it would bind to an existing volume", remedy)
    used = {name for name in claim_classes if name} | custom_classes
    if None in claim_classes or (custom_resources and not custom_classes):
        used.update(defaults)
    for name in sorted(used):
        if name not in classes:
            reject_restore(f"there is no StorageClass {name}", remedy)
        if classes[name].get("reclaimPolicy", "Delete") != "Delete":
            reject_restore(f"the StorageClass {name} retains volumes, so the copy's data would outlive the run", remedy)


def _is_default(storage_class: Json) -> bool:
    return (storage_class["metadata"].get("annotations") or {}).get(_DEFAULT_CLASS) == "true"
