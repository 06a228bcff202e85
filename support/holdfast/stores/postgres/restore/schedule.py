"""Reads the interval and the latest backup from a CronJob's schedule and its Jobs."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from holdfast.plugin.discovery import Json
from holdfast.plugin.kube import find
from holdfast.plugin.store import ExitCode, Installation, Refusal
from holdfast.stores.postgres.restore import cron, rules
from holdfast.stores.postgres.restore.restore_method import ArchiveState, LossWindow


def read_loss_window(system: Installation, name: str) -> LossWindow:
    """Return how long a CronJob's schedule can keep a write out of the backups."""
    cronjob = _get_cronjob(system, name)
    if cronjob["spec"].get("suspend"):
        return rules.suspended_cycle(name)
    schedule, zone = _schedule_and_time_zone(cronjob)
    gap = cron.longest_gap(schedule, zone, system.cluster.now())
    job = _last_completed(_list_started_jobs(system, name))
    backup_s = (_status_time(job, "completionTime") - _status_time(job, "startTime")).total_seconds() if job else None
    one_at_a_time = cronjob["spec"].get("concurrencyPolicy") == "Forbid"
    return rules.scheduled_cycle(name, schedule, gap, backup_s, one_at_a_time=one_at_a_time)


def read_latest_backup(system: Installation, name: str, *, exact: bool = True) -> ArchiveState:
    """Return the CronJob's latest successful backup. `facts["finished"]` is its completion time, in RFC 3339."""
    cronjob, jobs = _get_cronjob(system, name), _list_started_jobs(system, name)
    job, status = _last_completed(jobs), cronjob.get("status", {})
    finished = job["status"]["completionTime"] if job else status.get("lastSuccessfulTime")
    if not finished:
        return ArchiveState("no backup", missing=[rules.never_succeeded(name)])
    # If the Job has been deleted, assume that it started at its last scheduled time.
    ended = datetime.fromisoformat(finished)
    taken = _status_time(job, "startTime") if job else cron.due_before(*_schedule_and_time_zone(cronjob), ended)
    failed_since = [
        later for later in jobs if _has_condition(later, "Failed") and _status_time(later, "startTime") > taken
    ]
    behind = rules.detect_failed_backup([failed["metadata"]["name"] for failed in failed_since])
    description = f"the backup that {name} began at {taken:%Y-%m-%d %H:%M:%S} UTC"
    return ArchiveState(description, taken=taken, exact=exact, facts={"finished": finished}, behind=behind)


def _get_cronjob(system: Installation, name: str) -> Json:
    """Return the backup CronJob. Raise Refusal if it does not exist."""
    if cronjob := find(system.cluster, "cronjobs", name, system.namespace):
        return cronjob
    remedy = f"Correct `cronjob` under `restore`, or deploy it: kubectl -n {system.namespace} get cronjobs"
    raise Refusal(f"There is no CronJob {name} in {system.namespace}.", remedy, ExitCode.USAGE)


def _schedule_and_time_zone(cronjob: Json) -> tuple[str, str]:
    return cronjob["spec"]["schedule"], cronjob["spec"].get("timeZone") or "UTC"


def _list_started_jobs(system: Installation, name: str) -> list[Json]:
    """Return the Jobs of the CronJob `name` that have started, oldest first."""
    jobs = []
    for job in system.cluster.list("jobs", system.namespace):
        if "startTime" in job.get("status", {}):
            owners = job["metadata"].get("ownerReferences", [])
            if any((owner["kind"], owner["name"]) == ("CronJob", name) for owner in owners):
                jobs.append(job)
    return sorted(jobs, key=lambda job: _status_time(job, "startTime"))


def _last_completed(jobs: Sequence[Json]) -> Json | None:
    return next((job for job in reversed(jobs) if _has_condition(job, "Complete")), None)


def _has_condition(job: Json, condition_type: str) -> bool:
    return any(
        (condition["type"], condition["status"]) == (condition_type, "True")
        for condition in job["status"].get("conditions", [])
    )


def _status_time(job: Json, field: str) -> datetime:
    """Return a timestamp from the Job's status, such as `startTime`."""
    return datetime.fromisoformat(job["status"][field])
