"""The verdict of a run: what was not checked is no success, and what broke is never forgotten."""

from __future__ import annotations

import html
import json
import re
from collections import Counter
from collections.abc import Mapping
from pathlib import Path
from unittest.mock import patch

import pytest

from holdfast.base.catalogue import document_items, promises
from holdfast.base.paths import shipped_dir
from holdfast.facts.redaction import REDACTOR
from holdfast.report import catalogue_page
from holdfast.report.catalogue_page import CatalogueRow, SabotageSummary
from holdfast.report.proofs import Proof, read_proofs, store_proof
from holdfast.report.verdict import PromiseResults, RunVerdict, ScenarioResult, judge, read_results, required_topologies
from holdfast.runner import conclusion


def result(status: str, *ids: str, message: str = "") -> ScenarioResult:
    return ScenarioResult(f"{status} {ids}", status, ids, message, folder="shop", subject="shop")


def verdict(*results: ScenarioResult, written: Mapping[str, int] | None = None) -> RunVerdict:
    return judge({"JS-1": "shop", "JS-2": "shop", "PG-1": "postgres"}, written or {"JS-1": 1, "JS-2": 2}, results)


@pytest.mark.parametrize(
    ("statuses", "written", "state"),
    [
        (["passed"], 1, "kept"),
        (["passed", "passed"], 2, "kept"),
        (["passed"], 2, "kept in part"),
        (["passed", "skipped"], 2, "kept in part"),
        (["passed", "failed"], 2, "broken"),
        (["failed", "broken"], 2, "broken"),
        (["passed", "broken"], 2, "not known"),
        (["skipped"], 1, "not checked"),
        ([], 1, "not checked"),
        ([], 0, "not checked"),
    ],
)
def test_the_state_of_a_promise(statuses: list[str], written: int, state: str) -> None:
    judged = PromiseResults("JS-1", written, [result(status, "JS-1") for status in statuses])
    assert judged.state == state
    assert (judged.why == "") == (state == "kept") or statuses


@pytest.mark.parametrize(
    ("statuses", "headline", "coverage"),
    [
        (["passed", "passed"], "All 3 scenarios passed", "2 of 2 promises checked"),
        (["passed"], "All 2 scenarios passed", "2 of 2 promises checked (1 partly)"),
        ([], "1 scenario passed", "1 of 2 promises checked"),
        (
            ["skipped", "skipped"],
            "1 scenario passed",
            "1 of 2 promises checked; 2 selected scenarios could not run here",
        ),
        (["broken"], "1 of 2 scenarios was inconclusive", "1 of 2 promises checked"),
        (["failed", "passed"], "1 of 3 scenarios failed", "2 of 2 promises checked"),
    ],
)
def test_the_summary_judges_what_was_run_and_then_gives_the_coverage(statuses, headline, coverage) -> None:
    lines = verdict(result("passed", "JS-1"), *(result(status, "JS-2") for status in statuses)).lines()
    assert lines == [headline, f"Coverage: {coverage}"]


def test_a_skipped_scenario_counts_once_and_does_not_pass() -> None:
    assert verdict(result("skipped", "JS-1", "JS-2")).lines() == [
        "No scenario was run",
        "Coverage: 0 of 2 promises checked; 1 selected scenario could not run here",
    ]


def test_a_run_passes_only_with_a_check_and_nothing_broken_or_inconclusive() -> None:
    assert verdict(result("passed", "JS-1")).green
    assert not verdict().green
    assert verdict().failure_reasons == "no promise was checked"
    assert not verdict(result("skipped", "JS-1")).green
    for status in ("failed", "broken"):
        red = verdict(result("passed", "JS-1"), result(status, "JS-2", message="Why.\nMore"))
        assert not red.green
        assert "JS-2" in red.failure_reasons
        assert "Why." in red.failure_reasons


def test_an_error_outside_the_scenarios_fails_the_run() -> None:
    run_verdict = verdict(result("passed", "JS-1"), result("broken", message="The run was stopped."))
    assert not run_verdict.green
    assert "The run was stopped." in run_verdict.failure_reasons


def about(subject: str, status: str, *ids: str) -> ScenarioResult:
    return ScenarioResult(subject, status, ids, "Why." * (status == "failed"), folder="postgres", subject=subject)


def test_a_promise_is_kept_when_it_is_kept_for_every_subject() -> None:
    told = [about("orders", "passed", "PG-1"), about("users", "failed", "PG-1"), about("users", "passed", "PG-2")]
    run_verdict = judge({"PG-1": "postgres", "PG-2": "postgres", "JS-1": "shop"}, {"PG-1": 1, "PG-2": 1}, told)
    assert run_verdict.lines() == [
        "1 of 3 scenarios failed",
        "orders: 1 scenario passed",
        "users: 1 of 2 scenarios failed",
        "Coverage: 3 of 4 promises checked",
    ]
    assert (run_verdict.for_promise("PG-1").state, run_verdict.for_promise("PG-2").state) == ("broken", "kept in part")
    assert run_verdict.failure_reasons == "PG-1 for users broken: Why."


def test_a_system_that_is_not_deployed_does_not_count() -> None:
    absent = ScenarioResult("x", "skipped", ["JS-1"], "not delivered", folder="shop")
    run_verdict = judge({"PG-1": "postgres", "JS-1": "shop"}, {"PG-1": 1}, [absent, about("orders", "passed", "PG-1")])
    assert run_verdict.lines() == ["1 scenario passed", "Coverage: 1 of 1 promise checked"]


def test_results_are_read_from_a_folder(tmp_path: Path) -> None:
    label = {"name": "requirement", "value": "JS-1"}
    told = {"name": "x", "status": "failed", "stop": 7, "labels": [label], "statusDetails": {"message": "Why.\nMore"}}
    (tmp_path / "1-result.json").write_text(json.dumps(told))
    (read,) = read_results(tmp_path)
    assert (read.promises, read.status, read.first_line, read.stop) == (["JS-1"], "failed", "Why.", 7)


def test_a_result_with_an_empty_label_is_read(tmp_path: Path) -> None:
    labels = [{"name": "settings"}, {"name": "requirement", "value": "PG-115"}]
    (tmp_path / "a-result.json").write_text(json.dumps({"name": "a", "status": "failed", "labels": labels}))
    assert [(parsed.status, parsed.promises) for parsed in read_results(tmp_path)] == [("failed", ["PG-115"])]


def test_the_last_attempt_of_a_scenario_counts(tmp_path: Path) -> None:
    for stop, status, scenario in ((7, "failed", "a"), (9, "passed", "a"), (8, "failed", "b"), (3, "passed", "b")):
        told = {"name": scenario, "status": status, "stop": stop, "historyId": scenario}
        (tmp_path / f"{stop}-result.json").write_text(json.dumps(told))
    assert [(read.name, read.status) for read in read_results(tmp_path)] == [("b", "failed"), ("a", "passed")]
    told = {"name": "b", "status": "skipped", "stop": 10, "historyId": "b"}
    (tmp_path / "10-result.json").write_text(json.dumps(told))
    assert read_results(tmp_path)[0].status == "failed", "who is skipped the next time is not mended"


def test_every_part_of_the_owners_documents_has_a_promise_that_is_checked_or_is_known_to_have_none() -> None:
    names = conclusion.scenarios_by_promise()
    idle = [
        part
        for part in document_items()
        if not any(names.get(promise_id) or promises()[promise_id].tests for promise_id in part.promises)
    ]
    assert not [(part.name, part.promises) for part in idle]
    assert Counter(part.group for part in document_items() if part.system == "jewelry-shop") == {
        "scripts": 2,
        "E2E groups": 18,
        "Smoke steps": 8,
    }


def test_what_the_report_says_of_the_document() -> None:
    told = [ScenarioResult("x", "passed", ["JS-101", "JS-201"], folder="jewelry-shop", subject="jewelry-shop")]
    run_verdict = judge({promise.id: promise.system for promise in promises().values()}, {}, told)
    assert conclusion.coverage_lines(run_verdict)[1].startswith(
        "E2E groups with a checked promise: 3 of 18; not checked: 3. Service"
    )


def test_the_tests_that_prove_promises_of_the_suite_exist() -> None:
    proved = [promise.tests for promise in promises().values() if promise.tests]
    assert proved
    assert all((shipped_dir() / test).exists() for test in proved)


def test_every_scenario_of_the_features_counts_for_its_promises() -> None:
    names = conclusion.scenarios_by_promise()
    assert len(names["JS-502"]) == 2, "each row of an outline"
    assert set(names) <= set(promises())


def test_proofs_are_kept_and_read(tmp_path: Path) -> None:
    store_proof("JS-S-01", True, ["Authorization: Bearer abcdefghijklmnop"], tmp_path)
    read = read_proofs(tmp_path)["JS-S-01"]
    assert read.caught
    assert "abcdefgh" not in read.words[0]
    assert str(read).startswith("caught on 20")
    assert str(Proof("JS-S-02")) == "never tried here"


def test_the_page_shows_promise_scenarios_result_and_proofs() -> None:
    judged = PromiseResults("JS-1", 1, [result("failed", "JS-1", message="A <ring> is missing.")])
    entry = CatalogueRow(
        "JS-1",
        "No ring is lost.",
        "Stock",
        "0",
        "Smoke step 8",
        ["Stock: x"],
        judged,
        "run 7",
        [SabotageSummary("S", "y")],
    )
    page = catalogue_page.render([entry], {"S": Proof("S", "2026-01-01 10:00", True, ["red"])}, ["1 promises"], "run 7")
    for words in (
        "No ring is lost.",
        "Stock: x",
        "A &lt;ring&gt; is missing.",
        "caught on 2026-01-01 10:00",
        "Smoke step 8",
    ):
        assert words in page
    assert "http" not in page.replace("http-equiv", ""), "it opens without a network"


def test_the_catalogue_of_a_teams_run_has_its_own_scenarios_and_no_example() -> None:
    own = ScenarioResult("Editors <publish>", "passed", [], subject="cms", feature="News", user_location="n.feature:4")
    page = conclusion.catalogue_page(judge({}, {}, [own]), "run")
    assert re.findall('<tr id="(.*?)"', page) == ["n.feature:4"]
    assert "Editors &lt;publish&gt;" in page


def test_a_teams_workspace_lists_the_general_promises_and_no_example(tmp_path, monkeypatch) -> None:
    monkeypatch.setattr(conclusion, "workspace_dir", lambda: tmp_path)
    monkeypatch.setattr(conclusion.folders, "reports_dir", lambda: tmp_path)  # the checkout may have tested an example
    for catalogue in (conclusion.catalogue_page(None, "none"), conclusion.render_catalogue_text()):
        assert ("PG-101" in catalogue, "JS-505" in catalogue) == (True, False)


def test_masking_leaves_the_words_of_the_catalogue_alone() -> None:
    with patch.multiple(REDACTOR, _forms=frozenset(), _normalised_forms=frozenset()):  # other tests register words
        page = conclusion.catalogue_page(None, "none")
    assert "DJANGO_SECRET_KEY: each pod generates its own key" in page
    assert re.findall(r".{40}\[redacted\].{20}", page) == []


def test_a_secret_in_a_result_stays_out_of_the_catalogue() -> None:
    leak = 'No sign-in with password="hunter2hunter2".'
    own = ScenarioResult("Editors publish", "failed", [], leak, subject="cms", user_location="n.feature:4")
    page = conclusion.catalogue_page(judge({}, {}, [own]), "run")
    assert ("No sign-in" in page, "hunter2" in page) == (True, False)


def test_the_page_of_this_catalogue_names_every_promise() -> None:
    page = conclusion.catalogue_page(None, "none")
    assert all(f'id="{promise}"' in page for promise in promises())
    assert all(f"<td>{html.escape(part.name)}</td>" in page for part in document_items()), (
        "and what the owners' documents name"
    )


@pytest.mark.parametrize(
    ("needs", "state"), [("no_leader", "kept"), ("leader", "kept in part"), ("pods", "kept in part")]
)
def test_a_scenario_for_another_store_topology_does_not_count(needs: str, state: str) -> None:
    def ended(status: str, need: str) -> ScenarioResult:
        return ScenarioResult(
            "a",
            status,
            ["DB-1"],
            folder="database",
            subject="db",
            topologies=required_topologies([f"needs.database.{need}"]),
        )

    verdict = judge({"DB-1": "database"}, {"DB-1": 2}, [ended("passed", "leader"), ended("skipped", needs)])
    assert verdict.for_promise("DB-1").state == state
