"""What a watch needs of a recorder of changes, on any platform."""

from __future__ import annotations

from abc import ABC, abstractmethod
from dataclasses import dataclass

from holdfast.base.waiting import Clock
from holdfast.facts.timeline import EventKind, TimelineEvent
from holdfast.watch.changes.log import ChangeLog
from holdfast.watch.changes.report import attach_changes

QUIET_S = 5.0  # controllers react late


@dataclass(frozen=True, slots=True)
class Settlement:
    """Whether what a command has started is over."""

    is_settled: bool
    pending: tuple[str, ...] = ()  # a sentence for each reason why not
    is_stuck: bool = False  # whether all that is pending needs a person, so that waiting is useless
    is_blind: bool = False  # whether the latest poll of a namespace has failed
    failures: tuple[str, ...] = ()  # a sentence for each Job that has failed, and each Rollout that was aborted
    partly_replaced: tuple[str, ...] = ()  # a sentence for each operator that has replaced only some of its pods
    quiet_s: float = QUIET_S  # how long nothing had to change


class Recorder(ABC):
    """Records what changes while a team's command runs."""

    def __init__(self, log: ChangeLog, clock: Clock) -> None:
        self.log = log
        self._clock = clock

    @abstractmethod
    def read_baseline(self) -> None:
        """Read the state before the command."""

    @abstractmethod
    def start(self) -> None:
        """Poll in the background."""

    @abstractmethod
    def settlement(self, since: float, quiet_s: float = QUIET_S) -> Settlement:
        """Return whether the work of a command that ended at `since` has settled."""

    @abstractmethod
    def stop(self) -> None:
        """Stop recording. This is idempotent."""

    def mark(self, label: str, description: str = "", kind: EventKind = "other") -> None:
        """Mark this moment in the timeline. Times count from the first mark."""
        self.log.marks.append(TimelineEvent(self._clock.now(), kind, label, description))

    def finish(self) -> ChangeLog:
        """Stop recording, attach the changes to the running step, and return them."""
        self.stop()
        attach_changes(self.log)
        return self.log
