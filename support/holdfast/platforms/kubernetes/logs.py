"""Reads what the pods of a profile's namespaces have logged in a period."""

from __future__ import annotations

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from math import ceil
from typing import NamedTuple

from holdfast.base.waiting import Deadline
from holdfast.kube import ApiError, Cluster, Json
from holdfast.platforms.instances import InstanceLog
from holdfast.profiles import Profile

_MAX_CONTAINERS = 60
_MAX_BYTES = 8_000_000  # of each log, from its start: over a minute of a thousand lines a second
_READING_S = 5.0
_CONCURRENT_REQUESTS = 8


class _Source(NamedTuple):
    workload: str
    namespace: str
    pod: str
    container: str
    previous: bool


def read_logs_since(cluster: Cluster, profile: Profile, since: datetime) -> list[InstanceLog]:
    """Return the logs of all pods, because a profile does not name each pooler and proxy. Its own come first."""
    named = {name for entry in profile.entries.values() for name in entry.names}
    sources: list[_Source] = []
    for namespace in profile.namespaces:
        for pod in cluster.list("pods", namespace):
            sources.extend(_sources_in(pod, namespace))
    sources.sort(key=lambda source: source.workload not in named)
    deadline = Deadline(_READING_S)

    def read(source: _Source) -> InstanceLog:
        try:
            since_s = ceil((cluster.now() - since).total_seconds())
            text = "" if deadline.over else _read_log(cluster, source, since_s)
        except ApiError:  # the pod is gone, or has not started
            text = ""
        return InstanceLog(source.workload, source.namespace, text)

    with ThreadPoolExecutor(_CONCURRENT_REQUESTS) as pool:
        return list(pool.map(read, sources[:_MAX_CONTAINERS]))


def _read_log(cluster: Cluster, source: _Source, since_s: int) -> str:
    text = cluster.logs(
        source.namespace,
        source.pod,
        source.container,
        previous=source.previous,
        since_s=since_s,
        timestamps=True,
        limit_bytes=_MAX_BYTES,
    )
    return text.rpartition("\n")[0]  # the limit may cut the last line within a secret, which masking would then miss


def _sources_in(pod: Json, namespace: str) -> Iterator[_Source]:
    metadata, status = pod["metadata"], pod.get("status", {})
    owner = next(iter(metadata.get("ownerReferences") or []), metadata)["name"]
    workload = owner.removesuffix(f"-{metadata.get('labels', {}).get('pod-template-hash')}")
    for container in [*status.get("initContainerStatuses", []), *status.get("containerStatuses", [])]:
        yield _Source(workload, namespace, metadata["name"], container["name"], previous=False)
        if container.get("restartCount"):
            yield _Source(workload, namespace, metadata["name"], container["name"], previous=True)
