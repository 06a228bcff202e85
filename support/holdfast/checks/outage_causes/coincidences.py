"""Compares requests with the platform's history, and says what has happened at the same time. It does no I/O."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import Enum, auto
from http import HTTPStatus
from math import inf

from holdfast.base.english import counted, the
from holdfast.checks.outage_causes.history import PlatformHistory, ReadyPeriod
from holdfast.checks.outage_causes.outages import OutagePeriod
from holdfast.verdicts.attempts import Attempt

_POLL_S = 1.5  # a change of a pod is seen up to this much later
_PROXY_UPDATE_S = 2.0  # until every proxy has dropped a pod
_AFTER_STOP_S = 5.0  # until clients have noticed a lost pod or dependency
_UNCOMMITTED_S = 2.0  # how long before a pod stops its confirmed writes may still be in memory
_MIN_LOCK_S = 3.0  # a shorter hang has too many other causes
_MIN_SHARE = 0.3  # of an outage's failures; a coincidence with fewer explains too little
_MOST = 0.8
# What a client gets from a pod that is starting or stopping, directly or through a proxy. 0 is no response at all.
_NO_BACKEND = (0, HTTPStatus.BAD_GATEWAY, HTTPStatus.SERVICE_UNAVAILABLE, HTTPStatus.GATEWAY_TIMEOUT)
_MAX_DISTURBANCES = 3


class Pattern(Enum):
    """What a coincidence suggests."""

    NO_READY_POD = auto()
    STOPPED_IN_FLIGHT = auto()
    READY_TOO_EARLY = auto()
    OTHER = auto()


@dataclass(frozen=True, slots=True)
class Coincidence:
    """Something that has happened during an outage."""

    text: str
    pattern: Pattern = Pattern.OTHER
    workload: str = ""


def explain_outage(outage: OutagePeriod, history: PlatformHistory, *, may_be_lock: bool = True) -> list[Coincidence]:
    """Return what coincides with an outage, the most telling first."""
    found = list(_jobs_during(outage, history, may_be_lock=may_be_lock))
    unexplained = list(outage.failures)
    for workload in history.workloads:
        if unready_s := _seconds_without_ready_pod(outage, history, workload):
            text = f"no pod of {the(workload)} was ready for about {unready_s:.0f} s"
            found.insert(0, Coincidence(text, Pattern.NO_READY_POD, workload))
            unexplained = [failure for failure in unexplained if _had_ready_pod(failure, history, workload)]

    if len(unexplained) >= max(1.0, _MIN_SHARE * len(outage.failures)):
        for workload in history.workloads:
            periods = [period for period in history.ready if period.workload == workload]
            found.extend(_explain_by_rollout(workload, periods, unexplained, outage))

    if disturbances := _disturbances_between(outage.start - _AFTER_STOP_S, outage.end, history):
        found.append(Coincidence(f"at the same time, {disturbances}"))
    return found


def _explain_by_rollout(
    workload: str, periods: Sequence[ReadyPeriod], failures: Sequence[Attempt], outage: OutagePeriod
) -> Iterator[Coincidence]:
    """Compare failures with the pods that stopped, and with those that became ready.

    A rolling update does both at the same moment. Failures that end soon after it point to the pod that stopped, and
    longer ones to the new pod.
    """
    cut_off = [failure for failure in failures if any(_cuts_off(period, failure) for period in periods)]
    of_new_pods = [failure for failure in failures if any(_is_new_and_ready(period, failure) for period in periods)]
    if len(cut_off) >= _MOST * len(failures) and cut_off[-1] is failures[-1]:
        text = (
            f"at the same time, a pod of {the(workload)} was stopped with requests in flight or on their way, so it "
            "may have lacked a preStop delay"
        )
        yield Coincidence(text, Pattern.STOPPED_IN_FLIGHT, workload)
    elif len(of_new_pods) >= _MIN_SHARE * len(failures):
        yield _describe_new_pods(workload, of_new_pods, outage, periods)


def _jobs_during(outage: OutagePeriod, history: PlatformHistory, *, may_be_lock: bool) -> Iterator[Coincidence]:
    for job in history.jobs:
        if not outage.overlaps(job.start - _POLL_S, job.end):
            continue
        text = f"at the same time, the {job.name} was running" + (", and failed" if job.has_failed else "")
        has_hung = outage.seconds >= _MIN_LOCK_S and all(failure.seconds >= _POLL_S for failure in outage.failures)
        if has_hung and may_be_lock:
            text += "; requests hung, so a migration may have locked a table"
        yield Coincidence(text)


def _seconds_without_ready_pod(outage: OutagePeriod, history: PlatformHistory, workload: str) -> float:
    """Return the longest time without a ready pod that overlaps the outage, or 0 if it is under a second."""
    periods = [period for period in history.ready if period.workload == workload]
    longest = 0.0
    for since in [period.end for period in periods if not history.ready_at(period.end, workload)]:
        until = min((period.start for period in periods if period.start > since), default=outage.end)
        if outage.overlaps(since - _POLL_S, until):
            longest = max(longest, until - since)
    return longest if longest >= 1 else 0.0


def _had_ready_pod(failure: Attempt, history: PlatformHistory, workload: str) -> bool:
    moments = (failure.start - _POLL_S, failure.start, failure.end + _POLL_S)
    return all(history.ready_at(moment, workload) for moment in moments)


def _cuts_off(period: ReadyPeriod, failure: Attempt) -> bool:
    """Return whether a request failed that may have been sent to a pod before the proxies knew that it was stopping."""
    if not period.was_stopped or failure.status not in _NO_BACKEND:
        return False
    return period.end - _POLL_S <= failure.end and failure.start <= period.end + _PROXY_UPDATE_S


def _is_new_and_ready(period: ReadyPeriod, failure: Attempt) -> bool:
    return period.start > -inf and period.start - _POLL_S <= failure.start < period.end


def _describe_new_pods(
    workload: str, failures: Sequence[Attempt], outage: OutagePeriod, periods: Sequence[ReadyPeriod]
) -> Coincidence:
    """Describe failures while new pods were ready. Only those that began with such a pod point to its probe."""
    [(status, count)] = Counter(failure.status for failure in failures).most_common(1)
    response = f"the status {status}" if status else "no response"
    text = f"at the same time, new pods of {the(workload)} were ready, but {counted(count, 'request')} got {response}"
    began_with_pod = any(abs(outage.start - period.start) <= _AFTER_STOP_S for period in periods)
    if status in _NO_BACKEND and began_with_pod:
        text += ", so the readiness probe may pass before the application can serve"
        return Coincidence(text, Pattern.READY_TOO_EARLY, workload)
    return Coincidence(text, workload=workload)


def _disturbances_between(start: float, end: float, history: PlatformHistory) -> str:
    descriptions = [each.description for each in history.disturbances if start <= each.at <= end + _POLL_S]
    return ", ".join(list(dict.fromkeys(descriptions))[:_MAX_DISTURBANCES])


def explain_lost_writes(confirmed_at: Sequence[float], history: PlatformHistory) -> list[str]:
    """Return what coincides with the loss of the writes that were confirmed at these times."""
    causes = _explain_loss_by_website(confirmed_at, history)
    if disturbances := _disturbances_between(min(confirmed_at), max(confirmed_at) + _AFTER_STOP_S, history):
        causes.append(f"at the same time, {disturbances}")
    return causes


def _explain_loss_by_website(confirmed_at: Sequence[float], history: PlatformHistory) -> list[str]:
    for workload in history.workloads:
        stops = [period for period in history.ready if period.workload == workload and period.was_stopped]
        if not stops:
            continue
        windows = [(stop.end - _POLL_S - _UNCOMMITTED_S, max(stop.end + _AFTER_STOP_S, stop.gone_at)) for stop in stops]
        if all(any(start <= moment <= end for start, end in windows) for moment in confirmed_at):
            return [
                f"the lost writes were confirmed at the same time as a pod of {the(workload)} stopped, so the "
                "application may confirm a write before it has committed it"
            ]
        if max(confirmed_at) <= max(end for _, end in windows):
            return [
                f"every lost write was confirmed before the last old pod of {the(workload)} stopped, so the "
                "application may keep data in memory or in its container"
            ]
    return []


def explain_sign_outs(signed_out_at: Sequence[float], history: PlatformHistory) -> list[str]:
    """Return what coincides with the rejection of sessions at these times."""
    for moment in signed_out_at:
        if disturbances := _disturbances_between(moment - 2 * _AFTER_STOP_S, moment, history):
            return [f"at the same time, {disturbances}"]
        for period in history.ready:
            if period.start - _POLL_S <= moment <= period.start + 2 * _AFTER_STOP_S or (
                period.end - _POLL_S <= moment <= max(period.end, period.gone_at) + 2 * _AFTER_STOP_S
            ):
                return [
                    f"at the same time, a pod of {the(period.workload)} started or stopped, so sessions may be kept in "
                    "the container, or signed with a key that each pod generates"
                ]
    return []
