"""Derives a restore's progress from its pods, Jobs and events, and whether the backup or the cluster is at fault."""

from __future__ import annotations

import contextlib
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from holdfast.plugin.discovery import Json
from holdfast.plugin.faults import ApiError, Cluster
from holdfast.plugin.kube import is_ready

_MAX_ATTEMPTS = 3  # container crashes, or failed pods of a Job, after which the restore counts as failed
_LOG_LINES = 200
_MAX_LOGS = 8
_NORMAL_WAITING_REASONS = ("ContainerCreating", "PodInitializing", "CrashLoopBackOff")
_BAD_EVENTS = ("FailedCreate", "FailedMount", "FailedAttachVolume", "FailedCreatePodSandBox", "ProvisioningFailed")
_MAX_MESSAGE_LENGTH = 2000


@dataclass(frozen=True, slots=True)
class RestoreProgress:
    """The state of a restore at one poll."""

    address: str = ""  # the server's IP address, once it is ready for queries
    waiting_reason: str = ""  # why it is not ready yet
    failed: str = ""  # what has failed permanently
    blocked_by: str = ""  # a problem in the cluster, which says nothing about the backup
    has_readiness_probe: bool = False  # whether a readiness probe says that the server listens


def progress(
    pods: Sequence[Json], jobs: Sequence[Json], events: Sequence[Json], server: Mapping[str, str]
) -> RestoreProgress:
    """Return whether a restore is ready, still running, failed or blocked by the cluster.

    `events` are the warnings since the restore began, and `server` has the labels of the database's pod.
    """
    for pod in pods:
        if problem := next(_find_cluster_problems(pod, events), ""):
            return RestoreProgress(blocked_by=problem)
    if failure := next(_find_failures(pods, jobs, server), ""):
        return RestoreProgress(failed=failure)
    servers = [pod for pod in pods if _is_server(pod, server)]
    server_jobs = {_job_of(pod) for pod in servers}
    running_jobs = [
        _name(job) for job in jobs if _name(job) not in server_jobs and not _find_condition(job, "Complete")
    ]
    ready = [pod for pod in servers if is_ready(pod) and pod["status"].get("podIP")]
    if ready and not running_jobs:
        first = min(ready, key=_name)
        has_probe = any("readinessProbe" in container for container in first.get("spec", {}).get("containers", []))
        return RestoreProgress(first["status"]["podIP"], has_readiness_probe=has_probe)
    for event in events:
        if event.get("reason") != "FailedCreate":
            continue
        if not any(_name(pod).startswith(event["involvedObject"]["name"]) for pod in pods):
            return RestoreProgress(blocked_by=_describe_event(event))
    if not pods:
        return RestoreProgress(blocked_by="no pod was created")
    if running_jobs:
        return RestoreProgress(waiting_reason=f"the Job {running_jobs[0]} is still running")
    if servers:
        return RestoreProgress(waiting_reason=f"{_name(servers[0])} is not ready")
    is_starting = any(pod["status"].get("phase") in ("Pending", "Running") and not is_ready(pod) for pod in pods)
    if is_starting or not any(map(is_ready, pods)):
        return RestoreProgress(waiting_reason="the copy's server has not started")
    selector = ",".join(map("=".join, server.items()))
    return RestoreProgress(blocked_by=f"no pod has the server's labels {selector}")


def logs_of(cluster: Cluster, pods: Sequence[Json]) -> str:
    """Return the pods' termination messages and the ends of their logs, to search for the cause of a failure.

    Never attach the result to a report, because logs may contain rows of the database.
    """
    containers: list[tuple[Json, Json]] = []
    for pod in pods:
        containers.extend((pod, container) for container in _container_statuses(pod))
    texts = [_termination(container).get("message", "") for _, container in containers]
    failed_first = sorted(containers, key=lambda pair: not _termination(pair[1]).get("exitCode"))
    for pod, container in failed_first[:_MAX_LOGS]:
        for previous in (False, True) if container.get("restartCount") else (False,):
            with contextlib.suppress(ApiError):
                namespace = pod["metadata"]["namespace"]
                texts.append(cluster.logs(namespace, _name(pod), container["name"], previous=previous, tail=_LOG_LINES))
    return "\n".join(filter(None, texts))


def _find_cluster_problems(pod: Json, events: Sequence[Json]) -> Iterator[str]:
    """Yield a message for each problem of a pod that is not the backup's fault, such as scheduling or image pulls."""
    name, status = _name(pod), pod.get("status", {})
    if status.get("reason") or _find_condition(pod, "DisruptionTarget"):
        yield f"the cluster has terminated {name} ({status.get('reason') or 'preempted or evicted'})"
    if unscheduled := _find_condition(pod, "PodScheduled", "False"):
        yield f"{name} cannot be scheduled: {unscheduled.get('message', '')[:_MAX_MESSAGE_LENGTH]}"
    for container in _container_statuses(pod):
        waiting = container.get("state", {}).get("waiting") or {}
        if waiting.get("reason", _NORMAL_WAITING_REASONS[0]) not in _NORMAL_WAITING_REASONS:
            yield f"{name} cannot start: {waiting['reason']} {waiting.get('message', '')[:_MAX_MESSAGE_LENGTH]}".strip()
        reason = _termination(container).get("reason")
        if reason in ("OOMKilled", "StartError") and "running" not in container.get("state", {}):
            yield f"the container {container['name']} of {name} ended with {reason}"
    if status.get("phase") == "Pending" and all(
        "waiting" in container.get("state", {}) for container in _container_statuses(pod)
    ):
        has_restarted = any(container.get("restartCount") for container in _container_statuses(pod))
        for event in events:
            if event["involvedObject"].get("name") == name and event.get("reason") in _BAD_EVENTS and not has_restarted:
                yield _describe_event(event)


def _find_failures(pods: Sequence[Json], jobs: Sequence[Json], server: Mapping[str, str]) -> Iterator[str]:
    """Yield a message for each Job or pod of the restore that has failed permanently."""
    failed_pods = [pod for pod in pods if pod.get("status", {}).get("phase") == "Failed"]
    failures_by_job = Counter(map(_job_of, failed_pods))
    for job in jobs:
        if not _find_condition(job, "Complete") and (
            _find_condition(job, "Failed") or failures_by_job[_name(job)] >= _MAX_ATTEMPTS
        ):
            job_pods = [pod for pod in failed_pods if _job_of(pod) == _name(job)]
            yield f"the Job {_name(job)} has failed{_describe_exit(job_pods[-1:])}"
    for pod in pods:
        if pod in failed_pods and not _job_of(pod):
            yield f"{_name(pod)} has failed{_describe_exit([pod])}"
        if pod.get("status", {}).get("phase") == "Succeeded" and _is_server(pod, server) and not _job_of(pod):
            yield f"the copy's server {_name(pod)} has exited"
        if any(
            container.get("restartCount", 0) >= _MAX_ATTEMPTS - 1 and _is_down(container)
            for container in _container_statuses(pod)
        ):
            yield f"{_name(pod)} keeps crashing{_describe_exit([pod])}"


def _is_down(container: Json) -> bool:
    """Return whether a container is neither running nor successfully completed."""
    state = container.get("state", {})
    return "running" not in state and state.get("terminated", {}).get("exitCode") != 0


def _describe_exit(pods: Sequence[Json]) -> str:
    """Return " (<container> exited with <code>)" for the first container that failed, or an empty string."""
    for pod in pods:
        for container in _container_statuses(pod):
            if code := _termination(container).get("exitCode"):
                return f" ({container['name']} exited with {code})"
    return ""


def _container_statuses(pod: Json) -> list[Json]:
    """Return the statuses of a pod's init containers and regular containers."""
    status = pod.get("status", {})
    return [*status.get("initContainerStatuses", []), *status.get("containerStatuses", [])]


def _termination(container: Json) -> Json:
    """Return a container's current or last `terminated` state, or an empty dict."""
    return container.get("state", {}).get("terminated") or container.get("lastState", {}).get("terminated") or {}


def _find_condition(body: Json, kind: str, status: str = "True") -> Json:
    """Return an object's condition of this type and status, or an empty dict."""
    conditions = body.get("status", {}).get("conditions") or []
    return next(
        (condition for condition in conditions if (condition["type"], condition["status"]) == (kind, status)), {}
    )


def _is_server(pod: Json, labels: Mapping[str, str]) -> bool:
    """Return whether the pod has all the labels of the restored database's server."""
    return bool(labels.items() <= (pod["metadata"].get("labels") or {}).items())


def _job_of(pod: Json) -> str:
    """Return the name of the Job that owns the pod, or an empty string."""
    return next((owner["name"] for owner in pod["metadata"].get("ownerReferences", []) if owner["kind"] == "Job"), "")


def _name(body: Json) -> str:
    """Return the name of a Kubernetes object."""
    return str(body["metadata"]["name"])


def _describe_event(event: Json) -> str:
    return f"{event['involvedObject']['name']}: {event['reason']} {event.get('message', '')[:_MAX_MESSAGE_LENGTH]}"
