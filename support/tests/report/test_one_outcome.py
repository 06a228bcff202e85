"""Exit code, summary, JUnit and chat agree about a run, and all of them escape user-supplied text."""

from __future__ import annotations

import contextlib
import json
import re
from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path
from unittest.mock import MagicMock
from xml.etree import ElementTree

import pytest
from hamcrest import is_

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.explanation import CAUSE, Explanation
from holdfast.base.settings import settings_from
from holdfast.base.waiting import eventually
from holdfast.commands.test import run
from holdfast.facts import folders
from holdfast.report import changes, report
from holdfast.report.chat import messages
from holdfast.report.environment import LEFTOVER_DATA_PROPERTY, write_environment
from holdfast.report.outages import FaultOutage
from holdfast.report.summary import summary
from holdfast.runner import conclusion, lifecycle
from support.tests.fakes.platforms import on_cluster
from support.tests.report.test_first_page import KEPT, LOST, WAITED, result_with, run_with, verdict
from support.tests.report.test_summary import Chat, chat  # noqa: F401 (a fixture)


@dataclass
class Told:
    """What a run has left."""

    code: int
    summary: str
    red_in_junit: int
    chat: list[str]


Test = Callable[..., Told]


def result(status: str, promise: str = "WB-101") -> dict[str, object]:
    labels = [{"name": "requirement", "value": promise}] if promise else []
    labels += [{"name": "epic", "value": "web"}, {"name": "subject", "value": "site"}]
    about = {"name": "a", "fullName": "a", "historyId": "a", "titlePath": ["web", "A"], "start": 1, "stop": 2}
    return about | {"status": status, "labels": labels}


@pytest.fixture
def test(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, chat: str) -> Test:  # noqa: F811
    """`holdfast test` after a green run, without a cluster and a renderer; behave ends as it is told."""
    monkeypatch.setattr(run, "platform_choice", MagicMock())
    monkeypatch.setattr("holdfast.checks.quota.during_run.record_resource_usage", lambda *_: contextlib.nullcontext())
    for module in (folders, changes):
        monkeypatch.setattr(module, "reports_dir", lambda: tmp_path)
    monkeypatch.setattr(conclusion, "build_report", lambda *_: tmp_path / "index.html")
    monkeypatch.setattr(report, "preload_renderer", MagicMock())
    monkeypatch.setattr(conclusion, "scenarios_by_promise", lambda **_: {"WB-101": ["a"]})
    (latest := tmp_path / "latest").mkdir()
    (latest / "summary.md").write_text("**1 scenario passed**")
    (latest / "TESTS-holdfast.xml").write_text('<testsuites errors="0" failures="0"/>')

    def play(code: int, told: object = None, *words: str, meanwhile: Callable[[], object] = tuple) -> Told:
        def behave(_: object, environment: dict[str, str]) -> int:
            monkeypatch.setenv(folders.RUN_DIR_VARIABLE, environment[folders.RUN_DIR_VARIABLE])
            folders.results_dir().mkdir()
            meanwhile()
            if told:
                (folders.results_dir() / "a-result.json").write_text(json.dumps(told))
            return code

        monkeypatch.setattr(run, "behave", behave)
        arguments = ["--junit", "--junit-directory", str(latest), *(words or ["features/web"])]
        try:
            code = run.test(arguments, 1, 1, None, notify=chat, failed=False, in_cluster=False)
        except Refusal as refusal:
            code = refusal.exit_code
        counts = ElementTree.parse(latest / "TESTS-holdfast.xml").getroot().attrib
        red = int(counts["errors"]) + int(counts["failures"])
        return Told(code, (latest / "summary.md").read_text(), red, list(Chat.told))

    return play


@pytest.mark.parametrize(
    ("code", "told", "ends_with"),
    [
        (0, result("passed"), 0),
        (0, result("failed"), 1),
        (1, result("broken"), 1),
        (1, result("passed"), 1),
        (130, result("passed"), 130),
        (0, result("passed", promise=""), 1),
        (10, None, 10),
    ],
    ids=["green", "red unseen", "unknown", "a worker died", "stopped", "no promise", "refused by behave"],
)
def test_all_outputs_agree_on_whether_the_run_passed(test: Test, code: int, told: object, ends_with: int) -> None:
    ended = test(code, told)
    assert ended.code == ends_with
    green = ["*1 scenario passed*" in ended.summary, "*1 scenario passed*" in ended.chat[0], not ended.red_in_junit]
    assert green == [ends_with == 0] * 3


def test_the_notice_about_leftover_data_is_not_repeated(test: Test, monkeypatch, capfd) -> None:
    monkeypatch.setattr(run, "read_caveats", lambda _: ["Keys are left.", "Doubles were not seen."])
    test(
        0,
        result("passed"),
        meanwhile=lambda: write_environment(folders.results_dir(), {LEFTOVER_DATA_PROPERTY: "Keys are left."}),
    )
    assert [line for line in "".join(capfd.readouterr()).splitlines() if "Note:" in line] == [
        "Note: Doubles were not seen."
    ]


def test_a_feature_with_a_mistake_is_refused_before_a_cluster_is_made(test: Test, tmp_path: Path) -> None:
    (file := tmp_path / "my.feature").write_text("Feature: a\n  Scenario: b\n    Than c\n")
    ended = test(0, result("passed"), str(file))
    assert (ended.code, ended.red_in_junit) == (ExitCode.USAGE, 1)
    assert all('"Than c" is read as description' in words for words in (ended.summary, ended.chat[0]))
    assert not run.platform_choice.choose_and_export.called  # type: ignore[attr-defined]


def test_the_renderer_loads_beside_the_scenarios_and_the_verdict_does_not_wait_for_it(
    test: Test, monkeypatch, capfd, tmp_path: Path
) -> None:
    before = []
    monkeypatch.setattr(conclusion, "build_report", lambda *_: before.append(capfd.readouterr().err) or tmp_path)
    test(1, result("failed"), meanwhile=lambda: report.preload_renderer.assert_called_once())
    assert "1 scenario failed" in before[0]
    after = capfd.readouterr().err
    assert (f"report: {tmp_path}\n" in after, "scenario failed" in after) == (True, False)


def test_the_chat_has_the_verdict_also_without_a_report(test: Test, monkeypatch: pytest.MonkeyPatch) -> None:
    failing = MagicMock(side_effect=Refusal("Node is missing.", "Get it.", ExitCode.BUILD_FAILED))
    monkeypatch.setattr(conclusion, "build_report", failing)
    (message,) = test(1, result("failed")).chat
    assert message.startswith("*1 scenario failed*")
    assert message.endswith("There is no report. Node is missing. Get it.")


@pytest.mark.parametrize(("is_watch", "code"), [(True, ExitCode.OK), (False, ExitCode.BUILD_FAILED)])
def test_a_watch_keeps_its_answer_without_a_report(test: Test, monkeypatch, is_watch, code) -> None:
    def mark() -> None:
        if is_watch:
            folders.watch_marker_file(folders.results_dir().parent).touch()

    failing = MagicMock(side_effect=Refusal("Node is missing.", "Get it.", ExitCode.BUILD_FAILED))
    monkeypatch.setattr(conclusion, "build_report", failing)
    ended = test(0, result("passed"), meanwhile=mark)
    assert (ended.code, "Promote" in ended.summary) == (code, is_watch)
    assert ended.chat[0].endswith("There is no report. Node is missing. Get it.")


def test_the_chat_is_notified_once_when_faults_begin(test: Test, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("holdfast.runner.kubernetes_platform.open_fault_session", MagicMock())
    cluster, profile = MagicMock(context="staging"), MagicMock()
    profile.fault_namespaces = ["shop"]

    def break_things() -> None:
        for _ in range(2):  # workers
            lifecycle._lazy_fault_session(
                on_cluster(cluster), profile, MagicMock(), settings_from({"HOLDFAST_RUN": "r1"}), MagicMock()
            )()
        eventually(lambda _: bool(Chat.told), is_(True), 30, "the chat was not told")

    first, last = test(0, result("passed"), meanwhile=break_things).chat
    assert first.startswith('Faults begin: run r1 breaks things on purpose in the namespace "shop" of "staging".')
    assert re.match(r"\*1 scenario passed\*", last)


def test_the_chat_gets_its_own_markup() -> None:
    message = messages.run_result_message(
        verdict(KEPT, LOST), [FaultOutage("the database | its machine crashes", KEPT, WAITED)]
    )
    assert message.splitlines() == [
        "*1 of 2 scenarios failed*",
        "Coverage: 2 of 2 promises checked.",
        "",
        "• A ring is missing.",
        f"    {CAUSE}: nobody copies",
        "",
        "*Downtime*",
        "• the database | its machine crashes: 20.10 to 20.40 s, promised 30 s",
    ]


def test_a_message_stays_short_with_many_failures() -> None:
    message = messages.run_result_message(
        verdict(*(replace(LOST, message=f"{n} {'x' * 100_000}") for n in range(50))), []
    )
    assert len(message) < 12_000
    assert message.endswith("The report has 40 more.")


@pytest.mark.parametrize(
    "sign", ["<!channel>", "<b>", "@here", "@octocat", "#12", "[click](x)", "![i](x)", "**x**", "_x_", "~x~", "`x`"]
)
def test_names_and_messages_cause_no_formatting_or_mentions(sign: str) -> None:
    red = result_with(Explanation(f"a {sign} b", causes=[f"c {sign}"]), subject=f"one {sign}")
    judged, failures = verdict(KEPT, red), [FaultOutage(f"d {sign}", red, WAITED)]
    for message in (
        summary(run_with(red, KEPT, failures=failures)),
        messages.run_result_message(judged, failures),
        messages.escape_slack(sign),
    ):
        assert sign not in message


def test_ordinary_words_stay_readable() -> None:
    words = 'synchronous_commit is "off" on db-1 (1.5 s)'
    assert messages.escape_slack(words) == words
    assert f"** {words}\n" in summary(run_with(replace(LOST, message=words)))
