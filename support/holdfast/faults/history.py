"""Recent faults, so that the restarts they caused are not blamed on the system later.

Unlike intents, these entries stay for a day, in a ConfigMap in holdfast's namespace. Each names its run until that run
has cleaned up, so that a later run can remove what a dead one left.
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime

from holdfast.clusters.fault_log import CONFIG_MAP, entries, log_fault
from holdfast.kube.client import Cluster
from holdfast.observer.install import NAMESPACE

__all__ = ["FaultSpan", "log_fault", "mark_cleaned_up", "recent_fault_spans", "unfinished_runs"]

_CLOCK_SKEW_S = 30.0  # tolerated clock skew between nodes
_AFTERMATH_S = 180.0  # how long after a fault a restart may still be its effect: full recovery and a margin


@dataclass(frozen=True, slots=True)
class FaultSpan:
    """The time span of one fault."""

    begin: float  # seconds since the epoch
    end: float

    def covers(self, moment: datetime) -> bool:
        """Return whether the fault may have caused a container to terminate at that moment."""
        return self.begin - _CLOCK_SKEW_S <= moment.timestamp() <= self.end + _AFTERMATH_S


def recent_fault_spans(cluster: Cluster) -> Sequence[FaultSpan]:
    """Return the time spans of the faults in the fault log, which keeps them for at least a day."""
    durations = {float(key): json.loads(text)["seconds"] for key, text in (entries(cluster) or {}).items()}
    return [FaultSpan(begin, begin + float(seconds)) for begin, seconds in durations.items() if seconds is not None]


def mark_cleaned_up(cluster: Cluster, run: str) -> None:
    """Record in the fault history that a run has cleaned up after itself."""
    records = {key: json.loads(text) for key, text in (entries(cluster) or {}).items()}
    updates = {key: json.dumps({**record, "run": ""}) for key, record in records.items() if record.get("run") == run}
    if updates:
        cluster.patch("configmaps", CONFIG_MAP, {"data": updates}, NAMESPACE)


def unfinished_runs(cluster: Cluster) -> set[str]:
    """Return the ids of the runs in the fault log that have not cleaned up, whether they are dead or still running."""
    records = [json.loads(text) for text in (entries(cluster) or {}).values()]
    return {str(record.get("run", "")) for record in records} - {""}  # `mark_cleaned_up` empties the id
