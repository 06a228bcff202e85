"""Distinguishes a duplicated record from a single record that has gained a field which repeats its {id}."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Mapping, Sequence

from holdfast.journeys.script import Step
from holdfast.profiles.actions import placeholders

# How often an {id} occurs at each position in a response. See observer/agent/journeys/occurrences.py.
PositionCounts = Mapping[str, int]


def fails_on_duplicate(read_steps: Sequence[Step], kept_names: Collection[str]) -> bool:
    """Return whether the read-back action expects exactly one match, so that it would fail on a duplicate record.

    A JSON path into a single record cannot detect a duplicate. Nor can a filter by a server-assigned value (one of
    `kept_names`), because the duplicate would have a different value.
    """
    return any(
        isinstance(expected, dict)
        and str(expected.get("count")) == "1"
        and not re.search(r"\[-?\d+\]|\?.*\]\.\w+$", path)
        and not any(name in kept_names for name in placeholders(path))
        for path, expected in read_steps[-1]["expect"]["json"].items()
    )


def is_duplicated(
    observed: PositionCounts, when_stored: PositionCounts, when_absent: PositionCounts, reference_now: PositionCounts
) -> bool:
    """Return whether the `observed` occurrences of a record's {id} in a response mean that it is stored twice.

    `when_stored` and `when_absent` are baselines from before the traffic started: for a reference record that was
    written once, and for an {id} that was never written. `reference_now` is a fresh reading of the reference record.
    """
    expected = _subtract_counts(when_stored, when_absent)
    actual = _subtract_counts(observed, when_absent)
    common_positions = expected.keys() & actual.keys()
    if not common_positions:  # the record has moved to another part of the response
        return max(actual.values(), default=0) > max(expected.values(), default=1)
    increased = {position for position in common_positions if actual[position] > expected[position]}
    if increased == common_positions:
        return True
    return any(observed[position] > reference_now.get(position, 0) for position in increased)


def _subtract_counts(counts: PositionCounts, baseline: PositionCounts) -> PositionCounts:
    """Return by how much each count exceeds the baseline, omitting those that do not."""
    return Counter(counts) - Counter(baseline)
