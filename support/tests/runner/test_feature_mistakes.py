"""A feature file means what its author sees, or the run is refused: nothing in it is silently left out."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
from behave.matchers import ParseMatcher
from behave.step_registry import StepRegistry

from holdfast.base import feature_files
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.feature_files import UnreadableFeature, read
from holdfast.base.paths import shipped_dir
from holdfast.language import vocabulary
from holdfast.language.spelling import normalize_undefined_steps
from holdfast.profiles.overrides import ChangedLimit
from holdfast.report.labels import history_id_of, separate_duplicates
from holdfast.runner import agreed_limits
from holdfast.runner.reading import mistakes, selection
from support.tests import forked
from support.tests.fakes.small_api import small_api

HEAD = "Feature: Shop\n"
ONE = "  Scenario: It sells\n    When the shop opens\n    Then it sells\n"
ROWS = "  Scenario Outline: Rows\n    Then it sells\n    Examples:\n      | n |\n      | 1 |\n      | 2 |\n"
PROFILE = """
promises: [web]
cluster: {namespace: site}
workloads: {"api (old": {deployment: site, replicas: 2, port: 8080}}
web: {site: {url: "http://site", workloads: ["api (old"]}}
"""
TYPES = {"Duration": vocabulary._duration, "Percent": vocabulary._percent}
SENTENCES = {
    "when": ["the shop opens", 'the shop "{name}" opens'],
    "then": ["it sells", "it sells within {limit:Duration}", "at most {share:Percent} are turned away"],
}


def known() -> StepRegistry:
    registry = StepRegistry()
    for kind, patterns in SENTENCES.items():
        registry.steps[kind] = [ParseMatcher(lambda _: None, pattern, kind, TYPES) for pattern in patterns]
    return registry


def parsed(folder: Path, text: str, encoding: str = "utf-8", name: str = "my") -> Any:
    (file := folder / f"{name}.feature").write_bytes(text.encode(encoding))
    return read(file)


def found(*features: Any) -> str:
    return "\n".join([*mistakes.find_structure_errors(features), *mistakes.steps_in_descriptions(features, known())])


@pytest.mark.parametrize(
    ("body", "told"),
    [
        ("  Scenario: Nothing\n", ":2: this scenario has no steps"),
        (ROWS.partition("    Examples")[0], "this outline has no rows"),
        (ROWS.partition("      | 1")[0], "this outline has no rows"),
        *(
            (ONE.replace("When the shop opens", line), f':3: "{line}" is read as description')
            for line in (
                "Than pigs fly",
                "Gven pigs fly",
                "wehn pigs fly",
                "When: pigs fly",
                "Whenn pigs fly",
                "Adn the shop opens",
                "Wenn the shop opens",
                "Give the shop opens",
                "- the shop opens",
                "the shop opens",
                "Whenthe shop opens",
                "The shop opens",
                "The shop opens.",
                "- Given pigs fly",
                "- And the shop opens",
                "1. When the shop opens",
                "2) The shop opens",
                "**When** the shop opens",
                "> When pigs fly",
                "\u2022 When the shop opens",
            )
        ),
        (f"  Background:\n    Gievn pigs fly\n{ONE}", ':3: "Gievn pigs fly" is read as description'),
        (ONE.replace("Scenario:", "Scenaro:"), 'Write "Scenario:"'),
        (ONE.replace("Scenario:", "scenario :"), 'Write "Scenario:"'),
        (ONE.replace("Scenario:", "Scenario"), ':3: "When the shop opens" is read as description'),
        (f"  Backgroud:\n    Given pigs fly\n{ONE}", 'Write "Background:"'),
    ],
)
def test_a_feature_that_would_pass_without_its_checks_is_rejected(tmp_path: Path, body: str, told: str) -> None:
    assert told in found(parsed(tmp_path, HEAD + body))


@pytest.mark.parametrize(
    "body",
    [
        ONE + ROWS,
        "  @wip\n  Scenario: Later\n",
        f"  The shop opens.\n  - When it rains, too\n{ONE}",
        f"  When the shop is closed, nobody buys.\n  Then nobody earns.\n{ONE}",
        ONE.replace("    When", "    The owner earns more\n    than before.\n    They say so.\n    When"),
    ],
)
def test_prose_and_work_in_progress_are_no_mistakes(tmp_path: Path, body: str) -> None:
    assert found(parsed(tmp_path, HEAD + body)) == ""


@pytest.mark.parametrize("body", [ONE + ONE, ROWS + ROWS, ROWS.replace("2", "1"), 2 * ONE.replace(" It sells", "")])
def test_scenarios_with_the_same_name_get_separate_results(tmp_path: Path, body: str) -> None:
    features = [parsed(tmp_path, HEAD + body), parsed(tmp_path, HEAD + body, name="copy")]
    assert found(*features) == ""
    separate_duplicates(features)
    ids = [history_id_of(scenario) for feature in features for scenario in feature.walk_scenarios()]
    assert len(set(ids)) == len(ids) >= 4


def test_misspelt_keywords_are_found_in_any_language(tmp_path: Path) -> None:
    german = "# language: de\nFunktionalität: Laden\n  Szenario: a\n    Angenomen b\n    Dann c\n"
    assert 'Begin with "Angenommen"' in found(parsed(tmp_path, german))


@pytest.mark.parametrize(
    ("text", "encoding"),
    [
        *((HEAD + ONE, name) for name in ("utf-8-sig", "utf-16")),
        ("\ufeff# language: en\n" + HEAD + ONE, "utf-16-be"),
        *((HEAD + ONE.replace("When ", odd), "utf-8") for odd in ("When\u00a0", "When\t", "\u200bWhen ")),
    ],
)
def test_invisible_characters_are_ignored(tmp_path: Path, text: str, encoding: str) -> None:
    (scenario,) = parsed(tmp_path, text, encoding).scenarios
    assert [step.name for step in scenario.steps] == ["the shop opens", "it sells"]


@pytest.mark.parametrize(
    ("text", "encoding", "why"),
    [
        (f'{HEAD}{ONE}    """\n    a text\n    Then it sells\n', "utf-8", ':5 cannot be read: """ is never closed'),
        (HEAD + ROWS.replace("| 2 |", "| 20"), "utf-8", ":7 cannot be read: a table row must end with"),
        (HEAD + ONE, "utf-16-le", "it is not UTF-8: save the file as UTF-8"),
        (HEAD + ONE + "# café", "cp1252", "it is not UTF-8: save the file as UTF-8"),
    ],
)
def test_a_file_that_behave_would_truncate_is_rejected(tmp_path: Path, text: str, encoding: str, why: str) -> None:
    with pytest.raises(UnreadableFeature, match=why):
        parsed(tmp_path, text, encoding)


@pytest.mark.parametrize(
    ("typed", "value"),
    [
        ("at most 1% are turned away", 1),
        ("at most 2.5 percent are turned away", 2.5),
        ("it sells within 1.5 seconds", 1.5),
        ("it sells within 0.5 s", 0.5),
        ("it sells within 30s", 30),
        ("it sells within 250ms", 0.25),
        ("it sells within 2 min", 120),
        ("it sells within 1 hour", 3600),
        ("It sells  within 30\u00a0Seconds.", 30),
        ("it sells within 0 seconds", None),
        ("it sells within 1,5s", None),
        ("it sells within -5s", None),
    ],
)
def test_a_step_is_normalised_or_stays_undefined(tmp_path: Path, typed: str, value: float | None) -> None:
    (scenario,) = parsed(tmp_path, f"{HEAD}  Scenario: a\n    Then {typed}\n").scenarios
    normalize_undefined_steps([scenario], known())
    match = known().find_match(scenario.steps[0])
    assert (match.arguments[0].value if match else scenario.steps[0].name) == (value or typed)


def test_what_is_in_quotes_stays_as_it_is(tmp_path: Path) -> None:
    (scenario,) = parsed(tmp_path, f"{HEAD}  Scenario: a\n    When The Shop \u201cGold  5%\u201d opens.\n").scenarios
    normalize_undefined_steps([scenario], known())
    assert scenario.steps[0].name == 'the shop "Gold  5%" opens'


@pytest.mark.parametrize("words", ["1%", "1 %"])
def test_a_custom_limit_applies_however_the_step_spells_it(tmp_path: Path, words: str) -> None:
    feature = parsed(tmp_path, f"{HEAD}  @WB-103\n  Scenario: a\n    Then at most 1% are turned away\n")
    normalize_undefined_steps(feature.scenarios, known())
    agreed_limits.apply_limits(feature, {"WB-103": ChangedLimit.model_validate({words: "5 %", "reason": "slow"})})
    assert feature.scenarios[0].steps[0].name == "at most 5 % are turned away"


@pytest.mark.parametrize("name", ["api (v2)", "c++ api", "api [eu]", "api (old", "a|b", "a.c"])
def test_a_name_from_a_profile_is_matched_literally(name: str) -> None:
    types = {"Part": vocabulary._one_of({name: "meant", "web": "other"})}
    matcher = ParseMatcher(lambda _: None, "the {part:Part} has {number:d} instances", "then", types)
    assert [argument.value for argument in matcher.check_match(f"the {name} has 2 instances")] == ["meant", 2]
    assert matcher.check_match("the abc has 2 instances") is None


@pytest.mark.parametrize("words", [["--tags", "@smoke and"], ["--tags", "(@smoke"], ["--include", "("], ["no.feature"]])
def test_a_selection_that_cannot_be_read_is_refused(words: list[str]) -> None:
    with pytest.raises(Refusal) as refused:
        selection.validate_arguments(selection.prepare_behave_arguments(words))
    assert refused.value.exit_code == ExitCode.USAGE


@pytest.mark.parametrize(
    ("words", "chosen"),
    [
        (["--name", "Rows (2)"], ["Rows -- @1.2 "]),
        (["--name=whole (EU"], ["It is whole (EU)"]),
        (["-n", "whole (EU)"], ["It is whole (EU)"]),
        (["-nRows (1"], ["Rows -- @1.1 "]),
        (["--name", "^Ro.s"], ["Rows -- @1.1 ", "Rows -- @1.2 "]),
    ],
)
def test_a_name_selects_by_displayed_name_or_as_a_pattern(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, words: list[str], chosen: list[str]
) -> None:
    (tmp_path / "features").mkdir()
    feature = parsed(tmp_path / "features", HEAD + ROWS + ONE.replace("It sells", "It is whole (EU)"))
    monkeypatch.setattr(feature_files, "feature_dirs", lambda: [tmp_path / "features"])
    config = selection.parse_behave_config(selection.prepare_behave_arguments(words))
    assert [
        scenario.name for scenario in feature.walk_scenarios() if scenario.should_run_with_name_select(config)
    ] == chosen


def behave(folder: Path, *words: str, cwd: Path | None = None) -> tuple[int, str]:
    variables = {"HOLDFAST_RUN_DIR": str(folder), "HOLDFAST_KUBECONFIG": str(folder / "kubeconfig")}
    command = [sys.executable, "-m", "behave", "--runner=holdfast.runner.runner:HoldfastRunner", *words]
    ended = forked.run(command, cwd=cwd or shipped_dir(), env=os.environ | variables)
    return ended.returncode, ended.stdout + ended.stderr


@pytest.mark.process
def test_plain_behave_refuses_before_it_asks_for_a_cluster_and_junit_says_so(tmp_path: Path) -> None:
    parsed(tmp_path, f"{HEAD}  Scenario: Empty\n")
    words = ["--junit", "--junit-directory", str(tmp_path), "features/web", str(tmp_path / "my.feature")]
    code, told = behave(tmp_path, *words)
    assert (code, "has no steps" in told) == (ExitCode.USAGE, True), told
    assert 'errors="1"' in (tmp_path / "TESTS-holdfast.xml").read_text()


@pytest.mark.process
def test_an_undefined_step_is_an_error_and_a_spelling_variant_is_not(tmp_path: Path) -> None:
    steps = "    Then at most 1% of requests fail.\n    And pigs fly\n"
    parsed(tmp_path, f"{HEAD}  Scenario: a\n{steps}", "utf-8-sig")
    code, told = behave(tmp_path, "--dry-run", "features/web", str(tmp_path / "my.feature"))
    assert code == ExitCode.USAGE, told
    assert [line.partition(": ")[2] for line in told.splitlines() if "is undefined" in line] == [
        "this step is undefined: Then pigs fly"
    ]


@pytest.mark.process
def test_a_run_with_an_undefined_step_ends_before_its_first_scenario(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (folder := tmp_path / "features" / "web").mkdir(parents=True)
    parsed(folder, f"{HEAD}  Scenario: a\n    Then pigs fly\n  @wip\n  Scenario: b\n    Then cows fly\n")
    (profile := tmp_path / "mine.yaml").write_text(PROFILE)
    monkeypatch.setenv("HOLDFAST_PROFILE", str(profile))
    with small_api() as api:
        api.write_kubeconfig(tmp_path, {"token": "good"})
        code, told = behave(tmp_path, "features/web", str(folder))
    assert code == ExitCode.USAGE, told
    assert [line.rpartition(": ")[2] for line in told.splitlines() if "this step is undefined" in line] == [
        "Then pigs fly"
    ]


@pytest.fixture
def small(tmp_path: Path) -> Path:
    (tmp_path / "steps").mkdir()
    (tmp_path / "steps" / "s.py").write_text("import behave\nbehave.step('it sells')(lambda _: None)\n")
    return tmp_path


@pytest.mark.process
def test_a_step_without_its_keyword_refuses_the_run(small: Path) -> None:
    parsed(small, f"{HEAD}  Scenario: a\n    it sells\n    Then it sells\n")
    code, told = behave(small, ".", cwd=small)
    assert (code, 'my.feature:3: "it sells" is read as description' in told) == (ExitCode.USAGE, True), told


@pytest.mark.process
def test_a_file_that_is_named_twice_runs_once_and_a_row_by_its_name_in_the_results(small: Path) -> None:
    parsed(small, HEAD + ROWS)
    parsed(small, f"Feature: Other\n{ROWS}".replace("Rows", "Lines"), name="other")
    code, told = behave(small, "--name", "Rows (2)", "my.feature", "other.feature", "./my.feature", cwd=small)
    assert (code, "\n1 scenario passed" in told) == (ExitCode.OK, True), told


@pytest.mark.process
def test_windows_is_rejected_with_a_short_message() -> None:
    program = "import sys; sys.modules['fcntl'] = None; import holdfast.cli"
    ended = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=False)
    assert ended.returncode == ExitCode.USAGE
    assert ended.stderr == "holdfast does not run on Windows. Run it in WSL 2, or in a Linux container.\n"
