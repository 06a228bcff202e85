"""Checks that the other background workers keep finishing jobs while one of them hangs."""

from __future__ import annotations

import time
from datetime import datetime, timedelta

from holdfast import Deadline, Unknown, World
from holdfast_examples.common.binding import shared_faults
from holdfast_examples.jewelry_shop.binding.background import stored_jobs
from holdfast_examples.jewelry_shop.binding.background.jobs import JobsDuringHang, other_workers_continue
from holdfast_examples.jewelry_shop.binding.customers import store_of
from holdfast_examples.jewelry_shop.binding.shop import shop_of

_LONGEST_PAUSE_S = 15.0  # between two jobs that the other workers finish; this is the limit for one valuation
_FINISH_TIMEOUT_S = 50.0  # for all jobs, including those that the hung worker had taken (recovery budget B9)
_MIN_ACCEPTED_SHARE = 0.5  # if fewer of the requests were accepted, the result is inconclusive


def assert_other_workers_continued(world: World) -> None:
    """Raise Broken unless the other workers kept finishing jobs while one worker hung.

    This stops the traffic that queues jobs, and waits for all accepted jobs to finish.
    """
    hung, system, store = shared_faults.latest_hang(world), shop_of(world), store_of(world.traffic)
    until = datetime.fromisoformat(stored_jobs.database_time(system))  # the database's clock, like the jobs' timestamps
    since = until - timedelta(seconds=time.monotonic() - hung.at)
    attempts = world.traffic.stop().attempts(world.traffic.leading)
    accepted = sum(attempt.ok for attempt in attempts)
    if accepted < _MIN_ACCEPTED_SHARE * len(attempts) or not attempts:
        raise Unknown(f"only {accepted} of {len(attempts)} requests for a stock valuation were accepted")

    def poll(_: Deadline) -> JobsDuringHang:
        return JobsDuringHang(hung.pod.name, since, until, accepted, stored_jobs.read_jobs(system, store))

    reason = "Background work did not continue while one worker was hanging"
    jobs = world.eventually(poll, other_workers_continue(_LONGEST_PAUSE_S), _FINISH_TIMEOUT_S, reason)
    world.remarks.append(f"while {hung.pod.name} was hanging: {jobs}")
