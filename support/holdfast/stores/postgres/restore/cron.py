"""Computes when a CronJob runs.

At a daylight saving change, Kubernetes skips the missing hour, and runs twice in the repeated one.
"""

from __future__ import annotations

import math
from datetime import UTC, datetime
from itertools import pairwise
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

from holdfast.plugin.store import Unknown

_HOUR_S = 3600
_TWO_YEARS_S = 2 * 366 * 86400  # long enough for a yearly schedule to run twice
_MACROS = {
    "@yearly": "0 0 1 1 *",
    "@annually": "0 0 1 1 *",
    "@monthly": "0 0 1 * *",
    "@weekly": "0 0 * * 0",
    "@daily": "0 0 * * *",
    "@midnight": "0 0 * * *",
    "@hourly": "0 * * * *",
}
_MONTHS = ("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")
_WEEKDAYS = ("sun", "mon", "tue", "wed", "thu", "fri", "sat")
_NUMBER_BY_NAME = {name: number for number, name in (*enumerate(_MONTHS, 1), *enumerate(_WEEKDAYS))}
_RANGES = ((0, 59), (0, 23), (1, 31), (1, 12), (0, 6))


def longest_gap(schedule: str, zone: str, now: datetime) -> float:
    """Return the most seconds between two runs in the next two years. Raise Unknown for an invalid schedule."""
    runs = _run_times(schedule, zone, now.timestamp())
    return max((later - earlier for earlier, later in pairwise(runs)), default=math.inf)


def due_before(schedule: str, zone: str, moment: datetime) -> datetime:
    """Return the last scheduled time up to `moment`. Raise Unknown for an invalid schedule.

    For an `@every` schedule, return the earliest time that it can have been.
    """
    end = moment.timestamp()
    runs = _run_times(schedule, zone, end - _TWO_YEARS_S)
    due = end - (runs[1] - runs[0]) if "@every" in schedule else max((run for run in runs if run <= end), default=0)
    return datetime.fromtimestamp(due, UTC)


def _run_times(schedule: str, zone: str, start: float) -> list[float]:
    """Return the Unix times of the runs in the two years from `start`. For `@every`, return only two."""
    if schedule.startswith(("TZ=", "CRON_TZ=")):
        prefix, _, schedule = schedule.partition(" ")
        zone = prefix.partition("=")[2]
    try:
        if schedule.startswith("@every "):
            return [start, start + _parse_duration(schedule.removeprefix("@every "))]
        fields = _MACROS.get(schedule, schedule).split()
        timezone = UTC if zone == "UTC" else ZoneInfo(zone)
        minutes, hours, days, months, weekdays = (
            _expand_field(field, *limits) for field, limits in zip(fields, _RANGES, strict=True)
        )
    except (ZoneInfoNotFoundError, ValueError) as error:
        raise Unknown(f'the schedule "{schedule}" in the time zone {zone} cannot be read: {error}') from error
    # If both the day of the month and the day of the week are restricted, cron runs when either matches.
    has_wildcard_day = {"*", "?", "*/1", "?/1"} & {*fields[2].split(","), *fields[4].split(",")}
    combine_days = all if has_wildcard_day else any
    first_hour = int(datetime.fromtimestamp(start, timezone).replace(minute=0, second=0, microsecond=0).timestamp())
    runs: list[float] = []
    for hour_start in range(first_hour, int(start) + _TWO_YEARS_S + 1, _HOUR_S):
        local = datetime.fromtimestamp(hour_start, timezone)
        day_matches = combine_days((local.day in days, local.isoweekday() % 7 in weekdays))
        if local.hour in hours and local.month in months and day_matches:
            runs.extend(hour_start + 60 * minute for minute in minutes)
    return runs


def _expand_field(field: str, lowest: int, highest: int) -> list[int]:
    """Return the sorted numbers that a cron field such as `1-5,*/10` matches."""
    values = set[int]()
    for part in field.lower().split(","):
        ends, _, step = part.partition("/")
        bounds = (
            [lowest, highest] if ends in ("*", "?") else [int(_NUMBER_BY_NAME.get(end, end)) for end in ends.split("-")]
        )
        last = highest if step and len(bounds) == 1 else bounds[-1]
        values.update(range(bounds[0], last + 1, int(step or 1)))
    return sorted(values)


def _parse_duration(text: str) -> float:
    """Convert a duration such as `1h30m` to seconds."""
    units, seconds = {"h": 3600, "m": 60, "s": 1}, 0.0
    for unit, length in units.items():
        if unit in text:
            number, _, text = text.partition(unit)
            seconds += float(number) * length
    if text.strip():
        raise ValueError("the unit must be h, m or s")
    return seconds
