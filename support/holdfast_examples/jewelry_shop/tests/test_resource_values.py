"""The numbers that the features show are checked, and a team's profile may replace them."""

from __future__ import annotations

from dataclasses import replace
from decimal import Decimal
from typing import Any
from unittest.mock import MagicMock, patch

import pytest
from behave.model import Table

from holdfast import Broken, Unknown
from holdfast.checks.autoscaler import autoscaler
from holdfast.checks.quota import quota
from holdfast.profiles import load_profile
from holdfast_examples.common.tests.scenario_coverage import scenarios
from holdfast_examples.jewelry_shop.binding import resource_values
from holdfast_examples.jewelry_shop.binding.resource_values import AUTOSCALER, POD_DEFAULTS, QUOTA
from support.tests.checks.test_autoscaler import VIEW
from support.tests.checks.test_quota_and_volumes import budget_of, seen_quota, without_sizes
from support.tests.fakes.shop_profile import SHOP


def shipped_table(promise: str) -> Any:
    """Return the table of the first step of a promise's first scenario."""
    return next(scenario.steps[0].table for scenario, tags in scenarios("jewelry-shop") if promise in tags)


def check_quota(table: Any, pods_in_profile: str = "30", pods_in_cluster: str = "30") -> None:
    world = MagicMock()
    world.installation.profile = SHOP.model_copy(update={"quota": {**SHOP.quota, "pods": pods_in_profile}})
    limits = replace(budget_of(seen_quota(pods=pods_in_cluster)), profile=world.installation.profile)
    with patch.object(quota, "read_quota", return_value=limits):
        resource_values.assert_quota(world, table)


def test_no_value_of_the_example_counts_as_a_teams_own() -> None:
    profile = load_profile("jewelry-shop")
    for name, value in (QUOTA | AUTOSCALER | POD_DEFAULTS).items():
        assert value.in_profile(profile) == value.in_example, name


@pytest.mark.parametrize("pods", ["30", "50"])
def test_the_shipped_table_passes_with_the_value_of_any_profile(pods: str) -> None:
    with patch.object(resource_values, "attach_caveat") as caveat:
        check_quota(shipped_table("JS-1051"), pods_in_profile=pods, pods_in_cluster=pods)
    assert caveat.called == ("(pods: 50 instead of 30)" in str(caveat.call_args)) == (pods == "50")


def test_a_team_is_held_to_its_own_value() -> None:
    with pytest.raises(Broken, match="pods 30 instead of 50"):
        check_quota(shipped_table("JS-1051"), pods_in_profile="50")


@pytest.mark.parametrize("heading", QUOTA)
def test_a_wrong_number_in_the_table_fails(heading: str) -> None:
    with pytest.raises(Broken, match="instead of 7"):
        check_quota(Table([heading], rows=[["7"]]))


@pytest.mark.parametrize("table", [None, Table(["pods"]), Table(["pod"], rows=[["30"]]), Table(["pods"], rows=[["x"]])])
def test_a_malformed_table_is_rejected_with_the_valid_headings(table: Any) -> None:
    with pytest.raises(Unknown, match="pods, CPU cores"):
        check_quota(table)


def test_the_autoscaler_is_compared_with_the_table_and_kept_for_the_next_step() -> None:
    world = MagicMock()
    world.installation.profile = SHOP
    rules = autoscaler.HpaRules(VIEW, SHOP)
    with patch.object(autoscaler, "read_rules", return_value=rules):
        resource_values.assert_autoscaler(world, shipped_table("JS-851"))
        world.things.put.assert_called_once_with(rules)
        with pytest.raises(Broken, match="5 instead of 10"):
            resource_values.assert_autoscaler(world, Table(["maximum pods"], rows=[["10"]]))


def test_a_wrong_default_limit_in_the_step_fails() -> None:
    world = MagicMock()
    world.installation.profile = SHOP
    world.things.get.return_value = without_sizes()
    with pytest.raises(Broken, match="128 instead of 256"):
        resource_values.assert_pod_defaults(world, Decimal(20), 256)
