"""The `holdfast` command: what is refused, how, and with which exit code."""

from __future__ import annotations

import pytest

from holdfast import cli
from holdfast.base.errors import ExitCode, Refusal
from holdfast.clusters import choice


def test_a_refusal_is_one_line_with_its_own_exit_code(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    def refuse() -> None:
        raise Refusal("The disk is full.", "Free some space.", ExitCode.NO_DISK_SPACE)

    monkeypatch.setattr(choice, "choose_cluster", refuse)
    assert cli.main(["status"]) == ExitCode.NO_DISK_SPACE
    assert capsys.readouterr().err == "holdfast: The disk is full. Free some space.\n"


def test_an_unknown_system_is_refused_before_anything_is_built(capsys: pytest.CaptureFixture[str]) -> None:
    assert cli.main(["up", "--system", "jewellery-shop"]) == ExitCode.UNKNOWN_SYSTEM
    assert "jewelry-shop" in capsys.readouterr().err


def test_ctrl_c_says_how_to_go_on(capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch) -> None:
    def interrupt() -> None:
        raise KeyboardInterrupt

    monkeypatch.setattr(choice, "choose_cluster", interrupt)
    assert cli.main(["status"]) == ExitCode.INTERRUPTED
    assert "You can run the same command again" in capsys.readouterr().err


def test_unknown_options_of_test_are_passed_to_behave() -> None:
    options = cli._parse(["test", "--tags", "@smoke", "--stop"])
    assert options.behave == ["--tags", "@smoke", "--stop"]


def test_other_commands_do_not_swallow_unknown_arguments() -> None:
    with pytest.raises(SystemExit) as ended:
        cli.main(["status", "--tags", "@smoke"])
    assert ended.value.code == ExitCode.USAGE


def test_kubectl_gets_its_arguments_as_they_are() -> None:
    assert cli._parse(["kubectl", "get", "pods", "-A", "--help"]).arguments == ["get", "pods", "-A", "--help"]


def test_kubectl_cannot_be_redirected_to_another_cluster(capsys: pytest.CaptureFixture[str]) -> None:
    assert cli.main(["kubectl", "get", "pods", "--context=theirs"]) == ExitCode.USAGE
    assert "before the word kubectl" in capsys.readouterr().err


def test_a_full_disk_prints_no_traceback(capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch) -> None:
    def fill() -> None:
        raise OSError(28, "No space left on device", "some-file")  # 28: ENOSPC

    monkeypatch.setattr(choice, "choose_cluster", fill)
    assert cli.main(["status"]) == ExitCode.NO_DISK_SPACE
    assert "disk is full, so some-file could not be written" in capsys.readouterr().err
