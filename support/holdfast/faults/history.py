"""Recent faults, so that the restarts they caused are not blamed on the system later.

Unlike intents, these entries stay for a day, in a ConfigMap in the suite's namespace. Each names its run until that run
has cleaned up, so that a later run can remove what a dead one left.
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime

from holdfast.clusters.fault_log import CONFIG_MAP, entries, remember
from holdfast.kube.client import Cluster
from holdfast.observer.install import NAMESPACE

__all__ = ["Span", "ended_well", "remember", "spans", "unfinished_runs"]

_BEFORE_S = 30.0  # tolerated clock skew between nodes
_AFTER_S = 180.0  # how long after a fault a restart may still be its effect: full recovery and a margin


@dataclass(frozen=True, slots=True)
class Span:
    """The time span of one fault."""

    begin: float  # seconds since the epoch
    end: float

    def covers(self, moment: datetime) -> bool:
        """Whether the fault may have caused a termination at that moment."""
        return self.begin - _BEFORE_S <= moment.timestamp() <= self.end + _AFTER_S


def spans(cluster: Cluster) -> Sequence[Span]:
    """The faults of the last day."""
    lengths = {float(key): json.loads(text)["seconds"] for key, text in (entries(cluster) or {}).items()}
    return [Span(begin, begin + float(seconds)) for begin, seconds in lengths.items() if seconds is not None]


def ended_well(cluster: Cluster, run: str) -> None:
    """Notes that a run has cleaned up after itself."""
    told = {key: json.loads(text) for key, text in (entries(cluster) or {}).items()}
    notes = {key: json.dumps({**note, "run": ""}) for key, note in told.items() if note.get("run") == run}
    if notes:
        cluster.patch("configmaps", CONFIG_MAP, {"data": notes}, NAMESPACE)


def unfinished_runs(cluster: Cluster) -> set[str]:
    """Runs of the last day that have not cleaned up, whether dead or still running."""
    return {str(json.loads(text).get("run", "")) for text in (entries(cluster) or {}).values()} - {""}
