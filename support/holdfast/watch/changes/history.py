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
    log: ChangeLog, ready_before: Mapping[str, Sequence[Pod]], workload_by_owner: Mapping[tuple[str, str], str]
) -> PlatformHistory:
    """Return the history of a recording.

    `ready_before` has the pods of the website's workloads. `workload_by_owner` maps their namespaces and names on the
    platform to their names in the profile.
    """
    changes_by_workload: dict[str, list[LoggedChange]] = {workload: [] for workload in ready_before}
    others: list[LoggedChange] = []
    for logged in log.stored(with_unrelated=False):
        workload = workload_by_owner.get((logged.namespace, logged.owner))
        (changes_by_workload[workload] if workload else others).append(logged)

    ready: list[ReadyPeriod] = []
    is_incomplete = any(
        group.counts.total() > len(group.stored) for group in log.groups.values() if group.name != UNRELATED
    )
    for workload, changes in changes_by_workload.items():
        ready += _ready_periods(workload, ready_before[workload], changes)
        if is_incomplete:  # a pod may have become ready in a change that was left out
            ready.append(ReadyPeriod(workload, -inf))

    jobs = _job_runs(others)
    job_names = {logged.owner for logged in others if logged.change.kind.noun == "Job"}
    disturbances: dict[str, Disturbance] = {}
    for at, _, change, owner in others:
        if change.kind in _DOWN and owner not in job_names:
            disturbances.setdefault(change.target, Disturbance(at, f"the {change.target} was {change.kind.verb}"))
    return PlatformHistory(log.origin, ready, jobs, list(disturbances.values()))


def _ready_periods(workload: str, before: Sequence[Pod], changes: Sequence[LoggedChange]) -> list[ReadyPeriod]:
    latest = {pod.name: ReadyPeriod(workload, -inf) for pod in before}
    periods = list(latest.values())
    for at, _, change, _ in changes:
        name = change.target.partition(" ")[2]
        period = latest.get(name)
        is_ready = period is not None and period.end == inf
        if period and is_ready and change.kind in (*_DOWN, ChangeKind.POD_FINISHED):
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
    running: dict[str, JobRun] = {}
    for at, _, change, _ in changes:
        if change.kind is ChangeKind.JOB_STARTED:
            running[change.target] = JobRun(change.target, at)
            runs.append(running[change.target])
        elif change.kind in _JOB_ENDS and (run := running.pop(change.target, None)):
            run.end, run.has_failed = at, change.kind is ChangeKind.JOB_FAILED
    return runs
