"""Collects events, node and pod states and container logs after a failed scenario.

Bounded in time and size, so that a failing run ends as quickly as a passing one. API errors and omissions are noted
instead of raised, so that they do not hide the original failure.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime

from holdfast.facts.attach import Attachment, table_attachment
from holdfast.facts.redaction import redact
from holdfast.facts.stored_secrets import OutputMasker, log_masker
from holdfast.kube import ApiError, Cluster, Json, NotFound

_MAX_LOG_LINES = 300  # per container; a Patroni failover writes about 100
_MAX_LOG_BYTES = 40_000  # for containers that write long lines
_MAX_TOTAL_LOG_BYTES = 600_000  # the report is a single file, and must open quickly
_MAX_EVENTS = 200  # older events do not explain this failure


@dataclass(frozen=True)
class _Container:
    pod: str
    name: str
    restarts: int

    @property
    def label(self) -> str:
        """The pod's and the container's name, for display."""
        return f"{self.pod} / {self.name}"


def collect_diagnostics(
    cluster: Cluster,
    namespace: str,
    selectors: Sequence[str] = ("",),
    *,
    since_s: int = 300,
    within: float = 20.0,
    clock: Callable[[], float] = time.monotonic,
) -> list[Attachment]:
    """Return attachments with the namespace's events, the nodes, and the state and logs of the selected pods.

    Events and logs cover the last `since_s` seconds. No further log is requested after `within` seconds, but a request
    in progress may run until its own timeout. Unhealthy containers come first, so that the limits cut off the others.

    If the namespace's Secrets cannot be read, they cannot be masked, so nothing that a container has printed is shown.
    """
    deadline = clock() + within
    events, nodes = _collect_events(cluster, namespace, since_s), _collect_nodes(cluster)
    pods, error_attachment = _list_pods(cluster, namespace, selectors)
    try:
        masker = log_masker(cluster, namespace, pods)
    except ApiError as error:
        reason = f"The logs may contain Secrets, which could not be read in order to mask them: {error}"
        pod_table = error_attachment or _pod_table(pods, lambda _: "")
        return _redacted([events, nodes, pod_table, Attachment("logs left out", reason)])
    events = replace(events, body=masker.mask(events.body))  # that of a failed probe quotes its output
    attachments = [events, nodes, error_attachment or _pod_table(pods, masker.mask)]
    left_out: list[str] = []
    size = 0
    for container in _containers_unhealthy_first(pods):
        previous_flags = (False, True) if container.restarts else (False,)
        for previous in previous_flags:
            if clock() >= deadline or size >= _MAX_TOTAL_LOG_BYTES:
                left_out.append(container.label)
                continue
            log = _collect_log(cluster, namespace, container, previous, since_s, masker)
            if log is not None:
                attachments.append(log)
                size += len(log.body)
    if left_out:
        heading = f"Logs left out, because collection stops after {within:g} s or {_MAX_TOTAL_LOG_BYTES // 1000} kB:"
        lines = [heading, *dict.fromkeys(left_out)]
        attachments.append(Attachment("logs left out", "\n".join(lines)))
    return _redacted(attachments)


def _redacted(attachments: Iterable[Attachment]) -> list[Attachment]:
    return [replace(attachment, body=redact(attachment.body)) for attachment in attachments]


def _collect_events(cluster: Cluster, namespace: str, since_s: int) -> Attachment:
    """Return an attachment with the namespace's recent events, oldest first, or with the API error."""
    try:
        events = cluster.list("events", namespace)
    except ApiError as error:
        return Attachment("events", f"could not be read: {error}")
    timed = sorted((_event_timestamp(event), _format_event(event)) for event in events)
    oldest = cluster.now().timestamp() - since_s
    lines = [f"{_format_utc_time(at)}  {line}" for at, line in timed if at >= oldest][-_MAX_EVENTS:]
    return Attachment("events, in order", "\n".join(lines) or f"none in the last {since_s} s")


def _format_event(event: Json) -> str:
    involved_object = event.get("involvedObject") or event.get("regarding") or {}
    count = event.get("count") or (event.get("series") or {}).get("count") or 1
    times = f" ({count} times)" if count > 1 else ""
    text = event.get("message") or event.get("note") or ""
    name = f"{str(involved_object.get('kind', '')).lower()}/{involved_object.get('name', '')}"
    return f"{event.get('type', ''):<8} {name:<44} {event.get('reason', '')}: {' '.join(str(text).split())}{times}"


def _event_timestamp(event: Json) -> float:
    """Return the Unix time of an event's last occurrence. Different components fill different timestamp fields."""
    series = event.get("series") or {}
    metadata = event.get("metadata") or {}
    candidates = (
        series.get("lastObservedTime"),
        event.get("lastTimestamp"),
        event.get("eventTime"),
        event.get("firstTimestamp"),
        metadata.get("creationTimestamp"),
    )
    timestamp = next((str(text) for text in candidates if text), "1970-01-01T00:00:00Z")
    return datetime.fromisoformat(timestamp).timestamp()


def _format_utc_time(timestamp: float) -> str:
    return f"{datetime.fromtimestamp(timestamp, UTC):%H:%M:%S}"


def _collect_nodes(cluster: Cluster) -> Attachment:
    """Return an attachment that lists each node's unhealthy conditions and taints, or the API error."""
    try:
        nodes = cluster.list("nodes")
    except ApiError as error:
        return Attachment("nodes", f"could not be read: {error}")
    rows = []
    for node in nodes:
        status = node.get("status", {})
        unhealthy_conditions = [
            f"{condition['type']} is {condition['status']}: {condition.get('reason', '')}"
            for condition in status.get("conditions", [])
            if (condition["type"] == "Ready") != (condition["status"] == "True")
        ]
        taints = [taint["key"] for taint in node.get("spec", {}).get("taints", [])]
        rows.append((node["metadata"]["name"], "; ".join(unhealthy_conditions) or "ready", ", ".join(taints)))
    return table_attachment("nodes", ("Node", "State", "Taints"), rows)


def _list_pods(cluster: Cluster, namespace: str, selectors: Sequence[str]) -> tuple[list[Json], Attachment | None]:
    """Return the pods that match any of the label selectors, and an attachment with the API error if there was one."""
    pods: dict[str, Json] = {}
    try:
        for selector in selectors:
            for pod in cluster.list("pods", namespace, selector):
                pods[pod["metadata"]["name"]] = pod
    except ApiError as error:
        return list(pods.values()), Attachment("pods", f"could not be read: {error}")
    return [pods[name] for name in sorted(pods)], None


def _pod_table(pods: Iterable[Json], mask: Callable[[str], str]) -> Attachment:
    """Return an attachment that lists each pod's node, readiness, restarts and state.

    `mask` is applied to the containers' termination messages, which may be the ends of their logs.
    """
    rows = []
    for pod in pods:
        statuses = _container_statuses(pod)
        restarts = sum(int(status.get("restartCount", 0)) for status in statuses)
        ready = sum(bool(status.get("ready")) for status in statuses)
        node = pod.get("spec", {}).get("nodeName", "none")
        state = _describe_pod_state(pod, mask)
        rows.append((pod["metadata"]["name"], node, f"{ready} of {len(statuses)}", restarts, state))
    return table_attachment("pods", ("Pod", "Node", "Ready", "Restarts", "State"), rows)


def _container_statuses(pod: Json) -> list[Json]:
    statuses: list[Json] = pod.get("status", {}).get("containerStatuses") or []
    return statuses


def _describe_pod_state(pod: Json, mask: Callable[[str], str]) -> str:
    """Return a pod's phase, and the reason for each container that is waiting or has terminated abnormally."""
    status = pod.get("status", {})
    parts = [str(status.get("phase", "unknown"))]
    if "deletionTimestamp" in pod["metadata"]:
        parts.append("being deleted")
    parts += [str(status[key]) for key in ("reason", "message") if status.get(key)]
    for container in [*(status.get("initContainerStatuses") or []), *_container_statuses(pod)]:
        for state in (container.get("state") or {}, container.get("lastState") or {}):
            for kind in ("waiting", "terminated"):
                if kind in state and state[kind].get("reason") != "Completed":
                    tense = "" if state is container.get("state") else "was "
                    masked = {**state[kind], "message": mask(state[kind].get("message", ""))}
                    parts.append(_describe_container_state(container["name"], masked, tense))
    return "; ".join(parts)


def _describe_container_state(container: str, state: Json, tense: str) -> str:
    """Describe a waiting or terminated container. `tense` is "was " for its previous state, and otherwise empty."""
    code = f", exit code {state['exitCode']}" if "exitCode" in state else ""
    at = f" at {state['finishedAt']}" if state.get("finishedAt") else ""
    return f"{container} {tense}{state.get('reason', 'ended')}{code}{at} {state.get('message', '')}".strip()


def _containers_unhealthy_first(pods: Iterable[Json]) -> Iterator[_Container]:
    """Return the containers of these pods, starting with those that are not ready or have restarted."""
    containers = []
    for pod in pods:
        statuses = {status["name"]: status for status in _container_statuses(pod)}
        for container in pod.get("spec", {}).get("containers", []):
            status = statuses.get(container["name"], {})
            restarts = int(status.get("restartCount", 0))
            is_healthy = bool(status.get("ready")) and not restarts
            containers.append((is_healthy, _Container(pod["metadata"]["name"], container["name"], restarts)))
    return (container for _, container in sorted(containers, key=lambda entry: entry[0]))


def _collect_log(
    cluster: Cluster, namespace: str, container: _Container, previous: bool, since_s: int, masker: OutputMasker
) -> Attachment | None:
    """Return the tail of a container's log as an attachment, or None if the log no longer exists."""
    name = f"log of {container.label}"
    if previous:
        name += " before its restart"
    try:
        # The log from before a restart is useful even if it is older than the fault.
        since = None if previous else since_s
        text = cluster.logs(
            namespace, container.pod, container.name, previous=previous, since_s=since, tail=_MAX_LOG_LINES
        )
    except NotFound:
        return None
    except ApiError as error:
        if previous and error.status == 400:  # "previous terminated container not found"
            return None
        return Attachment(name, f"could not be read: {error}")
    # Mask before the final cut, which could split a secret.
    text = masker.mask(text[-2 * _MAX_LOG_BYTES :])
    tail = text[-_MAX_LOG_BYTES:]
    if len(tail) < len(text):
        complete_lines = tail.split("\n", 1)[-1]
        tail = f"(the beginning is left out)\n{complete_lines}"
    return Attachment(name, tail or "(no log output in this period)")
