"""The reports list each team's scripts and tests by name, and claim no more than has run."""

import html
import re

import pytest

from holdfast.base.catalogue import DocumentItem, document_items, promise_ids_by_tag, promises
from holdfast.facts import folders
from holdfast.report import first_page
from holdfast.report.model import ScenarioReport, build_run_report
from holdfast.report.scripts import ScriptResult
from holdfast.report.summary import summary
from holdfast.report.verdict import ScenarioResult, judge
from holdfast.runner import conclusion


@pytest.fixture(autouse=True)
def _no_earlier_runs(tmp_path, monkeypatch):
    monkeypatch.setattr(folders, "reports_dir", lambda: tmp_path)


def run_with(statuses):
    """Build a run with one scenario for each of these promises."""
    systems = {promise.id: promise.system for promise in promises().values()}
    results = [
        ScenarioResult(promise, status, [promise], folder=systems[promise], subject=systems[promise], uuid=promise)
        for promise, status in statuses.items()
    ]
    return build_run_report(judge(systems, dict.fromkeys(systems, 1), results), map(ScenarioReport, results), {})


def visible_text(page):
    return " ".join(html.unescape(re.sub("<[^>]+>", " ", page)).split())


@pytest.mark.parametrize(
    ("first", "second", "combined"),
    [
        ("kept", "kept", "kept"),
        ("kept", "not run", "kept in part"),
        ("kept", "skipped", "kept in part"),
        ("kept in part", "kept in part", "kept in part"),
        ("kept", "not known", "not known"),
        ("broken", "not known", "broken"),
        ("skipped", "not run", "skipped"),
        ("not run", "not run", "not run"),
    ],
)
def test_a_script_is_kept_only_if_all_its_promises_are(first, second, combined):
    assert (
        ScriptResult(DocumentItem("shop", "scripts", "a.sh", ("A", "B")), {"A": first, "B": second}).verdict == combined
    )


def test_both_pages_list_the_18_tests_by_name_with_their_results():
    run = run_with(dict.fromkeys(promise_ids_by_tag()["jewelry-shop.e2e"], "passed") | {"JS-502": "failed"})
    page = first_page.render(run)
    first, catalogue = visible_text(page), visible_text(conclusion.catalogue_page(run.verdict, "run"))
    names = [part.name for part in document_items() if part.group == "E2E groups"]
    assert len(names) == 18
    for name in names:
        verdict = "broken" if name == "8. PostgreSQL Automatic Failover" else "kept"
        assert f"{verdict} {name}" in first
        assert f"{name} {verdict}" in catalogue
    for report in (first, catalogue, summary(run)):
        assert "17 of 18 tests kept, 1 broken" in report
    assert f'href="#{run.verdict.for_promise("JS-502").results[0].page_id}">8. PostgreSQL' in page


def test_a_test_that_ran_in_part_names_what_is_missing():
    page = visible_text(first_page.render(run_with({"JS-501": "passed", "JS-505": "skipped"})))
    assert "partly checked 8. PostgreSQL Automatic Failover JS-502 not run; JS-505 skipped" in page
    assert "not run smoke-test-user-journey.sh" in page


def test_every_script_is_listed_for_its_own_system_only():
    scripts = [part for part in document_items() if part.tag]
    for script in scripts:
        page = visible_text(first_page.render(run_with(dict.fromkeys(script.promises, "passed"))))
        assert f"✓ kept {script.name} @{script.tag}" in page
        assert {other.system for other in scripts if f"@{other.tag}" in page} == {script.system}


def test_a_run_of_general_features_lists_no_scripts():
    run = run_with({"PG-101": "passed"})
    assert "Test script" not in first_page.render(run) + summary(run)


def test_the_catalogue_claims_nothing_for_what_has_never_run():
    page, console = conclusion.catalogue_page(None, "none"), conclusion.render_catalogue_text()
    statuses = {re.fullmatch(r"\S+ +(.+?) +\d+ scenarios .*", line)[1] for line in console.splitlines()}
    own_tests = {"covered by holdfast's own tests", "partly covered by holdfast's own tests"}
    assert statuses == {"never checked", *own_tests}
    last_results = re.findall(r"</ul></td><td>([^<]*)", page)
    assert len(last_results) == len(promises())
    assert set(last_results) == {"not checked", *own_tests}
    assert re.search(r"HF-09 +partly covered", console)
    for word in ("k3d", "setup-kind", "pdb", "GitHub Actions", "compose-e2e", "7.5 minutes", "24 hours", "race det"):
        rows = re.findall(rf"<tr><td>[^<]*{word}.*?</tr>", page)
        assert rows, word
        for row in rows:
            assert "Not tested:" in row
            assert "own tests" not in row
