"""How many requests a verdict needs, and what a given number of them can show.

A sample covers a period of time, so slow traffic needs fewer requests. It must still hit a single faulty instance.
"""

from __future__ import annotations

from math import ceil, comb, log, sqrt

MIN_BASELINE = 5  # successes before a fault, which show that the service works

_SIGNIFICANCE = 0.05
_Z = 1.96  # the standard deviations of a 95 % confidence interval
_FULL_SAMPLE = 1000  # with at least so many requests, an error rate gets no test of significance


def requests_to_reach(instances: int, miss_chance: float = 0.01) -> int:
    """Return how many requests it takes to hit one given instance, if they are balanced at random."""
    return 1 if instances <= 1 else ceil(log(miss_chance) / log(1 - 1 / instances))


def excluded_failure_rate(successes: int) -> float:
    """Return the lowest share of failing requests that so many successes in a row rule out, with 95 % confidence."""
    return float(1 - _SIGNIFICANCE ** (1 / successes))


def failure_rate_range(failed: int, requests: int) -> tuple[float, float]:
    """Return the 95 % confidence interval of the share of failing requests (Wilson's score interval)."""
    centre = failed + _Z**2 / 2
    spread = _Z * sqrt(failed * (requests - failed) / requests + _Z**2 / 4)
    return max(0.0, centre - spread) / (requests + _Z**2), (centre + spread) / (requests + _Z**2)


def may_be_chance(failed: int, requests: int, allowed_share: float) -> bool:
    """Return whether a sample is too small to show that more than `allowed_share` of requests fail.

    That is so if a service within the limit would often produce as many failures.
    """
    if not allowed_share or requests >= _FULL_SAMPLE:
        return False
    chance_of_fewer = sum(
        comb(requests, count) * allowed_share**count * (1 - allowed_share) ** (requests - count)
        for count in range(failed)
    )
    return 1 - chance_of_fewer > _SIGNIFICANCE
