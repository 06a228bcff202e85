"""`holdfast docs` shows the manual, and every page that a message or a comment names exists, also in the wheel."""

import os
import re
import subprocess

import pytest

from docs_site.links import find_links
from holdfast import cli
from holdfast.base.errors import ExitCode
from holdfast.commands.docs import pages_by_name
from support.tests.installed import shared
from support.tests.manual.pages import DOCS, MANUAL_PAGES, ROOT

SHIPPED_FOLDERS = ("features", "steps", "support/holdfast", "support/holdfast_lab", "support/holdfast_examples")
# Markdown files that are not pages of the manual: a run's summary, the READMEs, a report of hello-dd's team, and a
# name in the released `limit` of JS-1053, which results.json exports.
OTHER_FILES = {"summary", "README", "glossary", "test_report", "contract"}


def shipped_sources():
    """Return the text of the source files that users get, by path."""
    sources = {}
    for folder in SHIPPED_FOLDERS:
        for file in (ROOT / folder).rglob("*"):
            if file.suffix in (".py", ".yaml", ".feature", ".ini", ".html") and "tests" not in file.parts:
                sources[file.relative_to(ROOT)] = file.read_text()
    return sources


def test_the_list_has_every_page_under_a_name_of_its_own_in_reading_order(capsys):
    assert cli.main(["docs"]) == ExitCode.OK
    listed = re.findall(r"^  (\S+) +\S", capsys.readouterr().out, re.MULTILINE)
    assert sorted(listed) == sorted(page.stem for page in MANUAL_PAGES)
    assert len(set(listed)) == len(listed)
    assert listed[:3] == ["index", "tutorial", "set-up"]


@pytest.mark.parametrize("name", ["ci", "CI", "support/docs/ci.md", "../ci.md#gitlab"])
def test_a_page_is_found_by_its_name_or_by_a_link(name, capsys):
    assert cli.main(["docs", name]) == ExitCode.OK
    assert capsys.readouterr().out == (DOCS / "ci.md").read_text()


@pytest.mark.parametrize(("name", "suggestion"), [("tutoral", "tutorial"), ("troubleshoot", "troubleshooting")])
def test_an_unknown_page_is_rejected_with_a_suggestion(name, suggestion, capsys):
    assert cli.main(["docs", name]) == ExitCode.USAGE
    assert suggestion in capsys.readouterr().err


def test_messages_and_comments_name_only_pages_that_exist():
    named, missing = 0, []
    for path, text in shipped_sources().items():
        for by_command, by_file in re.findall(r"`holdfast docs ([a-z][\w-]*)`|\b([\w-]+)\.md\b", text):
            named += 1
            if (by_command or by_file) not in {*pages_by_name(), *OTHER_FILES}:
                missing.append(f"{path}: {by_command or by_file}")
    assert named > 20
    assert missing == []


@pytest.mark.wheel
def test_the_installed_manual_is_complete_and_its_links_work(tmp_path_factory, tmp_path):
    programs = shared(tmp_path_factory)
    environment = {name: value for name, value in os.environ.items() if not name.startswith("PYTHON")}
    listing = subprocess.check_output([programs / "holdfast", "docs"], cwd=tmp_path, env=environment, text=True)
    assert "site-packages" in listing
    assert len(re.findall(r"^  \S", listing, re.MULTILINE)) == len(MANUAL_PAGES)

    (packages,) = programs.parent.glob("lib/*/site-packages")
    targets = set()
    for page in packages.glob("holdfast*/**/*.md"):
        links = find_links(page.read_text(), page.relative_to(packages).as_posix())
        targets.update(link.path for link in links)
    assert {"holdfast_lab/README.md", "holdfast/findings/rules.py", "holdfast/shipped/steps/examples"} <= targets
    assert sorted(target for target in targets if not (packages / target).exists()) == []
