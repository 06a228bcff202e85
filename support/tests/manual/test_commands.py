"""The commands, variables and messages that the pages show are those of the program."""

import re
import shlex

import pytest
from behave.configuration import setup_parser

from holdfast import cli
from holdfast.commands.docs import pages_by_name
from holdfast.runner.tags import validate_tags
from holdfast.verdicts.attempts import Lateness
from holdfast.verdicts.downtime import Downtime
from holdfast.verdicts.verdict import MIN_SUCCESSES, MeasurementEvidence, judge
from support.tests.manual.output import lines_not_printed
from support.tests.manual.pages import ALL_PAGES, DOCS, README, ROOT, blocks_of, commands_of, name_of, prose_of

_SHELL_COMMAND = re.compile(r"""(?:'[^']*'|"[^"]*"|[^|;&>])+""")  # up to an operator that is not quoted
_CALL = re.compile(r"(?:[A-Z_]+=\S+ )*(?:\.ci/uv run (?:--no-sync |--no-dev )?)?((?:holdfast|behave) .+)")


def calls_in(page):
    """Return each call of `holdfast` or `behave` in the page's commands and inline code, as a list of words."""
    lines = re.findall(r"`([^`\n]+)`", prose_of(page))
    for block in blocks_of(page):
        if "rejected" not in block.markers:
            lines.extend(command.text for command in commands_of(block))
    calls = []
    for line in lines:
        for shell_command in _SHELL_COMMAND.findall(line):
            if call := _CALL.fullmatch(shell_command.strip(" \\")):  # a table escapes a pipe with a backslash
                calls.append(shlex.split(call[1], comments=True))
    return calls


def command_names():
    return set(re.findall(r"^    ([a-z]+) ", cli._parser().format_help(), re.MULTILINE))


def is_understood(program, *words):
    try:
        if program == "behave":
            setup_parser().parse_args(words)
        elif len(words) == 1:  # only names a command, which may need further arguments
            return words[0] in {*command_names(), "--help", "--version"}
        elif "COMMAND" not in words[:1]:
            options = cli._parse(words)
            setup_parser().parse_args(options.behave)
            if options.command == "docs":
                return options.page in {*pages_by_name(), "NAME", "PAGE"}
    except SystemExit as exit_request:
        return exit_request.code == 0  # as after --help
    return True


@pytest.mark.parametrize("page", ALL_PAGES, ids=name_of)
def test_every_command_shown_is_understood(page):
    assert [shlex.join(call) for call in calls_in(page) if not is_understood(*call)] == []


@pytest.mark.parametrize(
    "call",
    ["holdfast tset", "holdfast test --taggs @smoke", "holdfast docs quickstart", "behave --tag-list @smoke"],
)
def test_a_wrong_command_is_noticed(call):
    assert not is_understood(*call.split())


def test_the_tags_that_the_readme_selects_exist():
    selections = [call[call.index("--tags") + 1] for call in calls_in(README) if "--tags" in call]
    assert selections
    validate_tags(selections)


def test_every_variable_shown_is_read_by_something():
    code = "\n".join(file.read_text() for file in (ROOT / "support").rglob("*.py"))
    scripts = "\n".join(file.read_text() for file in [*(ROOT / ".ci").iterdir(), DOCS / "gitlab-ci.yml"])
    shown = set()
    for page in ALL_PAGES:
        shown.update(re.findall(r"\bHOLDFAST_[A-Z_]+", page.read_text()))
    assert shown
    assert [name for name in sorted(shown) if f'"{name}"' not in code and f"${{{name}" not in scripts] == []


def test_each_downtime_shown_is_worded_as_in_a_run():
    evidence = MeasurementEvidence(MIN_SUCCESSES, MIN_SUCCESSES, Lateness(), 0.05)
    shown = []
    for page in ALL_PAGES:
        shown.extend(re.finditer(r"down for ([\d.]+) to ([\d.]+) s \(the limit is (\d+) s\)", page.read_text()))
    assert shown
    for match in shown:
        lower, upper, limit = map(float, match.groups())
        assert match[0] in judge(Downtime(lower, upper, [], 0), limit, evidence).reason


@pytest.mark.parametrize(
    ("shown", "printed"),
    [
        ("ok deploying notes (54 s)", " ok deploying notes (1 min 3 s)"),
        ("report: /home/dev/notes-tests/reports/index.html", "report: /srv/a/reports/index.html"),
        ("Seen:  notes-5d9c7b6f48-x2k9p has gone.", "Seen:      notes-79bb8c6d5-abcde has gone."),
        ("Run ...", "Run 55mkr2: web"),
        ("no request succeeded for 7.67 to 7.68 s.", "no request succeeded for 4.89 s."),
        ("down for 7.68 s, limit 3 s", "down for 4.88 to 4.89 s, limit 3 s"),
    ],
)
def test_shown_output_may_differ_in_what_varies_between_runs(shown, printed):
    assert lines_not_printed([shown, "...", ""], f"before\n{printed}\nafter") == []


@pytest.mark.parametrize("shown", ["1 scenario passed", "0 scenario failed", "1 scenario", "Ran ...", "kept WB-102"])
def test_shown_output_may_not_differ_in_its_words(shown):
    assert lines_not_printed([shown], "Run 7\n1 scenario failed\nkept WB-101") == [shown]
