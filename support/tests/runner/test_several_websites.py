"""With several websites, a step never means the first by default. A folder below features/web/ chooses one."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest
from behave.parser import parse_feature

from holdfast.language.own_steps import registry
from holdfast.profiles import Profile
from holdfast.runner.feature_targets import targets_of_file
from holdfast.runner.inapplicable_steps import find_inapplicable_steps
from support.tests.runner.test_wording import PROFILE, steps_for

SECTIONS: dict[str, Any] = {
    "workloads": {name: {"deployment": name, "port": 80, "replicas": 2} for name in ("front", "office", "jobs")},
    "web": {
        "shop": {"url": "http://a", "workloads": ["front"], "actions": {"looks": {"get": "/"}, "buys": {"get": "/b"}}},
        "admin": {"url": "http://b", "workloads": ["office"], "actions": {"looks": {"get": "/"}}},
    },
}
ABOUT_THE_WEBSITE = [
    "Given users are browsing the website",
    "Given customers are using the website",
    "Given several customers have signed in",
    "Given the website is healthy",
    "When a pod of the website is killed",
    "When an instance of the website is shut down",
    "When a node with a pod of the website is drained",
    "When we deploy a new version",
    'When a user opens the page "/prices"',
    "When Ann looks",
    "Then the website has 2 ready pods",
]


@pytest.fixture(scope="module", autouse=True)
def _steps() -> Iterator[None]:
    with steps_for(**SECTIONS):
        yield


def errors_in(folder: str, *lines: str) -> list[str]:
    text = "\n".join(["Feature: A", "Scenario: B", *lines])
    return find_inapplicable_steps(parse_feature(text, filename=f"/team/{folder}/a.feature").scenarios, registry)


@pytest.mark.parametrize("line", ABOUT_THE_WEBSITE)
def test_a_step_about_the_website_needs_a_folder_that_says_which(line: str) -> None:
    (error,) = errors_in("features", line)
    assert "several websites: shop, admin" in error
    assert "features/web/shop/" in error
    assert errors_in("features/web/admin", line) == errors_in("features/web", line) == []


def test_steps_that_name_an_action_and_a_workload_need_no_folder() -> None:
    lines = ["Given again and again Ann buys", "When a pod of the jobs is killed", "Then the site is back in 5 seconds"]
    assert errors_in("features", *lines) == []


def test_an_action_of_another_website_is_rejected_in_a_websites_folder() -> None:
    assert errors_in("features/web/shop", "When Ann buys") == []
    assert errors_in("features/web/admin", "When Ann buys") != []


@pytest.mark.parametrize(
    ("folder", "websites"),
    [("web/admin", ["admin"]), ("web/shop/cart", ["shop"]), ("web", ["shop", "admin"]), ("web/x", ["shop", "admin"])],
)
def test_a_folder_that_is_named_after_a_website_runs_only_for_that_one(folder: str, websites: list[str]) -> None:
    profiles = {"ours": Profile.model_validate(PROFILE | SECTIONS)}
    assert [target.entry for target in targets_of_file(f"/team/features/{folder}/a.feature", profiles)] == websites
