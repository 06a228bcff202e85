"""The first page says what an owner asks: is it kept, what is broken and why, how long did customers wait."""

from __future__ import annotations

import html
import json
import re
from dataclasses import asdict, replace
from pathlib import Path

import pytest

from holdfast.base.catalogue import Promise
from holdfast.base.explanation import (
    AFTERWARDS,
    EXPECTED,
    MEANWHILE,
    Advice,
    Detail,
    Explanation,
    Suggestion,
)
from holdfast.facts.metrics import LatencyStats, RunUsage, WorkloadUsage
from holdfast.facts.outages import PublishedOutage
from holdfast.facts.writes import WriteCounts, writes_of
from holdfast.report.environment import FULL_RUN_COMMAND_PROPERTY
from holdfast.report.first_page import render, render_without_results
from holdfast.report.issues import shortened
from holdfast.report.labels import RUN_ERROR_NAME
from holdfast.report.model import RunReport, ScenarioReport, build_run_report
from holdfast.report.outages import FaultOutage, read_fault_outages
from holdfast.report.outcome import AllureOutcome, with_diagnosis
from holdfast.report.page.matrix import render_matrices
from holdfast.report.subjects import name_targets
from holdfast.report.summary import summary
from holdfast.report.verdict import ReportedStep, RunVerdict, ScenarioResult, judge
from holdfast.verdicts.recovery_budget import budget

PROMISES = {
    "JS-1": Promise("JS-1", "Sales go on within 30 seconds.", "Database", "disruptive", system="shop"),
    "JS-2": Promise("JS-2", "No <ring> is lost.", "Stock", "none", system="shop"),
}
WAITED = PublishedOutage("sales at the entrance", 20.1, 20.4, 30.0, tried=400)
ANSWERS = [
    LatencyStats("sales", "in normal operation", 20.0, 0, {20: 380, 100: 20}),
    LatencyStats("sales", "while something was broken", 40.0, 8, {20: 390, 3000: 2}),
]
USED = RunUsage([WorkloadUsage("database", 0.5, 1.25, 2**30, 2**31)], 12)
KEPT = ScenarioResult("Sales go on", "passed", ["JS-1"], folder="shop", subject="shop", stop=60_000, start=1_000)
MISSING_RING = Explanation("A ring is missing.", causes=["nobody copies"], observations=["9 rings"])
LOST = replace(
    KEPT,
    name="Rings stay",
    status="failed",
    promises=["JS-2"],
    message=str(MISSING_RING),
    explanations={str(MISSING_RING): MISSING_RING},
    rerun_command="holdfast test --context staging --tags @JS-2",
)
PATCH = "kubectl apply -f - <<'END'\nspec:\n  copies: \"1\"  # ``` & <more>\nEND"
FIX = Advice((Suggestion("Turn copies on.", PATCH),), "holdfast test --tags '@JS-1 or @JS-2'")


def result_with(explanation: Explanation, **changes) -> ScenarioResult:
    """Return a result like `LOST` that has stored this explanation."""
    return replace(LOST, message=str(explanation), explanations={str(explanation): explanation}, **changes)


def verdict(*results: ScenarioResult) -> RunVerdict:
    return judge({promise.id: promise.system for promise in PROMISES.values()}, {"JS-1": 1, "JS-2": 1}, results)


def run_with(*results: ScenarioResult, failures=(), writes=None) -> RunReport:
    """The failures and the writes are those of the first result."""
    checks = [ScenarioReport(result) for result in results]
    if failures or writes:
        checks[0] = ScenarioReport(results[0], "the database crashes", failures, writes)
    return build_run_report(verdict(*results), checks, {"holdfast": "1.2", "Images of shop": "shop:<7>"}, PROMISES)


def page(*results: ScenarioResult, outage: PublishedOutage | None = None, writes=None) -> str:
    failures = [FaultOutage("the database crashes", KEPT, outage)] if outage else []
    return render(run_with(*results, failures=failures, writes=writes), None, ANSWERS, USED).split("</style>")[1]


def words_of(rendered: str) -> str:
    return " ".join(html.unescape(re.sub("<[^>]+>", " ", rendered)).split())


def test_a_broken_promise_comes_first_with_its_cause_and_rerun_command() -> None:
    rendered = words_of(page(KEPT, LOST))
    for words in (
        "1 of 2 scenarios failed Coverage: 2 of 2 promises checked Rings stay",
        "Seen A ring is missing. 9 rings Cause nobody copies",
        "Run again holdfast test --context staging --tags @JS-2 Promise No <ring> is lost. JS-2",
    ):
        assert words in rendered


def test_no_command_is_made_up_for_a_result_that_does_not_name_its_cluster() -> None:
    assert "Run again" not in page(KEPT, replace(LOST, rerun_command=""))


def test_requests_of_which_none_was_answered_have_no_response_time() -> None:
    rendered = render(run_with(KEPT), None, [LatencyStats("sales", "while something was broken", 20.0, 400, {})])
    assert "0.0 no answer no answer no answer 100.00 %" in words_of(rendered)


def test_the_fix_and_its_proof_can_be_copied_as_they_stand() -> None:
    rendered = page(result_with(replace(MISSING_RING, advice=FIX)))
    assert [html.unescape(block) for block in re.findall("<pre>(.*?)</pre>", rendered, re.S)[:2]] == [PATCH, FIX.prove]
    assert "Fix Turn copies on." in words_of(rendered)


def test_what_happened_meanwhile_follows_the_cause() -> None:
    lost = Explanation("Lost.", observations=["no copy"], meanwhile=["the disk is full"])
    assert f"Lost. no copy {MEANWHILE} the disk is full" in words_of(page(result_with(lost)))
    diagnosed = result_with(replace(lost, causes=["nobody copies"]))
    assert f"Cause nobody copies {MEANWHILE} the disk is full" in words_of(page(diagnosed))
    assert f"- Cause: nobody copies\n- {MEANWHILE}: the disk is full" in summary(run_with(diagnosed))


@pytest.mark.parametrize(
    ("subjects", "names"),
    [
        (
            {"db of a": "postgres", "www of a": "web", "a": "own"},
            ["the database db", "the website www", "a"],
        ),
        ({"db of a": "postgres", "db of b": "database"}, ["the database db of a", "the database db of b"]),
        ({"cache of a": "redis", "jobs of a": "queue", "b": "own"}, ["the cache", "the queue jobs", "b"]),
    ],
)
def test_subjects_have_plain_names_and_their_profile_only_where_it_tells_them_apart(subjects, names) -> None:
    assert [target.name for target in name_targets(subjects).values()] == names


def test_one_failure_can_keep_one_promise_and_break_another() -> None:
    both = replace(LOST, promises=["JS-1", "JS-2"], outcomes_by_promise={"JS-1": ("passed", "")})
    matrix = re.search('<table class="matrix">.*?</table>', page(both, writes=WriteCounts(4927, 51)))[0]
    assert words_of(matrix) == (
        "Promise The database crashes Sales go on within 30 seconds. JS-1 ✓ kept No <ring> is lost. JS-2 ✕ broken"
    )


def test_a_green_row_of_the_matrix_says_that_another_check_has_broken_its_promise() -> None:
    run = run_with(KEPT, replace(LOST, promises=["JS-1"], uuid="harmless"), writes=WriteCounts(1, 0))
    assert words_of(next(render_matrices(run, "shop"))).endswith("JS-1 With its other checks: ✕ broken ✓ kept")


def test_many_failures_make_several_matrices_and_none_is_left_out() -> None:
    results = [replace(KEPT, uuid=str(number)) for number in range(19)]
    run = build_run_report(
        verdict(*results), [ScenarioReport(result, f"fault {result.uuid}") for result in results], {}, PROMISES
    )
    assert [matrix.count("</i> kept") for matrix in render_matrices(run, "shop")] == [4, 5, 5, 5]


def test_an_auditor_finds_writes_skips_and_versions_and_no_claim_of_compliance() -> None:
    skipped = replace(LOST, status="skipped", message="it needs three nodes")
    rendered = words_of(page(KEPT, skipped, outage=WAITED, writes=WriteCounts(4927, 0)))
    for words in (
        "none of 4,927 lost",
        "Rings stay JS-2 it needs three nodes",
        "Began 1 January 1970, 00:00 UTC",
        "Version of holdfast 1.2 Version of Kubernetes not recorded Images of shop shop:<7>",
        "It is no certificate",
    ):
        assert words in rendered


def test_the_words_of_users_and_servers_are_escaped_and_redacted() -> None:
    bad = '"><img src=x> password=hunter2hunter2'
    explanation = Explanation(bad, causes=[bad], advice=Advice((Suggestion(bad, bad),), bad))
    red = result_with(explanation, name=bad, subject=bad)
    checks = [ScenarioReport(red, bad, [FaultOutage(bad, red, replace(WAITED, who=bad, after=bad, risk=bad))])]
    run = replace(build_run_report(verdict(red), checks, {"Kubernetes": bad, "run": bad}, PROMISES), caveats=[bad])
    for rendered in (render(run), render_without_results(bad)):
        assert ("&lt;img" in rendered, "<img" in rendered, "hunter2" in rendered) == (True, False, False)


@pytest.mark.parametrize(
    ("statuses", "lost"),
    [(["passed"], WriteCounts(12, 0)), (["passed", "failed"], WriteCounts(12, 0)), (["broken"], None), ([], None)],
)
def test_writes_count_as_they_were_last_read_by_a_step_that_judged_them(tmp_path, statuses, lost) -> None:
    for name, missing in (("early", 3), ("last", 0)):
        (tmp_path / name).write_text(json.dumps({"the list": {"confirmed": 12, "lost": missing}}))
    attached = [{"name": "Writes confirmed and lost", "source": name} for name in ("early", "last")]
    assert writes_of({"steps": [{"status": status, "attachments": attached} for status in statuses]}, tmp_path) == lost


def test_slow_settings_are_listed_before_the_effects_of_the_fault() -> None:
    cause = budget("takeover", ("down-after", 60)).describe_excess(30)
    rendered = page(result_with(Explanation("It took too long.", causes=["2 of 3 replicas"], observations=[cause])))
    assert rendered.index("down-after 60") < rendered.index("2 of 3 replicas")


@pytest.mark.parametrize(
    ("results", "headline"),
    [
        ([KEPT], "1 scenario passed"),
        ([KEPT, replace(KEPT, promises=["JS-2"])], "All 2 scenarios passed"),
        ([KEPT, replace(LOST, status="broken")], "1 of 2 scenarios was inconclusive"),
        ([KEPT, LOST, replace(LOST, status="broken")], "1 of 3 scenarios failed, and 1 was inconclusive"),
        ([replace(LOST, promises=["JS-1", "JS-2"], outcomes_by_promise={"JS-1": ("passed", "")})], "1 scenario failed"),
        ([KEPT, replace(LOST, status="broken", promises=[])], "The run had 1 error; 1 scenario passed"),
        (
            [KEPT, replace(KEPT), ScenarioResult(RUN_ERROR_NAME, "broken", ())],
            "The run did not end normally; 2 scenarios passed",
        ),
        ([replace(KEPT, status="skipped")], "No scenario was run"),
        ([], "No scenario was run"),
    ],
)
def test_the_headline_is_true_for_every_run(results: list[ScenarioResult], headline: str) -> None:
    rendered = page(*results)
    assert f"</i>{headline}</h1>" in rendered
    assert ('<h1 class="kept">' in rendered) == (headline in ("1 scenario passed", "All 2 scenarios passed"))


@pytest.mark.parametrize(
    ("outage", "style", "words"),
    [
        (WAITED, "kept", "20.10 to 20.40 s"),
        (replace(WAITED, least=0.0, most=0.1), "kept", "at most 0.10 s"),
        (replace(WAITED, most=30.2), "not-known", "20.10 to 30.20 s"),
        (replace(WAITED, most=None), "not-known", "at least 20.10 s with no recovery observed"),
        (replace(WAITED, least=31.0, most=31.5), "broken", "31.00 to 31.50 s"),
        (replace(WAITED, most=29.0), "kept", "customers wait 20.10 to 29.00 s. That is close to the 30 s promised."),
        (
            replace(WAITED, risk="the settings allow 63 s"),
            "kept",
            "When the database crashes, the settings allow 63 s.",
        ),
    ],
)
def test_each_failure_shows_how_long_customers_waited_beside_the_promise(
    outage: PublishedOutage, style: str, words: str
) -> None:
    rendered = page(KEPT, outage=outage)
    assert "The database crashes" in rendered
    assert "promised 30 s" in rendered
    assert f'<div class="bar {style}"' in rendered
    assert words in rendered


def test_an_outage_without_a_limit_has_no_bar_and_says_what_it_is() -> None:
    rendered = page(LOST, outage=replace(WAITED, promised=None))
    assert 'class="bar' not in rendered
    assert "20.10 to 20.40 s Sales at the entrance, the longest time in which none was served" in words_of(rendered)


def test_two_outages_of_one_fault_each_name_their_start() -> None:
    later = FaultOutage("the database crashes (after it was back)", KEPT, replace(WAITED, after="it was back"))
    whole = FaultOutage("the database crashes", KEPT, replace(WAITED, promised=None))
    rendered = render(run_with(KEPT, failures=[later, whole]))
    assert re.findall("counted from [^<]*", rendered) == ["counted from when it was back", "counted from the failure"]


def test_two_checks_of_one_failure_are_told_apart() -> None:
    checks = [
        ScenarioReport(result, "it crashes", [FaultOutage("it crashes", result, WAITED)]) for result in (KEPT, LOST)
    ]
    rendered = render(build_run_report(verdict(KEPT, LOST), checks, {}, PROMISES))
    assert re.findall("In the check: ([^<]*)", rendered) == ["Sales go on", "Rings stay"]


def test_missing_measurements_are_explained() -> None:
    rendered = page(KEPT)
    assert "Not measured: no fault was injected" in rendered
    unmeasured = render(run_with(KEPT), usage=RunUsage(missing="the account may not <look>"))
    assert "Not measured: this run sent too few requests" in unmeasured
    assert "Not measured: the account may not &lt;look&gt;." in unmeasured


@pytest.mark.parametrize("commands", [[], ["holdfast test --context staging"]])
def test_the_full_run_command_is_shown_only_if_it_was_recorded(commands) -> None:
    rendered = render(
        build_run_report(
            verdict(KEPT),
            [ScenarioReport(KEPT)],
            {FULL_RUN_COMMAND_PROPERTY: commands[0]} if commands else {},
            PROMISES,
        )
    )
    assert "A full run adds those that fit this platform" in rendered
    assert re.findall("<pre>(.*?)</pre>", rendered) == commands


def test_identical_failures_share_a_card_and_a_fix_but_are_both_counted() -> None:
    def red(name: str, status: str, words: str) -> ScenarioResult:
        steps = (
            Suggestion("[no-copy] Save first.", codes=["no-copy"]),
            Suggestion("[no-copy] Turn copies on.", "copies: 1", codes=["no-copy"]),
        )
        explanation = Explanation(words, advice=Advice(steps, f"prove {name}"))
        return result_with(explanation, name=name, status=status)

    rendered = page(red("a", "failed", "Lost."), red("b", "broken", "Refused."), red("c", "broken", "Refused."))
    assert re.findall("<pre>(.*?)</pre>", html.unescape(rendered), re.S) == [
        "copies: 1",
        "prove a",
        "prove b &&\nprove c",
    ]
    assert (rendered.count("<b>Refused."), rendered.count("[no-copy] The same as above.")) == (1, 1)
    assert "1 broken ○ 1 not run broken promises also have 2 inconclusive checks" in words_of(rendered)


def test_a_later_error_appears_once_and_does_not_hide_the_observations() -> None:
    restart = "web-1 has restarted once"
    first = Explanation("Turned away.", observations=["no preStop hook"])
    both = first.followed_by(Explanation("A restart.", observations=[restart]), AFTERWARDS)
    diagnosed = with_diagnosis(AllureOutcome("failed", both), [restart]).explanation
    assert str(diagnosed).count(restart) == 1
    assert f"no preStop hook Afterwards: A restart. Cause {restart}" in words_of(page(result_with(diagnosed)))


@pytest.mark.parametrize(
    ("failed", "words"),
    [
        (0, "no request failed, with at most 2.59 s between two responses"),
        (406, "406 requests failed, down for at most 2.59 s"),
        (None, "at most 2.59 s"),
    ],
)
def test_an_outage_without_a_limit_says_whether_requests_failed(failed, words) -> None:
    assert f"<b>{words}</b>" in page(KEPT, outage=PublishedOutage("pages", 0.0, 2.59, None, 3000, failed=failed))


def test_response_times_errors_and_use_have_their_units_and_the_number_of_samples() -> None:
    rendered = page(KEPT)
    for row in (
        "sales in normal operation|400|20.0|24 ms|20 ms|100 ms|0.00 %",
        "sales while something was broken|400|9.8|35 ms|20 ms|20 ms|2.00 %",
        "database|0.50|1.25|1024 MiB|2048 MiB",
    ):
        assert row.replace("|", " ") in words_of(rendered)
    assert "12 samples, one every 15 seconds, from the metrics API of the cluster" in rendered


def test_failures_with_one_reason_are_one_recommendation() -> None:
    risky = replace(WAITED, risk="the settings allow 63 s")
    failures = [FaultOutage("the database crashes", KEPT, risky), FaultOutage("its machine stops", KEPT, risky)]
    rendered = render(run_with(KEPT, failures=failures))
    assert "When the database crashes, or when its machine stops, the settings allow 63 s." in rendered


def test_a_fault_is_described_by_its_when_steps(tmp_path: Path) -> None:
    (tmp_path / "x.json").write_text(json.dumps(asdict(WAITED)))
    attached = {"attachments": [{"name": "How long customers waited", "source": "x.json"}]}
    names = ("Given customers buy", "When the database crashes", "And this machine crashes", "Then sales go on")
    steps = [{"name": name} for name in names]
    rendered = {"name": "Sales go on", "status": "passed", "steps": [*steps[:3], steps[3] | {"steps": [attached]}]}
    (tmp_path / "1-result.json").write_text(json.dumps(rendered))
    (failure,) = read_fault_outages(tmp_path)
    assert (failure.description, failure.outage) == ("the database crashes, then a machine crashes", WAITED)


def unfolded_words(rendered: str) -> str:
    return words_of(re.sub("<details>.*?</details>", "", rendered, flags=re.S))


@pytest.mark.parametrize(("details", "expected"), [([Detail(EXPECTED, "200")], "200"), ([], "they get /news")])
def test_a_card_marks_the_failing_step_and_compares_expected_with_actual(details, expected) -> None:
    steps = [ReportedStep(f"Given page {number}", "passed") for number in range(20)]
    steps += [ReportedStep("Then they get /news", "failed"), ReportedStep("And it is new", "skipped")]
    result = result_with(Explanation("No page.", observations=["was 404"], details=details), steps=steps)
    shown = unfolded_words(page(result))
    assert "✓ Given page 19 ✕ Then they get /news failed \u2013 And it is new not run" in shown
    assert f"Expected {expected} Seen No page. was 404" in shown
    assert "Given page 0" not in shown


def test_a_card_shows_the_downtime_with_its_limit() -> None:
    assert "Downtime Down for 20.10 to 20.40 s (limit 30 s)" in unfolded_words(page(LOST, outage=WAITED))


def test_a_long_command_is_folded_but_never_its_warning() -> None:
    warning = "Add a volume. " * 50 + "THIS EMPTIES the cache."
    shown = unfolded_words(page(result_with(replace(MISSING_RING, advice=Advice((Suggestion(warning, PATCH),))))))
    assert (warning in shown, "kubectl apply" in shown) == (True, False)


def test_several_failures_are_listed_with_their_causes_before_the_first_card() -> None:
    rendered = page(LOST, result_with(Explanation("Slow.", observations=["9 s"]), name="Sales are quick", uuid="2"))
    overview = words_of(rendered.partition("<article")[0])
    assert overview.endswith("A ring is missing. Cause: nobody copies ✕ Sales are quick shop JS-2 Slow. 9 s")
    assert re.findall('data-target="(card.*?)"', rendered) == re.findall('<article [^>]* id="(.*?)"', rendered)


def test_a_teams_features_go_by_their_names_except_in_the_exports() -> None:
    own = replace(LOST, promises=[], folder="own", feature="Publishing", user_location="features/news.feature:4")
    run = run_with(replace(KEPT, subject="www of shop"), own)
    assert "Publishing: 1 scenario failed" in run.verdict.lines()
    assert "as a whole" not in render(run)
    assert run.subjects["shop"].exported_name == "shop as a whole"


def test_the_header_names_what_was_not_checked() -> None:
    header = unfolded_words(page(KEPT).partition("<section")[0])
    assert header.endswith("Not checked: No <ring> is lost.")
    assert "- Not checked: No &lt;ring&gt; is lost." in summary(run_with(KEPT))
    assert "Not checked" not in page(KEPT, LOST)


def test_many_unchecked_promises_are_named_by_their_capabilities() -> None:
    backups = {f"JS-{number}": Promise(f"JS-{number}", "It is saved.", "Backups") for number in range(3, 7)}
    catalogue = PROMISES | backups
    judged = judge(dict.fromkeys(catalogue, "shop"), dict.fromkeys(catalogue, 2), [KEPT])
    shown = unfolded_words(render(build_run_report(judged, [ScenarioReport(KEPT)], {}, catalogue)))
    assert "Not checked: Stock (1 promise); Backups (4 promises). Partly checked: Sales go on within 30" in shown


def test_a_pass_does_not_stand_under_the_claim_of_its_whole_feature() -> None:
    assert "survive" not in page(replace(KEPT, feature="Sales survive the loss of a database server"))


def test_slow_responses_are_not_called_an_outage() -> None:
    slow = replace(WAITED, least=0.61, most=0.86, failed=0)
    failures = [
        FaultOutage("it crashes", LOST, slow),
        FaultOutage("it crashes (another outage)", LOST, replace(slow, another=True)),
    ]
    run = run_with(LOST, failures=failures)
    shown = words_of(render(run).split("</style>")[1])
    assert "Slow: no request failed, but responses stalled for 0.61 to 0.86 s (limit 30 s) Slow again:" in shown
    assert not re.findall("down for|another outage|further outage", shown + summary(run), re.IGNORECASE)


def test_a_promise_without_a_limit_of_its_own_shows_that_of_its_step() -> None:
    assert "Sales go on within 30 seconds. JS-1 30 s ✓ kept" in words_of(page(KEPT, outage=WAITED))


def test_an_outage_without_a_time_limit_names_the_step_that_it_has_failed() -> None:
    failed = replace(LOST, steps=[ReportedStep("Then no requests fail", "failed")])
    shown = words_of(page(failed, outage=replace(WAITED, promised=None)))
    assert "The database crashes ✕ failed Then no requests fail 20.10 to 20.40 s" in shown


def test_a_long_line_is_cut_after_a_sentence() -> None:
    assert shortened("No node has room for the pod. Preemption is not helpful.", 48) == "No node has room for the pod."
