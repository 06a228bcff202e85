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
    CHANGE,
    MEANWHILE,
    PROMISED,
    SEEN,
    WHY,
    Advice,
    Explanation,
    Suggestion,
)
from holdfast.report.environment import COMMAND
from holdfast.report.first_page import render, without_results
from holdfast.report.metrics import Answers, Use, Used
from holdfast.report.model import Check, Run, run_of
from holdfast.report.outages import Failure, PublishedOutage, read_failures
from holdfast.report.outcome import Outcome, explained
from holdfast.report.page.matrix import matrices
from holdfast.report.subjects import named
from holdfast.report.verdict import Result, RunVerdict, judge
from holdfast.report.writes import Writes, writes_of
from holdfast.verdicts.recovery_budget import budget

PROMISES = {
    "JS-1": Promise("JS-1", "Sales go on within 30 seconds.", "Database", "disruptive", system="shop"),
    "JS-2": Promise("JS-2", "No <ring> is lost.", "Stock", "none", system="shop"),
}
WAITED = PublishedOutage("sales at the entrance", 20.1, 20.4, 30.0, tried=400)
ANSWERS = [
    Answers("sales", "in normal operation", 20.0, 0, {20: 380, 100: 20}),
    Answers("sales", "while something was broken", 40.0, 8, {20: 390, 3000: 2}),
]
USED = Used([Use("database", 0.5, 1.25, 2**30, 2**31)], 12)
KEPT = Result("Sales go on", "passed", ["JS-1"], folder="shop", subject="shop", stop=60_000, start=1_000)
MISSING_RING = Explanation("A ring is missing.", causes=["nobody copies"], observations=["9 rings"])
LOST = replace(
    KEPT,
    name="Rings stay",
    status="failed",
    promises=["JS-2"],
    message=str(MISSING_RING),
    explanations={str(MISSING_RING): MISSING_RING},
    again="holdfast test --context staging --tags @JS-2",
)
PATCH = "kubectl apply -f - <<'END'\nspec:\n  copies: \"1\"  # ``` & <more>\nEND"
FIX = Advice((Suggestion("Turn copies on.", PATCH),), "holdfast test --tags '@JS-1 or @JS-2'")


def result_with(explanation: Explanation, **changes) -> Result:
    """Return a result like `LOST` that has stored this explanation."""
    return replace(LOST, message=str(explanation), explanations={str(explanation): explanation}, **changes)


def verdict(*results: Result) -> RunVerdict:
    return judge({one.id: one.system for one in PROMISES.values()}, {"JS-1": 1, "JS-2": 1}, results)


def run_with(*results: Result, failures=(), writes=None) -> Run:
    """The failures and the writes are those of the first result."""
    checks = [Check(one) for one in results]
    if failures or writes:
        checks[0] = Check(results[0], "the database crashes", failures, writes)
    return run_of(verdict(*results), checks, {"holdfast": "1.2", "Images of shop": "shop:<7>"}, PROMISES)


def page(*results: Result, outage: PublishedOutage | None = None, writes=None) -> str:
    failures = [Failure("the database crashes", KEPT, outage)] if outage else []
    return render(run_with(*results, failures=failures, writes=writes), None, ANSWERS, USED).split("</style>")[1]


def words_of(told: str) -> str:
    return " ".join(html.unescape(re.sub("<[^>]+>", " ", told)).split())


def test_what_is_broken_stands_first_with_its_cause_and_the_way_to_check_it_again() -> None:
    told = words_of(page(KEPT, LOST))
    for words in (
        "1 promise is broken shop ✕ 1 broken ✓ 1 kept",
        f"A ring is missing. {PROMISED} No <ring> is lost. JS-2 {WHY} nobody copies",
        "Run again holdfast test --context staging --tags @JS-2 Evidence",
    ):
        assert words in told
    assert "9 rings" not in told, "details are behind the link"


def test_no_command_is_made_up_for_a_result_that_does_not_name_its_cluster() -> None:
    assert "Run again" not in page(KEPT, replace(LOST, again=""))


def test_requests_of_which_none_was_answered_have_no_response_time() -> None:
    told = render(run_with(KEPT), None, [Answers("sales", "while something was broken", 20.0, 400, {})])
    assert "0.0 no answer no answer no answer 100.00 %" in words_of(told)


def test_the_fix_and_its_proof_can_be_copied_as_they_stand() -> None:
    told = page(result_with(replace(MISSING_RING, advice=FIX)))
    assert [html.unescape(one) for one in re.findall("<pre>(.*?)</pre>", told, re.S)[:2]] == [PATCH, FIX.prove]
    assert f"{CHANGE} Turn copies on." in words_of(told)


def test_what_happened_meanwhile_is_shown_only_without_a_cause() -> None:
    lost = Explanation("Lost.", observations=["no copy"], meanwhile=["the disk is full"])
    assert f"{SEEN} no copy {MEANWHILE} the disk is full" in words_of(page(result_with(lost)))
    assert "disk is full" not in page(result_with(replace(lost, causes=["nobody copies"])))


def test_an_old_result_is_shown_without_the_entries_of_the_ledger() -> None:
    seen = "no copy; writes-000016 was answered; db-0: 9 confirmed, 0 phantom"
    told = words_of(page(replace(LOST, message=f"Lost.\nSeen:      {seen}\nMeanwhile: the disk is full")))
    assert f"{SEEN} no copy {MEANWHILE} the disk is full" in told


@pytest.mark.parametrize(
    ("subjects", "names"),
    [
        (
            {"db of a": "postgres", "www of a": "web", "a": "own"},
            ["the database db", "the website www", "a as a whole"],
        ),
        ({"db of a": "postgres", "db of b": "database"}, ["the database db of a", "the database db of b"]),
        ({"cache of a": "redis", "jobs of a": "queue", "b": "own"}, ["the cache", "the queue jobs", "b"]),
    ],
)
def test_subjects_have_plain_names_and_their_profile_only_where_it_tells_them_apart(subjects, names) -> None:
    assert [one.name for one in named(subjects).values()] == names


def test_one_failure_can_keep_one_promise_and_break_another() -> None:
    both = replace(LOST, promises=["JS-1", "JS-2"], apart={"JS-1": ("passed", "")})
    matrix = re.search('<table class="matrix">.*?</table>', page(both, writes=Writes(4927, 51)))[0]
    assert words_of(matrix) == (
        "Promise The database crashes Sales go on within 30 seconds. JS-1 ✓ kept No <ring> is lost. JS-2 ✕ broken"
    )


def test_a_green_row_of_the_matrix_says_that_another_check_has_broken_its_promise() -> None:
    run = run_with(KEPT, replace(LOST, promises=["JS-1"], uuid="harmless"), writes=Writes(1, 0))
    assert words_of(next(matrices(run, "shop"))).endswith("JS-1 With its other checks: ✕ broken ✓ kept")


def test_many_failures_make_several_matrices_and_none_is_left_out() -> None:
    results = [replace(KEPT, uuid=str(number)) for number in range(19)]
    run = run_of(verdict(*results), [Check(one, f"fault {one.uuid}") for one in results], {}, PROMISES)
    assert [one.count("</i> kept") for one in matrices(run, "shop")] == [4, 5, 5, 5]


def test_an_auditor_finds_writes_skips_and_versions_and_no_claim_of_compliance() -> None:
    skipped = replace(LOST, status="skipped", message="it needs three nodes")
    told = words_of(page(KEPT, skipped, outage=WAITED, writes=Writes(4927, 0)))
    for words in (
        "none of 4,927 lost",
        "Rings stay JS-2 it needs three nodes",
        "Began 1 January 1970, 00:00 UTC",
        "Version of holdfast 1.2 Version of Kubernetes not recorded Images of shop shop:<7>",
        "It is no certificate",
    ):
        assert words in told


def test_the_words_of_users_and_servers_are_escaped_and_redacted() -> None:
    bad = '"><img src=x> password=hunter2hunter2'
    explanation = Explanation(bad, causes=[bad], advice=Advice((Suggestion(bad, bad),), bad))
    red = result_with(explanation, name=bad, subject=bad)
    checks = [Check(red, bad, [Failure(bad, red, replace(WAITED, who=bad, after=bad, risk=bad))])]
    run = replace(run_of(verdict(red), checks, {"Kubernetes": bad, "run": bad}, PROMISES), caveats=[bad])
    for told in (render(run), without_results(bad)):
        assert ("&lt;img" in told, "<img" in told, "hunter2" in told) == (True, False, False)


@pytest.mark.parametrize(
    ("statuses", "lost"),
    [(["passed"], Writes(12, 0)), (["passed", "failed"], Writes(12, 0)), (["broken"], None), ([], None)],
)
def test_writes_count_as_they_were_last_read_by_a_step_that_judged_them(tmp_path, statuses, lost) -> None:
    for name, missing in (("early", 3), ("last", 0)):
        (tmp_path / name).write_text(json.dumps({"the list": {"confirmed": 12, "lost": missing}}))
    attached = [{"name": "Writes confirmed and lost", "source": name} for name in ("early", "last")]
    assert writes_of({"steps": [{"status": one, "attachments": attached} for one in statuses]}, tmp_path) == lost


def test_settings_that_are_too_slow_stand_before_what_the_fault_has_done() -> None:
    cause = budget("takeover", ("down-after", 60)).cause(30)
    told = page(result_with(Explanation("It took too long.", causes=["2 of 3 replicas"], observations=[cause])))
    assert told.index("down-after 60") < told.index("2 of 3 replicas")


@pytest.mark.parametrize(
    ("results", "headline"),
    [
        ([KEPT], "Every check is green, but 1 promise is not fully checked"),
        ([KEPT, replace(KEPT, promises=["JS-2"])], "Every promise is kept"),
        ([KEPT, replace(LOST, status="broken")], "1 promise could not be judged"),
        ([KEPT, replace(LOST, status="broken", promises=[])], "No promise is broken, but something else went wrong"),
        ([replace(KEPT, status="skipped")], "No promise was checked"),
        ([], "No promise was checked"),
    ],
)
def test_the_headline_is_true_for_every_run(results: list[Result], headline: str) -> None:
    told = page(*results)
    assert f"</i>{headline}</h1>" in told
    assert ('<h1 class="kept">' in told) == (headline == "Every promise is kept")


@pytest.mark.parametrize(
    ("outage", "style", "words"),
    [
        (WAITED, "kept", "20.10 to 20.40 s"),
        (replace(WAITED, least=0.0, most=0.1), "kept", "at most 0.10 s"),
        (replace(WAITED, most=30.2), "not-known", "20.10 to 30.20 s"),
        (replace(WAITED, most=None), "not-known", "at least 20.10 s, and not over when the observation ended"),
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
    told = page(KEPT, outage=outage)
    assert "The database crashes" in told
    assert "promised 30 s" in told
    assert f'<div class="bar {style}"' in told
    assert words in told


def test_an_outage_without_a_limit_has_no_bar_and_says_what_it_is() -> None:
    told = page(LOST, outage=replace(WAITED, promised=None))
    assert 'class="bar' not in told
    assert "not judged by its length Sales at the entrance, the longest time in which none was served" in words_of(told)


def test_two_figures_of_one_failure_say_from_when_each_counts() -> None:
    later = Failure("the database crashes (after it was back)", KEPT, replace(WAITED, after="it was back"))
    whole = Failure("the database crashes", KEPT, replace(WAITED, promised=None))
    told = render(run_with(KEPT, failures=[later, whole]))
    assert re.findall("counted from [^<]*", told) == ["counted from when it was back", "counted from the failure"]


def test_two_checks_of_one_failure_are_told_apart() -> None:
    checks = [Check(one, "it crashes", [Failure("it crashes", one, WAITED)]) for one in (KEPT, LOST)]
    told = render(run_of(verdict(KEPT, LOST), checks, {}, PROMISES))
    assert re.findall("In the check: ([^<]*)", told) == ["Sales go on", "Rings stay"]


def test_what_was_not_measured_is_said() -> None:
    told = page(KEPT)
    assert "Not measured: nothing was broken on purpose" in told
    unmeasured = render(run_with(KEPT), used=Used(missing="the account may not <look>"))
    assert "Not measured: nobody came often enough" in unmeasured
    assert "Not measured: the account may not &lt;look&gt;." in unmeasured


@pytest.mark.parametrize("commands", [[], ["holdfast test --context staging"]])
def test_the_command_of_a_whole_run_is_this_installation_s_or_none(commands) -> None:
    told = render(run_of(verdict(KEPT), [Check(KEPT)], {COMMAND: commands[0]} if commands else {}, PROMISES))
    assert "A whole run adds those that fit this platform" in told
    assert re.findall("<pre>(.*?)</pre>", told) == commands


def test_equal_reds_are_one_card_a_change_is_given_once_and_the_header_counts_both() -> None:
    def red(name: str, status: str, words: str) -> Result:
        steps = (
            Suggestion("[no-copy] Save first.", codes=["no-copy"]),
            Suggestion("[no-copy] Turn copies on.", "copies: 1", codes=["no-copy"]),
        )
        explanation = Explanation(words, advice=Advice(steps, f"prove {name}"))
        return result_with(explanation, name=name, status=status)

    told = page(red("a", "failed", "Lost."), red("b", "broken", "Refused."), red("c", "broken", "Refused."))
    assert re.findall("<pre>(.*?)</pre>", html.unescape(told), re.S) == ["copies: 1", "prove a", "prove b &&\nprove c"]
    assert (told.count("Refused."), told.count("[no-copy] The same as above.")) == (1, 1)
    assert "1 broken ○ 1 not run 2 checks of what is broken could not be judged" in words_of(told)


def test_what_broke_afterwards_is_said_once_and_does_not_hide_what_the_check_has_seen() -> None:
    restart = "web-1 has restarted once"
    first = Explanation("Turned away.", observations=["no preStop hook"])
    both = first.followed_by(Explanation("A restart.", observations=[restart]), AFTERWARDS)
    diagnosed = explained(Outcome("failed", both), [restart]).explanation
    assert str(diagnosed).count(restart) == 1
    assert f"{SEEN} no preStop hook {WHY} {restart}" in words_of(page(result_with(diagnosed)))


@pytest.mark.parametrize(
    ("failed", "words"),
    [
        (0, "no request failed, with at most 2.59 s between two answers"),
        (406, "406 requests failed, away for at most 2.59 s"),
        (None, "at most 2.59 s"),
    ],
)
def test_a_wait_without_a_limit_says_whether_requests_failed(failed, words) -> None:
    assert f"<b>{words}</b>" in page(KEPT, outage=PublishedOutage("pages", 0.0, 2.59, None, 3000, failed=failed))


def test_response_times_errors_and_use_have_their_units_and_the_number_of_samples() -> None:
    told = page(KEPT)
    for row in (
        "sales in normal operation|400|20.0|24 ms|20 ms|100 ms|0.00 %",
        "sales while something was broken|400|9.8|35 ms|20 ms|20 ms|2.00 %",
        "database|0.50|1.25|1024 MiB|2048 MiB",
    ):
        assert row.replace("|", " ") in words_of(told)
    assert "12 samples, one every 15 seconds, from the metrics API of the cluster" in told


def test_failures_with_one_reason_are_one_recommendation() -> None:
    risky = replace(WAITED, risk="the settings allow 63 s")
    failures = [Failure("the database crashes", KEPT, risky), Failure("its machine stops", KEPT, risky)]
    told = render(run_with(KEPT, failures=failures))
    assert "When the database crashes, or when its machine stops, the settings allow 63 s." in told


def test_a_failure_is_told_in_the_words_of_its_scenario(tmp_path: Path) -> None:
    (tmp_path / "x.json").write_text(json.dumps(asdict(WAITED)))
    attached = {"attachments": [{"name": "How long customers waited", "source": "x.json"}]}
    names = ("Given customers buy", "When the database crashes", "And this machine crashes", "Then sales go on")
    steps = [{"name": name} for name in names]
    told = {"name": "Sales go on", "status": "passed", "steps": [*steps[:3], steps[3] | {"steps": [attached]}]}
    (tmp_path / "1-result.json").write_text(json.dumps(told))
    (failure,) = read_failures(tmp_path)
    assert (failure.what, failure.outage) == ("the database crashes, then a machine crashes", WAITED)
