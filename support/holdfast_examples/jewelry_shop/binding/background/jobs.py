"""Matchers that compare the background jobs that the shop accepted during a fault with those in its database."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from itertools import pairwise

from holdfast import ComplaintMatcher, Unknown, without_complaints
from holdfast.plugin.traffic import Attempt

_MIN_JOBS_AFTER_FAULT = 20  # ten seconds at two jobs a second; with fewer, the result is inconclusive


@dataclass(frozen=True, slots=True)
class StoredJob:
    """A background job in the database. Each of its steps should store one line (a row of `job_lines`)."""

    id: str
    status: str  # such as QUEUED or DONE
    done: bool
    steps: int
    lines: int
    distinct_steps: int  # the number of distinct steps that have a line
    adds_up: bool  # whether its total is the sum of its lines
    worker: str = ""
    finished: datetime | None = None
    seconds: float | None = None  # from the fault, or from its acceptance if that was later, to its end

    @property
    def ran_exactly_once(self) -> bool:
        """Whether each step has taken effect exactly once."""
        return (self.lines, self.distinct_steps) == (self.steps, self.steps) and self.adds_up

    def describe_problem(self, limit: float) -> str:
        """Return why the job did not finish exactly once within `limit` seconds, or an empty string if it did."""
        if not self.done:
            return f"is {self.status}"
        if not self.ran_exactly_once:
            return f"has {self.lines} lines for {self.steps} steps, with a missing or repeated step or a wrong total"
        return f"took {self.seconds:.0f} s" if self.seconds is None or self.seconds > limit else ""


@dataclass(frozen=True, slots=True)
class AcceptedJobs:
    """The requests that submitted background jobs, and the jobs that the database has."""

    submissions: Sequence[Attempt]
    stored: Sequence[StoredJob]
    fault_time: float  # the time of the fault, on the observer's clock
    causes: Sequence[str] = ()

    @property
    def accepted(self) -> dict[str, Attempt]:
        """The successful requests, by the id of the job that each created."""
        return {attempt.facts["id"]: attempt for attempt in self.submissions if attempt.ok}

    def __str__(self) -> str:
        done = sum(job.done for job in self.stored)
        return f"{len(self.accepted)} accepted of {len(self.submissions)}, {len(self.stored)} stored, {done} done"


def is_finished_once(limit: float) -> ComplaintMatcher[AcceptedJobs]:
    """Match if every accepted job finished exactly once within `limit` seconds, and no other job is stored.

    Raise Unknown if too few jobs were accepted after the fault.
    """

    def complaints(work: AcceptedJobs) -> list[str]:
        stored, accepted = {job.id: job for job in work.stored}, work.accepted
        missing = [job_id for job_id in accepted if job_id not in stored]
        failed = {
            job.id: job.describe_problem(limit)
            for job in work.stored
            if job.id in accepted and job.describe_problem(limit)
        }
        problems = []
        if missing:
            problems.append(f"{len(missing)} accepted jobs are not stored")
        if failed:
            example = next(iter(failed.values()))
            problems.append(f"{len(failed)} of {len(accepted)} accepted jobs are late or wrong: one {example}")
        problems += _check_unexpected_jobs(work, [job_id for job_id in stored if job_id not in accepted])
        if problems:
            return [*work.causes, *problems]
        _require_enough_jobs(work)
        return []

    return without_complaints(f"every accepted job finished once within {limit:g} s, and no other", complaints)


def _check_unexpected_jobs(work: AcceptedJobs, unexpected_ids: Sequence[str]) -> list[str]:
    """Return a message if the database has too many jobs that no response confirmed.

    Each request with an unknown outcome, such as a timeout, may have created one.
    """
    uncertain = sum(attempt.outcome not in ("ok", "fail") for attempt in work.submissions)
    if len(unexpected_ids) <= uncertain:
        return []
    return [
        f"{len(unexpected_ids)} jobs are stored that were not accepted, "
        f"but only {uncertain} requests had an unknown outcome"
    ]


def _require_enough_jobs(work: AcceptedJobs) -> None:
    """Raise Unknown if too few jobs were accepted after the fault to reach a verdict."""
    after_fault = [attempt for attempt in work.accepted.values() if attempt.start >= work.fault_time]
    if len(after_fault) < _MIN_JOBS_AFTER_FAULT:
        raise Unknown(f"only {len(after_fault)} jobs were accepted after the fault: {work}")


@dataclass(frozen=True, slots=True)
class JobsDuringHang:
    """The stored jobs of a scenario in which one worker pod hung from `since` to `until`."""

    hung_pod: str
    since: datetime
    until: datetime
    accepted: int
    jobs: Sequence[StoredJob]

    @property
    def longest_gap(self) -> float:
        """The longest time during the hang, in seconds, in which no other worker finished a job."""
        finish_times = [job.finished for job in self.jobs if job.finished and job.worker != self.hung_pod]
        during_hang = sorted(moment for moment in finish_times if self.since < moment < self.until)
        edges = [self.since, *during_hang, self.until]
        return max((later - earlier) / timedelta(seconds=1) for earlier, later in pairwise(edges))

    def __str__(self) -> str:
        done = sum(job.done for job in self.jobs)
        return f"{done} of {len(self.jobs)} jobs done, longest gap {self.longest_gap:.1f} s"


def other_workers_continue(gap: float) -> ComplaintMatcher[JobsDuringHang]:
    """Match if the other workers finished a job at least every `gap` seconds while one worker hung.

    Every accepted job must also have finished exactly once.
    """

    def complaints(work: JobsDuringHang) -> list[str]:
        problems = []
        if work.longest_gap > gap:
            problems.append(f"the other workers finished nothing for {work.longest_gap:.1f} s")
        unfinished = sum(not job.done for job in work.jobs)
        if unfinished:
            problems.append(f"{unfinished} of {len(work.jobs)} jobs are not done")
        incorrect = sum(job.done and not job.ran_exactly_once for job in work.jobs)
        if incorrect:
            problems.append(f"{incorrect} jobs skipped or repeated a step, or have a wrong total")
        missing = work.accepted - len(work.jobs)
        if missing > 0:
            problems.append(f"{missing} accepted jobs are not stored")
        return problems

    return without_complaints(f"the other workers finish a job at least every {gap:g} s", complaints)
