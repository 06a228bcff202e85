"""The generated pages are current, and what their generators say in their own words is true."""

from __future__ import annotations

import re
import shlex
from functools import cache
from pathlib import Path

import pytest
from behave.configuration import setup_parser

from holdfast import cli
from holdfast.base.errors import ExitCode
from holdfast.profiles.own import own_sections
from holdfast.runner.tags import REGISTRY, find
from support.tests.reference import commands, markdown, promises
from support.tests.reference.markdown import COMMAND, REFERENCE_DIR, ROOT
from support.tests.reference.pages import PAGES

# holdfast sets these for its own child processes and pods. A user never does.
INTERNAL_VARIABLES = {
    "HOLDFAST_CALLER",
    "HOLDFAST_CHOSEN_BECAUSE",
    "HOLDFAST_CHOSEN_IMAGE",
    "HOLDFAST_CLUSTER_HELD",
    "HOLDFAST_FORMAT_NOTED",
    "HOLDFAST_IN_CLUSTER",
    "HOLDFAST_PROCESS_MARK",
    "HOLDFAST_REPORT_CATEGORIES",
    "HOLDFAST_REPORT_HISTORY",
    "HOLDFAST_REPORT_NAME",
    "HOLDFAST_REPORT_OUTPUT",
    "HOLDFAST_STARTED_WITH",
    "HOLDFAST_WATCHED_PAGE",
    "HOLDFAST_WATCHED_SITE",
    "HOLDFAST_UNAVAILABLE",
    "HOLDFAST_WATCH",
    "HOLDFAST_WORKER",
}
# These are placeholders in a team's restore manifest, which backups.md explains.
MANIFEST_VARIABLES = {
    "HOLDFAST_BACKUP_BEGAN",
    "HOLDFAST_DATABASE",
    "HOLDFAST_END_LSN",
    "HOLDFAST_LAST_WAL",
    "HOLDFAST_MOMENT",
    "HOLDFAST_PASSWORD",
}


@pytest.mark.parametrize("file", PAGES, ids=lambda file: f"{file.parent.name}/{file.name}")
def test_the_page_is_current(file: Path) -> None:
    is_current = file.read_text(encoding="utf-8") == PAGES[file]()  # pytest would take long to show the difference
    assert is_current, f"{file.relative_to(ROOT)} is out of date. Run: {COMMAND}"


def test_the_commands_do_not_depend_on_the_terminal_or_the_environment(monkeypatch: pytest.MonkeyPatch) -> None:
    usual = commands.render()
    monkeypatch.setenv("COLUMNS", "30")
    monkeypatch.setenv("FORCE_COLOR", "1")
    monkeypatch.setenv("HOLDFAST_NOTIFY", "https://chat.example/secret")
    assert commands.render() == usual


def test_every_example_of_a_command_is_understood() -> None:
    for name in commands.parsers():
        for line in commands.EXAMPLES[name]:
            arguments = shlex.split(line.partition(" | ")[0])[1:]
            assert cli._parse(arguments).command == name


def test_behave_has_the_options_that_are_shown_for_it() -> None:
    shown = {usage.split()[0] for usage in commands.BEHAVE_OPTIONS if usage.startswith("--")}
    assert shown <= setup_parser()._option_string_actions.keys()


def test_every_exit_code_has_a_meaning() -> None:
    assert list(commands.EXIT_CODES) == list(ExitCode)


@cache
def quoted_names_in_the_product() -> set[str]:
    """Return the upper-case string literals of the library and the lab, among which are the variables they read."""
    names: set[str] = set()
    for package in ("holdfast", "holdfast_lab"):
        for file in (ROOT / "support" / package).rglob("*.py"):
            names.update(re.findall(r'"([A-Z][A-Z_]+)"', file.read_text(encoding="utf-8")))
    return names


def test_every_variable_on_the_page_is_read_by_the_code() -> None:
    assert commands.VARIABLES.keys() - quoted_names_in_the_product() == set()


def test_every_variable_of_the_code_is_on_the_page_or_internal() -> None:
    in_code = {name for name in quoted_names_in_the_product() if name.startswith("HOLDFAST_")}
    assert in_code - commands.VARIABLES.keys() == INTERNAL_VARIABLES | MANIFEST_VARIABLES


def test_every_promise_has_exactly_one_anchor() -> None:
    anchors = re.findall(r'<a id="([^"]+)">', (REFERENCE_DIR / "promises.md").read_text(encoding="utf-8"))
    assert sorted(anchors) == sorted(promise_id.lower() for promise_id in promises.shipped_promises())


def test_every_system_has_a_table_of_its_own_keys() -> None:
    assert sorted(promises.SYSTEMS) == sorted(own_sections())


def test_the_page_has_every_tag_and_no_unknown_one() -> None:
    page = (REFERENCE_DIR / "tags.md").read_text(encoding="utf-8")
    shown = set(re.findall(r"`@([^`]+)`", page))
    assert {tag.name for tag in REGISTRY if not tag.meaning.startswith("no effect")} <= shown
    assert [name for name in re.findall(r"(?m)^\| `@(needs\.[^`]+)`", page) if not find(name)] == []


def test_a_table_shows_pipes_and_angle_brackets_without_backslashes() -> None:
    cell = markdown.escape("`a|b` or `<name>`, not <name> | other")
    row = markdown.table(["text"], [[cell]]).splitlines()[-1]
    assert row == "| <code>a&#124;b</code> or `<name>`, not &lt;name> &#124; other |"
