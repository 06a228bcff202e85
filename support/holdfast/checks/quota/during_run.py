"""Samples the system's CPU and memory usage from the metrics API in the background of a run."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from decimal import Decimal
from itertools import chain
from pathlib import Path
from statistics import fmean

from holdfast.base.errors import Refusal
from holdfast.checks.quota.usage import parse_pod_metrics
from holdfast.kube import ApiError, Cluster, NotFound
from holdfast.profiles import Profile
lazy from holdfast.facts.metrics import RunUsage, WorkloadUsage

_POLL_INTERVAL_S = 15.0  # the usual metrics resolution: faster polling repeats samples
_JOIN_TIMEOUT_S = 5.0  # for a poll in progress when the run ends
_TOTAL, _REST = "altogether", "everything else"

UsageSample = Mapping[str, tuple[float, float]]  # workload -> CPU cores and bytes of memory at one moment


@contextmanager
def record_resource_usage(
    run_dir: Path, connect: Callable[[], Cluster], profiles: Mapping[str, Profile]
) -> Iterator[None]:
    """Sample CPU and memory usage while the block runs, and write a summary to the run's folder.

    If there are no metrics, write the reason instead of raising.
    """
    samples: list[UsageSample] = []
    no_metrics_reason = "the metrics API returned no data for any pod"
    stopped = threading.Event()

    def watch() -> None:
        nonlocal no_metrics_reason
        cluster = None
        while not stopped.is_set():
            try:
                cluster = cluster or connect()
                if sample := _sample_usage(cluster, profiles):
                    samples.append(sample)
            except NotFound:
                no_metrics_reason = "this cluster has no metrics API (metrics-server provides one)"
            except (ApiError, Refusal) as error:
                no_metrics_reason = str(error).rstrip(".")  # the report puts it inside a sentence
            stopped.wait(_POLL_INTERVAL_S)

    watcher = threading.Thread(target=watch, daemon=True)
    watcher.start()
    try:
        yield
    finally:
        stopped.set()
        watcher.join(_JOIN_TIMEOUT_S)
        summary = RunUsage(_summarize_usage(samples), len(samples)) if samples else RunUsage(missing=no_metrics_reason)
        summary.write(run_dir)


def _sample_usage(cluster: Cluster, profiles: Mapping[str, Profile]) -> UsageSample:
    """Return the current (cores, bytes) of each workload, and the total of the profiles' namespaces."""
    containers: dict[str, list[tuple[Decimal, Decimal]]] = {}
    for profile in profiles.values():
        for body in cluster.list("podmetrics", profile.cluster.namespace):
            pod_usage = parse_pod_metrics(body, cluster.now())
            workload = _workload_of(pod_usage.pod, profile)
            for name in (f"{profile.title}: {workload}" if len(profiles) > 1 else workload, _TOTAL):
                containers.setdefault(name, []).extend(pod_usage.containers.values())
    columns = {name: zip(*used, strict=True) for name, used in containers.items() if used}
    return {name: (float(sum(cores)), float(sum(memory))) for name, (cores, memory) in columns.items()}


def _workload_of(pod: str, profile: Profile) -> str:
    """Return the profile's name for a pod's workload, chosen by the longest prefix of the pod's name."""
    matches = {workload.name: name for name, workload in profile.entries.items() if pod.startswith(f"{workload.name}-")}
    return matches[max(matches, key=len)] if matches else _REST


def _summarize_usage(samples: Sequence[UsageSample]) -> list[WorkloadUsage]:
    """Return each workload's mean and peak usage. A workload that is missing from a sample counts as zero there."""
    summaries = []
    for workload in sorted(set(chain.from_iterable(samples)), key=lambda name: (name == _TOTAL, name)):
        cores, memory = zip(*(sample.get(workload, (0.0, 0.0)) for sample in samples), strict=True)
        summaries.append(WorkloadUsage(workload, fmean(cores), max(cores), fmean(memory), max(memory)))
    return summaries
