"""`holdfast init` sets up VS Code, and keeps the team's own settings."""

import json
import re
from pathlib import Path

import pytest
from cucumber_expressions.expression import CucumberExpression
from cucumber_expressions.parameter_type import ParameterType
from cucumber_expressions.parameter_type_registry import ParameterTypeRegistry

from holdfast.base.errors import Refusal
from holdfast.commands.init import init
from holdfast.commands.init.editors import GLUE_FILE, SCHEMA_FILE, set_up_editors

PROFILE = """
promises: [web]
cluster: {namespace: books}
workloads: {reader: {deployment: reader, replicas: 2, port: 80}}
web:
  books:
    url: http://reader
    workloads: [reader]
    actions: {'borrows "{title}"': {get: "/{title}"}}
"""


@pytest.fixture(autouse=True)
def workspace(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("HOLDFAST_PROFILE", raising=False)


def unknown_to_the_editor(*steps):
    """Return the steps that no expression of the generated file matches."""
    glue = GLUE_FILE.read_text()
    types = ParameterTypeRegistry()
    types.define_parameter_type(ParameterType("duration", re.search(r"regexp: /(.*)/", glue)[1], str, str))
    sources = re.findall(r'^(?:Given|When|Then)\("(.*)", \(\) => \{\}\)$', glue, re.MULTILINE)
    # The language server takes a string's source as it is, except for escaped quotes.
    expressions = [CucumberExpression(source.replace('\\"', '"'), types) for source in sources]
    return [step for step in steps if all(expression.match(step) is None for expression in expressions)]


def test_the_editor_knows_the_steps_of_the_profile_and_of_the_team():
    list(init(None, with_editors=True))
    assert unknown_to_the_editor("the primary database crashes") == [], "before there is a profile"

    Path("holdfast.yaml").write_text(PROFILE)
    Path("features/own.feature").write_text(
        "Feature: A\n Scenario: B\n  When we kill one reader pod\n  Then it rains\n"
    )
    Path("steps/own.py").write_text('raise SystemExit\n@then("{n:d} books (or more) are at /shelf")\ndef f(): ...\n')
    Path("steps/wrapped.py").write_text(
        '@behave.When(\n"we lend {n:d} "\n"maps"\n)\n@then(r"/a gives (?P<code>\\d{3})")\ndef f(): ...\n'
    )
    Path("steps/unfinished.py").write_text("@then(")
    assert f"updated {GLUE_FILE}" in set_up_editors()
    assert r"Then(/^\/a gives (\d{3})$/," in GLUE_FILE.read_text()
    assert unknown_to_the_editor(
        "a pod of the reader hangs for 2 minutes",
        "the error rate stays below 0.5%",
        'the customer borrows "Emma"',
        "we kill one reader pod",
        "we lend 3 maps",
        "3 books (or more) are at /shelf",
        "the primary database crashes",
        "it rains",
    ) == ["the primary database crashes", "it rains"]

    settings = json.loads(Path(".vscode/settings.json").read_text())
    ((schema, files),) = settings["yaml.schemas"].items()
    assert "holdfast.yaml" in files
    assert "postgres" in json.loads(Path(schema).read_text())["properties"]
    assert str(GLUE_FILE) in settings["cucumber.glue"]


def test_the_files_of_a_team_are_kept():
    Path(".vscode").mkdir()
    files = [Path(".vscode/settings.json"), Path(".vscode/extensions.json"), SCHEMA_FILE]
    for file in files:
        file.write_text("{} // ours")
    lines = list(init(None, with_editors=True))
    assert {file.read_text() for file in files} == {"{} // ours"}
    to_paste = "".join(line for line in lines if line.startswith('    "')).rstrip(",")
    assert set(json.loads(f"{{{to_paste}}}")) == {"yaml.schemas", "cucumber.features", "cucumber.glue"}


def test_an_invalid_profile_still_gets_its_schema():
    Path("holdfast.yaml").write_text(PROFILE + "jobz: 2\n")
    with pytest.raises(Refusal, match="jobz"):
        list(set_up_editors())
    assert SCHEMA_FILE.exists()
    assert not GLUE_FILE.exists()


def test_init_goes_on_if_the_editor_files_cannot_be_written():
    Path(".vscode").write_text("a file")
    lines = list(init(None, with_editors=True))
    assert [line for line in lines if line.startswith("warning: The editor files were not written: .vscode")]
    assert lines[-1].startswith("Next:")
