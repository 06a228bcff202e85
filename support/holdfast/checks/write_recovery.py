"""Checks that the test writes still succeed once a store's members are back.

The downtime is judged when writes resume. A member or a pooler that returns later can break them again.
"""

from __future__ import annotations

from collections import Counter

from holdfast.base.english import the
from holdfast.base.errors import Broken, Unknown
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Deadline
from holdfast.scenario.injection.injector import recovery_tracker_of
from holdfast.scenario.traffic import Traffic, Writers, streams
from holdfast.scenario.world import World
from holdfast.verdicts.attempts import Attempt, latest_streak
from holdfast.verdicts.downtime import STABLE_RECOVERY_S

_ROUTING_DELAY_S = 2.0  # until a Service sends connections to a pod that has just become ready


def assert_writes_succeed(world: World, store_name: str, within: float, reason: str) -> None:
    """Raise Broken unless the writes to this store succeed steadily, starting at most `within` seconds from now.

    Return at once if no test writes are running, or if an earlier step has reported that they did not resume.
    """
    for traffic in streams.running(world):
        writes_to_store = isinstance(traffic, Writers) and traffic.members and traffic.members.name == store_name
        if writes_to_store and not traffic.fault_watch.given_up:
            _await_steady_writes(world, traffic, store_name, within, reason)


def _await_steady_writes(world: World, traffic: Traffic, store_name: str, within: float, reason: str) -> None:
    now = max((attempt.start for attempt in traffic.run.attempts()), default=0.0)  # on the observer's clock
    if traffic.run.journal.interrupted:
        raise Unknown(f"the test traffic was interrupted: {traffic.run.journal.end_reason}")
    routed_at = now + max(0.0, _ROUTING_DELAY_S - recovery_tracker_of(world).healthy_for_s)
    since = routed_at - STABLE_RECOVERY_S

    def read_unsteady(_: Deadline) -> list[str]:
        if traffic.fault_watch.on_recovered:
            traffic.fault_watch.on_recovered()  # so that the clean-up need not watch the system's health again
        journal = traffic.run.read()
        return [
            _describe(traffic.all_titles.get(probe, probe), journal.attempts(probe), since)
            for probe in traffic.endpoint_probes
            if latest_streak(journal.attempts(probe), since).duration_s < STABLE_RECOVERY_S
        ]

    are_steady: ComplaintMatcher[list[str]] = without_complaints(f"no failed write for {STABLE_RECOVERY_S:g} s", list)
    try:
        world.eventually(read_unsteady, are_steady, within + STABLE_RECOVERY_S, reason, must_take_it=True)
    except Broken as error:
        attempts = [attempt for attempt in traffic.attempts(*traffic.endpoint_probes) if attempt.start >= since]
        if any(attempt.failed for attempt in attempts) and not traffic.run.journal.interrupted:
            raise
        raise Unknown(f"too few writes were observed after the pods of {the(store_name)} were back") from error


def _describe(title: str, attempts: list[Attempt], since: float) -> str:
    finished = [attempt for attempt in attempts if attempt.finished and attempt.start >= since]
    errors = Counter(attempt.describe_failure() for attempt in finished if attempt.failed)
    text = f"{title}: {errors.total()} of {len(finished)} writes have failed since the pods were back"
    return f"{text}, most often with: {errors.most_common(1)[0][0]}" if errors else text
