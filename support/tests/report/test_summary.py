"""The Markdown summary and the chat notification of a run."""

from __future__ import annotations

import json
import threading
from collections.abc import Iterator
from dataclasses import replace
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import ClassVar

import pytest

from holdfast import cli
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.explanation import CAUSE, Explanation
from holdfast.commands.test import run
from holdfast.facts import folders
from holdfast.facts.writes import WriteCounts
from holdfast.report.outages import FaultOutage
from holdfast.report.summary import post_to_webhook, summary
from support.tests.report.test_first_page import FIX, KEPT, LOST, MISSING_RING, PATCH, WAITED, result_with, run_with


def test_the_summary_has_the_verdict_each_cause_its_fix_and_what_the_failure_cost() -> None:
    red = result_with(replace(MISSING_RING, advice=FIX), uuid="red")
    failures = [FaultOutage("the database | its machine crashes", KEPT, WAITED)]
    assert summary(run_with(KEPT, red, failures=failures, writes=WriteCounts(400, 0))).split("\n\n") == [
        "**1 of 2 scenarios failed**",
        "- Coverage: 2 of 2 promises checked.",
        "**✕ Failed:** A ring is missing.",
        f"- {CAUSE}: nobody copies",
        f"Fix: Turn copies on.\n````\n{PATCH}\n````",
        f"Run again:\n```\n{FIX.prove}\n```",
        "| Fault | Downtime | Limit | In time | Confirmed writes |\n"
        "| --- | --- | --- | --- | --- |\n"
        "| the database &#124; its machine crashes | 20.10 to 20.40 s | 30 s | ✓ within the limit "
        "| none of 400 lost |\n",
    ]


def test_the_summary_names_what_was_skipped_and_the_remedy() -> None:
    skipped = replace(LOST, status="skipped", message="this account may not patch pods")
    assert "- Skipped JS-2: this account may not patch pods" in summary(run_with(KEPT, skipped)).splitlines()
    unknown = result_with(Explanation("Not judged.", causes=["word " * 100], remedies=["name it"]), status="broken")
    assert " word ...\n\nFix: name it\n" in summary(run_with(unknown))


def test_the_summary_does_not_repeat_the_inconclusive_label() -> None:
    result = result_with(Explanation("Inconclusive: the setup failed."), status="broken")
    assert "**? Inconclusive:** the setup failed." in summary(run_with(result)).splitlines()


class Chat(BaseHTTPRequestHandler):
    """Keeps what it is told; one of its rooms is closed."""

    told: ClassVar[list[str]] = []

    def do_POST(self) -> None:
        """A message comes."""
        self.told.append(json.loads(self.rfile.read(int(self.headers["Content-Length"])))["text"])
        self.send_response(403 if self.path == "/closed" else 200)
        self.end_headers()

    def log_message(self, *_: object) -> None:
        """Nothing is printed."""


@pytest.fixture
def chat() -> Iterator[str]:
    Chat.told.clear()
    with ThreadingHTTPServer(("127.0.0.1", 0), Chat) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def test_the_webhook_is_called_and_no_error_reveals_its_url(chat: str) -> None:
    assert post_to_webhook("All is well.", f"{chat}/open") == ""
    assert post_to_webhook("All is well.", f"{chat}/closed") == "the webhook returned HTTP 403"
    assert Chat.told == ["All is well."] * 2
    assert post_to_webhook("All is well.", "http://127.0.0.1:1/secret") == "ConnectError"


def test_the_chat_is_notified_of_a_run_that_cannot_start(
    chat: str, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    def refuse(_: object) -> None:
        raise Refusal("No cluster answers.", "Start one.", ExitCode.NO_PLATFORM)

    monkeypatch.setattr(run.platform_choice, "choose_and_export", refuse)
    monkeypatch.setattr(folders, "reports_dir", lambda: tmp_path)
    with pytest.raises(Refusal):
        run.test([], nodes=1, jobs=1, seed=None, notify=chat, failed=False, in_cluster=False)
    assert Chat.told == ["The tests could not begin: No cluster answers. Start one."]
    assert (
        "<h1>This run has no results</h1><p>The tests could not begin" in (tmp_path / "latest/index.html").read_text()
    )


@pytest.mark.parametrize("start", ["chat.example.org", "http://chat.example.org", "http://localhost.example.org"])
def test_an_invalid_webhook_url_is_rejected_without_showing_it(start: str, capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit):
        cli.main(["test", "--notify", f"{start}/secret"])
    assert "the URL must start with https://" in (told := capsys.readouterr().err)
    assert "secret" not in told
