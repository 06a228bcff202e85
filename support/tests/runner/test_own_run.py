"""A run passes only if something was checked and nothing is broken, and all its outputs agree (HF-01)."""

from __future__ import annotations

import re
from dataclasses import replace
from pathlib import Path

import pytest

from holdfast.base.errors import ExitCode
from support.tests.runner import own_run
from support.tests.runner.own_run import NestedRun

pytestmark = pytest.mark.process

SAMPLE = Path(__file__).parents[1] / "sample"  # ends in every possible way, over no platform at all
# What the project's own settings say for its features; the sample has no settings. Named twice, all is written twice.
FORMATS = ("-f", "holdfast.report.formatter:HoldfastFormatter", "-o", "unused", "-f", "plain", "-o", "-")
PROMISES = dict.fromkeys(["JS-101", "JS-102", "JS-103", "JS-104", "JS-201", "JS-202"], "suite")  # none checks the last


@pytest.fixture(scope="module")
def sample(tmp_path_factory: pytest.TempPathFactory) -> NestedRun:
    return own_run.run(tmp_path_factory.mktemp("sample"), SAMPLE, FORMATS, PROMISES)


def test_broken_inconclusive_and_unchecked_promises_never_count_as_kept(sample: NestedRun) -> None:
    assert sample.disagreements() == []
    assert sample.verdict.lines() == [
        "1 of 5 scenarios failed, and 1 was inconclusive",
        "Coverage: 3 of 6 promises checked (1 partly); 2 selected scenarios could not run here",
    ]
    assert sample.code == ExitCode.PROMISE_BROKEN
    assert "JS-103 broken: A ring is missing." in sample.verdict.failure_reasons
    assert "JS-104 inconclusive: Nobody could count the rings." in sample.verdict.failure_reasons


def test_results_are_kept_in_a_folder_with_the_time_of_the_run(sample: NestedRun) -> None:
    assert re.fullmatch(r"\d{8}T\d{6}Z-\w+", sample.folder)


def test_a_run_that_checks_nothing_is_not_green(tmp_path: Path) -> None:
    run = own_run.run(tmp_path, SAMPLE, [*FORMATS, "--tags", "@JS-202"], {"JS-202": "suite"})
    assert run.code == ExitCode.NOTHING_RUN
    assert "no promise was checked" in run.text
    assert not run.verdict.green


@pytest.mark.parametrize(
    ("spoil", "words"),
    [
        ({"code": 0}, "green: True and False"),
        ({"statuses": {"passed": 6, "failed": 1, "broken": 1}}, "passed: 3 and 6"),
        ({"statuses": {"passed": 3, "failed": 0, "broken": 1}}, "red: 2 and 1"),
        ({"environment_page": "Promises = all kept"}, "environment page: False and True"),
    ],
)
def test_every_disagreement_between_outputs_is_detected(
    sample: NestedRun, spoil: dict[str, object], words: str
) -> None:
    assert words in replace(sample, **spoil).disagreements()  # type: ignore[arg-type]
