"""The first page says what an owner asks: is it kept, what is broken and why, how long did customers wait."""

from __future__ import annotations

import json
from dataclasses import asdict, replace
from pathlib import Path

import pytest

from holdfast.base.catalogue import Promise
from holdfast.report.first_page import render
from holdfast.report.metrics import Answers, Use, Used
from holdfast.report.outages import Failure, PublishedOutage, read_failures
from holdfast.report.verdict import Result, RunVerdict, judge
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
LOST = replace(
    KEPT,
    name="Rings stay",
    status="failed",
    promises=["JS-2"],
    message="A ring is missing.\nCause:     nobody copies\nSeen:      9 rings",
)


def verdict(*results: Result) -> RunVerdict:
    return judge({one.id: one.system for one in PROMISES.values()}, {"JS-1": 1, "JS-2": 1}, results)


def page(*results: Result, outage: PublishedOutage | None = None) -> str:
    failures = [Failure("the database crashes", KEPT, outage)] if outage else []
    return render(verdict(*results), PROMISES, failures, ANSWERS, USED).split("</style>")[1]


def test_what_is_broken_stands_first_with_its_cause_and_the_way_to_check_it_again() -> None:
    told = page(KEPT, LOST)
    for words in (
        "<h1>1 promise is broken</h1>",
        "A ring is missing.",
        "Why: nobody copies",
        "Promised (JS-2): No &lt;ring&gt; is lost.",
        "--tags &quot;@JS-2&quot;",
    ):
        assert words in told
    assert "9 rings" not in told, "details are behind the link"


def test_settings_that_are_too_slow_stand_before_what_the_fault_has_done() -> None:
    cause = budget("takeover", ("down-after", 60)).cause(30)
    told = page(replace(LOST, message=f"It took too long.\nCause:     2 of 3 replicas\nSeen:      {cause}"))
    assert told.index("down-after 60") < told.index("2 of 3 replicas")


@pytest.mark.parametrize(
    ("results", "headline"),
    [
        ([KEPT], "Every check is green"),
        ([KEPT, replace(KEPT, promises=["JS-2"])], "Every promise is kept"),
        ([KEPT, replace(LOST, status="broken")], "1 promise could not be judged"),
        ([KEPT, replace(LOST, status="broken", promises=[])], "No promise is broken, but something else went wrong"),
        ([replace(KEPT, status="skipped")], "No promise was checked"),
        ([], "No promise was checked"),
    ],
)
def test_the_headline_is_true_for_every_run(results: list[Result], headline: str) -> None:
    assert f"<h1>{headline}</h1>" in page(*results)


@pytest.mark.parametrize(
    ("outage", "style", "words"),
    [
        (WAITED, "good", "20.10 to 20.40 s"),
        (replace(WAITED, least=0.0, most=0.1), "good", "at most 0.10 s"),
        (replace(WAITED, most=30.2), "open", "20.10 to 30.20 s"),
        (replace(WAITED, most=None), "open", "at least 20.10 s, and not over when the observation ended"),
        (replace(WAITED, least=31.0, most=31.5), "bad", "31.00 to 31.50 s"),
        (replace(WAITED, most=29.0), "good", "customers wait 20.10 to 29.00 s. That is close to the 30 s promised."),
        (
            replace(WAITED, risk="the settings allow 63 s"),
            "good",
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
    assert f'<i class="{style}"' in told
    assert words in told


def test_what_was_not_measured_is_said() -> None:
    told = page(KEPT)
    assert "Not measured: nothing was broken on purpose" in told
    unmeasured = render(verdict(KEPT), PROMISES, [], [], Used(missing="the account may not <look>"))
    assert "Not measured: nobody came often enough" in unmeasured
    assert "Not measured: the account may not &lt;look&gt;." in unmeasured
    assert "1 promise needs a whole run: holdfast test" in told


def test_response_times_errors_and_use_have_their_units_and_the_number_of_samples() -> None:
    told = page(KEPT)
    for row in (
        "Sales<small>in normal operation</small>|400|20.0|24 ms|20 ms|100 ms|0.00 %",
        "Sales<small>while something was broken</small>|400|9.8|35 ms|20 ms|20 ms|2.00 %",
        "Database|0.50|1.25|1024 MiB|2048 MiB",
    ):
        assert f"<tr><td>{row.replace('|', '</td><td>')}</td></tr>" in told
    assert "12 samples, one every 15 seconds, from the metrics API of the cluster" in told


def test_failures_with_one_reason_are_one_recommendation() -> None:
    risky = replace(WAITED, risk="the settings allow 63 s")
    failures = [Failure("the database crashes", KEPT, risky), Failure("its machine stops", KEPT, risky)]
    told = render(verdict(KEPT), PROMISES, failures, [], Used())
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
