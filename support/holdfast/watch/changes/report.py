"""Adds recorded changes to the report: as a table, and to the scenario's timeline."""

from __future__ import annotations

from dataclasses import replace

from holdfast.facts.attach import attach_table, attach_text
from holdfast.facts.caveats import attach_caveat
from holdfast.facts.timeline import ChangeLane, FaultTimeline, TimelineEvent, format_offset
from holdfast.watch.changes.differences import ChangeKind
from holdfast.watch.changes.log import ChangeGroup, ChangeLog, LoggedChange

_ATTACHMENT = "What changed"
_MAX_EVENTS = 5  # changes with a label in the drawing, and a line in its caption
_STOPS = {
    ChangeKind.WORKLOAD_ABORTED,
    ChangeKind.WORKLOAD_DELETED,
    ChangeKind.JOB_COMPLETED,
    ChangeKind.JOB_FAILED,
    ChangeKind.JOB_GONE,
    ChangeKind.POD_NOT_READY,
    ChangeKind.POD_RESTARTED,
    ChangeKind.POD_FINISHED,
    ChangeKind.POD_TERMINATING,
    ChangeKind.POD_GONE,
    ChangeKind.CONTAINER_NOT_READY,
    ChangeKind.CONTAINER_RESTARTED,
    ChangeKind.CONTAINER_GONE,
    ChangeKind.NODE_CORDONED,
    ChangeKind.NODE_NOT_READY,
    ChangeKind.NODE_REMOVED,
}
# The most telling come first.
_HIGHLIGHTS = (
    ChangeKind.IMAGE_CHANGED,
    ChangeKind.WORKLOAD_ABORTED,
    ChangeKind.JOB_FAILED,
    ChangeKind.JOB_STARTED,
    ChangeKind.NODE_NOT_READY,
    ChangeKind.NODE_CORDONED,
    ChangeKind.POD_RESTARTED,
    ChangeKind.POD_TERMINATING,
    ChangeKind.JOB_COMPLETED,
    ChangeKind.CONTAINER_NOT_READY,
    ChangeKind.CONTAINER_RESTARTED,
    ChangeKind.CONTAINER_CREATED,
)


def attach_changes(log: ChangeLog) -> None:
    """Attach the changes to the running step, with a caveat for whatever was not seen or awaited."""
    for caveat in log.caveats():
        attach_caveat(caveat)
    rows = [(format_offset(logged.at - log.origin), logged.namespace, str(logged.change)) for logged in log.stored()]
    if omitted := log.total - len(rows):
        rows.append(("", "", f"and {omitted:,} more: only the first and the last changes of a workload are listed"))
    if rows:
        attach_table(_ATTACHMENT, ["seen at", "namespace", "change"], rows)
    else:
        attach_text(_ATTACHMENT, "\n".join(log.summary()))


def with_changes(timeline: FaultTimeline, log: ChangeLog, origin: float) -> FaultTimeline:
    """Return the timeline with a recording's marks and changes. `origin` is its time 0, on the runner's clock."""
    added = list(log.marks)
    for at, _, change, _ in _highlights(log):
        added.append(TimelineEvent(at, "other", f"{change.kind.noun} {change.kind.verb}", str(change)))
    events = [*timeline.events, *(replace(event, at=round(event.at - origin, 3)) for event in added)]
    notes = [*timeline.notes, *log.no_change_notes(), *log.caveats()]
    if log.total:
        notes.append(f'Changes are drawn when a poll showed them. The attachment "{_ATTACHMENT}" lists them.')
    return replace(
        timeline,
        events=sorted(events, key=lambda event: event.at),
        change_lanes=[*timeline.change_lanes, *(_lane(group, origin) for group in log.sorted_groups())],
        notes=list(dict.fromkeys(notes)),
    )


def _highlights(log: ChangeLog) -> list[LoggedChange]:
    """Return all related changes if they are few, or else the first of each of the most telling kinds."""
    changes = log.stored(with_unrelated=False)
    if len(changes) <= _MAX_EVENTS:
        return changes
    first_by_kind = {logged.change.kind: logged for logged in reversed(changes)}
    return [first_by_kind[kind] for kind in _HIGHLIGHTS if kind in first_by_kind][:_MAX_EVENTS]


def _lane(group: ChangeGroup, origin: float) -> ChangeLane:
    starts = {round(at - origin, 1) for at, kind in group.moments if kind not in _STOPS}
    stops = {round(at - origin, 1) for at, kind in group.moments if kind in _STOPS}
    return ChangeLane(group.summary(), sorted(starts), sorted(stops))
