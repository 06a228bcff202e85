"""Recent faults, so that the restarts they caused are not blamed on the system later.

Unlike intents, these entries stay for a day, in a ConfigMap in the suite's namespace. Each names its run until that run
has cleaned up, so that a later run can remove what a dead one left.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import datetime

from holdfast.kube.client import Cluster
from holdfast.kube.errors import NotFound
from holdfast.observer.install import NAMESPACE

_NAME = "faults-of-late"
_KEPT_S = 86_400.0  # seconds that a note is kept: a day of runs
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


def remember(
    cluster: Cluster, target: str, seconds: float | None, run: str = "", clock: Callable[[], float] | None = None
) -> None:
    """Records an imminent fault, and drops entries older than a day.

    Uses the cluster's clock unless `clock` is given, to record a past fault. With `seconds` None the entry only names
    the run, for cleanup if it dies.
    """
    now = clock() if clock else cluster.now().timestamp()
    old = _read(cluster)
    notes: dict[str, str | None] = {key: None for key in old or {} if now - float(key) > _KEPT_S}
    notes[f"{now:.3f}"] = json.dumps({"target": target, "seconds": seconds, "run": run})
    if old is None:
        metadata = {"name": _NAME, "namespace": NAMESPACE}
        body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": notes}
        cluster.create("configmaps", body, NAMESPACE)
    else:
        cluster.patch("configmaps", _NAME, {"data": notes}, NAMESPACE)


def spans(cluster: Cluster) -> Sequence[Span]:
    """The faults of the last day."""
    lengths = {float(key): json.loads(text)["seconds"] for key, text in (_read(cluster) or {}).items()}
    return [Span(begin, begin + float(seconds)) for begin, seconds in lengths.items() if seconds is not None]


def ended_well(cluster: Cluster, run: str) -> None:
    """Notes that a run has cleaned up after itself."""
    told = {key: json.loads(text) for key, text in (_read(cluster) or {}).items()}
    notes = {key: json.dumps({**note, "run": ""}) for key, note in told.items() if note.get("run") == run}
    if notes:
        cluster.patch("configmaps", _NAME, {"data": notes}, NAMESPACE)


def unfinished_runs(cluster: Cluster) -> set[str]:
    """Runs of the last day that have not cleaned up, whether dead or still running."""
    return {str(json.loads(text).get("run", "")) for text in (_read(cluster) or {}).values()} - {""}


def _read(cluster: Cluster) -> dict[str, str] | None:
    try:
        data: dict[str, str] = cluster.get("configmaps", _NAME, NAMESPACE).get("data") or {}
    except NotFound:
        return None
    return data
