"""When a CronJob runs. Kubernetes skips the hour that summer time leaves out, and runs twice in the one it repeats."""

from __future__ import annotations

import math
from datetime import UTC, datetime
from itertools import pairwise
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

from holdfast.base.errors import Unknown

_HOUR, _YEARS = 3600, 2 * 366 * 86400  # in seconds; two, so that a yearly schedule runs twice
_NAMED = {
    "@yearly": "0 0 1 1 *",
    "@annually": "0 0 1 1 *",
    "@monthly": "0 0 1 * *",
    "@weekly": "0 0 * * 0",
    "@daily": "0 0 * * *",
    "@midnight": "0 0 * * *",
    "@hourly": "0 * * * *",
}
_MONTHS = ("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")
_WORDS = {one: number for number, one in enumerate(_MONTHS, 1)} | {
    one: number for number, one in enumerate(("sun", "mon", "tue", "wed", "thu", "fri", "sat"))
}
_RANGES = ((0, 59), (0, 23), (1, 31), (1, 12), (0, 6))


def longest_gap(schedule: str, zone: str, now: datetime) -> float:
    """Seconds between two runs at most, in the coming years. Raises Unknown for what cannot be read."""
    runs = _runs(schedule, zone, now.timestamp())
    return max((later - earlier for earlier, later in pairwise(runs)), default=math.inf)


def due_before(schedule: str, zone: str, moment: datetime) -> datetime:
    """When it was last due; for an `@every`, at the earliest. Raises Unknown."""
    end = moment.timestamp()
    runs = _runs(schedule, zone, end - _YEARS)
    due = end - (runs[1] - runs[0]) if "@every" in schedule else max((one for one in runs if one <= end), default=0)
    return datetime.fromtimestamp(due, UTC)


def _runs(schedule: str, zone: str, start: float) -> list[float]:
    """Their moments in the years from `start`; of an `@every`, only two."""
    if schedule.startswith(("TZ=", "CRON_TZ=")):
        named, _, schedule = schedule.partition(" ")
        zone = named.partition("=")[2]
    try:
        if schedule.startswith("@every "):
            return [start, start + _duration(schedule.removeprefix("@every "))]
        fields, local = _NAMED.get(schedule, schedule).split(), UTC if zone == "UTC" else ZoneInfo(zone)
        minutes, hours, days, months, weekdays = (_values(one, *its) for one, its in zip(fields, _RANGES, strict=True))
    except (ZoneInfoNotFoundError, ValueError) as error:
        raise Unknown(f'the schedule "{schedule}" in the time zone {zone} cannot be read: {error}') from error
    # Where both the day of the month and that of the week are given, either will do.
    both = all if {"*", "?", "*/1", "?/1"} & {*fields[2].split(","), *fields[4].split(",")} else any
    first = int(datetime.fromtimestamp(start, local).replace(minute=0, second=0, microsecond=0).timestamp())
    begun = ((hour, datetime.fromtimestamp(hour, local)) for hour in range(first, int(start) + _YEARS + 1, _HOUR))
    return [
        hour + 60 * minute
        for hour, at in begun
        if at.hour in hours and at.month in months and both((at.day in days, at.isoweekday() % 7 in weekdays))
        for minute in minutes
    ]


def _values(field: str, lowest: int, highest: int) -> list[int]:
    found = set[int]()
    for part in field.lower().split(","):
        ends, _, step = part.partition("/")
        bounds = [lowest, highest] if ends in ("*", "?") else [int(_WORDS.get(one, one)) for one in ends.split("-")]
        last = highest if step and len(bounds) == 1 else bounds[-1]
        found.update(range(bounds[0], last + 1, int(step or 1)))
    return sorted(found)


def _duration(text: str) -> float:
    units, seconds = {"h": 3600, "m": 60, "s": 1}, 0.0
    for unit, length in units.items():
        if unit in text:
            number, _, text = text.partition(unit)
            seconds += float(number) * length
    if text.strip():
        raise ValueError("its unit is none of h, m and s")
    return seconds
