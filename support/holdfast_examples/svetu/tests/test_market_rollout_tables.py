"""The cells of a roll-out table become the values that the monolith's settings get."""

from __future__ import annotations

import pytest
from behave.model import Table

from holdfast import Unknown
from holdfast_examples.svetu.binding.rollout import read_rollout_changes

HEADINGS = ["feature flag", "percentage"]


@pytest.mark.parametrize(
    ("cells", "values"),
    [
        (["on", "0"], ("true", "0")),
        (["off", "100"], ("false", "100")),
        (['mistyped as "TRUE"', 'mistyped as "12.5"'], ("TRUE", "12.5")),
        (["on", "left empty"], ("true", "")),
    ],
)
def test_cells_become_values(cells: list[str], values: tuple[str, str]) -> None:
    assert read_rollout_changes(Table(HEADINGS, rows=[cells])) == [values]


def test_cells_of_the_former_columns_are_used_as_they_stand() -> None:
    table = Table(["switch", "share"], rows=[["on", "150"], ["true", ""]])
    assert read_rollout_changes(table) == [("on", "150"), ("true", "")]


@pytest.mark.parametrize(
    ("table", "advice"),
    [
        (None, "needs a table"),
        (Table(["feature flag"], rows=[["on"]]), "needs a table"),
        (Table(HEADINGS, rows=[["yes", "10"]]), 'mistyped as "yes"'),
        (Table(HEADINGS, rows=[["on", "150"]]), "from 0 to 100"),
    ],
)
def test_a_bad_table_is_rejected_with_advice(table: Table | None, advice: str) -> None:
    with pytest.raises(Unknown, match=advice):
        read_rollout_changes(table)
