"""Describes the runs in a cluster, their traffic and their commands, for `holdfast status`."""

from __future__ import annotations

from collections.abc import Sequence

from holdfast.base.terminal import format_elapsed
from holdfast.kube import ApiError, Cluster
from holdfast.observer import presence
from holdfast.observer.in_cluster import ClusterObserver
from holdfast.observer.observer import ObserverError
from holdfast.observer.presence import HeartbeatEntry

_LATE_S = 12.0  # a run renews its entry in the cluster every five seconds


def describe_runs(cluster: Cluster) -> list[str]:
    """Return lines about each run that is alive, still has traffic, or was killed while its command ran."""
    try:
        entries = presence.entries(cluster)
        rates = ClusterObserver(cluster).traffic()
    except (ApiError, ObserverError) as error:
        return [f"could not check for runs and their traffic: {error}"]
    lines = []
    for run in sorted({entry.run for entry in entries}):
        rate = sum(rates.pop(name) for name in list(rates) if name.startswith(f"{run}-"))
        lines += _describe_run([entry for entry in entries if entry.run == run], rate)
    if other_rate := sum(rates.values()):
        lines.append(f"traffic of runs that have ended: {other_rate:.3g} requests a second")
    return lines


def _describe_run(processes: Sequence[HeartbeatEntry], rate: float) -> list[str]:
    name = f"{'watch' if any(entry.is_watch for entry in processes) else 'run'} {processes[0].run}"
    namespaces = ", ".join(sorted({namespace for entry in processes for namespace in entry.namespaces}))
    title = f"{name} in {namespaces}" if namespaces else name
    traffic = f"sending {round(rate, 1):g} requests a second" if rate else "no traffic"
    silent_s = min(entry.heartbeat_age_s for entry in processes)
    lines = []
    if silent_s < _LATE_S:
        lines.append(f"{title}: active, {traffic}; `holdfast halt` stops it")
    elif rate or any(entry.alive for entry in processes):
        lines.append(f"{title}: no heartbeat for {format_elapsed(silent_s)}, {traffic}")
    for entry in processes:
        if entry.command and entry.heartbeat_age_s < _LATE_S:
            lines.append(f"{name} is waiting for {entry.command}")
        elif entry.command:
            silence = format_elapsed(entry.heartbeat_age_s)
            lines.append(f"{name} lost track of {entry.command} {silence} ago; check whether it is still running")
    return lines
