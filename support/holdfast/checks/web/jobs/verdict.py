"""Judges whether every accepted job was done in time."""

from __future__ import annotations

from collections.abc import Sequence
from math import inf

from holdfast.base.errors import Broken, Unknown
from holdfast.base.explanation import Explanation, look_at
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks.web.jobs.interruption import WorkerInterruption
from holdfast.checks.web.jobs.watch import MIN_JOBS, BackgroundJob, JobTracker
from holdfast.facts.attach import attach_table
from holdfast.facts.caveats import attach_caveat
from holdfast.scenario.world import World

_MAX_IDS_SHOWN = 5
_POLL_MARGIN_S = 10.0


def assert_jobs_done(world: World, limit: float) -> None:
    """Raise Broken if a job has no result `limit` seconds after it was accepted.

    Raise Unknown if the fault interrupted no job.
    """
    jobs, fault = world.things.get(JobTracker), world.things.get(WorkerInterruption)
    _watch_to_the_end(jobs, fault, limit)
    jobs.require_provable_losses()
    judge(jobs.all, fault, limit, jobs.poll_error)


def _watch_to_the_end(jobs: JobTracker, fault: WorkerInterruption, limit: float) -> None:
    """Poll the jobs until one is late, or until `limit` seconds after the fault.

    Polling continues even if all are done, because the queue may redeliver a job, and that duplicate must be found.
    """

    def has_enough() -> bool:
        return sum(job.accepted > fault.ended_at for job in jobs.all) >= MIN_JOBS

    def is_decided() -> bool:
        if any(job.min_duration_s <= limit for job in jobs.pending):
            return False
        return SYSTEM_CLOCK.now() >= fault.ended_at + limit or any(job.min_duration_s > limit for job in jobs.all)

    jobs.poll_until(has_enough, MIN_JOBS * jobs.background.every_s + _POLL_MARGIN_S)
    jobs.traffic.stop_all()
    jobs.poll_until(is_decided, limit + _POLL_MARGIN_S)


def judge(jobs: Sequence[BackgroundJob], fault: WorkerInterruption, limit: float, poll_error: str = "") -> None:
    """Raise Broken if any job took more than `limit` seconds, whether or not the fault interrupted it.

    Raise Unknown if a job's duration is too uncertain, or if no job was running at the fault.
    """
    _attach_figures(jobs, fault, limit)
    killed_workers = [
        f"the worker was killed at the end of its grace period ({pod}, {seconds} s)"
        for pod, seconds in fault.killed_after_grace.items()
    ]
    if late := [job for job in jobs if job.min_duration_s > limit]:
        raise Broken(
            Explanation(
                f"{len(jobs)} jobs were accepted, and {len(late)} of them {_was_or_were(len(late))} "
                f"not done within {limit:g} seconds.",
                observations=[*killed_workers, *_describe_late_jobs(late, fault)],
                remedies=_remedies(late, fault, usual_job_s=jobs[0].max_duration_s),
                advice=look_at(f"the jobs with the {{id}} {_first_ids(late)}"),
            )
        )
    if undecided := [job for job in jobs if job.max_duration_s > limit]:
        reason = poll_error or "their results came just at the limit"
        raise Unknown(f"For {len(undecided)} jobs, it is not known whether they were done within {limit:g} s: {reason}")
    if not fault.interrupted_jobs:
        headline = "No job was seen running at the fault, so the handling of interrupted jobs was not tested."
        remedy = (
            "Choose a job that takes some seconds, or lower `every_s` under `background` in the profile. "
            "If the action `running` keeps `worker`, that must have the name of the pod in it."
        )
        raise Unknown(Explanation(headline, remedies=[remedy]))
    if killed_workers:
        attach_caveat(f"All jobs were done, but {'; '.join(killed_workers)}.")


def _attach_figures(jobs: Sequence[BackgroundJob], fault: WorkerInterruption, limit: float) -> None:
    done = [job for job in jobs if job.done < inf]
    slowest = max(done, key=lambda job: job.max_duration_s, default=None)
    rows = [
        ("accepted", str(len(jobs))),
        ("done", str(len(done))),
        (
            "running at the fault",
            f"{len(fault.interrupted_jobs)}: {_first_ids(fault.interrupted_jobs)}" if fault.interrupted_jobs else "0",
        ),
        (
            "the slowest took",
            f"{max(0.0, slowest.min_duration_s):.1f} to {slowest.max_duration_s:.1f} s" if slowest else "-",
        ),
        ("promised", f"{limit:g} s"),
    ]
    attach_table("Jobs", ["figure", "value"], rows)


def _describe_late_jobs(late: Sequence[BackgroundJob], fault: WorkerInterruption) -> list[str]:
    observations = []
    if never_done := [job for job in late if job.done == inf]:
        watched = max(job.min_duration_s for job in never_done)
        observations.append(
            f"accepted work was never done in up to {watched:.0f} s of watching: {_format_job_count(len(never_done))}"
        )
    if slow := [job for job in late if job.done < inf]:
        longest = max(job.min_duration_s for job in slow)
        observations.append(
            f"{_format_job_count(len(slow))} {_was_or_were(len(slow))} done late, one after more than {longest:.0f} s"
        )
    if interrupted := sum(job in fault.interrupted_jobs for job in late):
        observations.append(f"{interrupted} of them {_was_or_were(interrupted)} running at the fault")
    return observations


def _remedies(late: Sequence[BackgroundJob], fault: WorkerInterruption, usual_job_s: float) -> list[str]:
    """Return the remedy for the most likely reason why these jobs were late, if there is one."""
    if fault.killed_after_grace and usual_job_s < min(fault.killed_after_grace.values()):
        return [
            f"A job takes only {usual_job_s:.0f} s, so the worker seems not to stop on SIGTERM. "
            "If a shell starts it, use `exec`; and keep a preStop hook well below `terminationGracePeriodSeconds`."
        ]
    if fault.killed_after_grace:
        return ["Set `terminationGracePeriodSeconds` of the workers above the time of the longest job."]
    if any(job in fault.interrupted_jobs for job in late):
        return [
            "Acknowledge a job only when it is done, and let the queue deliver it again in time. "
            "In Celery: `task_acks_late`, a lower `visibility_timeout` where the broker has one, "
            "and a lower `unacked_restore_throttle` where Celery itself looks for such jobs, by default every 100 s."
        ]
    if any(job.done == inf for job in late):
        return [
            "A queue may drop a job as it hands it to a worker that is dying. Use one that waits for an "
            "acknowledgement, or keep a list of accepted jobs and send those again that are not done in time."
        ]
    return []


def _first_ids(jobs: Sequence[BackgroundJob]) -> str:
    return ", ".join(job.id for job in jobs[:_MAX_IDS_SHOWN])


def _format_job_count(number: int) -> str:
    return f"{number} {'job' if number == 1 else 'jobs'}"


def _was_or_were(number: int) -> str:
    return "was" if number == 1 else "were"
