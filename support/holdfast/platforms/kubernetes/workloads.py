"""Reads the profile's workloads and their pods from the Kubernetes API."""

from __future__ import annotations

from dataclasses import replace
from datetime import datetime

from holdfast.faults import history
from holdfast.kube import Cluster, Json, NotFound
from holdfast.kube.quantities import amount
from holdfast.kube.workloads import (
    claims_of,
    crash_looping,
    desired_pod_count,
    durable_volumes,
    failed_probes,
    last_timestamp,
    list_owned_pods,
    objects_of,
    replica_sets,
    why_not_started,
)
from holdfast.platforms.instances import InstanceReader, InstanceSpec, Pod, Storage, WorkloadState
from holdfast.profiles import Profile
from holdfast.profiles.workload import WorkloadSection


class WorkloadReader(InstanceReader):
    """Reads the profile's workloads from the cluster. The parameter `word` is a workload's name in the profile."""

    def __init__(self, cluster: Cluster, profile: Profile) -> None:
        super().__init__(profile)
        self._cluster = cluster

    def pod_objects(self, word: str) -> list[Json]:
        """Return a workload's Pod API objects, including terminating ones. `word` is its name in the profile."""
        entry = self._profile.entry(word)
        return list_owned_pods(self._cluster, self._profile.namespace_of(word), entry) if entry.has_pods else []

    def pods(self, word: str) -> list[Pod]:
        """Return a workload's pods, including terminating ones. `word` is its name in the profile."""
        namespace = self._profile.namespace_of(word)
        return [replace(self._read_pod(body), namespace=namespace) for body in self.pod_objects(word)]

    def specs(self, word: str) -> dict[str, InstanceSpec]:
        container = self._profile.entry(word).container
        return {body["metadata"]["name"]: read_spec(body, container) for body in self.pod_objects(word)}

    def spec(self, word: str, pod: Pod) -> InstanceSpec:
        body = self._cluster.get("pods", pod.name, self._profile.namespace_of(word))
        return read_spec(body, self._profile.entry(word).container)

    def terminating(self, word: str, grace_ends_after: datetime) -> list[str]:
        names = []
        for pod in self.pod_objects(word):
            grace_ends = pod["metadata"].get("deletionTimestamp")
            if grace_ends and datetime.fromisoformat(grace_ends) > grace_ends_after:
                names.append(pod["metadata"]["name"])
        return names

    def liveness_failures(self, pod: Pod, since: str) -> list[str]:
        events = failed_probes(self._cluster, pod.namespace or self.namespace, pod.uid, "liveness")
        return [str(event["message"]) for event in events if last_timestamp(event) >= since]

    def why_not_ready(self, pod: Pod) -> list[str]:
        events = failed_probes(self._cluster, pod.namespace or self.namespace, pod.uid, "readiness")
        return [f"{pod.name}: {event['message']}" for event in events[-1:]]

    def objects(self, word: str) -> list[Json]:
        """Return the Deployments, StatefulSets or similar objects of the workload that the profile calls `word`.

        Raise NotFound if one is missing.
        """
        return objects_of(self._cluster, self._profile.namespace_of(word), self._profile.entry(word))

    def state(self, word: str) -> WorkloadState:
        """Read the replica counts, revision and pods of the workload that the profile calls `word`."""
        entry = self._profile.entry(word)
        name = " + ".join(entry.names)
        try:
            objects = self.objects(word)
        except NotFound as error:
            # The API server's message quotes the name of the object that is missing.
            missing = next((candidate for candidate in entry.names if f'"{candidate}"' in str(error)), name)
            return WorkloadState(
                word, missing, exists=False, wanted=1, desired=0, exact=False, revision="", pods=(), changed=None
            )
        desired = sum(desired_pod_count(body) for body in objects)
        wanted, exact = _wanted_replicas(entry, desired)
        return WorkloadState(
            word,
            name,
            exists=True,
            wanted=wanted,
            desired=desired,
            exact=exact,
            # Several objects have no common revision.
            revision=self._current_revision(word, objects[0]) if len(objects) == 1 else "",
            pods=self.pods(word),
            changed=max(_last_progress(body) for body in objects),
        )

    def _read_pod(self, body: Json) -> Pod:
        """Convert a pod's JSON into a `Pod`, and flag a recent crash loop even if the containers are running now.

        Crashes during one of holdfast's own faults are ignored.
        """
        pod = read_pod(body)
        loops = [loop for loop in crash_looping(body.get("status", {})) if self._cluster.now() < loop.stable_at]
        if not loops:
            return pod
        fault_spans = history.recent_fault_spans(self._cluster)
        unexplained = []
        for loop in loops:
            if not any(span.covers(loop.ended) for span in fault_spans):
                unexplained.append(f"{loop.container} ({loop.reason})")
        if pod.problem or not unexplained:
            return pod
        return replace(pod, problem=f"keeps restarting: {', '.join(unexplained)}")

    def _current_revision(self, word: str, workload: Json) -> str:
        """Return the hash of the workload's current pod template, or an empty string if it is unknown."""
        entry = self._profile.entry(word)
        if entry.kind != "Deployment":
            return str(workload.get("status", {}).get("updateRevision", ""))
        namespace = self._profile.namespace_of(word)
        newest = max(replica_sets(self._cluster, namespace, entry), key=_revision_number, default=None)
        if not newest:
            return ""
        return str(newest["metadata"]["labels"].get("pod-template-hash", ""))


def _wanted_replicas(entry: WorkloadSection, desired: int) -> tuple[int, bool]:
    """Return (required replicas, exact). If `exact` is false, the number is only a minimum."""
    if entry.autoscaler:
        return min(max(desired, entry.autoscaler.min), entry.autoscaler.max), True
    if isinstance(entry.replicas, int):
        return entry.min_pods, True
    return max(entry.min_pods, desired), False


def _revision_number(replica_set: Json) -> int:
    """Return a ReplicaSet's Deployment revision from its annotation, or 0 if it has none."""
    return int(replica_set["metadata"].get("annotations", {}).get("deployment.kubernetes.io/revision", 0))


def _last_progress(workload: Json) -> datetime:
    """Return when the workload's rollout last made progress, or else when the workload was created."""
    created = workload["metadata"]["creationTimestamp"]
    timestamps = [created]
    for condition in workload.get("status", {}).get("conditions", []):
        if condition["type"] == "Progressing":  # this changes with a rollout, but not with the number of replicas
            timestamps.append(condition.get("lastUpdateTime", created))
    return max(datetime.fromisoformat(timestamp) for timestamp in timestamps)


def read_pod(body: Json) -> Pod:
    """Convert a pod's JSON from the Kubernetes API into a `Pod`."""
    metadata = body["metadata"]
    status = body.get("status", {})
    labels = metadata.get("labels", {})
    ready_condition = _ready_condition(status)
    return Pod(
        name=metadata["name"],
        uid=metadata["uid"],
        ip=status.get("podIP", ""),
        node=body.get("spec", {}).get("nodeName", ""),
        ready=bool(ready_condition),
        revision=labels.get("pod-template-hash") or labels.get("controller-revision-hash", ""),
        labels=labels,
        restarts=sum(int(container.get("restartCount", 0)) for container in _long_running_statuses(body)),
        leaving="deletionTimestamp" in metadata,
        problem=why_not_started(status),
        last_end=_last_termination(body),
        ready_since=str(ready_condition.get("lastTransitionTime", "")),
        namespace=metadata.get("namespace", ""),
    )


def _ready_condition(status: Json) -> Json:
    """Return the pod's Ready condition if it is true, or else an empty dictionary."""
    conditions: list[Json] = status.get("conditions", [])
    for condition in conditions:
        if condition["type"] == "Ready" and condition["status"] == "True":
            return condition
    return {}


def _long_running_statuses(body: Json) -> list[Json]:
    """Return the statuses of a pod's containers and native sidecars, which are listed among the init containers."""
    status = body.get("status", {})
    init_containers = body.get("spec", {}).get("initContainers", [])
    sidecar_names = {container["name"] for container in init_containers if container.get("restartPolicy") == "Always"}
    sidecars = [entry for entry in status.get("initContainerStatuses", []) if entry["name"] in sidecar_names]
    return [*status.get("containerStatuses", []), *sidecars]


def _last_termination(body: Json) -> str:
    """Describe how a container of the pod ended before its last restart, or return an empty string if none has."""
    for container in _long_running_statuses(body):
        terminated = container.get("lastState", {}).get("terminated")
        if not terminated:
            continue
        description = f"{terminated.get('reason', 'ended')}, exit code {terminated.get('exitCode', 'unknown')}"
        if terminated.get("finishedAt"):
            description += f", at {terminated['finishedAt']}"
        return description
    return ""


def read_spec(body: Json, container: str) -> InstanceSpec:
    """Read the set-up of a pod's container with this name, or else of its first."""
    containers = body["spec"].get("containers") or [{"name": container}]
    main = next((each for each in containers if each["name"] == container), containers[0])
    storage = dict.fromkeys(durable_volumes(body), Storage.UNCLAIMED) | dict.fromkeys(
        claims_of(body), Storage.PERSISTENT
    )
    limits = body["spec"].get("resources", {}).get("limits", {}) | main.get("resources", {}).get("limits", {})
    return InstanceSpec(
        variables={variable["name"]: variable["value"] for variable in main.get("env", []) if "value" in variable},
        mounts={
            mount["mountPath"].rstrip("/"): storage.get(mount["name"], Storage.TEMPORARY)
            for mount in main.get("volumeMounts", [])
        },
        memory_limit=int(amount(limits.get("memory", 0))),
        cpu_limit=float(amount(limits.get("cpu", 0))),
        ports={port["containerPort"] for port in main.get("ports", [])},
        has_readiness_check="readinessProbe" in main,
    )
