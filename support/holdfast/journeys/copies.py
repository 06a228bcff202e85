"""Tells a second copy of a record from a record that has grown, and repeats its {id} in a new field."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence

from holdfast.journeys.script import Step
from holdfast.profiles.actions import placeholders

Places = Mapping[str, int]  # see observer/agent/journeys/occurrences.py


def counts_records(read: Sequence[Step], kept: Collection[str]) -> bool:
    """Whether the reading action expects a `count` of 1 that a second copy would break.

    Not so for a path into one record, or a filter by a value that the website has given: a copy has another.
    """
    return any(
        isinstance(wanted, dict)
        and str(wanted.get("count")) == "1"
        and not re.search(r"\[-?\d+\]|\?.*\]\.\w+$", path)
        and not any(name in kept for name in placeholders(path))
        for path, wanted in read[-1]["expect"]["json"].items()
    )


def is_doubled(seen: Places, once: Places, never: Places, trial: Places) -> bool:
    """`once` and `never`: of one record and of none, before the traffic. `trial`: of that same record, now."""
    own = {place: times - never.get(place, 0) for place, times in once.items() if times > never.get(place, 0)}
    more = {place: times - never.get(place, 0) for place, times in seen.items() if times > never.get(place, 0)}
    if not (same := own.keys() & more.keys()):  # it is shown elsewhere by now
        return max(more.values(), default=0) > max(own.values(), default=1)
    risen = {place for place in same if more[place] > own[place]}
    return risen == same or any(seen[place] > trial.get(place, 0) for place in risen)
