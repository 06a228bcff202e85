"""`holdfast init --openapi`: where the draft goes, and what is said about a file that is no OpenAPI document."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from holdfast import cli
from holdfast.base.errors import ExitCode
from holdfast.commands.init import init
from holdfast.profiles import load_profile

DOCUMENT = "openapi: 3.0.3\ninfo: {title: Till}\npaths: {/rings: {get: {responses: {200: {}}}}}\n"
_BODY = {"content": {"application/json": {"example": {"k" * 1500: 1}}}}  # a key that is too long for YAML
UNWRITABLE = {"openapi": "3.0.3", "paths": {"/a": {"put": {"requestBody": _BODY}}}}
COMMAND = ["init", "--openapi", "api.yaml"]


@pytest.fixture(autouse=True)
def _folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("api.yaml").write_text(DOCUMENT)


def _actions(file: str) -> list[str]:
    return list(load_profile(file).web["till"].actions)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_the_draft_is_the_profile_of_a_new_workspace(encoding: str, capsys: pytest.CaptureFixture[str]) -> None:
    Path("api.yaml").write_text(DOCUMENT, encoding=encoding)
    assert cli.main(COMMAND) == ExitCode.OK
    assert _actions("holdfast.yaml") == ["gets the rings"]
    assert "Set `url`" in capsys.readouterr().out


def test_the_draft_replaces_the_unchanged_template() -> None:
    assert cli.main(["init"]) == cli.main(COMMAND) == ExitCode.OK
    assert _actions("holdfast.yaml") == ["gets the rings"]


def test_neither_a_profile_nor_an_edited_draft_is_overwritten() -> None:
    Path("holdfast.yaml").write_text("# mine\n")
    assert cli.main(COMMAND) == cli.main(COMMAND) == ExitCode.OK
    assert [file.name for file in Path().glob("holdfast.openapi*")] == ["holdfast.openapi.yaml"]
    Path("holdfast.openapi.yaml").write_text("# edited\n")
    assert cli.main(COMMAND) == ExitCode.OK
    assert Path("holdfast.yaml").read_text() + Path("holdfast.openapi.yaml").read_text() == "# mine\n# edited\n"
    assert _actions("holdfast.openapi-2.yaml") == ["gets the rings"]


def test_the_draft_is_written_next_to_a_discovered_profile() -> None:
    assert "created holdfast.openapi.yaml" in list(init(lambda: "# discovered\n", "api.yaml"))
    assert Path("holdfast.yaml").read_text() == "# discovered\n"


@pytest.mark.parametrize(
    ("content", "told"),
    [
        ("", "it has neither `openapi` nor `swagger` at its top level. Give the JSON or YAML"),
        ("[1, 2]", "it has neither `openapi` nor `swagger`"),
        ("<!doctype html><title>Swagger UI</title>", "it is a web page"),
        ('{"openapi": "3.0.0",\n"paths": {', "it has invalid JSON in line 2"),
        ('{"openapi": "3.0.0",\n// mine\n"paths": {}}', "it has invalid JSON in line 2"),
        ('// mine\n{"openapi": "3.0.0"}', "it begins with a comment"),
        ("openapi: 3.0.0\npaths:\n\t/a: {}", "line 3 is indented with a tab"),
        ('{"a": ' * 5000 + "1" + "}" * 5000, "nested deeper than the limit"),
        (json.dumps(UNWRITABLE), "the draft has a mistake: it is not YAML"),
        ('{"swaggerVersion": "1.2"}', "version '1.2' is not supported. Convert it"),
        ("openapi: 3.0.0\npaths: [a]", "it has no operations under `paths`"),
        ("openapi: 3.0.0\npaths: {/a: {$ref: a.yaml}}", "/a: it refers to a.yaml, and it cannot be read"),
    ],
    ids=lambda value: value[:30],
)
def test_a_wrong_file_is_refused_and_nothing_is_written(
    content: str, told: str, capsys: pytest.CaptureFixture[str]
) -> None:
    Path("api.yaml").write_text(content)
    assert cli.main(COMMAND) == ExitCode.USAGE
    assert told in capsys.readouterr().err
    assert [file.name for file in Path().iterdir()] == ["api.yaml"]


@pytest.mark.parametrize(
    ("name", "told"),
    [("gone.json", "No such file"), (".", "Is a directory"), ("https://example.org/openapi.json", "Save it first")],
)
def test_a_path_that_is_not_a_file_is_rejected(name: str, told: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert cli.main(["init", "--openapi", name]) == ExitCode.USAGE
    assert told in capsys.readouterr().err
