"""Measures the CPU that this host has to spare, so that a load which it cannot carry is not blamed on an example.

Capacity is given in reference cores: cores of an Intel Xeon at 2.0 GHz, on which the examples' needs were measured.
Counting the host's cores would not do, because they may be slow, limited by a quota, or busy with something else.
"""

from __future__ import annotations

import os
import random
import time
import zlib
from concurrent.futures import ThreadPoolExecutor

_REFERENCE_ROUNDS_PER_S = 100.0  # of `_compress_until`, on one reference core
_SAMPLE_S = 2.0  # on a shared host, shorter samples differ by a factor of two
_MAX_SAMPLES = 5  # the pods of the previous scenario may still be starting or ending for some seconds
_MAX_THREADS = 8  # no example needs more cores
_TEXT_BYTES = 64 * 1024


def why_host_is_too_slow(needed: float) -> str:
    """Return a skip reason if this host has fewer than `needed` reference cores to spare, or ""."""
    most_spare = 0.0
    for _ in range(_MAX_SAMPLES):
        most_spare = max(most_spare, measure_spare_cores())
        if most_spare >= needed:
            return ""
    return (
        f"needs as much spare CPU as {needed:.2f} Xeon cores at 2.0 GHz, but the cluster's host has only "
        f"{most_spare:.2f}: stop other programs, or use a faster host"
    )


def measure_spare_cores() -> float:
    """Keep every core busy for two seconds, and return the work done in reference cores.

    The nodes have priority over this process, so the cluster's own CPU use is not counted as spare.
    """
    text = bytes(random.Random(0).choices(b"abcdefgh ", k=_TEXT_BYTES))  # noqa: S311, always the same text
    threads = min(_MAX_THREADS, os.cpu_count() or 1)
    started = time.monotonic()
    with ThreadPoolExecutor(threads) as pool:
        futures = [pool.submit(_compress_until, text, started + _SAMPLE_S) for _ in range(threads)]
    rounds = sum(future.result() for future in futures)
    return rounds / (time.monotonic() - started) / _REFERENCE_ROUNDS_PER_S


def _compress_until(text: bytes, deadline: float) -> int:
    """Compress the text repeatedly until this monotonic time, and return how often.

    zlib runs in parallel threads, and its speed does not depend on how Python was built.
    """
    rounds = 0
    while time.monotonic() < deadline:
        zlib.compress(text)
        rounds += 1
    return rounds
