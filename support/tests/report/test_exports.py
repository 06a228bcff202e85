"""results.json and metrics.prom say what summary and exit code say, are valid, and have the documented keys."""

from __future__ import annotations

import json
import re
import shlex
import subprocess
from collections.abc import Iterator
from dataclasses import asdict, fields
from itertools import product
from math import inf
from pathlib import Path
from unittest.mock import MagicMock

import pytest
import yaml
from prometheus_client.parser import text_string_to_metric_families

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.explanation import CAUSE, Advice, Explanation, Suggestion
from holdfast.base.paths import shipped_dir
from holdfast.commands.test import run
from holdfast.facts import folders
from holdfast.facts.commands import CommandRecord
from holdfast.facts.outages import PublishedOutage
from holdfast.facts.requests import RequestFigures
from holdfast.facts.restores import RestoreMeasurement
from holdfast.report.exports.files import METRICS, write_exports
from holdfast.report.stored_explanation import to_json
from holdfast.runner import conclusion
from support.tests.report.test_one_outcome import result, test  # noqa: F401 (a fixture)
from support.tests.report.test_summary import chat  # noqa: F401 (a fixture)

PAGE = shipped_dir() / "support/docs/ci.md"
ODD = 'a "b" \\ #1\nü password: forgotten'
FIX = Advice(
    (Suggestion("Run two.", "kubectl scale --replicas=2"),), "holdfast test", (Suggestion("The log.", "kubectl logs"),)
)
DOWN = Explanation("Away.", causes=["one"], advice=FIX)


@pytest.fixture
def play(test):  # noqa: F811
    return test


def exported(folder: Path) -> tuple[dict, dict[str, list]]:
    """The document, and the samples by name."""
    families = text_string_to_metric_families((folder / "metrics.prom").read_text())
    samples = {family.name.removeprefix("holdfast_"): family.samples for family in families}
    return json.loads((folder / "results.json").read_text()), samples


def state(folder: Path) -> tuple[bool, bool]:
    """Finished and green, on which both files and the summary must agree."""
    document, samples = exported(folder)
    assert [samples[f"run_{key}"][0].value for key in ("finished", "green")] == [
        document["finished"],
        document["green"],
    ]
    assert (folder / "summary.md").read_text().startswith("**1 scenario passed**") == document["green"]
    return document["finished"], document["green"]


def step(status: str, name: str, value: object) -> dict:
    (folders.results_dir() / (source := f"{abs(hash(str(value)))}.json")).write_text(json.dumps(value))
    return {"name": "Then it is back", "status": status, "attachments": [{"name": name, "source": source}]}


def three_scenarios() -> None:
    """All of one name: one kept, one never back and with lost writes, one whose measurement is invalid."""
    for status, least, most, lost in (("passed", 1.5, 2.0, 0), ("failed", 40.0, None, 3), ("broken", 0.0, 0.0, 0)):
        steps = [
            {"name": f"When {ODD}", "status": "passed"},
            step(status, "How long customers waited", asdict(PublishedOutage("writes", least, most, 30.0, 9))),
            step(status, "Writes confirmed and lost", {"primary": {"confirmed": 500, "lost": lost}}),
        ]
        for what in ("time", "loss") if status == "passed" else ():
            steps.append(
                step(status, "What the restore cost", asdict(RestoreMeasurement(what, 1.0, 2.0, 60.0, "kept")))
            )
        raw_result = result(status) | {"name": ODD, "historyId": status, "uuid": status, "steps": steps}
        raw_result["statusDetails"] = {} if status == "passed" else {"message": str(DOWN), "explanation": to_json(DOWN)}
        (folders.results_dir() / f"{status}-result.json").write_text(json.dumps(raw_result))


@pytest.mark.parametrize(
    ("code", "told", "verdicts"),
    [
        (0, result("passed"), ["kept"]),
        (0, result("failed"), ["broken"]),
        (1, result("broken"), ["not known"]),
        (130, result("passed"), ["kept"]),
        (10, None, []),
    ],
    ids=["green", "red", "unknown", "stopped", "refused"],
)
def test_exports_agree_with_summary_and_exit_code(play, tmp_path, code, told, verdicts) -> None:
    ended = play(code, told)
    assert state(tmp_path / "latest") == (True, ended.code == 0)
    document, samples = exported(tmp_path / "latest")
    assert document["headline"].startswith("Every check is green") == (ended.code == 0)
    assert all(text in ended.summary for text in (*document["notes"], *(issue["text"] for issue in document["issues"])))
    assert [promise["verdict"] for promise in document["promises"] if promise["id"] == "WB-101"] == verdicts
    labels = [sample.labels for sample in samples.get("promise_verdict", ())]
    assert {(entry["promise"], entry["verdict"]) for entry in labels} == {
        (entry["id"], entry["verdict"]) for entry in document["promises"]
    }
    assert sum(sample.value for sample in samples.get("promises", ())) == len(labels)


def test_an_old_result_is_exported_with_its_cause_and_advice(play, tmp_path) -> None:
    message = "Away.\nCause:     no disk\nChange:    Run two.\n           kubectl scale --replicas=2"
    play(1, result("failed") | {"statusDetails": {"message": message}})
    document, _ = exported(tmp_path / "latest")
    (issue,) = document["issues"]
    assert (issue["text"], issue["causes"]) == ("Away.", [f"{CAUSE}: no disk"])
    assert issue["change"] == [{"text": "Run two.", "copy": "kubectl scale --replicas=2"}]


def test_a_crashed_run_is_not_green_and_no_report_makes_it_so(play, tmp_path, monkeypatch) -> None:
    def crash() -> None:
        (folders.results_dir() / "a-result.json").write_text(json.dumps(result("passed")))
        raise MemoryError

    play(0, result("passed"))
    assert (run.rebuild_report(), state(tmp_path / "latest")) == (0, (True, True))
    monkeypatch.setenv(folders.RUN_DIR_VARIABLE, str(tmp_path / "next"))
    with pytest.raises(MemoryError):
        play(0, meanwhile=crash)
    assert state(tmp_path / "latest") == (False, False)
    assert 'errors="1"' in (tmp_path / "latest/TESTS-holdfast.xml").read_text()
    assert (run.rebuild_report(), state(tmp_path / "latest")) == (0, (False, False))


def test_rerunning_failures_does_not_finish_a_killed_run(play, tmp_path, monkeypatch) -> None:
    def crash() -> None:
        (folders.results_dir() / "a-result.json").write_text(json.dumps(result("failed")))
        raise MemoryError

    def mended(*_: object) -> int:
        (folders.results_dir() / "a-result.json").write_text(json.dumps(result("passed")))
        return 0

    with pytest.raises(MemoryError):
        play(0, meanwhile=crash)
    monkeypatch.setattr(run, "behave", mended)
    assert run.test(["features/web"], 1, 1, None, notify="", failed=True, in_cluster=False) == ExitCode.PROMISE_BROKEN
    assert state(tmp_path / "latest") == (True, False)


def test_exports_are_written_without_nodejs(play, tmp_path, monkeypatch) -> None:
    failing = MagicMock(side_effect=Refusal("Node is missing.", "Get it.", ExitCode.BUILD_FAILED))
    monkeypatch.setattr(conclusion, "build_report", failing)
    assert play(1, result("failed")).code == ExitCode.BUILD_FAILED
    assert exported(tmp_path / "latest")[0]["headline"] == "1 promise is broken"


@pytest.mark.servers
def test_measurements_are_valid_metrics_and_inconclusive_results_have_none(play, tmp_path) -> None:
    play(1, meanwhile=three_scenarios)
    document, samples = exported(tmp_path / "latest")
    checks = {
        check["verdict"]: (check["writes_lost"], [outage["upper_s"] for outage in check["outages"]])
        for check in document["checks"]
    }
    assert checks == {"kept": (0, [2.0]), "broken": (3, [None]), "not known": (None, [])}
    values = {
        name: [sample.value for sample in family]
        for name, family in samples.items()
        if name.startswith(("outage", "writes"))
    }
    assert values == {
        "outage_lower_bound_seconds": [40, 1.5],
        "outage_upper_bound_seconds": [inf, 2],
        "outage_limit_seconds": [30, 30],
        "writes_confirmed": [500, 500],
        "writes_lost": [3, 0],
    }
    assert samples["writes_lost"][0].labels["scenario"].startswith('a "b" \\ ')
    text = (tmp_path / "latest" / METRICS).read_text()
    assert "password: forgotten" in text, "a scenario's own words are not masked"
    write_exports(tmp_path / "leaky", json.loads(json.dumps(document).replace("forgotten", "hunter22")))
    assert not any("hunter22" in file.read_text() for file in (tmp_path / "leaky").iterdir())
    checked = subprocess.run(["promtool", "check", "metrics"], input=text, text=True, capture_output=True, check=False)
    assert (checked.returncode, checked.stdout + checked.stderr) == (0, "")
    # promtool lets duplicates pass. GitLab cuts a line at `#`, and splits the rest as a shell does.
    series = [words for line in text.splitlines() if (words := shlex.split(line.partition("#")[0]))]
    assert len(dict(series)) == len(series) == sum(map(len, samples.values()))


def keys_of(value: dict, place: str = "") -> Iterator[tuple[str, str]]:
    """Yield each key of results.json with its place, such as ("checks.outages", "lower_s")."""
    for key, entry in value.items():
        yield place, key
        if key == "restore":
            for quantity, measurement in (entry or {}).items():
                for name in (quantity, *measurement):
                    yield "checks.restore", name
        elif isinstance(entry, list) and entry and isinstance(entry[0], dict):
            for item in entry:
                yield from keys_of(item, f"{place}.{key}".lstrip("."))


def quoted_in_cells(markdown: str) -> list[list[list[str]]]:
    """Return the names in backticks in each cell of each table row that begins with such a name."""
    rows = []
    for row in re.findall(r"^\| (`.*) \|$", markdown, re.MULTILINE):
        rows.append([re.findall(r"`([\w.]+)`", cell) for cell in row.split("|")])
    return rows


def documented_keys(markdown: str) -> set[tuple[str, str]]:
    """Return each key in the manual's tables with its place, which the heading above the table names."""
    keys = set()
    for section in markdown.split("\n### ")[1:]:
        heading, _, body = section.partition("\n")
        places = re.findall(r"`([\w.]+)`", heading) or [""]
        for names, _meaning in quoted_in_cells(body):
            keys.update(product(places, names))
    return keys


def test_the_manual_has_every_key_and_gauge_and_no_other(play, tmp_path, monkeypatch) -> None:
    play(0, result("passed") | {"historyId": "failed", "start": 0})  # so that something has changed
    monkeypatch.setenv(folders.RUN_DIR_VARIABLE, str(tmp_path / "next"))
    play(1, meanwhile=three_scenarios)
    document, samples = exported(tmp_path / "latest")
    about_metrics, _, about_json = PAGE.read_text().partition("### Gauges")[2].partition("## Keys of `results.json`")

    keys = set(keys_of(document))
    keys.update(("commands", field.name) for field in fields(CommandRecord))  # only a watch has these two
    keys.update(("checks.requests", field.name) for field in fields(RequestFigures))
    assert documented_keys(about_json) == keys

    documented_labels = {}
    for names, labels, _meaning in quoted_in_cells(about_metrics):
        documented_labels.update(dict.fromkeys(names, labels))
    assert documented_labels == {f"holdfast_{name}": [*series[0].labels] for name, series in samples.items()}
    job = yaml.safe_load((shipped_dir() / "support/docs/gitlab-ci.yml").read_text())["holdfast"]
    assert job["artifacts"]["reports"]["metrics"] == f"reports/latest/{METRICS}"
