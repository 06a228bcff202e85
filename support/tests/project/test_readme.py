"""What the docs tell a user is true: links, scenarios, steps, commands, profiles, tables and answers."""

from __future__ import annotations

import os
import re
import shlex
import subprocess
import sys
import tomllib
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

import pytest
import yaml
from behave.configuration import setup_parser

from holdfast import cli
from holdfast.base.errors import ExitCode
from holdfast.base.paths import project_dir
from holdfast.profiles import load_profile
from holdfast.runner.tags import validate_tags
from holdfast.verdicts.attempts import Lateness
from holdfast.verdicts.downtime import Downtime
from holdfast.verdicts.verdict import MIN_SUCCESSES, MeasurementEvidence, judge
from holdfast_lab import systems
from support.tests import profile_reference
from support.tests.acceptance import first_report
from support.tests.patience import HUNG_S

ROOT = project_dir()
DOCS = ROOT / "support" / "docs"
FIRST, MAP = ROOT / "README.md", ROOT / "features" / "README.md"
PAGES = sorted(DOCS.glob("*.md"))
BESIDE = ("features/*.md", "support/holdfast_*/README.md", "support/holdfast_examples/*/README.md")
ALL = [FIRST, *PAGES, *sorted(file for pattern in BESIDE for file in ROOT.glob(pattern))]


def blocks(file: Path, language: str) -> list[str]:
    return re.findall(rf"^```{language}\n(.*?)^```", file.read_text(), re.DOTALL | re.MULTILINE)


def anchors(file: Path) -> set[str]:
    """The names under which a page of Markdown can be linked to."""
    titles = re.findall(r"^#+ (.+)$", file.read_text(), re.MULTILINE)
    return {re.sub(r"[^\w\- ]", "", title).strip().lower().replace(" ", "-") for title in titles}


@pytest.mark.parametrize("file", ALL, ids=lambda file: str(file.relative_to(ROOT)))
def test_every_link_and_picture_leads_somewhere(file: Path) -> None:
    targets = [target for target in re.findall(r"\]\(([^)]+)\)", file.read_text()) if "://" not in target]
    assert targets or file not in PAGES
    for target in targets:
        path, _, anchor = target.partition("#")
        there = (file.parent / path).resolve() if path else file
        assert there.exists(), target
        assert not anchor or anchor in anchors(there), target


def test_the_readme_lists_every_page() -> None:
    listed = re.findall(r"^\| \[[^]]+\]\(([^)]+)\)", FIRST.read_text(), re.MULTILINE)
    assert sorted(ROOT / page for page in listed) == sorted([MAP, *PAGES])


def test_the_commands_for_a_fresh_machine_stand_in_the_first_forty_lines() -> None:
    first = [line.strip() for line in FIRST.read_text().splitlines()[:40]]
    assert first.index("```gherkin") < first.index(first_report.embedded_run()) < first.index(".ci/test")


def test_every_picture_is_shown_on_a_page() -> None:
    shown = {name for page in PAGES for name in re.findall(r"!\[[^]]+\]\(([^)]+)\)", page.read_text())}
    assert {file.name for file in DOCS.iterdir() if file.suffix in (".svg", ".png")} == shown


def holdfast(folder: Path, *words: str, profile: str = "") -> str:
    """What a command that must succeed prints in this folder."""
    variables = {**os.environ, "HOLDFAST_PROFILE": profile, "PYTHONPATH": str(folder)}
    command = [sys.executable, "-m", "holdfast.cli", *words]
    ran = subprocess.run(command, cwd=folder, env=variables, capture_output=True, text=True, check=False)
    assert ran.returncode == 0, ran.stdout + ran.stderr
    return ran.stdout


@pytest.mark.process
@pytest.mark.parametrize(
    ("page", "profile"),
    [(FIRST, ""), (FIRST, "django"), (DOCS / "extending.md", "notes"), (DOCS / "faults.md", "notes")],
)
def test_a_scenario_shown_passes_the_dry_run_in_a_new_workspace(tmp_path: Path, page: Path, profile: str) -> None:
    holdfast(tmp_path, "init")
    (tmp_path / "steps" / "page_steps.py").write_text(blocks(DOCS / "extending.md", "python")[0])
    text = blocks(page, "gherkin")[0]
    whole = text if text.startswith("Feature:") else f"Feature: An example\n{text}"
    (tmp_path / "features" / "shown.feature").write_text(whole)
    told = holdfast(tmp_path, "test", "--dry-run", "features/shown.feature", profile=profile)
    assert text.splitlines()[-1].strip() in told


@pytest.mark.process
def test_the_system_shown_can_be_installed(tmp_path: Path) -> None:
    page = DOCS / "extending.md"
    (tmp_path / "bakery.py").write_text("".join(blocks(page, "python")[1:3]))
    (tmp_path / "bakery_steps.py").write_text(
        'from holdfast import then\nthen("the shelf has {loaf:Loaf}")(lambda context, loaf: None)\n'
    )
    (features := tmp_path / "features" / "bakery").mkdir(parents=True)
    (features / "shelf.feature").write_text(
        "Feature: Shelf\n  Scenario: Rye\n    Given customers are looking at the shelf\n    Then the shelf has rye\n"
    )
    (info := tmp_path / "bakery-1.dist-info").mkdir()
    (info / "METADATA").write_text("Metadata-Version: 2.1\nName: bakery\nVersion: 1\n")
    points = tomllib.loads("".join(blocks(page, "toml")))["project"]["entry-points"]["holdfast.systems"]
    (info / "entry_points.txt").write_text(f"[holdfast.systems]\nbakery = {points['bakery']}\n")
    (tmp_path / "holdfast.yaml").write_text("promises: [bakery]\ncluster: {namespace: bakery}\nown: {ovens: 2}\n")
    assert "Then the shelf has rye" in holdfast(tmp_path, "test", "--dry-run")


def commands() -> Iterator[str]:
    """Every call of a program of ours in code, without what stands before its name."""
    for file in ALL:
        text = file.read_text().partition(profile_reference.MARK)[0].replace("holdfast COMMAND", "")
        code = re.findall(r"`([^`\n]+)`|^    (.+)$|^- run: (.+)$", text, re.MULTILINE)
        for snippet in ("".join(found) for found in code):
            for shell_command in re.split(r"[|;]", snippet):
                call = re.fullmatch(
                    r"(?:[A-Z_]+=\S+ )*(?:\.ci/uv run (?:--no-sync |--no-dev )?)?((?:holdfast|behave) .+)",
                    shell_command.strip(),
                )
                if call:
                    yield call[1]


def test_every_command_shown_is_understood() -> None:
    found = sorted(set(commands()))
    assert len(found) > 20
    for command in found:
        program, *words = shlex.split(command)
        if program == "holdfast":
            if len(words) > 1:  # one word alone names a command, and is checked below
                cli._parse(words)  # ends the program when it does not know a word
        else:
            validate_tags(setup_parser().parse_args(words).tags or [])


def test_the_commands_shown_are_those_of_the_program() -> None:
    shown = {command.split()[1] for command in commands() if command.startswith("holdfast ")}
    known = re.findall(r"^    ([a-z]+) ", cli._parser().format_help(), re.MULTILINE)
    assert known
    assert {word for word in shown if not word.startswith("-")} == set(known)


def test_every_profile_shown_can_be_read(tmp_path: Path) -> None:
    shop = yaml.safe_load((ROOT / "support/holdfast_examples/jewelry_shop/profile.yaml").read_text())
    texts = blocks(DOCS / "profiles.md", "yaml") + blocks(DOCS / "faults.md", "yaml")
    shown: list[Mapping[str, Any]] = [yaml.safe_load(text) for text in texts]
    assert shown
    for example in shown:
        whole = example if "promises" in example else {**shop, **example}
        (tmp_path / "shown.yaml").write_text(yaml.safe_dump(whole))
        load_profile(str(tmp_path / "shown.yaml"))


def test_every_key_of_a_profile_is_explained_as_the_model_has_it() -> None:
    text = (DOCS / "profile-reference.md").read_text()
    assert text == profile_reference.with_regenerated_tables(text), (
        "python -m support.tests.profile_reference writes it anew"
    )


def test_the_table_of_the_ledger_is_the_one_that_the_reference_system_makes() -> None:
    made = (ROOT / "support/holdfast_examples/jewelry_shop/app/shop/migrate.py").read_text()
    shown = (ROOT / "support/holdfast_examples/jewelry_shop/README.md").read_text()
    columns = [re.search(r"probe\.ledger \((.*?)\n\s*\);", text, re.DOTALL) for text in (made, shown)]
    assert all(columns)
    assert len({" ".join(found[1].split()) for found in columns if found}) == 1


def test_every_exit_code_is_explained() -> None:
    table = (DOCS / "cli.md").read_text().partition("## Exit codes")[2].partition("\n## ")[0]
    assert re.findall(r"^\| (\d+) \| .+ \|$", table, re.MULTILINE) == [str(int(code)) for code in ExitCode]


def test_every_variable_shown_is_read_by_something() -> None:
    code = "\n".join(file.read_text() for file in (ROOT / "support").rglob("*.py") if file != Path(__file__))
    code += (ROOT / ".ci" / "run").read_text().replace("$", "")
    shown = {name for file in ALL for name in re.findall(r"\bHOLDFAST_[A-Z_]+", file.read_text())}
    assert shown
    assert [name for name in sorted(shown) if f'"{name}"' not in code] == []


def test_the_answers_shown_are_those_of_a_run() -> None:
    text = FIRST.read_text() + (DOCS / "results.md").read_text()
    good = MeasurementEvidence(MIN_SUCCESSES, MIN_SUCCESSES, Lateness(), 0.05)
    for lower, upper in re.findall(r"down for ([\d.]+) to ([\d.]+) s", text):
        assert judge(Downtime(float(lower), float(upper), [], 0), 30, good).reason in text
    owner = re.search(r"^(.+): down for ", text, re.MULTILINE)
    assert owner
    source = (ROOT / "support/holdfast/failover/failover.py").read_text()
    assert owner[1].replace("database", "{noun}").replace("new data", "{writes}") in source


@pytest.mark.process
def test_the_script_for_uv_does_not_call_itself_when_its_folder_is_on_the_path(tmp_path: Path) -> None:
    script = ROOT / ".ci" / "uv"
    (version,) = re.findall(r"^version=(.+)", script.read_text(), re.MULTILINE)
    own = tmp_path / f"holdfast-uv-{version}" / "bin" / "uv"
    own.parent.mkdir(parents=True)
    own.symlink_to("/bin/echo")
    variables = {"PATH": f"{script.parent}:/usr/bin:/bin", "XDG_DATA_HOME": str(tmp_path)}
    assert subprocess.check_output([script, "sync"], env=variables, timeout=HUNG_S) == b"sync\n"


def test_the_workflow_runs_every_system_with_valid_arguments() -> None:
    job = yaml.safe_load((project_dir() / ".github/workflows/acceptance.yml").read_text())["jobs"]["platform"]
    assert sorted(job["strategy"]["matrix"]["system"]) == sorted(system.name for system in systems.named(systems.ALL))
    (choice,) = (step["with"]["args"] for step in job["steps"] if step.get("uses") == "./.github/actions/holdfast")
    on_request, at_night = re.findall(r"(?:&&|\|\|) '([^']+)'", choice)
    for words in (on_request, at_night):
        validate_tags(setup_parser().parse_args(shlex.split(words)).tags)
