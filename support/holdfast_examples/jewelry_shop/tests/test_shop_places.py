"""The concurrency limit queues a burst of requests, and rejects any beyond the queue at once."""

from __future__ import annotations

import sys
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[1] / "app"))

from shop.concurrency import ConcurrencyLimiter

LONG_S = 60.0  # seconds: longer than the test


def served(limiter: ConcurrencyLimiter, within: float) -> bool:
    with limiter.slot(within) as admitted:
        return admitted


def test_one_request_queues_and_the_next_is_rejected_at_once() -> None:
    limiter = ConcurrencyLimiter(max_active=1, max_queued=1)
    with ThreadPoolExecutor() as pool:
        with limiter.slot(0):
            answers = as_completed([pool.submit(served, limiter, LONG_S) for _ in range(2)], timeout=LONG_S / 2)
            assert not next(answers).result()
        assert next(answers).result()


def test_a_request_that_times_out_releases_its_queue_slot() -> None:
    limiter = ConcurrencyLimiter(max_active=1, max_queued=1)
    for _ in range(3):  # more often than there are slots
        with limiter.slot(0) as admitted:
            assert admitted
            assert not served(limiter, 0)
