"""Every reader of users' files takes UTF-8 or marked UTF-16, and rejects another encoding with the remedy."""

from __future__ import annotations

import json
from pathlib import Path
from urllib.parse import unquote

import pytest

from holdfast import cli
from holdfast.base.errors import ExitCode

_REQUEST = {"method": "GET", "url": "https://shop.example.org/notes?city=Москва", "headers": []}
_RESPONSE = {"status": 200, "headers": [], "content": {"mimeType": "text/html", "text": "<p>"}}
_OPENAPI = {"openapi": "3.0.0", "paths": {"/Москва": {"get": {"operationId": "getCity", "responses": {"200": {}}}}}}
READERS = {
    "init --curl a.sh": "curl 'https://shop.example.org/notes?city=Москва'",
    "init --har a.har": json.dumps(
        {"log": {"entries": [{"request": _REQUEST, "response": _RESPONSE}]}}, ensure_ascii=False
    ),
    "init --openapi a.json": json.dumps(_OPENAPI, ensure_ascii=False),
    "init --openapi a.yaml": "openapi: 3.0.0\npaths: {/Москва: {get: {operationId: getCity, responses: {'200': {}}}}}",
    "profile check --offline --profile a.yaml": "promises: []\ncluster: {namespace: shop}  # Москва",
    "upgrade a.feature": "Feature: Москва\n",
}


@pytest.fixture(autouse=True)
def _workspace(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("HOLDFAST_PROFILE", "")  # so that what a command exports is undone


@pytest.mark.parametrize("command", READERS)
def test_another_encoding_is_rejected(command: str, capsys: pytest.CaptureFixture[str]) -> None:
    file = Path(command.rpartition(" ")[2])
    file.write_text(READERS[command], "cp1251")
    assert cli.main(command.split()) == ExitCode.USAGE
    assert "is not UTF-8: save the file as UTF-8" in "".join(capsys.readouterr())
    assert list(Path().iterdir()) == [file]


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
@pytest.mark.parametrize("command", READERS)
def test_a_byte_order_mark_is_accepted(command: str, encoding: str) -> None:
    Path(command.rpartition(" ")[2]).write_text(READERS[command], encoding)
    assert cli.main(command.split()) == ExitCode.OK
    if command.startswith("init"):
        assert "Москва" in unquote(Path("holdfast.yaml").read_text("utf-8"))
