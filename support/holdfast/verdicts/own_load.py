"""Finds the failures that holdfast's own traffic has caused, which prove nothing about a promise.

There are three kinds:

- Overload. When requests fail or are late, the observer drops to its lowest rate for a while, and then raises the rate
  again. Each such slow phase is an experiment: failures that come and go with the rate are ours. If only delays do,
  they explain only the requests that timed out in the queue.
- Bursts. A few requests fail just when the observer speeds up to collect a sample, and none after it has slowed down.
- Collisions. A slow target makes our writes overlap, and rejects a few of them with 409 Conflict.

The private functions take attempts that are finished and sorted by their start.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from http import HTTPStatus
from itertools import product, zip_longest
from math import inf
from statistics import median

from holdfast.observer.agent.backoff import QUEUE_DRAIN_S, late_threshold_s
from holdfast.verdicts.attempts import Attempt, Journal, SlowPhase, start_time

OVERLOAD_REMEDY = "lower most_per_second in the profile, or give the target more capacity"

# If the rate made no difference and this many failures were due at the lowest rate, the chance of none is under 1 %.
_MIN_EXPECTED_FAILURES = 5.0
_CLEAN_STREAK = 8  # after this many successes in a row at the lowest rate, the backlog explains no further failure
_BACKOFF_DELAY_S = 5.0  # how long an overload lasts before the observer lowers the rate
_MAX_SHEDDING_S = 0.5  # an overloaded target without a queue stops failing this soon at the lowest rate
_MAX_UNSERVED_S = 1.0  # even while overloaded, such a target serves some request within this time
_LONG_WAIT_S = 0.8  # a shorter queue makes neither a request nor a kubelet probe time out, which takes 1 s at least
_MAX_STALL_SPREAD = 0.5  # after a stall, the waiting requests are answered in this share of the time of their arrival
_MIN_APPLICATION_ERRORS = 3
_LOAD_STATUSES = (408, 409, 429, 502, 503, 504)  # what a proxy answers for an unready pod, or a busy server for itself
_RECOVERED_S = 10.0  # an overload is over once the target has served the planned rate for this long

_BURST_MIN_FAILURES = 3
_BURST_MIN_SHARE = 0.1
_BURST_MAX_S = 1.0
_QUIET_AFTER_BURST_S = 3.0

_MAX_COLLISION_SHARE = 0.1  # more frequent conflicts are not chance collisions

TimeRange = tuple[float, float]  # start and end


def find_self_inflicted_failures(journal: Journal, since: float, until: float = inf) -> set[tuple[str, int]]:
    """Return the requests between `since` and `until` that failed only because of holdfast's own load.

    Each is identified by its traffic generator's name and its sequence number. An outage that merely happened to end
    while the request rate was lowered does not count.
    """
    # An overload may have begun before `since`, when responses were only late, and a fault was still allowed.
    phases = [phase for phase in journal.slow_phases if phase.end >= since and phase.start < until]
    earliest = min([since, *(phase.start - _BACKOFF_DELAY_S for phase in phases if phase.start <= since)])
    with_earlier = []
    for attempt in journal.attempts():
        if (
            attempt.finished
            and attempt.end >= earliest
            and attempt.start < until
            and attempt.probe not in journal.unguarded
        ):
            with_earlier.append(attempt)
    with_earlier.sort(key=start_time)
    attempts = _started_between(with_earlier, since, inf)
    suspects = _find_write_collisions(attempts)

    # The probes of one agent slow down together, so they are judged together.
    slowed = [attempt for attempt in with_earlier if _was_slowed(attempt.probe, phases)]
    suspects.extend(_find_overloaded(slowed, _common_phases(phases)))

    for probe in {attempt.probe for attempt in attempts if attempt.extra == "hurried"}:
        probe_attempts = [attempt for attempt in attempts if attempt.probe == probe]
        for start, end in _find_failure_bursts(probe_attempts, journal.marks.values()):
            suspects.extend(_started_between(probe_attempts, start, end))

    return {(attempt.probe, attempt.seq) for attempt in suspects if not attempt.ok and attempt.end >= since}


def has_certain_failure(journal: Journal, since: float) -> bool:
    """Return whether a request has failed since this time for a reason that cannot be holdfast's own load."""
    attempts = [attempt for attempt in journal.attempts() if attempt.finished and attempt.start >= since]
    attempts.sort(key=start_time)
    failures = [attempt for attempt in attempts if not attempt.ok and attempt.status != HTTPStatus.CONFLICT]
    if (
        not failures
        or attempts[-1].start - failures[0].end < _BACKOFF_DELAY_S
        or find_self_inflicted_failures(journal, since)
    ):
        return False
    phases = [phase for phase in journal.slow_phases if phase.end >= since]
    if not phases:
        return True
    # If a lower rate has ended the failures, only a return to the full rate can show what caused them.
    return any(experiment.is_outage for experiment in _evaluate_phases(attempts, phases))


def latency_at_lowest_rate(attempts: Sequence[Attempt], phases: Sequence[SlowPhase]) -> float:
    """Return the target's latency under minimal load, or infinity if nothing shows that load slows it down.

    `phases` are the periods in which the observer backed off. Only those count that directly followed a rise in the
    request rate, and were no outage. The result is the lowest median latency at the end of any of them.
    """
    finished = sorted((attempt for attempt in attempts if attempt.finished), key=start_time)
    successes = [attempt for attempt in finished if attempt.ok]
    lowest = inf
    for experiment in _evaluate_phases(finished, phases):
        phase = experiment.phase
        last_successes = _started_between(successes, phase.start, phase.end)[-_CLEAN_STREAK:]
        if phase.rate_raised_at is not None and last_successes and not experiment.is_outage:
            lowest = min(lowest, median(success.seconds for success in last_successes))
    return lowest


def _was_slowed(probe: str, phases: Sequence[SlowPhase]) -> bool:
    """Return whether this probe's request rate was lowered in any of these periods."""
    return any(not phase.slowed_probes or probe in phase.slowed_probes for phase in phases)


def _common_phases(phases: Sequence[SlowPhase]) -> list[SlowPhase]:
    """Intersect the back-off periods of several observers: return the periods in which all had lowered their rate.

    At other times, one of them still puts load on the service.
    """
    if not phases:
        return []
    phases_by_agent: dict[tuple[str, ...], list[SlowPhase]] = {}
    for phase in phases:
        phases_by_agent.setdefault(tuple(phase.slowed_probes), []).append(phase)
    common = []
    for combination in product(*phases_by_agent.values()):
        start = max(phase.start for phase in combination)
        end = min(phase.end for phase in combination)
        if start < end:
            raised = max((phase.rate_raised_at for phase in combination if phase.rate_raised_at), default=None)
            common.append(SlowPhase(start, raised, end))
    return sorted(common, key=lambda phase: phase.start)


@dataclass(frozen=True, slots=True)
class _BackoffExperiment:
    """How the target behaved during one period at the lowest request rate."""

    phase: SlowPhase
    is_outage: bool  # whether requests failed in a way that overload cannot explain
    relapsed: bool  # whether requests began to fail at the lowest rate
    had_failures: bool  # before this phase
    has_failures: bool  # during it
    had_queue: bool  # before this phase
    queue_drained_at: float  # the latest start of a request that had to wait behind those from before this phase
    final_streak: int
    bad_share_at_full_rate: float  # the share of failed or late requests since the rate was raised before this phase

    @property
    def helped(self) -> bool:
        """Whether lowering the request rate ended the failures."""
        return not self.is_outage and self.final_streak >= _CLEAN_STREAK


def _evaluate_phases(attempts: Sequence[Attempt], phases: Sequence[SlowPhase]) -> list[_BackoffExperiment]:
    """Evaluate, for each period at the lowest request rate, whether the lower load ended the failures."""
    best_latency = min((attempt.seconds for attempt in attempts if attempt.ok), default=inf)
    experiments = []
    for phase in phases:
        # A queue that an earlier slow phase has drained explains nothing.
        earlier_ends = [other.end for other in phases if other.end < phase.start]
        since = max([phase.start - _BACKOFF_DELAY_S, *earlier_ends])
        experiments.append(_evaluate_phase(attempts, phase, since, late_threshold_s(best_latency)))
    return experiments


def _evaluate_phase(
    attempts: Sequence[Attempt], phase: SlowPhase, since: float, late_after_s: float
) -> _BackoffExperiment:
    """Evaluate whether the failures stopped during `phase`, a period in which the observer lowered its request rate.

    If they did, the cause may be overload rather than an outage. A response slower than `late_after_s` counts as late.
    The requests from `since` on show what has led to the phase.
    """
    relapsed = False
    last_failure = phase.start
    streak = punctual_streak = 0
    for attempt in _started_between(attempts, phase.start, phase.end):
        if attempt.ok:
            streak += 1
            punctual_streak = punctual_streak + 1 if attempt.seconds <= late_after_s else 0
        else:
            relapsed = relapsed or punctual_streak >= _CLEAN_STREAK
            last_failure = attempt.start
            streak = punctual_streak = 0
    kept_failing_s = last_failure - phase.start

    before_phase = _started_between(attempts, since, phase.start)
    late = [attempt for attempt in before_phase if attempt.ok and attempt.seconds > late_after_s]
    longest_wait_s = max((attempt.seconds for attempt in late), default=0.0)
    if longest_wait_s >= _LONG_WAIT_S:
        after_queue = _started_between(attempts, phase.start + longest_wait_s, phase.end)
        is_outage = kept_failing_s > QUEUE_DRAIN_S or _is_stall(late) or _application_fails(after_queue, late_after_s)
    else:
        just_before = _started_between(before_phase, phase.start - _MAX_UNSERVED_S, phase.start)
        is_outage = kept_failing_s > _MAX_SHEDDING_S + longest_wait_s or not any(attempt.ok for attempt in just_before)
    had_failures = not all(attempt.ok for attempt in before_phase)

    bad_share_at_full_rate = 0.0
    if phase.rate_raised_at is not None:
        bad_share_at_full_rate = _bad_share(_started_between(attempts, phase.rate_raised_at, phase.start), late_after_s)
    return _BackoffExperiment(
        phase,
        is_outage,
        relapsed,
        had_failures,
        has_failures=kept_failing_s > 0,
        had_queue=bool(late),
        queue_drained_at=phase.start + longest_wait_s,
        final_streak=streak,
        bad_share_at_full_rate=bad_share_at_full_rate,
    )


def _application_fails(attempts: Sequence[Attempt], late_after_s: float) -> bool:
    """Return whether the application itself has promptly returned errors, which no queue or unready pod explains."""
    statuses = [attempt.status for attempt in attempts if not attempt.ok and attempt.seconds <= late_after_s]
    return sum(status not in _LOAD_STATUSES for status in statuses if status) >= _MIN_APPLICATION_ERRORS


def _is_stall(late: Sequence[Attempt]) -> bool:
    """Return whether these late responses came all at once, as when a lock is released.

    An overloaded target answers more slowly than the requests arrive. One that answers far faster has capacity left.
    """
    ends = [attempt.end for attempt in late]
    return max(ends) - min(ends) < _MAX_STALL_SPREAD * (late[-1].start - late[0].start)


def _bad_share(attempts: Sequence[Attempt], late_after_s: float) -> float:
    """Return the fraction of requests that failed or took over `late_after_s`, counting from the first one
    that did.
    """
    is_bad = [not attempt.ok or attempt.seconds > late_after_s for attempt in attempts]
    if not any(is_bad):
        return 0.0
    return sum(is_bad) / (len(is_bad) - is_bad.index(True))


def _find_overloaded(attempts: Sequence[Attempt], phases: Sequence[SlowPhase]) -> Iterator[Attempt]:
    """Yield the requests whose failure an overload by holdfast's own traffic would explain.

    `phases` are the periods in which holdfast lowered its request rate. Overload is proved if failures came back at the
    full rate, stopped at the low rate, and never began at the low rate. It lasts until a real outage, or until the
    target has recovered. Trouble after that must again come back with the rate.
    """
    experiments = _evaluate_phases(attempts, phases)
    if not _proves_overload(experiments):
        return

    failing = [experiment for experiment in experiments if experiment.had_failures or experiment.has_failures]
    have_failures_recurred = sum(experiment.helped for experiment in failing) > 1
    for episode, end in _episodes(attempts, experiments):
        if not any(experiment.bad_share_at_full_rate for experiment in episode):
            continue
        if not have_failures_recurred:  # a rollout on a busy node looks the same: delays, and one outage
            for experiment in episode:
                start = _overload_start(attempts, experiment.phase)
                queued = _started_between(attempts, start, experiment.queue_drained_at)
                yield from (attempt for attempt in queued if attempt.seconds >= _LONG_WAIT_S)
        elif any(experiment.had_failures for experiment in episode):
            yield from _started_between(attempts, _overload_start(attempts, episode[0].phase), end)
        else:  # our load has only caused queues, so it explains no failure at a time without one
            for experiment in episode:
                yield from _started_between(attempts, _overload_start(attempts, experiment.phase), experiment.phase.end)


def _episodes(
    attempts: Sequence[Attempt], experiments: Sequence[_BackoffExperiment]
) -> Iterator[tuple[list[_BackoffExperiment], float]]:
    """Yield each series of slow phases that neither an outage nor a recovery interrupts, and the time of its end."""
    episode: list[_BackoffExperiment] = []
    for experiment, following in zip_longest(experiments, experiments[1:]):
        if not episode and not experiment.helped:
            continue
        episode.append(experiment)
        if following and following.is_outage:
            end = experiment.phase.end
        else:
            next_start = following.phase.start if following else inf
            end = _recovery_time(_started_between(attempts, experiment.phase.end, next_start))
        if end < inf or not following:
            yield episode, end
            episode = []


def _proves_overload(experiments: Sequence[_BackoffExperiment]) -> bool:
    """Return whether the same kind of trouble has come and gone with the rate, more clearly than by chance."""
    helpful = [experiment for experiment in experiments if experiment.helped]
    # Without a queue to explain them, failures that have stopped only once may have stopped by themselves.
    if sum(experiment.had_failures for experiment in helpful) < 2:
        helpful = [experiment for experiment in helpful if experiment.had_queue]
    bad_share = max((experiment.bad_share_at_full_rate for experiment in helpful), default=0.0)
    expected_failures = bad_share * sum(experiment.final_streak for experiment in helpful)
    return expected_failures >= _MIN_EXPECTED_FAILURES and not any(experiment.relapsed for experiment in experiments)


def _recovery_time(attempts: Sequence[Attempt]) -> float:
    """Return when the target had served the planned rate for a while without a failure, or infinity if it never did."""
    healthy_since = inf
    for attempt in attempts:
        is_healthy = attempt.ok and not attempt.slot
        healthy_since = min(healthy_since, attempt.start) if is_healthy else inf
        if attempt.start - healthy_since >= _RECOVERED_S:
            return attempt.start
    return inf


def _overload_start(attempts: Sequence[Attempt], phase: SlowPhase) -> float:
    """Estimate when holdfast's traffic began to overload the service, before it lowered its rate in `phase`.

    That is when the rate was last raised or, if unknown, 5 s before `phase`. If the service was down at that point, it
    is when the service came back.
    """
    if phase.rate_raised_at is not None:
        return phase.rate_raised_at
    earliest = phase.start - _BACKOFF_DELAY_S
    earlier_attempts = _started_between(attempts, -inf, earliest)
    if not earlier_attempts or earlier_attempts[-1].ok:
        return earliest
    for attempt in _started_between(attempts, earliest, phase.start):
        if attempt.ok:
            return attempt.start
    return phase.start


def _find_failure_bursts(attempts: Sequence[Attempt], event_times: Collection[float]) -> Iterator[TimeRange]:
    """Yield the brief bursts of failures that coincide with a temporary rise in the observer's request rate.

    `event_times` are the times of events such as faults. A burst that such an event could explain is left out.
    """
    groups: list[list[Attempt]] = []
    for attempt in attempts:
        if attempt.ok:
            continue
        if not groups or attempt.start - groups[-1][-1].start >= _QUIET_AFTER_BURST_S:
            groups.append([])
        groups[-1].append(attempt)

    for failures in groups:
        start, end = failures[0].start, failures[-1].start
        is_burst = len(failures) >= _BURST_MIN_FAILURES and end - start <= _BURST_MAX_S
        is_over = attempts[-1].start - end >= _QUIET_AFTER_BURST_S
        if is_burst and is_over:
            during_burst = _started_between(attempts, start, end)
            failed_share = len(failures) / len(during_burst)
            if _failed_at_raised_rate(during_burst, event_times) and _BURST_MIN_SHARE <= failed_share < 1:
                yield start, end


def _failed_at_raised_rate(attempts: Sequence[Attempt], event_times: Collection[float]) -> bool:
    """Return whether a raised request rate is the only known explanation for the failures in `attempts`.

    It is not if an event, such as a fault, came between the last extra request and the first failure. A fault can abort
    slow requests that are left from the warm-up.
    """
    extra_requests = [attempt for attempt in attempts if attempt.extra == "hurried"]
    if not extra_requests:
        return False
    first_failure = min(attempt.end for attempt in attempts if not attempt.ok)
    return not any(extra_requests[-1].start <= event_time <= first_failure for event_time in event_times)


def _find_write_collisions(attempts: Sequence[Attempt]) -> list[Attempt]:
    """Return the requests that failed with HTTP 409 because they ran concurrently with another test request.

    Return [] if 10 % or more of all requests got a 409, which is too many to be chance.
    """
    conflicts = [attempt for attempt in attempts if not attempt.ok and attempt.status == HTTPStatus.CONFLICT]
    if len(conflicts) >= _MAX_COLLISION_SHARE * len(attempts):
        return []
    collisions = []
    for conflict in conflicts:
        nearby = _started_between(attempts, conflict.start - _BACKOFF_DELAY_S, conflict.end)
        if any(attempt.ok and attempt.end >= conflict.start for attempt in nearby):
            collisions.append(conflict)
    return collisions


def _started_between(attempts: Sequence[Attempt], start: float, end: float) -> Sequence[Attempt]:
    """Return the attempts that started from `start` to `end`, both included."""
    return attempts[bisect_left(attempts, start, key=start_time) : bisect_right(attempts, end, key=start_time)]
