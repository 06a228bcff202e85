"""Every outage of a scenario's traffic, whether or not a step asks about it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from math import inf

from holdfast.observer.attempts import Attempt
from holdfast.report.outages import Outage
from holdfast.scenario.traffic import Traffic

_NOTICED_S = 0.5  # seconds: beside the longest outage, a shorter one shows only in the error rate


def outages_of(traffic: Traffic) -> list[Outage]:
    """Those of the probe that fared worst since the first mark: the longest, then the others in their order.

    Empty when the traffic was not observed to its end, its measurement is invalid, or nothing was done to the system.
    """
    journal = traffic.journal
    if journal is None or journal.interrupted or traffic.invalid or not journal.marks:
        return []
    found = []
    for probe in dict.fromkeys((traffic.leading, *traffic.beside, *traffic.groups)):
        attempts = [traffic.noticed(one) for one in journal.attempts(probe) if one.start >= journal.steady_since]
        found.append(_outages(traffic.all_titles.get(probe, traffic.who), attempts, min(journal.marks.values())))
    if len(found) == 1:  # the promise is about all customers together, not about the worst of several probes
        return [replace(one, promised=traffic.promised_gap) for one in found[0]]
    return max(filter(None, found), key=lambda own: (own[0].most is None, own[0].least, own[0].most or 0), default=[])


def _outages(who: str, attempts: Sequence[Attempt], since: float) -> list[Outage]:
    tried = sum(one.start >= since for one in attempts)
    between = list(_between_successes(attempts, since))
    if not tried or not between:
        return []
    longest, widest = max(between), max(between, key=lambda one: one[1])
    # A request that hangs and then succeeds splits an outage: what lies within the widest bounds is no other one.
    apart = (
        one for one in between if one is widest or not widest[2] - widest[1] <= one[2] - one[1] <= one[2] <= widest[2]
    )
    bounds = [(longest[0], widest[1]), *(one[:2] for one in apart if one is not longest and one[0] >= _NOTICED_S)]
    return [Outage(who, least, most if most < inf else None, None, tried) for least, most in bounds]


def _between_successes(attempts: Sequence[Attempt], since: float) -> Iterator[tuple[float, float, float]]:
    """Lower bound, upper bound and end of each time without a success, counted as in holdfast.observer.downtime.

    Here any success ends an outage: where every other request succeeds, the system is not down.
    """
    last_good, failed = since, list[Attempt]()
    for one in sorted(attempts, key=lambda one: one.start):
        if one.end < since:
            last_good = one.start
        elif one.ok:
            yield _certain(failed), one.end - last_good, one.end
            last_good, failed = one.start, []
        else:
            last_good = min(last_good, one.start)
            failed.append(one)
    if failed:
        yield _certain(failed), inf, inf


def _certain(failed: Sequence[Attempt]) -> float:
    return max(0.0, failed[-1].start - min(one.end for one in failed)) if failed else 0.0
