"""Marker files that tell all processes of a run that a stop condition has tripped, or that a target was overloaded."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Callable
from contextvars import ContextVar
from dataclasses import asdict, dataclass
from pathlib import Path

from holdfast.base.files import write_atomically

STOP_REASON_PREFIX = "The run was stopped, because"
_OVERLOADED = "run.overloaded-"
STOPPED = f"Inconclusive: {STOP_REASON_PREFIX}"  # how the message of a stopped scenario begins
# Called before an API call is repeated. While a fault is injected, it raises once a stop condition has tripped.
BEFORE_REPEAT: ContextVar[Callable[[], None]] = ContextVar("before_repeat", default=lambda: None)


@dataclass(frozen=True, slots=True)
class TrippedCondition:
    """A stop condition that was met, or that could not be evaluated."""

    words: str  # for a product owner, such as: "errors" was 0.31, above its limit of 0.05
    detail: str  # for the engineer
    at: float  # when the reading began, on the monotonic clock, which all processes of a machine share


class StopMarker:
    """A file in the results folder that records a tripped stop condition. Reading it needs no API server."""

    def __init__(self, results: Path) -> None:
        self._file = results / "run.stopped"

    def write(self, trip: TrippedCondition) -> None:
        """Record a tripped stop condition, unless one is recorded already."""
        if not self._file.exists():
            write_atomically(self._file, json.dumps(asdict(trip)))

    def read(self) -> TrippedCondition | None:
        """Return the recorded stop condition, or None if none has tripped."""
        try:
            return TrippedCondition(**json.loads(self._file.read_text(encoding="utf-8")))
        except FileNotFoundError:
            return None

    def remove(self) -> None:
        """Delete the stop and overload markers, so that a new run can add to the results of a stopped one."""
        for file in (self._file, *self._file.parent.glob(f"{_OVERLOADED}*")):
            file.unlink(missing_ok=True)


def overload_marker(results: Path, target: str) -> Path:
    """Return the path of the marker file that exists once holdfast's own traffic has overloaded this target."""
    return results / f"{_OVERLOADED}{hashlib.sha256(target.encode()).hexdigest()[:16]}"
