"""Turns a recording into the history with which outages are compared."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from math import inf

from holdfast.checks.outage_causes.history import Disturbance, JobRun, PlatformHistory, ReadyPeriod
from holdfast.platforms.instances import Pod
from holdfast.watch.changes.differences import ChangeKind
from holdfast.watch.changes.log import UNRELATED, ChangeLog, LoggedChange

_READY = (ChangeKind.POD_READY, ChangeKind.CONTAINER_READY)
_GONE = (ChangeKind.POD_GONE, ChangeKind.CONTAINER_GONE)
# Docker shows a container that is being stopped only as not ready.
_STOPPED = (*_GONE, ChangeKind.POD_TERMINATING, ChangeKind.CONTAINER_NOT_READY)
_RESTARTED = (ChangeKind.POD_RESTARTED, ChangeKind.CONTAINER_RESTARTED)
_DOWN = (*_STOPPED, *_RESTARTED, ChangeKind.POD_NOT_READY, ChangeKind.NODE_NOT_READY)
_JOB_ENDS = (ChangeKind.JOB_COMPLETED, ChangeKind.JOB_FAILED, ChangeKind.JOB_GONE)


def history_from(
    log: ChangeLog, ready_before: Mapping[str, Sequence[Pod]], workload_by_name: Mapping[str, str]
) -> PlatformHistory:
    """Return the history of a recording.

    `ready_before` has the pods of the website's workloads, and `workload_by_name` maps their names on the platform to
    those in the profile.
    """
    ready: list[ReadyPeriod] = []
    jobs: list[JobRun] = []
    disturbances = []
    changes_by_workload: dict[str, list[LoggedChange]] = {workload: [] for workload in ready_before}
    for group in log.groups.values():
        kind, _, name = group.name.partition(" ")
        if kind == "Job":
            jobs += _job_runs(group.stored)
        elif name in workload_by_name:
            changes_by_workload[workload_by_name[name]] += group.stored
            if group.counts.total() > len(group.stored):  # a ready pod may be among the changes that were left out
                ready.append(ReadyPeriod(workload_by_name[name], -inf))
        elif group.name != UNRELATED:
            first_by_target = {each.change.target: each for each in reversed(group.stored) if each.change.kind in _DOWN}
            for at, _, change in first_by_target.values():
                disturbances.append(Disturbance(at, f"the {change.target} was {change.kind.verb}"))
    for workload, changes in changes_by_workload.items():
        ready += _ready_periods(workload, ready_before[workload], sorted(changes, key=lambda logged: logged.at))
    return PlatformHistory(log.origin, ready, jobs, sorted(disturbances, key=lambda each: each.at))


def _ready_periods(workload: str, before: Sequence[Pod], changes: Sequence[LoggedChange]) -> list[ReadyPeriod]:
    latest = {pod.name: ReadyPeriod(workload, -inf) for pod in before}
    periods = list(latest.values())
    for at, _, change in changes:
        name = change.target.partition(" ")[2]
        period = latest.get(name)
        is_ready = period is not None and period.end == inf
        if period and is_ready and change.kind in _DOWN:
            period.end, period.was_stopped = at, change.kind in (*_STOPPED, *_RESTARTED)
        if period and change.kind in _GONE:
            period.gone_at = at
        # A restart between two polls shows no change of readiness. If there was one, it follows at the same time.
        if (change.kind in _READY and not is_ready) or (change.kind in _RESTARTED and is_ready):
            latest[name] = ReadyPeriod(workload, at)
            periods.append(latest[name])
    return [period for period in periods if period.start < period.end]


def _job_runs(changes: Sequence[LoggedChange]) -> list[JobRun]:
    runs: list[JobRun] = []
    for at, _, change in changes:
        if change.kind is ChangeKind.JOB_STARTED:
            runs.append(JobRun(change.target, at))
        elif change.kind in _JOB_ENDS and runs and runs[-1].end == inf:
            runs[-1].end, runs[-1].has_failed = at, change.kind is ChangeKind.JOB_FAILED
    return runs
