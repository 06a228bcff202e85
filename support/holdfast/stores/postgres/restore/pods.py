"""What the pods, Jobs and logs of a copy say of its progress, and whose fault it is when there is none."""

from __future__ import annotations

import contextlib
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from holdfast.kube import ApiError, Cluster, Json
from holdfast.kube.workloads import is_ready

_ATTEMPTS = 3  # crashes of a container, or failed pods of a Job, after which it will not get better
_LINES, _LOGS = 200, 8  # of each log; logs
_USUAL = ("ContainerCreating", "PodInitializing", "CrashLoopBackOff")  # reasons for which a container waits
_BAD_EVENTS = ("FailedCreate", "FailedMount", "FailedAttachVolume", "FailedCreatePodSandBox", "ProvisioningFailed")
_SAID = 2000  # characters of what the cluster says


@dataclass(frozen=True, slots=True)
class Progress:
    """One look at a copy."""

    address: str = ""  # of its server, once that may be asked
    waits: str = ""  # why it may not
    failed: str = ""  # what has failed for good
    hindered: str = ""  # what the cluster withholds, which says nothing of the backup
    probed: bool = False  # whether a readiness probe says that the server listens


def progress(pods: Sequence[Json], jobs: Sequence[Json], events: Sequence[Json], server: Mapping[str, str]) -> Progress:
    """`events`: the warnings since the copy was made."""
    if hindered := next((why for pod in pods for why in _hindrances(pod, events)), ""):
        return Progress(hindered=hindered)
    if failed := next(_failures(pods, jobs, server), ""):
        return Progress(failed=failed)
    servers = [pod for pod in pods if _is_server(pod, server)]
    own = {_job_of(pod) for pod in servers}
    working = [_name(job) for job in jobs if _name(job) not in own and not _condition(job, "Complete")]
    ready = [pod for pod in servers if is_ready(pod) and pod["status"].get("podIP")]
    if ready and not working:
        first = min(ready, key=_name)
        probed = any("readinessProbe" in one for one in first.get("spec", {}).get("containers", []))
        return Progress(first["status"]["podIP"], probed=probed)
    for event in (one for one in events if one.get("reason") == "FailedCreate"):
        if not any(_name(pod).startswith(event["involvedObject"]["name"]) for pod in pods):
            return Progress(hindered=_told(event))
    if not pods:
        return Progress(hindered="no pod was created")
    if working or servers:
        return Progress(waits=f"the Job {working[0]} runs" if working else f"{_name(servers[0])} is not ready")
    if any(pod["status"].get("phase") in ("Pending", "Running") and not is_ready(pod) for pod in pods) or not any(
        map(is_ready, pods)
    ):
        return Progress(waits="its server has not started")
    return Progress(hindered=f"no pod has the server's labels {','.join(map('='.join, server.items()))}")


def logs_of(cluster: Cluster, pods: Sequence[Json]) -> str:
    """Termination messages and the ends of logs, for `rules.causes_in` and for a way. Never attach them."""
    states = [(pod, one) for pod in pods for one in _containers(pod)]
    found = [_ended(one).get("message", "") for _, one in states]
    for pod, one in sorted(states, key=lambda pair: not _ended(pair[1]).get("exitCode"))[:_LOGS]:
        for previous in (False, True) if one.get("restartCount") else (False,):
            with contextlib.suppress(ApiError):
                place = (pod["metadata"]["namespace"], _name(pod), one["name"])
                found.append(cluster.logs(*place, previous=previous, tail=_LINES))
    return "\n".join(filter(None, found))


def _hindrances(pod: Json, events: Sequence[Json]) -> Iterator[str]:
    name, status = _name(pod), pod.get("status", {})
    if status.get("reason") or _condition(pod, "DisruptionTarget"):
        yield f"the cluster has ended {name} ({status.get('reason') or 'preempted or evicted'})"
    if unplaced := _condition(pod, "PodScheduled", "False"):
        yield f"no node takes {name}: {unplaced.get('message', '')[:_SAID]}"
    for one in _containers(pod):
        waiting = one.get("state", {}).get("waiting") or {}
        if waiting.get("reason", _USUAL[0]) not in _USUAL:
            yield f"{name} cannot start: {waiting['reason']} {waiting.get('message', '')[:_SAID]}".strip()
        if _ended(one).get("reason") in ("OOMKilled", "StartError") and "running" not in one.get("state", {}):
            yield f"the container {one['name']} of {name} ended with {_ended(one)['reason']}"
    if status.get("phase") == "Pending" and all("waiting" in one.get("state", {}) for one in _containers(pod)):
        own = (one for one in events if one["involvedObject"].get("name") == name)
        begun = any(one.get("restartCount") for one in _containers(pod))
        yield from (_told(one) for one in own if one.get("reason") in _BAD_EVENTS and not begun)


def _failures(pods: Sequence[Json], jobs: Sequence[Json], server: Mapping[str, str]) -> Iterator[str]:
    over = [pod for pod in pods if pod.get("status", {}).get("phase") == "Failed"]
    tried = Counter(map(_job_of, over))
    for job in jobs:
        if not _condition(job, "Complete") and (_condition(job, "Failed") or tried[_name(job)] >= _ATTEMPTS):
            yield f"the Job {_name(job)} has failed" + _codes([pod for pod in over if _job_of(pod) == _name(job)][-1:])
    for pod in pods:
        if pod in over and not _job_of(pod):
            yield f"{_name(pod)} has failed{_codes([pod])}"
        if pod.get("status", {}).get("phase") == "Succeeded" and _is_server(pod, server) and not _job_of(pod):
            yield f"its server {_name(pod)} has ended"
        if any(one.get("restartCount", 0) >= _ATTEMPTS - 1 and _is_down(one) for one in _containers(pod)):
            yield f"{_name(pod)} crashes again and again{_codes([pod])}"


def _is_down(container: Json) -> bool:
    state = container.get("state", {})
    return "running" not in state and state.get("terminated", {}).get("exitCode") != 0


def _codes(pods: Sequence[Json]) -> str:
    ended = ((one["name"], _ended(one).get("exitCode")) for pod in pods for one in _containers(pod))
    return next((f" ({name} exited with {code})" for name, code in ended if code), "")


def _containers(pod: Json) -> list[Json]:
    status = pod.get("status", {})
    return [*status.get("initContainerStatuses", []), *status.get("containerStatuses", [])]


def _ended(container: Json) -> Json:
    return container.get("state", {}).get("terminated") or container.get("lastState", {}).get("terminated") or {}


def _condition(body: Json, kind: str, status: str = "True") -> Json:
    conditions = body.get("status", {}).get("conditions") or []
    return next((one for one in conditions if (one["type"], one["status"]) == (kind, status)), {})


def _is_server(pod: Json, server: Mapping[str, str]) -> bool:
    return bool(server.items() <= (pod["metadata"].get("labels") or {}).items())


def _job_of(pod: Json) -> str:
    return next((one["name"] for one in pod["metadata"].get("ownerReferences", []) if one["kind"] == "Job"), "")


def _name(body: Json) -> str:
    return str(body["metadata"]["name"])


def _told(event: Json) -> str:
    return f"{event['involvedObject']['name']}: {event['reason']} {event.get('message', '')[:_SAID]}"
