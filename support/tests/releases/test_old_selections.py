"""A --name or --tags that worked in release 15a9604 breaks no more today, and checks what it did."""

from __future__ import annotations

import copy
import re
from itertools import combinations
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from behave.tag_expression import make_tag_expression

from holdfast.base.feature_files import read
from holdfast.base.former_names import released_name_of, released_text_of, without_row_suffix
from holdfast.runner import earlier_selections
from holdfast.runner.order import disruption_level_of, is_scenario_selected
from holdfast.runner.reading.selection import extend_name_filter, parse_behave_config
from holdfast.runner.tags import expand_tag_aliases
from support.tests.releases.frozen import CHECKOUT, unpack

RESTART, READ_BACK = "every database is restarted", "has confirmed is still there"
OUTAGES = {RESTART, "every part of the cache is killed without warning"}
# Later scenarios that run only with a key that no profile had, or for a store whose failover scenarios are skipped.
GATES = {"node_agent", "drain", "web.uses", "web.job", "web.sign_in", "postgres.no_failover", "redis.no_failover"}
GATES |= {"postgres.fail_over", "redis.fail_over", "postgres.restore"}


def general(root: Path) -> list[Any]:
    files = [file for kind in ("postgres", "redis", "web") for file in sorted(root.glob(f"features/{kind}/*.feature"))]
    return [scenario for file in files for scenario in read(file).walk_scenarios()]


@pytest.fixture(scope="module")
def then(tmp_path_factory: pytest.TempPathFactory) -> list[Any]:
    return general(unpack("15a9604", tmp_path_factory.mktemp("release")))


@pytest.fixture(scope="module")
def select() -> Any:
    """Today's scenarios as a run with these names or tags has them."""
    today, usual = general(CHECKOUT), parse_behave_config([])

    def chosen(*names: str, tags: str = "") -> list[Any]:
        config = copy.copy(usual)
        config.name, config.tags = list(names), [tags]
        extend_name_filter(expand_tag_aliases(config) if tags else config, ())
        some = [copy.copy(scenario) for scenario in today if scenario.should_run_with_name_select(config)]
        for scenario in some:
            scenario.mark_skipped = lambda scenario=scenario: setattr(
                scenario, "should_skip", True
            )  # behave's changes the shared steps
        earlier_selections.deselect_newer_faults([SimpleNamespace(walk_scenarios=lambda: some)], config, print)
        return [
            scenario
            for scenario in some
            if is_scenario_selected(scenario, config) and not {f"needs.{g}" for g in GATES} & scenario.effective_tags
        ]

    return chosen


def steps(scenarios: list[Any], kind: str) -> set[str]:
    return {
        released_text_of(step, scenario).replace("up to ", "")
        for scenario in scenarios
        for step in scenario.steps
        if step.step_type == kind
    }


def faults(scenarios: list[Any]) -> set[str]:
    return steps([scenario for scenario in scenarios if disruption_level_of(scenario.effective_tags)], "when")


def checks(scenarios: list[Any]) -> set[str]:
    """But for that of full strength, which follows every fault."""
    return {step for step in steps(scenarios, "then") if "is complete again" not in step}


def title(scenario: Any) -> str:
    return without_row_suffix(released_name_of(scenario))


def fragments(scenarios: list[Any]) -> set[str]:
    """Every run of whole words of their names."""
    split = [title(scenario).split() for scenario in scenarios]
    return {" ".join(words[begin:end]) for words in split for begin, end in combinations(range(len(words) + 1), 2)}


def test_the_table_has_the_names_of_that_release(then: list[Any]) -> None:
    assert {*earlier_selections._load_old_release()["names"]} == {*map(title, then)}


def test_a_whole_name_does_and_checks_what_it_did(then: list[Any], select: Any) -> None:
    for name in {*map(title, then)}:
        before, now = [scenario for scenario in then if name in scenario.name], select(re.escape(name))
        assert faults(now) == faults(before), name
        assert checks(now) >= checks(before), name


def test_every_fragment_of_a_name_has_the_same_faults_and_loses_no_check(then: list[Any], select: Any) -> None:
    for name in fragments([scenario for scenario in then if disruption_level_of(scenario.effective_tags)]):
        before = [scenario for scenario in then if name in title(scenario) and "nightly" not in scenario.effective_tags]
        now = select(name)
        assert faults(now) == faults(before), name
        assert checks(now) >= checks(before), name


def test_a_name_that_says_nothing_is_lost_never_runs_without_the_read_back(then: Any, select: Any) -> None:
    for scenario in (candidate for candidate in select() if "nothing is lost" in title(candidate)):
        for name in fragments([scenario]):
            found = [candidate for candidate in select(name) if candidate.name == scenario.name]
            assert found or any(name in title(candidate) for candidate in then), name
            assert all(any(READ_BACK in step for step in steps([candidate], "then")) for candidate in found), name


def test_no_old_tag_and_no_exclusion_of_one_gains_a_fault(then: list[Any], select: Any) -> None:
    """RD-109 is the exception: it runs wherever `@critical` or `@destructive` does."""
    tags = {tag for scenario in then for tag in scenario.effective_tags} - {"nightly"}
    ids = sorted(tag for tag in tags if tag.startswith(("PG-", "RD-")))
    pairs = (f"not @{first} and not @{other}" for first, other in combinations(ids, 2) if first[:2] == other[:2])
    for selection in (*pairs, *(f"{word}@{tag}" for tag in tags for word in ("", "not "))):
        expression = make_tag_expression([selection, "not @nightly"])
        before = [scenario for scenario in then if expression.check(scenario.effective_tags)]
        now = [scenario for scenario in select(tags=selection) if "RD-109" not in scenario.tags]
        assert faults(now) <= faults(before), selection


@pytest.mark.parametrize(
    ("names", "tags", "outages"),
    [
        (["leading database crashes"], "", 0),
        (["leading database crashes", "nothing is lost when its leader"], "", 0),
        (["killed"], "", 0),
        (["crashes"], "", 1),
        (["nothing is lost"], "", 1),
        (["leading database crashes", "all databases restart"], "", 1),
        (["everything was killed"], "", 1),
        (["killed"], "@RD-109", 1),
    ],
)
def test_an_outage_is_never_left_out_silently(
    select: Any, capsys: pytest.CaptureFixture[str], names: list[str], tags: str, outages: int
) -> None:
    assert len(steps(select(*names, tags=tags), "when") & OUTAGES) == outages
    assert ("since --name is too general" in capsys.readouterr().out) is not bool(outages)
