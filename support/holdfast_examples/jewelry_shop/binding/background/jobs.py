"""Work that was accepted for later: each job beside what is stored of it, whatever was broken meanwhile."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from itertools import pairwise

from holdfast import ComplaintMatcher, Unknown, without_complaints
from holdfast.plugin.traffic import Attempt

_NEEDED_AFTER = 20  # jobs accepted after the fault without which nothing is said: ten seconds of two a second


@dataclass(frozen=True, slots=True)
class StoredJob:
    """One job as it is stored."""

    id: str
    status: str  # in the system's own word
    done: bool
    steps: int
    lines: int  # that its steps have left
    different: int  # steps that have a line
    adds_up: bool  # whether its total is the sum of its lines
    worker: str = ""
    finished: datetime | None = None
    seconds: float | None = None  # from the fault, or from its acceptance if that was later, to its end

    @property
    def once(self) -> bool:
        """Whether each step has taken effect exactly once."""
        return (self.lines, self.different) == (self.steps, self.steps) and self.adds_up

    def wrong(self, limit: float) -> str:
        """Why it was not finished exactly once in time; empty when it was."""
        if not self.done:
            return f"is {self.status}"
        if not self.once:
            return f"has {self.lines} lines for {self.steps} steps"
        return f"took {self.seconds:.0f} s" if self.seconds is None or self.seconds > limit else ""


@dataclass(frozen=True, slots=True)
class AcceptedJobs:
    """What was answered to whoever handed work over, beside what is stored."""

    asked: Sequence[Attempt]
    stored: Sequence[StoredJob]
    fault: float  # on the asker's clock
    causes: Sequence[str] = ()

    @property
    def accepted(self) -> dict[str, Attempt]:
        """The attempts that were answered with a job, by its id."""
        return {one.facts["id"]: one for one in self.asked if one.ok}

    def __str__(self) -> str:
        done = sum(job.done for job in self.stored)
        return f"{len(self.accepted)} accepted of {len(self.asked)}, {len(self.stored)} stored, {done} done"


def is_finished_once(limit: float) -> ComplaintMatcher[AcceptedJobs]:
    """Matches when every accepted job is done once and in time, and none is stored that was not accepted.

    Raises Unknown when too few were accepted after the fault, or when nobody can know of one whether it was accepted.
    """

    def complaints(work: AcceptedJobs) -> list[str]:
        stored, accepted = {job.id: job for job in work.stored}, work.accepted
        lost = [name for name in accepted if name not in stored]
        wrong = {job.id: job.wrong(limit) for job in work.stored if job.id in accepted and job.wrong(limit)}
        found = [f"{len(lost)} accepted jobs are not stored"] if lost else []
        if wrong:
            found.append(f"{len(wrong)} of {len(accepted)} accepted jobs: one {next(iter(wrong.values()))}")
        found += _not_accepted(work, [name for name in stored if name not in accepted])
        return [*work.causes, *found] if found else _doubts(work)

    return without_complaints(f"every accepted job finished once within {limit:g} s, and no other", complaints)


def _not_accepted(work: AcceptedJobs, unasked: Sequence[str]) -> list[str]:
    """Jobs that nobody was told of: an answer that never came may have been about one."""
    open_ended = sum(one.outcome not in ("ok", "fail") for one in work.asked)
    if len(unasked) <= open_ended:
        return []
    return [f"{len(unasked)} jobs are stored that were not accepted, {open_ended} answers stayed out"]


def _doubts(work: AcceptedJobs) -> list[str]:
    after = [one for one in work.accepted.values() if one.start >= work.fault]
    if len(after) < _NEEDED_AFTER:
        raise Unknown(f"only {len(after)} jobs were accepted after the fault: {work}")
    return []


@dataclass(frozen=True, slots=True)
class JobsMeanwhile:
    """What became of the jobs that were accepted while one worker was hanging."""

    hanging: str
    since: datetime
    until: datetime
    accepted: int
    jobs: Sequence[StoredJob]

    @property
    def longest_gap(self) -> float:
        """Seconds without a job finished by another worker."""
        others = [job.finished for job in self.jobs if job.finished and job.worker != self.hanging]
        inside = sorted(moment for moment in others if self.since < moment < self.until)
        edges = [self.since, *inside, self.until]
        return max((later - earlier) / timedelta(seconds=1) for earlier, later in pairwise(edges))

    def __str__(self) -> str:
        done = sum(job.done for job in self.jobs)
        return f"{done} of {len(self.jobs)} jobs done, longest gap {self.longest_gap:.1f} s"


def go_on(gap: float) -> ComplaintMatcher[JobsMeanwhile]:
    """Matches others that never paused for longer than `gap` s, with every accepted job done once in the end."""

    def complaints(seen: JobsMeanwhile) -> list[str]:
        found = []
        if seen.longest_gap > gap:
            found.append(f"the others finished nothing for {seen.longest_gap:.1f} s")
        open_ = sum(not job.done for job in seen.jobs)
        found += [f"{open_} of {len(seen.jobs)} jobs are not done"] if open_ else []
        wrong = sum(job.done and not job.once for job in seen.jobs)
        found += [f"{wrong} jobs have too few or too many lines"] if wrong else []
        lost = seen.accepted - len(seen.jobs)
        return found + ([f"{lost} accepted jobs are not stored"] if lost > 0 else [])

    return without_complaints(f"others that finish work at least every {gap:g} s", complaints)
