"""Allure gets results whose steps fit on the first screen, and nothing is lost on the way."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest
from allure_commons.utils import md5

from holdfast.report import report, result_files
from support.tests.screenshot import new_page

HEADLINE = "The shop was down for 41 s."
MESSAGE = HEADLINE + "\nSeen:      a request failed" * 40


def write_result(folder: Path, status: str, concerns: str = "") -> Path:
    folder.mkdir(exist_ok=True)
    (folder / "log-attachment.txt").write_text("a log")
    outcome = {"status": status, "statusDetails": {} if status == "passed" else {"message": MESSAGE}}
    steps = [{"name": f"And step {number}", "status": "passed"} for number in range(7)]
    steps[2] |= outcome | {"attachments": [{"name": "log", "source": "log-attachment.txt"}] * 5}
    result = {
        "uuid": status,
        "name": "Selling rings",
        "description": "Our own words.\n\n**Rule: Sales go on**" + "\n\nMore." * 30,
        "labels": [{"name": "concerns", "value": concerns}, {"name": "tag", "value": "smoke"}],
        "parameters": [{"name": "count", "value": "3"}],
        "steps": steps,
    }
    (folder / f"{status}-result.json").write_text(json.dumps(result | outcome))
    return folder


@pytest.mark.parametrize(
    ("status", "concerns", "expected"),
    [
        ("failed", "product", ["Failed: a promise is broken"]),
        ("broken", "verdict", ["Inconclusive: too little evidence"]),
        ("broken", "", ["Inconclusive: an error in a step, hook or clean-up"]),
        ("skipped", "", ["Skipped, by reason"]),
        ("passed", "", []),
    ],
)
def test_an_exported_result_matches_its_category(tmp_path: Path, status: str, concerns: str, expected: list) -> None:
    result_files.export(write_result(tmp_path / "results", status, concerns), tmp_path)
    trace = json.loads((tmp_path / f"{status}-result.json").read_text())["statusDetails"].get("trace", "")
    rules = json.loads((tmp_path / "categories.json").read_text())
    assert [rule["name"] for rule in rules if re.fullmatch(rule["traceRegex"], trace)] == expected


def test_an_export_loses_nothing_and_keeps_a_teams_categories(tmp_path: Path) -> None:
    (tmp_path / "categories.json").write_text("[]")
    result_files.export(write_result(tmp_path / "results", "failed"), tmp_path)
    result = json.loads((tmp_path / "failed-result.json").read_text())
    assert (result["statusDetails"]["message"], result["description"]) == (HEADLINE, "Our own words.")
    *logs, description = ((tmp_path / file["source"]).read_text() for file in result["attachments"])
    assert logs == ["a log"] * 5
    assert result["statusDetails"]["trace"].startswith(MESSAGE)
    assert "Sales go on" in description
    assert (tmp_path / "categories.json").read_text() == "[]"


@pytest.mark.servers
def test_all_steps_are_on_the_first_screen(tmp_path: Path) -> None:
    for status in ("passed", "failed"):
        write_result(tmp_path / "results", status)
    file = report.build(tmp_path / "results", tmp_path / "index.html", run_name="shop", history=tmp_path / "history")
    last_step = "document.querySelectorAll('[data-testid=test-result-step-header]')[6]"
    with new_page() as page:
        for status in ("passed", "failed"):
            page.open(file, f"#{md5(status)}", width=1280, height=720)
            page.wait_for(f"document.body.innerText.includes('{status.capitalize()}') && !!{last_step}")
            assert 0 < page.evaluate(f"{last_step}.getBoundingClientRect().bottom") <= 680, "the footer begins there"
