"""Failures that come after a service has returned, and how many successes then show that it stays."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from math import inf

from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.downtime import Downtime, Moment

_RETURNED = 10  # steady successes in a row, all answered before a failure began, that make it a relapse
# A final row shows an end of the relapses when it is so many times as long as the longest one between them. The watch
# waits for the first multiple; below the second they go on. A fault in one request of 200 passes the cap once in 150.
_SHOWS, _GOES_ON, _MOST = 3, 2, 1000
_MANY = 5  # relapses; fewer may be the steps of one fault, such as the evictions of a drain


@dataclass(frozen=True, slots=True)
class Relapses:
    """Times are on the agent's clock."""

    count: int = 0
    failed: int = 0  # attempts, from the first relapse on
    of: int = 0
    first_failure: float = inf  # after the fault, relapse or not
    last: float = -inf  # start of the last failed attempt
    longest_row: int = 0  # of successes before a relapse
    row: int = 0  # of successes after the last failure
    back: float = inf  # end of the first of these
    error: str = ""  # of the last failed attempt

    @property
    def row_needed(self) -> int:
        return min(_MOST, _SHOWS * self.longest_row)

    @property
    def go_on(self) -> bool:
        """Whether nothing shows that they have ended."""
        return self.count >= _MANY and self.row < min(_MOST, _GOES_ON * self.longest_row)

    def applied(self, bounds: Downtime, since: Moment | None) -> Downtime:
        """While they go on the service is not back: all its outages are one, and that is not over.

        The time `since` a later moment runs until the last of them, also where only an extra attempt has met it.
        """
        if since and self.count and self.last - since.before > bounds.lower:
            bounds = replace(bounds, lower=self.last - since.before, upper=max(bounds.upper, self.back - since.after))
        if not (self.go_on and bounds.outages):
            return bounds
        failures = sum(one.failures for one in bounds.outages)
        whole = replace(bounds.outages[0], last_failed=self.last, back=inf, failures=failures)
        lower = max(0.0, self.last - since.before) if since else whole.lower
        return replace(bounds, lower=max(lower, bounds.lower), upper=inf, outages=[whole])


def relapses(attempts: Sequence[Attempt], fault: float, since: Moment | None = None) -> Relapses:
    """Among the ended attempts of one probe. The first failure is the outage, unless it began after `since`."""
    ended = sorted((one for one in attempts if one.end >= fault and one.outcome != "open"), key=lambda one: one.start)
    count = row = longest = 0
    first, last, relapsed, error = inf, -inf, len(ended), ""
    for number, one in enumerate(ended):
        if one.ok:
            row += 1
            continue
        steady = sum(not good.extra and good.end <= one.start for good in ended[number - row : number])
        if steady >= _RETURNED and (first < inf or (since and one.start > since.before)):
            count, longest, relapsed = count + 1, max(longest, row), min(relapsed, number)
        first, last, row, error = min(first, one.start), one.start, 0, one.error
    after, back = ended[relapsed:], min((one.end for one in ended[len(ended) - row :]), default=inf)
    return Relapses(count, sum(not one.ok for one in after), len(after), first, last, longest, row, back, error)
