"""Each category of the owner's document can be run alone, and has as many checks as the document names."""

from __future__ import annotations

import pytest
from behave.configuration import Configuration

from holdfast.base.catalogue import promises
from holdfast.base.feature_files import features_of
from holdfast.runner.order import chosen_tags
from holdfast.runner.tags import promise_ids, refuse_unknown_tags, spelt_out


def chosen(*selection: str) -> list[set[str]]:
    refuse_unknown_tags(selection)
    config = spelt_out(Configuration([f"--tags={one}" for one in selection]))
    return chosen_tags((feature for _, feature in features_of()), config)


@pytest.mark.parametrize(
    ("category", "least"), [("smoke", 9), ("connectivity", 9), ("router", 10), ("consistency", 9), ("reliability", 11)]
)
def test_a_category_has_its_checks_and_none_of_another_system(category: str, least: int) -> None:
    found = chosen(f"@svetu.{category}")
    assert len(found) >= least
    assert {promises()[one].system for tags in found for one in promise_ids(tags)} == {"svetu"}


def test_a_selection_is_a_tag_like_any_other() -> None:
    router, quiet = chosen("@svetu.router"), chosen("@svetu.router", "not @disruptive")
    assert quiet == chosen("@svetu.router and not @disruptive")
    assert 0 < len(quiet) < len(router) == len(chosen()) - len(chosen("not @svetu.router"))
    assert all("P0" in {promises()[one].priority for one in promise_ids(tags)} for tags in chosen("@P0"))


def test_the_long_watch_runs_only_when_it_is_asked_for() -> None:
    assert not any("nightly" in tags for tags in chosen())
    assert (len(chosen("@SV-507")), len(chosen("@SV-507 and @nightly"))) == (1, 1)
    assert len(chosen("@nightly or not @nightly")) == len(chosen()) + len(chosen("@nightly"))
