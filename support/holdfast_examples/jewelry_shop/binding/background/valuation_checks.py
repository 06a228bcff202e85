"""Checks that a stock valuation job finishes in time with the right total, even if its worker is killed."""

from __future__ import annotations

import json
import time
from collections.abc import Sequence
from dataclasses import dataclass
from decimal import Decimal

from holdfast import ApiError, ComplaintMatcher, Deadline, Unknown, World, expect, without_complaints
from holdfast_examples.common.binding.responses import has_http_status
from holdfast_examples.jewelry_shop.binding.background.valuations import (
    WORKER,
    LostWorker,
    Valuation,
    ValuationProgress,
    expected_stock_value,
    fetch_progress,
    stored_lines,
    values_each_item_once,
)
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of

_ACKS_LATE = "CELERY_ACKS_LATE"
_LOG_DELAY_S = 10.0  # how long a line may take to appear in a pod's log
_LOG_WINDOW_S = 120  # how far back the log is read, which covers the scenario's jobs


def is_done(expected_total: Decimal, steps: int) -> ComplaintMatcher[ValuationProgress]:
    """Match a stock valuation job that has finished all of its `steps` (one per item) with the expected total."""

    def complaints(job: ValuationProgress) -> list[str]:
        if job.status != "DONE":
            return [job.unfinished_message]
        problems = []
        if job.total != expected_total:
            problems.append(f"the valuation's total is {job.total} instead of {expected_total}")
        if (job.steps_done, job.steps_total) != (steps, steps):
            problems.append(f"the valuation covers {job.steps_done} of {steps} items")
        return problems

    return without_complaints(f"a finished valuation of {steps} items with the total {expected_total}", complaints)


@dataclass(frozen=True, slots=True)
class ValuationOutcome:
    """The state of a stock valuation job, with the workers that could have run it."""

    progress: ValuationProgress
    workers: Sequence[str]  # the names of the current worker pods
    causes: Sequence[str] = ()  # if the total is wrong, the problems with the job's stored lines

    def __str__(self) -> str:
        return str(self.progress)


def is_finished(
    expected_total: Decimal, steps: int, lost: LostWorker | None = None, *, acknowledged_late: bool = True
) -> ComplaintMatcher[ValuationOutcome]:
    """Match a stock valuation job that one of the current workers has finished with the expected total.

    If its first worker was killed (`lost`), the job must have been redelivered. Another pod must have finished it,
    unless only a child process was killed. `acknowledged_late` is Celery's `acks_late`, and only affects the message.
    """
    done = is_done(expected_total, steps)

    def complaints(outcome: ValuationOutcome) -> list[str]:
        job = outcome.progress
        problems = list(done.complaints(job))
        not_redelivered = lost is not None and job.deliveries <= lost.before.deliveries
        if not_redelivered and job.status == "RUNNING":
            cause = "never delivered again" if acknowledged_late else "acknowledged before the work"
            return [f"job lost with its worker ({cause})", *problems]
        if problems:
            return [*outcome.causes, *problems]
        if lost and lost.target_kind == "worker" and job.worker == lost.pod.name:
            return [f"the shop reports that {lost.pod.name} finished the job, but that pod was killed"]
        if job.worker not in outcome.workers:
            problems.append(f'the job was finished by "{job.worker}", which is not a background worker pod')
        if not_redelivered:
            problems.append("the job finished without a redelivery, so the fault may have missed its worker")
        return problems

    return without_complaints(f"a finished valuation of {steps} items with the total {expected_total}", complaints)


def assert_valuation_finished(world: World, limit: float) -> None:
    """Raise Broken unless the stock valuation job finishes with the right total within `limit` seconds.

    The time counts from the request, or from the kill if its worker was killed. If no worker was killed, the worker
    must also have logged the job.
    """
    valuation, system = world.things.get(Valuation), shop_of(world)
    expect(valuation.response, has_http_status(202), "The shop did not accept a request for a stock valuation")
    acks_late = True
    if valuation.lost:
        acks_late = system.configured(f"{system.own.settings}/{_ACKS_LATE}").lower() == "true"
    expected_total, steps = expected_stock_value(valuation.store), len(valuation.store.stock_items)
    matcher = is_finished(expected_total, steps, valuation.lost, acknowledged_late=acks_late)

    def poll(_: Deadline) -> ValuationOutcome:
        job, workers = fetch_progress(valuation), [pod.name for pod in system.parts.pods(WORKER)]
        has_wrong_total = job.status == "DONE" and job.total != expected_total
        causes = values_each_item_once().complaints(stored_lines(system, valuation)) if has_wrong_total else []
        return ValuationOutcome(job, workers, causes)

    remaining_s = max(0.0, limit - (time.monotonic() - valuation.timed_from))
    reason = f"A stock valuation did not finish with the right total within {limit:g} s"
    outcome = world.eventually(poll, matcher, remaining_s, reason)
    if not valuation.lost:
        _assert_valuation_logged(world, valuation, outcome.progress.worker)


@dataclass(frozen=True, slots=True)
class LoggedValuation:
    """The events that a worker has logged for one stock valuation job."""

    worker: str
    events: Sequence[str]

    def __str__(self) -> str:
        return f"{self.worker} logged {', '.join(self.events) or 'nothing'}"


def logs_start_and_finish() -> ComplaintMatcher[LoggedValuation]:
    """Match a worker's log that has both the job_started and the job_finished event of the job."""

    def complaints(log: LoggedValuation) -> list[str]:
        missing = [event for event in ("job_started", "job_finished") if event not in log.events]
        return [f"the log of {log.worker} lacks {event} for this valuation" for event in missing]

    return without_complaints("the start and the end of the valuation in its worker's log", complaints)


def _assert_valuation_logged(world: World, valuation: Valuation, worker: str) -> None:
    """Raise Broken unless the start and the end of the job soon appear in the log of this worker pod."""
    system, reason = shop_of(world), "The background worker did not log the start and end of the stock valuation"

    def poll(_: Deadline) -> LoggedValuation:
        return LoggedValuation(worker, job_events_in_log(_read_recent_log(system, worker), valuation.id))

    world.eventually(poll, logs_start_and_finish(), _LOG_DELAY_S, reason)


def _read_recent_log(system: Shop, pod: str) -> str:
    """Return the last two minutes of a worker pod's log. Raise Unknown if it cannot be read."""
    try:
        return system.cluster.logs(system.namespace, pod, system.profile.entry(WORKER).container, since_s=_LOG_WINDOW_S)
    except ApiError as error:
        raise Unknown(f"the log of {pod} cannot be read: {error}") from error


def job_events_in_log(log: str, job_id: str) -> list[str]:
    """Return the names of the events that a log of JSON lines has for the job."""
    events = []
    for line in log.splitlines():
        if job_id in line:
            try:
                entry = json.loads(line)
            except ValueError:
                continue  # a truncated line, or one that the shop did not write
            if isinstance(entry, dict) and entry.get("job_id") == job_id:
                events.append(str(entry.get("event")))
    return events
