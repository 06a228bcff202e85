"""How the parallel runner divides, orders and names scenarios, without starting behave."""

from __future__ import annotations

import os
import re
from types import SimpleNamespace
from typing import Any
from unittest.mock import MagicMock

import pytest
from behave.parser import parse_feature

from holdfast.base.errors import Refusal
from holdfast.runner import lifecycle
from holdfast.runner.order import disruption_level_of, plan_run_order, seed_from, with_only_scenario
from holdfast.runner.worker import WorkerOutput
from holdfast_examples.jewelry_shop.binding.shops import SlugGenerator


def test_the_disruption_level_decides_which_scenarios_run_alone() -> None:
    assert disruption_level_of({"smoke", "JS-101"}) == 0
    assert disruption_level_of({"serial"}) == disruption_level_of({"disruptive"}) == 1
    assert disruption_level_of({"disruptive", "destructive"}) == 2


FEATURE = """
Feature: One
  Scenario: Outside
    Given x
  Rule: A rule
    Scenario Outline: Row <n>
      Given <n>
      Examples:
        | n |
        | 1 |
        | 2 |
    @disruptive
    Scenario: Breaks
      Given x
"""


def test_a_feature_is_narrowed_to_one_scenario_inside_its_rule_and_outline() -> None:
    feature = parse_feature(FEATURE)
    rows = feature.walk_scenarios()
    small = with_only_scenario(feature, rows[2])
    assert [scenario.name for scenario in small.walk_scenarios(with_outlines=True)] == ["Row <n>", rows[2].name]
    assert [item.type for item in small.run_items] == ["rule"]
    assert len(feature.walk_scenarios()) == 4, "the feature itself is as it was"


def test_every_row_of_an_outline_is_a_unit_of_its_own() -> None:
    everything = SimpleNamespace(check=lambda tags: True)
    order = plan_run_order([parse_feature(FEATURE)], SimpleNamespace(tag_expression=everything, name=None), 1)
    assert sorted(unit.key for unit in order.parallel) == [(0, 0), (0, 1), (0, 2)]
    assert [unit.key for unit in order.serial] == [(0, 3)]


def test_a_seed_that_is_no_number_is_refused() -> None:
    assert seed_from({"HOLDFAST_SEED": "12"}) == 12
    assert seed_from({}) >= 0
    with pytest.raises(Refusal, match="is not a number"):
        seed_from({"HOLDFAST_SEED": "twelve"})


def test_two_scenarios_of_one_promise_never_share_a_name() -> None:
    """Neither at the same time in two workers, nor one after the other; nor do the shops of one scenario."""

    def world(worker: str) -> Any:
        suite: Any = MagicMock(
            settings=SimpleNamespace(worker=worker), platform=MagicMock(changes=[], runs_on_this_host=False)
        )
        return lifecycle.begin_scenario(suite, {"JS-205", "smoke"})

    names = [world(worker).scenario for worker in ("1", "2", "1", "", "12") for _ in range(20)]
    assert len(set(names)) == len(names)
    assert all(re.fullmatch(r"js205w\d*n\d+", name) for name in names)
    naming = SlugGenerator("abcdef", names[0])
    slugs = [naming.slug() for _ in range(500)]
    assert len(set(slugs)) == len(slugs)
    assert all(re.fullmatch(r"e2e-abcdef-js205w\d*n\d+-[a-z]{4}", slug) and len(slug) <= 60 for slug in slugs)


def test_reading_a_workers_output_leaves_no_gap_in_the_buffer() -> None:
    console = WorkerOutput()
    os.write(console._file.fileno(), b"first")
    assert console.read_and_clear() == "first"
    os.write(console._file.fileno(), b"second")
    assert console.read_and_clear() == "second"
