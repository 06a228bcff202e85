"""A valuation that is finished: the right sum, in time, by a worker that is there, also when the first one was lost."""

from __future__ import annotations

import json
import time
from collections.abc import Sequence
from dataclasses import dataclass
from decimal import Decimal

from holdfast import ApiError, ComplaintMatcher, Deadline, Unknown, World, expect, without_complaints
from holdfast_examples.common.binding.responses import answered
from holdfast_examples.jewelry_shop.binding.background.valuations import (
    WORKER,
    LostWorker,
    Progress,
    Valuation,
    progress,
    stored_lines,
    value_each_kind_once,
    worth,
)
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of

_ACKS_LATE = "CELERY_ACKS_LATE"
_WRITTEN_S = 10.0  # seconds until a line is in the log that the cluster shows
_RECENT_S = 120  # seconds of log that are read: a scenario's work is younger


def is_done(wanted: Decimal, steps: int) -> ComplaintMatcher[Progress]:
    """Matches work that is finished with the right sum over all kinds."""

    def complaints(seen: Progress) -> list[str]:
        if seen.status != "DONE":
            return [seen.standing]
        found = [] if seen.total == wanted else [f"the sum is {seen.total} instead of {wanted}"]
        return found + ([] if (seen.done, seen.of) == (steps, steps) else [f"{seen.done} of {steps} kinds are in it"])

    return without_complaints(f"a finished valuation of {steps} kinds with the sum {wanted}", complaints)


@dataclass(frozen=True, slots=True)
class Outcome:
    """What became of a valuation."""

    progress: Progress
    workers: Sequence[str]  # instances that are there
    causes: Sequence[str] = ()  # what is wrong with the single steps of work that has another sum

    def __str__(self) -> str:
        return str(self.progress)


def is_finished(
    wanted: Decimal, steps: int, lost: LostWorker | None = None, *, acknowledged_late: bool = True
) -> ComplaintMatcher[Outcome]:
    """Matches finished work with the right sum, done by a worker that is there.

    When its first worker was `lost`, somebody must have taken the work up again: another one, unless only a process
    of the worker was lost.
    """
    done = is_done(wanted, steps)

    def complaints(seen: Outcome) -> list[str]:
        unfinished = list(done.complaints(seen.progress))
        untouched = lost is not None and seen.progress.deliveries <= lost.before.deliveries
        if untouched and seen.progress.status == "RUNNING":
            why = "never delivered again" if acknowledged_late else "acknowledged before the work"
            return [f"job lost with its worker ({why})", *unfinished]
        if unfinished:
            return [*seen.causes, *unfinished]
        if lost and lost.what == "worker" and seen.progress.worker == lost.pod.name:
            return [f"the shop says that {lost.pod.name}, which is gone, has finished it"]
        found = [] if seen.progress.worker in seen.workers else [f'"{seen.progress.worker}" is no background worker']
        return found + (["nobody has taken the work up again: was its worker lost at all?"] if untouched else [])

    return without_complaints(f"a finished valuation of {steps} kinds with the sum {wanted}", complaints)


def demand_finished(world: World, limit: float) -> None:
    """Raises Broken unless the valuation was accepted and is finished with the right sum `limit` s after that.

    When its worker was lost the time counts from the loss. When not, the worker's log must tell of the valuation.
    """
    valuation, system = world.things.get(Valuation), shop_of(world)
    expect(valuation.answer, answered(202), "A valuation was not accepted")
    late = system.configured(f"{system.own.settings}/{_ACKS_LATE}").lower() == "true" if valuation.lost else True
    wanted, steps = worth(valuation.store), len(valuation.store.pieces)
    matcher = is_finished(wanted, steps, valuation.lost, acknowledged_late=late)

    def look(_: Deadline) -> Outcome:
        seen, workers = progress(valuation), [pod.name for pod in system.parts.pods(WORKER)]
        wrong = seen.status == "DONE" and seen.total != wanted
        causes = value_each_kind_once().complaints(stored_lines(system, valuation)) if wrong else []
        return Outcome(seen, workers, causes)

    left = max(0.0, limit - (time.monotonic() - valuation.since))
    reason = f"A valuation was not finished with the right sum within {limit:g} s"
    outcome = world.eventually(look, matcher, left, reason)
    if not valuation.lost:
        _demand_told(world, valuation, outcome.progress.worker)


@dataclass(frozen=True, slots=True)
class LoggedValuation:
    """What the log of the worker that did the work tells of it."""

    worker: str
    events: Sequence[str]

    def __str__(self) -> str:
        return f"{self.worker} tells {', '.join(self.events) or 'nothing'}"


def tells_of_it() -> ComplaintMatcher[LoggedValuation]:
    """Matches a log that tells of the beginning and the end of the same work."""

    def complaints(told: LoggedValuation) -> list[str]:
        missing = [event for event in ("job_started", "job_finished") if event not in told.events]
        return [f"the log of {told.worker} lacks {event} for this valuation" for event in missing]

    return without_complaints("beginning and end of the valuation in its worker's log", complaints)


def _demand_told(world: World, valuation: Valuation, worker: str) -> None:
    system, reason = shop_of(world), "The log of the background worker does not tell of the valuation"

    def look(_: Deadline) -> LoggedValuation:
        return LoggedValuation(worker, events_of(_log(system, worker), valuation.id))

    world.eventually(look, tells_of_it(), _WRITTEN_S, reason)


def _log(system: Shop, pod: str) -> str:
    try:
        return system.cluster.logs(system.namespace, pod, system.profile.entry(WORKER).container, since_s=_RECENT_S)
    except ApiError as error:
        raise Unknown(f"the log of {pod} cannot be read: {error}") from error


def events_of(text: str, job: str) -> list[str]:
    """The events of one piece of work in a log."""
    found = []
    for line in text.splitlines():
        if job in line:
            try:
                told = json.loads(line)
            except ValueError:
                continue  # a line that was cut, or is not ours
            if isinstance(told, dict) and told.get("job_id") == job:
                found.append(str(told.get("event")))
    return found
