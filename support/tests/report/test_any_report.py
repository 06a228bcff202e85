"""Every run gets its report: whatever its messages say, however large it is, with every outage on its first page."""

from __future__ import annotations

import base64
import json
import re
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import Refusal
from holdfast.facts import outages
from holdfast.report import excerpt, first_page, report
from holdfast.report.outages import FaultOutage, read_fault_outages
from holdfast.report.summary import summary
from holdfast.runner import lifecycle
from holdfast.scenario.injection.injector import Injector
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.world import World
from holdfast.verdicts.attempts import Attempt, Journal
from support.tests.marks import marks_tests
from support.tests.report.test_first_page import KEPT, LOST, page, run_with

TRACKER = "google-analytics gtag( googletagmanager"


def write(results: Path, name: str, status: str, evidence: str, **more: Any) -> None:
    results.mkdir(exist_ok=True)
    (results / f"{name}-attachment.txt").write_text(evidence)
    attached = [{"name": "log", "source": f"{name}-attachment.txt", "type": "text/plain"}]
    step = {"name": "When it happens", "status": status, "attachments": attached}
    told = {"uuid": name, "historyId": name, "name": name, "status": status, "start": 1, "stop": 2, "steps": [step]}
    (results / f"{name}-result.json").write_text(json.dumps(told | more))


@pytest.fixture(scope="module")
@marks_tests("servers")
def built(tmp_path_factory: pytest.TempPathFactory) -> tuple[str, str]:
    """The page of a run with room for the evidence of two results in four, and all data that is packed into it."""
    folder = tmp_path_factory.mktemp("report")
    for name in ("green1", "green2", "green3"):
        write(folder / "results", name, "passed", "green log " * 1000, description="![i](http://127.0.0.1/d.png)")
    write(folder / "results", "red", "failed", "red log " * 1000, stop=3, statusDetails={"message": TRACKER})
    first = first_page.render(run_with(replace(LOST, message=TRACKER)))
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(excerpt, "copy_within_limit", partial(excerpt.copy_within_limit, max_bytes=20_000))
        how: dict[str, Any] = {"run_name": f'"{TRACKER}', "history": folder / "history", "first_page": first}
        text = report.build(folder / "results", folder / "index.html", **how).read_text()
    assert len(list((folder / "results").glob("*-attachment.txt"))) == 4
    packed = re.findall(r"""d\(["'][^"']+["'], ?["']([\w+/=]+)["']\)""", text)
    return text, "\n".join(base64.b64decode(encoded).decode() for encoded in packed)


def test_the_name_of_a_tracker_in_a_message_or_a_name_prevents_no_report(built: tuple[str, str]) -> None:
    assert f">{TRACKER}<" in built[0]
    assert "googletagmanager.com" not in built[0]


def test_an_image_in_a_description_is_not_fetched(built: tuple[str, str]) -> None:
    assert "127.0.0.1/d.png" in built[1]
    assert "<img" not in built[1]


def test_a_large_run_keeps_every_scenario_and_the_evidence_of_the_red_ones(built: tuple[str, str]) -> None:
    data = built[1]
    assert all(f'"name":"{name}"' in data for name in ("green1", "green2", "green3", "red"))
    assert (data.count("red log " * 1000), data.count("green log " * 1000)) == (1, 1)
    assert "too large for the attachments of 2 scenarios" in data


def test_long_messages_and_charts_count_as_evidence(tmp_path: Path) -> None:
    long = {"statusDetails": {"message": "m" * 50_000, "trace": "t" * 50_000}, "descriptionHtml": "d" * 50_000}
    write(tmp_path / "results", "red", "failed", "", **long)
    assert excerpt.copy_within_limit(tmp_path / "results", tmp_path / "shown", max_bytes=10_000) == 1
    assert sum(file.stat().st_size for file in (tmp_path / "shown").iterdir()) < 2000


def test_a_report_that_fails_leaves_no_earlier_one_as_the_latest(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("holdfast.facts.folders.reports_dir", lambda: tmp_path)
    (tmp_path / "latest").mkdir()
    (tmp_path / "latest" / "index.html").write_text("green")
    with pytest.raises(Refusal):
        report.build_run(tmp_path / "run", run_name="none")
    assert not (tmp_path / "latest" / "index.html").exists()


def failures(folder: Path, is_failing: Any, *, struck: bool = True, spans: list | None = None) -> list[FaultOutage]:
    """Return the outages of a release at second 5, at ten requests a second.

    `is_failing` picks the failed requests. `spans` receives the downtimes that the timeline marks.
    """
    journal = Journal()
    journal.marks, journal.end_reason = {"taken": 5.0}, "over"
    for n in range(400):
        journal._attempts["look", n] = Attempt(
            "look", n, n / 10, n / 10, n / 10 + 0.01, "fail" if is_failing(n) else "ok"
        )
    world = World(MagicMock(), "wb104")
    world.suite.cluster.mutations, world.suite.settings.keep = [], "none"
    world.traffic = Traffic(MagicMock(), "ledger", "look")
    world.traffic.running_probes.final_journal = journal
    world.things.put(Injector(world, MagicMock(), MagicMock(), {}, {}, has_injected=struck))
    attached: list[dict[str, str]] = []

    def attach(name: str, value: object) -> None:
        (folder / name).write_text(json.dumps(value))
        attached.append({"name": name, "source": name})

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("holdfast.facts.outages.attach_json", attach)
        lifecycle.finish_scenario(world, failed=False, abort=MagicMock())
    if spans is not None:
        spans += world.traffic.step_results.judged_downtimes
    steps = [
        {"name": "When a new version is released"},
        {"name": "When x", "status": "skipped"},
    ]
    write(folder, "release", "failed", "", steps=steps, attachments=attached)
    return read_fault_outages(folder)


def rows(found: list[FaultOutage]) -> list[str]:
    return [f"{failure.description}: {outages.format_outage_duration(failure.outage)}" for failure in found]


def test_every_outage_of_a_release_is_on_the_first_page_and_in_the_summary(tmp_path: Path) -> None:
    found = failures(tmp_path, lambda n: 60 <= n < 170 or 300 <= n < 314 or n == 380)
    assert rows(found) == [
        "a new version is released: 10.89 to 11.11 s",
        "a new version is released (another outage): 1.29 to 1.51 s",
    ]
    told = first_page.render(run_with(LOST, failures=found))
    assert "<b>125 requests failed, down for 10.89 to 11.11 s</b>" in told
    assert "nothing was broken" not in told
    row = "| a new version is released | 125 requests failed, down for 10.89 to 11.11 s |  |"
    assert row in summary(run_with(LOST, failures=found))


@pytest.mark.parametrize(
    ("away", "length"),
    [
        (lambda n: False, "at most 0.11 s"),
        (lambda n: 60 < n < 300 and n % 2, "23.79 to 24.01 s"),
        (lambda n: n >= 300, "at least 9.89 s with no recovery observed"),
    ],
    ids=["nobody", "every other customer", "to the end"],
)
def test_an_outage_lasts_from_its_first_failure_to_its_last(tmp_path: Path, away: Any, length: str) -> None:
    assert rows(failures(tmp_path, away)) == [f"a new version is released: {length}"]


def test_the_timeline_marks_an_outage_with_the_figure_of_the_text(tmp_path: Path) -> None:
    spans = []
    (found,) = failures(tmp_path, lambda n: 60 <= n < 190 or n == 215, spans=spans)
    (span,) = spans
    assert span.label == f"Failing on and off: {outages.format_outage_duration(found.outage)}"
    assert found.outage.least <= span.end - span.start <= found.outage.most + 0.01


def test_traffic_without_a_fault_reports_no_outage(tmp_path: Path) -> None:
    assert failures(tmp_path, lambda n: False, struck=False) == []


def test_a_fault_without_traffic_is_reported_as_not_measured() -> None:
    assert "no customers were observed through a failure" in page(replace(KEPT, is_disruptive=True))
