"""What a CronJob's schedule and Jobs say of the backups that it makes."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from holdfast.base.errors import ExitCode, Refusal
from holdfast.kube import Json
from holdfast.kube.lookups import find
from holdfast.scenario.platform.installation import Installation
from holdfast.stores.postgres.restore import cron, rules
from holdfast.stores.postgres.restore.way import Cycle, Pin


def cycle_of(system: Installation, name: str) -> Cycle:
    """Return how long a CronJob's schedule can keep a write out of the backups."""
    cronjob = _cronjob(system, name)
    if cronjob["spec"].get("suspend"):
        return rules.suspended_cycle(name)
    schedule, zone = _schedule(cronjob)
    gap = cron.longest_gap(schedule, zone, system.cluster.now())
    job = _latest(_jobs(system, name))
    backup_s = (_moment(job, "completionTime") - _moment(job, "startTime")).total_seconds() if job else None
    one_at_a_time = cronjob["spec"].get("concurrencyPolicy") == "Forbid"
    return rules.scheduled_cycle(name, schedule, gap, backup_s, one_at_a_time=one_at_a_time)


def pin_of(system: Installation, name: str, *, exact: bool = True) -> Pin:
    """The latest backup that has succeeded. Its fact `finished` is when it did, as RFC 3339."""
    cronjob, jobs = _cronjob(system, name), _jobs(system, name)
    job, status = _latest(jobs), cronjob.get("status", {})
    finished = job["status"]["completionTime"] if job else status.get("lastSuccessfulTime")
    if not finished:
        return Pin("no backup", missing=[rules.never_succeeded(name)])
    # Its Job may have been removed: then it began when it was last due.
    ended = datetime.fromisoformat(finished)
    taken = _moment(job, "startTime") if job else cron.due_before(*_schedule(cronjob), ended)
    failed_since = [later for later in jobs if _has(later, "Failed") and _moment(later, "startTime") > taken]
    behind = rules.detect_failed_backup([failed["metadata"]["name"] for failed in failed_since])
    description = f"the backup that {name} began at {taken:%Y-%m-%d %H:%M:%S} UTC"
    return Pin(description, taken=taken, exact=exact, facts={"finished": finished}, behind=behind)


def _cronjob(system: Installation, name: str) -> Json:
    if found := find(system.cluster, "cronjobs", name, system.namespace):
        return found
    remedy = f"Correct `cronjob` under `restore`, or deploy it: kubectl -n {system.namespace} get cronjobs"
    raise Refusal(f"There is no CronJob {name} in {system.namespace}.", remedy, ExitCode.USAGE)


def _schedule(cronjob: Json) -> tuple[str, str]:
    return cronjob["spec"]["schedule"], cronjob["spec"].get("timeZone") or "UTC"


def _jobs(system: Installation, name: str) -> list[Json]:
    def is_its(job: Json) -> bool:
        return any(
            (one["kind"], one["name"]) == ("CronJob", name) for one in job["metadata"].get("ownerReferences", [])
        )

    jobs = [one for one in system.cluster.list("jobs", system.namespace) if "startTime" in one.get("status", {})]
    return sorted(filter(is_its, jobs), key=lambda job: _moment(job, "startTime"))


def _latest(jobs: Sequence[Json]) -> Json | None:
    return next((job for job in reversed(jobs) if _has(job, "Complete")), None)


def _has(job: Json, condition: str) -> bool:
    return any((one["type"], one["status"]) == (condition, "True") for one in job["status"].get("conditions", []))


def _moment(job: Json, field: str) -> datetime:
    return datetime.fromisoformat(job["status"][field])
