"""Which parts of a website's response count as the rows of `existing_data`."""

import json

import pytest

from holdfast.checks.existing_data import sources
from holdfast.profiles.existing_data import ExistingData
from holdfast.scenario.platform.row_queries import RowsUnreadable

RESPONSE = {"orders": [1, 2, 3], "hydra:member": [1, 2], "shop": {"orders": [4]}}


def count(monkeypatch, rows):
    monkeypatch.setattr(sources, "_fetch_response", lambda *_: json.dumps(RESPONSE))
    return sources.read_fingerprint(None, ExistingData(action="lists", rows=rows, compare="count")).rows


@pytest.mark.parametrize(
    ("rows", "expected"), [("$.orders", 3), ("$.orders[*]", 3), ('$["hydra:member"]', 2), ("$..orders[*]", 4)]
)
def test_a_list_counts_as_its_elements(monkeypatch, rows, expected):
    assert count(monkeypatch, rows) == expected


def test_several_lists_are_not_counted_as_rows(monkeypatch):
    with pytest.raises(RowsUnreadable, match="selects lists"):
        count(monkeypatch, "$..orders")
