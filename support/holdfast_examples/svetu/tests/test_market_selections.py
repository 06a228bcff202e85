"""Each category of svetu's test document can be run alone, and has at least as many checks as the document names."""

from __future__ import annotations

import pytest
from behave.configuration import Configuration

from holdfast.base.catalogue import promises
from holdfast.base.feature_files import features_of
from holdfast.runner.order import selected_scenario_tags
from holdfast.runner.tags import expand_tag_aliases, promise_ids, validate_tags


def chosen(*selection: str) -> list[set[str]]:
    """Return the tags of each scenario that these tag expressions select."""
    validate_tags(selection)
    config = expand_tag_aliases(Configuration([f"--tags={expression}" for expression in selection]))
    return selected_scenario_tags((feature for _, feature in features_of()), config)


@pytest.mark.parametrize(
    ("category", "least"), [("smoke", 9), ("connectivity", 9), ("router", 10), ("consistency", 9), ("reliability", 11)]
)
def test_a_category_has_its_checks_and_none_of_another_system(category: str, least: int) -> None:
    selected = chosen(f"@svetu.{category}")
    assert len(selected) >= least
    assert {promises()[promise_id].system for tags in selected for promise_id in promise_ids(tags)} == {"svetu"}


def test_category_tags_combine_like_other_tags() -> None:
    router, quiet = chosen("@svetu.router"), chosen("@svetu.router", "not @disruptive")
    assert quiet == chosen("@svetu.router and not @disruptive")
    assert 0 < len(quiet) < len(router) == len(chosen()) - len(chosen("not @svetu.router"))
    assert all("P0" in {promises()[promise_id].priority for promise_id in promise_ids(tags)} for tags in chosen("@P0"))


def test_nightly_scenarios_run_only_when_selected() -> None:
    assert not any("nightly" in tags for tags in chosen())
    assert (len(chosen("@SV-507")), len(chosen("@SV-507 and @nightly"))) == (1, 1)
    assert len(chosen("@nightly or not @nightly")) == len(chosen()) + len(chosen("@nightly"))
