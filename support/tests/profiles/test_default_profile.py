"""The profile that is used if none is selected."""

from __future__ import annotations

import os
import tracemalloc
from pathlib import Path

import pytest

from holdfast import cli
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.yaml_files import MEGABYTE
from holdfast.profiles import load_profile, profile_names

PROFILE = "promises: []\ncluster: {namespace: shop}\n"


@pytest.fixture(autouse=True)
def _workspace(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("HOLDFAST_PROFILE", "")  # so that what a command exports is undone


@pytest.mark.parametrize("has_template", [False, True])
@pytest.mark.parametrize("folder", [".", "features"])
def test_holdfast_yml_is_not_ignored(folder: str, monkeypatch: pytest.MonkeyPatch, *, has_template: bool) -> None:
    Path("holdfast.yml").write_text(PROFILE)
    Path("features").mkdir()
    if has_template:
        Path("holdfast.yaml").write_text("# Describe your platform here.\n")
    monkeypatch.chdir(folder)
    with pytest.raises(Refusal, match=r"holdfast\.yml is not read") as refusal:
        profile_names()
    assert refusal.value.exit_code == ExitCode.USAGE


def test_holdfast_yml_can_be_selected_or_lie_beside_the_profile(monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("holdfast.yml", "holdfast.yaml"):
        Path(name).write_text(PROFILE)
    assert profile_names() == [str(Path("holdfast.yaml").absolute())]
    monkeypatch.setenv("HOLDFAST_PROFILE", "holdfast.yml")
    assert profile_names() == [str(Path("holdfast.yml").absolute())]


@pytest.mark.parametrize("start", [PROFILE, "#"])
def test_a_huge_profile_is_rejected_without_being_read(start: str) -> None:
    Path("holdfast.yaml").write_text(start)
    os.truncate("holdfast.yaml", 200 * MEGABYTE)
    tracemalloc.start()
    try:
        with pytest.raises(Refusal, match="limit of 1 MB"):
            load_profile(*profile_names())
        peak_bytes = tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()
    assert peak_bytes < 20 * MEGABYTE


@pytest.mark.parametrize(("size", "error"), [(512 * 1024, ""), (600_000, "limit of 512 KiB"), (None, "No such file")])
def test_an_upload_is_checked_offline(size: int | None, error: str, capsys: pytest.CaptureFixture[str]) -> None:
    action = "sends a file: {post: /files, files: {file: {path: big.bin}}}"
    Path("holdfast.yaml").write_text(f"{PROFILE}web: {{shop: {{url: 'http://shop', actions: {{{action}}}}}}}")
    if size:
        Path("big.bin").write_bytes(bytes(size))
    assert cli.main(["profile", "check", "--offline"]) == (ExitCode.USAGE if error else ExitCode.OK)
    assert error in capsys.readouterr().err
