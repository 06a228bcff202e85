"""Checks that the test writes still succeed once a store's members are back.

The downtime is judged when writes first resume. A member or a pooler that returns later can break them again.
"""

from __future__ import annotations

from collections import Counter
from contextlib import suppress

from holdfast.base.errors import Broken, Relapse, Unknown
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline, eventually
from holdfast.observer.run import ObserverError
from holdfast.scenario.injection.injector import recovery_tracker_of
from holdfast.scenario.traffic import Writers, streams
from holdfast.scenario.world import RETRIED_ERRORS, World
from holdfast.stores.common.primary_service import PrimaryService
from holdfast.verdicts.attempts import Attempt, latest_streak
from holdfast.verdicts.downtime import STABLE_RECOVERY_S

_ROUTING_DELAY_S = 2.0  # until a Service sends connections to a pod that has just become ready


def find_writers(world: World, store_name: str) -> Writers | None:
    """Return the running test writes to this store, unless a step has already reported that they did not resume."""
    for traffic in streams.running(world):
        if isinstance(traffic, Writers) and traffic.members and traffic.members.name == store_name:
            return None if traffic.fault_watch.given_up else traffic
    return None


def assert_writes_succeed(world: World, writers: Writers, deadline: Deadline, reason: str) -> None:
    """Raise Relapse unless the writes succeed steadily at every endpoint, starting by the deadline.

    Call it when the store's pods are ready.
    """
    ready_for_s = recovery_tracker_of(world).healthy_for_s
    if writers.specification.proxy_services:  # the health checks do not cover their pods
        _await_proxies(writers, deadline)
        ready_for_s = 0.0
    now = SYSTEM_CLOCK.now() - writers.run.to_suite_time(0.0)  # on the observer's clock
    routed_at = now + max(0.0, _ROUTING_DELAY_S - ready_for_s)
    since = routed_at - STABLE_RECOVERY_S  # earlier successes count, if the series lasts until `routed_at`

    def describe_failing_endpoints(_: Deadline) -> list[str]:
        if poll_health := writers.fault_watch.on_recovered:
            poll_health()  # so that the clean-up need not watch the system's health all over again
        journal = writers.run.read()
        writers.require_sending()
        return [
            _describe_failures(writers.all_titles.get(probe, probe), journal.attempts(probe), since)
            for probe in writers.endpoint_probes
            if latest_streak(journal.attempts(probe), since).duration_s < STABLE_RECOVERY_S
        ]

    none_fail: ComplaintMatcher[list[str]] = without_complaints(f"no failed write for {STABLE_RECOVERY_S:g} s", list)
    timeout = deadline.left() + STABLE_RECOVERY_S
    try:
        eventually(describe_failing_endpoints, none_fail, timeout, reason, retrying=(ObserverError,))
    except Broken as error:
        if any(attempt.failed and attempt.start >= since for attempt in writers.attempts(*writers.endpoint_probes)):
            writers.fault_watch.given_up = Deadline(0.0)  # later steps need not wait for the writes again
            raise Relapse(error.explanation, error.timeline) from error
        raise Unknown("too few writes were sent to tell whether they still succeed") from error


def _await_proxies(writers: Writers, deadline: Deadline) -> None:
    """Wait until the pods of the store's poolers are ready. A timeout is no error, because the writes decide."""
    store = writers.members
    services = [PrimaryService(store, name) for name in writers.specification.proxy_services] if store else []

    def read_unready(_: Deadline) -> list[str]:
        return [address for service in services for address in service.read_backends().unready_addresses]

    are_ready: ComplaintMatcher[list[str]] = without_complaints("every pooler ready", list)
    with suppress(Broken, Unknown):
        eventually(read_unready, are_ready, deadline.left(), "A pooler is not ready", retrying=RETRIED_ERRORS)


def _describe_failures(title: str, attempts: list[Attempt], since: float) -> str:
    finished = [attempt for attempt in attempts if attempt.finished and attempt.start >= since]
    errors = Counter(attempt.describe_failure() for attempt in finished if attempt.failed)
    text = f"the servers are back, but {errors.total()} of the last {len(finished)} writes have failed ({title})"
    return f"{text}: {errors.most_common(1)[0][0]}" if errors else text
