"""Pod and workload status. A workload's pods are found by ownerReferences, not by labels alone."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Protocol

from holdfast.kube.client import Cluster
from holdfast.kube.errors import error_for
from holdfast.kube.kinds import Json

ZONE = "topology.kubernetes.io/zone"  # the label of a node
_FINISHED = ("Succeeded", "Failed")  # an evicted pod has failed
_MISSING_KEY = re.compile(r"couldn't find key (?P<key>\S+) in (?P<kind>Secret|ConfigMap) (?:\S+/)?(?P<name>\S+)")
_QUOTED_LENGTH = 200  # characters of a Kubernetes message to quote, enough for its first sentence
# After running this long, Kubernetes resets a container's restart back-off.
_BACKOFF_RESET = timedelta(minutes=10)


class PodOwners(Protocol):
    """One or more Deployments, StatefulSets or DaemonSets, or another owner of pods, as a profile names them."""

    @property
    def kind(self) -> str:
        """The Kubernetes kind of the workload, such as "Deployment"."""

    @property
    def name(self) -> str:
        """The name of the workload's first Kubernetes object."""

    @property
    def names(self) -> Sequence[str]:
        """The names of all Kubernetes objects that make up the workload."""

    @property
    def owner(self) -> str:
        """The "<Kind>/<name>" of a custom controller, or else "". holdfast reads only its pods and ReplicaSets."""

    @property
    def selector(self) -> str:
        """The label selector of the workload's pods in kubectl syntax. It is passed to the API server unparsed."""


def list_owned_pods(cluster: Cluster, namespace: str, workload: PodOwners) -> list[Json]:
    """Return the pods that a workload owns, including terminating ones but not finished ones."""
    pods = cluster.list("pods", namespace, workload.selector)
    sets = replica_sets(cluster, namespace, workload) if workload.kind == "Deployment" or workload.owner else []
    via_replica_sets = _filter_by_owner(pods, "ReplicaSet", [body["metadata"]["name"] for body in sets])
    return [*via_replica_sets, *_filter_by_owner(pods, workload.kind, workload.names)]


def objects_of(cluster: Cluster, namespace: str, workload: PodOwners) -> list[Json]:
    """Return the objects that hold a workload's pod template and replica count. Raises NotFound.

    For a custom controller, these are its ReplicaSets, newest first, or else a stand-in built from its pods.
    """
    if not workload.owner:
        return [cluster.get(f"{workload.kind.lower()}s", name, namespace) for name in workload.names]
    sets = sorted(replica_sets(cluster, namespace, workload), key=lambda body: body["metadata"]["creationTimestamp"])
    if sets:
        return [body for body in reversed(sets) if body["spec"].get("replicas")] or sets[-1:]
    if not (pods := list_owned_pods(cluster, namespace, workload)):
        raise error_for(404, "NotFound", f"{workload.owner} owns no pod and no ReplicaSet")
    return [{"metadata": pods[0]["metadata"], "spec": {"replicas": len(pods), "template": pods[0]}}]


def desired_pod_count(body: Json) -> int:
    """Return a workload's desired pod count: `replicas`, an operator's `instances`, or a DaemonSet's node count."""
    spec, on_nodes = body["spec"], body.get("status", {}).get("desiredNumberScheduled", 1)
    return int(spec.get("replicas", spec.get("instances", on_nodes)))


def replica_sets(cluster: Cluster, namespace: str, deployment: PodOwners) -> list[Json]:
    """Return the ReplicaSets that a Deployment or custom controller owns, one for each revision."""
    labels = "" if deployment.owner else deployment.selector  # another controller need not label them like its pods
    return _filter_by_owner(cluster.list("replicasets", namespace, labels), deployment.kind, deployment.names)


def _filter_by_owner(bodies: list[Json], kind: str, names: Collection[str]) -> list[Json]:
    """Return the unfinished objects that have an owner of this kind with one of these names."""
    return [body for body in bodies if not is_finished(body) and not names_of_owners(body, kind).isdisjoint(names)]


def names_of_owners(body: Json, kind: str) -> set[str]:
    """Return the names of an object's ownerReferences of this kind."""
    return {str(owner["name"]) for owner in body["metadata"].get("ownerReferences", []) if owner["kind"] == kind}


def is_finished(pod: Json) -> bool:
    """Return whether a pod is in the phase Succeeded or Failed."""
    return pod.get("status", {}).get("phase") in _FINISHED


def is_ready(body: Json) -> bool:
    """Return whether a pod or node is Ready, and neither finished nor terminating."""
    conditions = body.get("status", {}).get("conditions", [])
    ready = any(condition["type"] == "Ready" and condition["status"] == "True" for condition in conditions)
    return ready and not is_finished(body) and "deletionTimestamp" not in body["metadata"]


def is_schedulable(node: Json) -> bool:
    """Return whether a node is Ready and not cordoned."""
    return is_ready(node) and not node.get("spec", {}).get("unschedulable")


def has_blocking_taint(node: Json) -> bool:
    """Return whether a taint keeps ordinary pods off a node, as on a control plane node or a virtual node."""
    return any(taint["effect"] in ("NoSchedule", "NoExecute") for taint in node.get("spec", {}).get("taints", []))


def claims_of(pod: Json) -> dict[str, str]:
    """Return the names of a pod's PersistentVolumeClaims, by volume name."""
    volumes = pod["spec"].get("volumes", [])
    return {
        volume["name"]: volume["persistentVolumeClaim"]["claimName"]
        for volume in volumes
        if "persistentVolumeClaim" in volume
    }


def mounts_only_ephemeral(pod: Json, container: str) -> bool:
    """Return whether a container has no volume that outlives its pod."""
    return not any(mount["name"] in durable_volumes(pod) for mount in _volume_mounts(pod, container))


def _volume_mounts(pod: Json, container: str) -> Iterator[Json]:
    """Yield the volumeMounts of the pod's container with this name."""
    for spec in pod["spec"]["containers"]:
        if spec["name"] == container:
            yield from spec.get("volumeMounts", [])


def outlives_pod(pod: Json, container: str, directory: str) -> bool:
    """Return whether a container's directory is on a volume that outlives the pod. For "", any such volume counts."""
    if not directory:
        return not mounts_only_ephemeral(pod, container)
    mount = mount_containing(pod, container, directory)
    return mount is not None and mount["name"] in durable_volumes(pod)


def durable_volumes(pod: Json) -> set[str]:
    """Return the names of a pod's volumes whose data survives the pod's deletion."""
    ephemeral_types = {"emptyDir", "ephemeral", "configMap", "secret", "projected", "downwardAPI"}
    return {volume["name"] for volume in pod["spec"].get("volumes", []) if ephemeral_types.isdisjoint(volume)}


def why_not_started(status: Json) -> str:
    """Return why a pod with this status has not started, or "" if nothing is blocking it."""
    for entry in [*status.get("initContainerStatuses", []), *status.get("containerStatuses", [])]:
        waiting = entry.get("state", {}).get("waiting")
        if waiting:
            return _describe_waiting_state(str(waiting.get("reason", "")), str(waiting.get("message", "")))
    for condition in status.get("conditions", []):
        if condition["type"] == "PodScheduled" and condition["status"] != "True":
            return f"cannot be scheduled: {_quote(condition.get('message', ''))}"
    return ""


@dataclass(frozen=True, slots=True)
class RestartedContainer:
    """A running container that has restarted more than once, and whose previous run was short."""

    container: str
    reason: str
    ended: datetime  # when its previous run ended
    stable_at: datetime  # by then it has run twice as long as last time, and is no longer crash-looping


def crash_looping(status: Json) -> Iterator[RestartedContainer]:
    """Yield the running containers in a pod's status that may be crash-looping."""
    for entry in [*status.get("initContainerStatuses", []), *status.get("containerStatuses", [])]:
        terminated = entry.get("lastState", {}).get("terminated") or {}
        running = entry.get("state", {}).get("running") or {}
        timestamps = [terminated.get("startedAt"), terminated.get("finishedAt"), running.get("startedAt")]
        if int(entry.get("restartCount", 0)) < 2 or not all(timestamps):  # a single restart may be chance
            continue
        started, ended, restarted = (datetime.fromisoformat(str(timestamp)) for timestamp in timestamps)
        previous_uptime = ended - started
        if previous_uptime < _BACKOFF_RESET:
            reason = f"{terminated.get('reason', 'ended')}, exit code {terminated.get('exitCode', 'unknown')}"
            yield RestartedContainer(entry["name"], reason, ended, restarted + 2 * previous_uptime)


def failed_probes(cluster: Cluster, namespace: str, uid: str, probe: str) -> list[Json]:
    """Return the events about a pod's failed "liveness" or "readiness" probe, oldest first."""
    events = cluster.list("events", namespace, fields=f"involvedObject.uid={uid}")
    probe_events = [event for event in events if probe in str(event.get("message", "")).lower()]
    return sorted(probe_events, key=last_timestamp)


def last_timestamp(event: Json) -> str:
    """Return an event's last timestamp as sortable UTC text, or "" if it has none."""
    return str(event.get("lastTimestamp") or event.get("eventTime") or "")


def _describe_waiting_state(reason: str, message: str) -> str:
    """Return a short message that says why a container cannot start, from its `waiting` state."""
    missing = _MISSING_KEY.search(message)
    if missing:
        return f"cannot start: key {missing['key']} missing in {missing['kind']} {missing['name']}"
    return f"cannot start: {reason} {_quote(message)}".strip()


def mount_containing(pod: Json, container: str, directory: str) -> Json | None:
    """Return the volume mount that holds a container's directory, or None if it is not on a volume."""
    mounts = []
    for mount in _volume_mounts(pod, container):
        mount_path = mount["mountPath"].rstrip("/")
        if f"{directory}/".startswith(f"{mount_path}/"):
            mounts.append(mount)
    return max(mounts, key=lambda mount: len(mount["mountPath"]), default=None)


def is_on_claim(pod: Json, container: str, directory: str) -> bool:
    """Return whether a container's directory is on a PersistentVolumeClaim."""
    mount = mount_containing(pod, container, directory)
    return mount is not None and mount["name"] in claims_of(pod)


def _quote(message: str) -> str:
    """Return the sentences of a Kubernetes message that fit, or else its start with an ellipsis."""
    if len(message) <= _QUOTED_LENGTH:
        return message
    sentences, _, _ = message[:_QUOTED_LENGTH].rpartition(". ")
    return sentences if len(sentences) >= _QUOTED_LENGTH / 2 else f"{message[: _QUOTED_LENGTH - 3]}..."
