"""Starts jobs as a journey's traffic, and follows each one: whether it runs, and when its result appears."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from math import inf

from holdfast.base.errors import Refusal, Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.checks.web.site import SiteInstallation
from holdfast.facts.caveats import attach_caveat
from holdfast.journeys import repeated, script
from holdfast.journeys.customer import Session
from holdfast.journeys.repeated import JourneyTraffic
from holdfast.journeys.script import Script
from holdfast.observer.observer import ObserverError
from holdfast.profiles.background import Background
from holdfast.profiles.website import Journey
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.world import World
from holdfast.verdicts.ledger import format_write_id
lazy from holdfast.checks.web.observer_blocked import require_observer_not_blocked
lazy from holdfast.checks.web.pages import open_page
lazy from holdfast.scenario.traffic import traffic_guard

MIN_JOBS = 3  # jobs before a fault and after it: each costs the workers real work, so there is no sample of hundreds
_POLL_INTERVAL_S = 0.5
_TRIAL_S = 10.0  # of jobs that show whether the workers keep up
# A job counts as backlogged if it takes longer than this multiple of the first job's time, plus the slack.
_BACKLOG_FACTOR, _SLACK_S = 2, 3.0
_JOBS_PER_S = 20  # the most that are polled, so that a backlog does not turn into a load test
_PARALLEL_REQUESTS = 8


@dataclass(slots=True, eq=False)
class BackgroundJob:
    """A background job that the website has accepted. Times are on holdfast's clock."""

    session: Session
    accepted: float
    undone: float = -inf  # the start of the last poll that did not find its result
    done: float = inf  # the end of the poll that found it
    worker: str = ""  # the value `worker` that the action `running` has extracted

    @property
    def id(self) -> str:
        return str(self.session["values"].get("id"))

    @property
    def min_duration_s(self) -> float:
        """The lower bound of the job's duration in seconds."""
        return self.undone - self.accepted

    @property
    def max_duration_s(self) -> float:
        """The upper bound of the job's duration in seconds, or infinity if it is not done."""
        return self.done - self.accepted


@dataclass(slots=True)
class JobTracker:
    """Tracks the background jobs of one scenario."""

    world: World
    traffic: JourneyTraffic
    background: Background
    known: dict[int, BackgroundJob] = field(default_factory=dict)  # by the number of the attempt
    poll_error: str = ""  # the error of the last failed poll

    @property
    def all(self) -> list[BackgroundJob]:
        """All accepted jobs, oldest first."""
        return sorted(self.known.values(), key=lambda job: job.accepted)

    @property
    def pending(self) -> list[BackgroundJob]:
        """The jobs that have no result yet."""
        return [job for job in self.all if job.done == inf]

    def poll(self, only: Sequence[BackgroundJob] | None = None) -> None:
        """Record newly accepted jobs, and check the pending jobs (or `only` these) for results.

        If the poll fails, the error is stored, and the jobs' durations become less exact.
        """
        try:
            for attempt, write in self.traffic.writes(0):
                if attempt.outcome == "ok" and attempt.seq not in self.known:
                    self.known[attempt.seq] = BackgroundJob(
                        write["session"], self.traffic.run.to_suite_time(attempt.end)
                    )
            jobs, begun = [job for job in self.pending if only is None or job in only], SYSTEM_CLOCK.now()
            results = list(self.traffic.records[0].count_copies([job.session for job in jobs])) if jobs else []
        except (ObserverError, Unknown) as error:
            self.poll_error = str(error)
            return
        for job, (copies, is_correct) in zip(jobs, results, strict=True):
            if copies > 1 or (copies and is_correct):
                job.done = SYSTEM_CLOCK.now()
            else:
                job.undone = begun

    def running(self, jobs: Sequence[BackgroundJob]) -> list[BackgroundJob]:
        """Return those of the jobs that the website reports as running, and record their workers."""
        customer = self.traffic.customer
        assert customer is not None
        status_script = Script(customer.actions)
        status_script.add(
            script.parse_action_call(customer.actions, self.background.running), [("customer", customer.name)]
        )
        request = customer.build_payload([{**step, "wait_s": 0} for step in status_script.steps])
        try:
            results = customer.run_in_sessions(
                request, [job.session for job in jobs], _PARALLEL_REQUESTS, read_only=True
            )
        except ObserverError as error:
            self.poll_error = str(error)
            return []
        running = [(job, result) for job, result in zip(jobs, results, strict=True) if result.step < 0]
        for job, result in running:
            job.worker = str(result.values.get("worker", ""))
        return [job for job, _ in running]

    def poll_until(self, until: Callable[[], bool], within: float) -> bool:
        """Poll the jobs until `until` returns True. Return False if `within` seconds pass first."""
        deadline = Deadline(within)
        while True:
            self.world.suite.check_lease()
            self.poll()
            if (reached := until()) or deadline.over:
                return reached
            SYSTEM_CLOCK.sleep(deadline.left(at_most=max(_POLL_INTERVAL_S, len(self.pending) / _JOBS_PER_S)))

    def require_provable_losses(self) -> None:
        """Raise Unknown if the missing results could merely be on another page of a paginated list."""
        self.traffic.rule_out_pagination(
            [format_write_id(repeated.WRITES, seq) for seq, job in self.known.items() if job.done == inf]
        )

    def drain(self) -> None:
        """Stop submitting jobs and wait for the pending ones, so that no result appears after the clean-up."""
        self.traffic.stop_all()
        usual = self.traffic.visibility_timeout_s
        with contextlib.suppress(Refusal):  # the run was halted
            self.poll_until(lambda: all(job.min_duration_s > usual for job in self.pending), usual)
        if self.pending:
            attach_caveat(
                f"Jobs that were not done at the end: {len(self.pending)}. If they are done later, their results stay; "
                f"their {{id}} begins with {self.traffic.ledger}."
            )


def background_settings(system: Installation) -> Background:
    """Return the website's `background` section of the profile. Raise Unknown if it describes no job."""
    if not (system.profile.web and (background := system.profile.site.background) and background.job):
        raise Unknown("the profile names no `job` under `background` of the website")
    return background


def start_jobs(world: World) -> JobTracker:
    """Start submitting jobs as the scenario's traffic. Raise Unknown unless they run and the workers keep up."""
    system = world.installation
    background, site = background_settings(system), system.profile.site
    if isinstance(system, SiteInstallation):
        require_observer_not_blocked(system, [open_page(system.website, site)])
    journey = Journey(first=background.first or (site.journey.first if site.journey else []), again=[background.job])
    traffic = repeated.start_default_journey(system, site.actions, journey, system.cap_rate(1 / background.every_s))
    traffic.specification = replace(traffic.specification, max_rate=0.0, min_successes=MIN_JOBS, min_writes=MIN_JOBS)
    traffic_guard.start_traffic(world, traffic)
    jobs = JobTracker(world, traffic, background)
    traffic.finished = lambda: {job.id for job in jobs.all if job.done < inf}
    world.register("let the workers finish the jobs", jobs.drain)
    _run_trial_jobs(jobs)
    return jobs


def _run_trial_jobs(jobs: JobTracker) -> None:
    """Raise Unknown unless the workers keep up with the first jobs, and the website shows which job is running.

    Without this, a backlog of holdfast's own making would be blamed on the fault.
    """
    background = jobs.background
    count = max(MIN_JOBS, round(_TRIAL_S / background.every_s))
    seen_running = False

    def has_backlog() -> bool:
        return any(job.min_duration_s > _BACKLOG_FACTOR * jobs.all[0].max_duration_s + _SLACK_S for job in jobs.all)

    def is_decided() -> bool:
        nonlocal seen_running
        traffic_guard.guard_of(jobs.world).require_running()
        if not seen_running:
            seen_running = bool(jobs.running(jobs.pending))
        return has_backlog() or sum(job.done < inf for job in jobs.all[:count]) == count

    timeout_s = count * background.every_s + _BACKLOG_FACTOR * jobs.traffic.visibility_timeout_s
    if not jobs.poll_until(is_decided, timeout_s) or has_backlog():
        headline = f"The workers do not keep up with a job every {background.every_s:g} s, so no fault was injected."
        observations = [f"{len(jobs.all) - len(jobs.pending)} of {len(jobs.all)} jobs are done"]
        if jobs.poll_error:
            observations.append(jobs.poll_error)
        remedy = "Raise `every_s` under `background` in the profile, or run more workers."
        raise Unknown(Explanation(headline, observations=observations, remedies=[remedy]))
    if not seen_running or jobs.running(jobs.all[:1]):
        flaw = "also succeeds for a job that is done" if seen_running else "never succeeded"
        headline = (
            f'holdfast cannot tell whether a job is running, so no fault was injected: "{background.running}" {flaw}.'
        )
        remedy = (
            "Make that action expect something that only a running job shows, and choose a job that takes some seconds."
        )
        raise Unknown(Explanation(headline, remedies=[remedy]))
