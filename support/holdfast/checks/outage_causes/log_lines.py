"""Picks the log lines that first appeared, or multiplied, during an outage. It does no I/O."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime
from math import inf

from holdfast.platforms.instances import InstanceLog

_MULTIPLIED = 5  # times the rate outside the outages
_MIN_REPEATS = 3  # of a line that names no reason, such as a warning that each pod logs when it starts
_PROBLEM = re.compile(
    r"error|fatal|panic|warn|exception|fail|refus|denied|timed? ?out|too many|no more|unavailable|deadlock|\block\b",
    re.IGNORECASE,
)
_NAMES_A_REASON = re.compile(r"\w(Error|Exception): |ERROR:|FATAL|PANIC|too many|no more|deadlock|\block\b")
# What holdfast's own PostgreSQL writer causes.
_OWN_DOING = re.compile(r"parameter .{1,2}pool_version|canceling the wait for synchronous|due to administrator command")
_VARIABLE_PART = re.compile(r"\w*\d\w*")  # times, addresses and ids

Period = tuple[float, float]  # Unix times


@dataclass(frozen=True, slots=True)
class NotableLine:
    """The first of several similar lines. It is not masked yet."""

    log: InstanceLog
    text: str
    count: int


def find_notable_lines(
    logs: Iterable[InstanceLog],
    read: Period,
    outage: Period,
    other_outages: Sequence[Period] = (),
    usual_until: float = inf,
) -> list[NotableLine]:
    """Return each workload's most telling line of an outage, the best first. The logs cover the period `read`.

    A line that names a reason counts, however often it appears at other times, unless it did before `usual_until`.
    """
    first_lines: dict[tuple[str, str], tuple[InstanceLog, str]] = {}
    during: Counter[tuple[str, str]] = Counter()
    otherwise: Counter[tuple[str, str]] = Counter()
    usual = set()
    for log in logs:
        for at, text in _problems_in(log.text):
            kind = log.workload, _VARIABLE_PART.sub("", text)
            if outage[0] <= at <= outage[1]:
                during[kind] += 1
                first_lines.setdefault(kind, (log, text))
            elif not any(start <= at <= end for start, end in other_outages):
                otherwise[kind] += 1
                if at < usual_until:
                    usual.add(kind)

    outage_s = outage[1] - outage[0]
    other_s = max(1.0, read[1] - read[0] - outage_s)
    notable = []
    for kind, count in during.items():
        line = NotableLine(*first_lines[kind], count)
        has_multiplied = count / outage_s > _MULTIPLIED * otherwise[kind] / other_s and count > otherwise[kind]
        if _NAMES_A_REASON.search(line.text):
            is_notable = has_multiplied or kind not in usual
        else:
            is_notable = has_multiplied and count >= _MIN_REPEATS
        if is_notable:
            notable.append(line)
    notable.sort(key=lambda line: (not _NAMES_A_REASON.search(line.text), -line.count))
    best_by_workload: dict[str, NotableLine] = {}
    for line in notable:
        best_by_workload.setdefault(line.log.workload, line)
    return list(best_by_workload.values())


def _problems_in(log: str) -> Iterator[tuple[float, str]]:
    """Yield the time and the text of each line that reports a problem."""
    for line in log.split("\n"):
        if _PROBLEM.search(line) and not _OWN_DOING.search(line):
            timestamp, _, text = line.partition(" ")
            try:
                at = datetime.fromisoformat(timestamp).timestamp()
            except ValueError:  # the platform's own message, such as that the log is gone
                continue
            yield at, text.strip()
