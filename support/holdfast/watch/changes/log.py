"""Stores changes in bounded memory, and summarises them. Times are on the runner's clock.

Every change is counted. Of a great many, only the first and the latest are also stored in full.
"""

from __future__ import annotations

from collections import Counter, deque
from dataclasses import dataclass, field
from typing import NamedTuple

from holdfast.base.english import counted
from holdfast.facts.timeline import TimelineEvent
from holdfast.watch.changes.differences import Change, ChangeKind

NODES = "Nodes"
UNRELATED = "Unrelated workloads"
_FURTHER = "Further workloads"
_MAX_NAMED_GROUPS = 6
_STORED_AT_EACH_END = 150  # of each group
_MAX_MOMENTS = 400  # of each group
_MAX_IMAGES_IN_SUMMARY = 3
_MAX_NODES_IN_SUMMARY = 3
# A summary leaves out the first of each pair if it has the second, since they usually come together.
_IMPLIED_BY = {
    ChangeKind.POD_READY: ChangeKind.POD_CREATED,
    ChangeKind.POD_TERMINATING: ChangeKind.POD_GONE,
    ChangeKind.POD_FINISHED: ChangeKind.JOB_STARTED,
    ChangeKind.WORKLOAD_UPDATED: ChangeKind.IMAGE_CHANGED,
}


class LoggedChange(NamedTuple):
    """A change, with the time of the poll that showed it."""

    at: float
    namespace: str
    change: Change
    owner: str = ""  # the name of the workload, Job or Compose service; empty for a node


@dataclass(slots=True)
class ChangeGroup:
    """The changes of one workload and its pods, or of the nodes. It is one line of the summary and of the timeline."""

    name: str
    counts: Counter[ChangeKind] = field(default_factory=Counter)
    moments: set[tuple[float, ChangeKind]] = field(default_factory=set)
    _resolution_s: float = 0.125
    _first: list[LoggedChange] = field(default_factory=list)
    _latest: deque[LoggedChange] = field(default_factory=lambda: deque(maxlen=_STORED_AT_EACH_END))

    def add(self, logged: LoggedChange) -> None:
        """Count and store a change. When there are too many moments, neighbouring ones are merged."""
        self.counts[logged.change.kind] += 1
        if len(self._first) < _STORED_AT_EACH_END:
            self._first.append(logged)
        else:
            self._latest.append(logged)
        self.moments.add((self._rounded(logged.at), logged.change.kind))
        while len(self.moments) > _MAX_MOMENTS:
            self._resolution_s *= 2
            self.moments = {(self._rounded(at), kind) for at, kind in self.moments}

    @property
    def stored(self) -> list[LoggedChange]:
        """The changes that are stored in full."""
        return [*self._first, *self._latest]

    def summary(self) -> str:
        """Return a line such as "Deployment web: 1 image changed, 3 pods created, 3 gone"."""
        is_one_workload = self.name not in (NODES, UNRELATED, _FURTHER)
        parts = []
        previous_noun = ""
        for kind in ChangeKind:
            count = self.counts[kind]
            if not count or _IMPLIED_BY.get(kind) in self.counts:
                continue
            if is_one_workload and kind.noun in ("workload", "Job"):
                parts.append(kind.verb if count == 1 else f"{kind.verb} {count:,} times")
            elif kind is ChangeKind.POD_RESTARTED:
                parts.append(counted(count, "restart"))
                previous_noun = ""
            elif kind.noun == previous_noun:
                parts.append(f"{count:,} {kind.verb}")
            else:
                parts.append(f"{counted(count, kind.noun)} {kind.verb}")
                previous_noun = kind.noun
        line = f"{self.name}: {', '.join(parts)}"
        return f"{line} ({self._first_targets()})" if self.name == NODES else line

    def _first_targets(self) -> str:
        """List the first few objects that have changed, such as "node a, node b"."""
        targets = list(dict.fromkeys(logged.change.target for logged in self.stored))
        listed = ", ".join(targets[:_MAX_NODES_IN_SUMMARY])
        return f"{listed} and others" if len(targets) > _MAX_NODES_IN_SUMMARY else listed

    def _rounded(self, at: float) -> float:
        return at // self._resolution_s * self._resolution_s


@dataclass(slots=True)
class BlindSpot:
    """How long a namespace or the nodes could not be read, and the latest error."""

    seconds: float = 0.0
    error: str = ""


@dataclass(slots=True)
class ChangeLog:
    """All that one recording has seen, and what it has missed."""

    started_at: float
    watched: str = "pods, images or nodes"  # empty if the platform shows nothing of a change
    marks: list[TimelineEvent] = field(default_factory=list)
    groups: dict[str, ChangeGroup] = field(default_factory=dict)
    blind_spots: dict[str, BlindSpot] = field(default_factory=dict)  # by what was polled, such as "the nodes"
    not_awaited: list[str] = field(default_factory=list)  # rollouts that were taken to be somebody else's

    def add(self, group: str, logged: LoggedChange) -> None:
        """Add a change to the group with this name. After the first few workloads, the others share a group."""
        named = self.groups.keys() - {NODES, UNRELATED}
        if group not in (NODES, UNRELATED, *named) and len(named) >= _MAX_NAMED_GROUPS:
            group = _FURTHER
        self.groups.setdefault(group, ChangeGroup(group)).add(logged)

    @property
    def total(self) -> int:
        """How many changes were seen."""
        return sum(group.counts.total() for group in self.groups.values())

    @property
    def origin(self) -> float:
        """The time from which the report counts."""
        return self.marks[0].at if self.marks else self.started_at

    def sorted_groups(self) -> list[ChangeGroup]:
        """Return the workloads in the order of their first change, then the nodes, then what is unrelated."""
        return sorted(self.groups.values(), key=lambda group: (group.name == UNRELATED, group.name == NODES))

    def stored(self, *, with_unrelated: bool = True) -> list[LoggedChange]:
        """Return the changes that are stored in full, in the order in which they were seen."""
        changes = []
        for group in self.groups.values():
            if with_unrelated or group.name != UNRELATED:
                changes += group.stored
        return sorted(changes, key=lambda logged: logged.at)

    def summary(self) -> list[str]:
        """Return a few lines for the console: what has changed, and what could not be seen."""
        lines = [*self.no_change_notes(), *(group.summary() for group in self.sorted_groups())]
        changes = [logged.change for logged in self.stored(with_unrelated=False)]
        images = list(dict.fromkeys(change.detail for change in changes if change.kind is ChangeKind.IMAGE_CHANGED))
        lines += [f"Image: {image}" for image in images[:_MAX_IMAGES_IN_SUMMARY]]
        if further := images[_MAX_IMAGES_IN_SUMMARY:]:
            lines.append(f"The report lists {counted(len(further), 'more image')}.")
        return [*lines, *self.caveats()]

    def no_change_notes(self) -> list[str]:
        """Return a sentence that says that no change was seen, or [] if one was."""
        if self.groups.keys() - {UNRELATED} or not self.watched:
            return []
        exception = ", apart from unrelated workloads" if self.groups else ""
        return [f"No change was seen in {self.watched}{exception}."]

    def caveats(self) -> list[str]:
        """Return a sentence for each source that could not always be read, and for rollouts that were not awaited."""
        sentences = []
        if not self.watched:
            sentences.append(
                "holdfast sees this system only from outside, so it cannot tell when a release is complete. "
                "If one goes on after its command has ended, measure for longer with `holdfast watch --for`."
            )
        for source, spot in self.blind_spots.items():
            sentences.append(
                f"holdfast could not read {source} for {max(1, spot.seconds):.0f} s, "
                f"so changes may be missing or shown late. The last error was: {spot.error}"
            )
        if self.not_awaited:
            sentences.append(
                f"holdfast did not wait for {', '.join(self.not_awaited)}, which seemed unrelated. "
                "To wait for a workload, add it to `workloads` in the profile."
            )
        return sentences
