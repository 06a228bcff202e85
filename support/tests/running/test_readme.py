"""What the README files tell a user is true: links, scenarios, commands, profiles, tables and answers."""

from __future__ import annotations

import re
import shlex
import subprocess
import sys
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

import pytest
import yaml
from behave.configuration import setup_parser

from holdfast import cli
from holdfast.base.errors import ExitCode
from holdfast.base.feature_files import features_of
from holdfast.base.paths import project_dir
from holdfast.clusters import systems
from holdfast.observer.attempts import Lateness
from holdfast.observer.downtime import Downtime
from holdfast.observer.verdicts import NEEDED, Evidence, judge
from holdfast.profiles import load_profile, reference
from holdfast.runner.tags import refuse_unknown_tags
from holdfast.scenario.incident import BACK
from support.tests.lint import check_features

ROOT = project_dir()
FIRST, MAP, KEYS, MACHINERY = (
    ROOT / page
    for page in ("README.md", "features/README.md", "support/docs/profiles.md", "support/docs/architecture.md")
)
ALL = [FIRST, MAP, KEYS, MACHINERY, *sorted((ROOT / "support" / "docs").glob("*.md"))]
# A file of steps that knows all sentences of the project, for scenarios that lie elsewhere.
SENTENCES = f"""
from behave.runner_util import load_step_modules
from holdfast.runner import vocabulary
vocabulary.register()
load_step_modules([{str(ROOT / "steps")!r}])
"""


def blocks(file: Path, language: str) -> list[str]:
    return re.findall(rf"^```{language}\n(.*?)^```", file.read_text(), re.DOTALL | re.MULTILINE)


def anchors(file: Path) -> set[str]:
    """The names under which a page of Markdown can be linked to."""
    titles = re.findall(r"^#+ (.+)$", file.read_text(), re.MULTILINE)
    return {re.sub(r"[^\w\- ]", "", title).strip().lower().replace(" ", "-") for title in titles}


@pytest.mark.parametrize("file", ALL, ids=lambda file: str(file.relative_to(ROOT)))
def test_every_link_and_picture_leads_somewhere(file: Path) -> None:
    targets = [target for target in re.findall(r"\]\(([^)]+)\)", file.read_text()) if "://" not in target]
    assert targets
    for target in targets:
        path, _, anchor = target.partition("#")
        there = (file.parent / path).resolve() if path else file
        assert there.exists(), target
        assert not anchor or anchor in anchors(there), target


def test_the_map_has_every_feature_under_its_name() -> None:
    linked = re.findall(r"^- \[([^]]+)\]\(([^)]+\.feature)\): .+$", MAP.read_text(), re.MULTILINE)
    there = [(feature.name, str(path.relative_to(MAP.parent))) for path, feature in features_of()]
    assert sorted(linked) == sorted(there)


def test_every_scenario_shown_is_made_of_known_sentences(tmp_path: Path) -> None:
    shown = [text for file in ALL for text in blocks(file, "gherkin")]
    assert len(shown) >= 2  # an example, and how to write one
    (tmp_path / "steps").mkdir()
    (tmp_path / "steps" / "all_steps.py").write_text(SENTENCES)
    for number, text in enumerate(shown):
        whole = text if text.startswith("Feature:") else f"Feature: An example\n{text}"
        (tmp_path / f"{number}.feature").write_text(whole)
    command = [sys.executable, "-m", "behave", "--dry-run", "--format", "plain", "."]
    tried = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert tried.returncode == 0, tried.stdout + tried.stderr
    assert tried.stdout.count("Feature: ") == len(shown)


def test_the_feature_shown_to_start_with_passes_the_lint(tmp_path: Path) -> None:
    shown = [text for text in blocks(MAP, "gherkin") if text.startswith("Feature:")]
    assert shown
    for number, text in enumerate(shown):
        (tmp_path / f"{number}.feature").write_text(text)
    assert check_features(tmp_path) == []


def commands() -> Iterator[str]:
    """Every call of a program of ours in code, without what stands before its name."""
    for file in ALL:
        text = file.read_text().partition(reference.MARK)[0]
        code = re.findall(r"`([^`\n]+)`|^    (.+)$|^- run: (.+)$", text, re.MULTILINE)
        for snippet in ("".join(found) for found in code):
            for one in re.split(r"[|;]", snippet):
                call = re.fullmatch(
                    r"(?:[A-Z_]+=\S+ )*(?:\.ci/uv run (?:--no-sync |--no-dev )?)?((?:holdfast|behave) .+)",
                    one.strip(),
                )
                if call:
                    yield call[1]


def test_every_command_shown_is_understood() -> None:
    found = sorted(set(commands()))
    assert len(found) > 20  # there are some 30
    for command in found:
        program, *words = shlex.split(command)
        if program == "holdfast":
            cli._parse(words)  # ends the program when it does not know a word
        else:
            refuse_unknown_tags(setup_parser().parse_args(words).tags or [])


def test_every_command_of_the_program_is_shown() -> None:
    shown = {command.split()[1] for command in commands() if command.startswith("holdfast ")}
    known = re.findall(r"^    ([a-z]+) ", cli._parser().format_help(), re.MULTILINE)
    assert known
    assert [one for one in known if one not in shown] == []


def test_every_profile_shown_can_be_read(tmp_path: Path) -> None:
    shop = yaml.safe_load((ROOT / "support/holdfast_examples/jewelry_shop/profile.yaml").read_text())
    shown: list[Mapping[str, Any]] = [yaml.safe_load(text) for text in blocks(KEYS, "yaml")]
    assert shown
    for one in shown:
        whole = one if "promises" in one else {**shop, **one}
        (tmp_path / "shown.yaml").write_text(yaml.safe_dump(whole))
        load_profile(str(tmp_path / "shown.yaml"))


def test_every_key_of_a_profile_is_explained_as_the_model_has_it() -> None:
    text = KEYS.read_text()
    assert text == reference.renewed(text), "python -m holdfast.profiles.reference writes it anew"


def test_the_table_of_the_ledger_is_the_one_that_the_reference_system_makes() -> None:
    made = (ROOT / "support/holdfast_examples/jewelry_shop/app/shop/migrate.py").read_text()
    columns = [re.search(r"probe\.ledger \((.*?)\n\s*\);", text, re.DOTALL) for text in (made, KEYS.read_text())]
    assert all(columns)
    assert len({" ".join(found[1].split()) for found in columns if found}) == 1


def test_every_exit_code_is_explained() -> None:
    table = MACHINERY.read_text().partition("## Exit codes")[2].partition("\n## ")[0]
    assert re.findall(r"^\| (\d+) \| .+ \|$", table, re.MULTILINE) == [str(int(code)) for code in ExitCode]


def test_every_variable_shown_is_read_by_something() -> None:
    code = "\n".join(file.read_text() for file in (ROOT / "support").rglob("*.py") if file != Path(__file__))
    shown = {name for file in ALL for name in re.findall(r"\bHOLDFAST_[A-Z_]+", file.read_text())}
    assert shown
    assert [name for name in sorted(shown) if f'"{name}"' not in code] == []


def test_the_answers_shown_are_those_of_a_run() -> None:
    text = FIRST.read_text()
    good = Evidence(NEEDED, NEEDED, Lateness(0, 0, 0), 0.05)
    for lower, upper in re.findall(r"away for ([\d.]+) to ([\d.]+) s", text):
        assert judge(Downtime(float(lower), float(upper), [], 0), 30, good).reason in text
    for lower in re.findall(r"away for at least ([\d.]+) s", text):
        assert judge(Downtime(float(lower), float(lower), [], 0), 30, good).reason in text
    owner = re.search(r"^    (.+): away for at least ", text, re.MULTILINE)
    assert owner
    steps = "\n".join(file.read_text() for file in (ROOT / "steps").glob("*.py"))
    assert owner[1].replace("30 seconds", "{limit}").replace(BACK["can buy"], "{are_back}") in steps


def test_the_script_for_uv_does_not_call_itself_when_its_folder_is_on_the_path(tmp_path: Path) -> None:
    script = ROOT / ".ci" / "uv"
    (version,) = re.findall(r"^version=(.+)", script.read_text(), re.MULTILINE)
    own = tmp_path / f"holdfast-uv-{version}" / "bin" / "uv"
    own.parent.mkdir(parents=True)
    own.symlink_to("/bin/echo")
    variables = {"PATH": f"{script.parent}:/usr/bin:/bin", "XDG_DATA_HOME": str(tmp_path)}
    assert subprocess.check_output([script, "sync"], env=variables, timeout=10) == b"sync\n"


def test_the_workflow_runs_every_system_with_words_that_the_command_knows() -> None:
    job = yaml.safe_load((project_dir() / ".github/workflows/acceptance.yml").read_text())["jobs"]["platform"]
    assert sorted(job["strategy"]["matrix"]["system"]) == sorted(one.name for one in systems.named(systems.ALL))
    (line,) = (step["run"] for step in job["steps"] if " holdfast " in step.get("run", ""))
    assert cli._parser().parse_known_args(shlex.split(line.partition(" holdfast ")[2]))[1] == ["--junit", "$CHOSEN"]
