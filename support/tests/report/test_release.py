"""A watch says whether to release: in the same words everywhere, and in agreement with its exit code."""

from __future__ import annotations

import json
from dataclasses import asdict, replace
from pathlib import Path
from typing import Any

import attr
import pytest

from holdfast.base.errors import ExitCode
from holdfast.base.explanation import Explanation
from holdfast.commands.watch.run import exit_code
from holdfast.facts import folders
from holdfast.facts.caveats import CAVEAT_ATTACHMENT
from holdfast.facts.commands import CommandRecord, Outcome, record_file
from holdfast.facts.existing_data import WATCH_FOLDER
from holdfast.facts.metrics import NORMAL, LatencyStats
from holdfast.facts.outages import JUDGED_ATTACHMENT, PublishedOutage, describe_outage
from holdfast.facts.requests import REQUESTS_ATTACHMENT, RequestFigures
from holdfast.report import first_page
from holdfast.report.changes import RunComparison
from holdfast.report.exports.document import document_of
from holdfast.report.model import RunReport, read_run
from holdfast.report.release import Answer, decide_release
from holdfast.report.stored_explanation import status_details
from holdfast.report.summary import summary
from holdfast.report.watch_figures import watch_figures
from holdfast.runner.conclusion import chat_message_for_run, read_run_verdict
from support.tests.report.test_first_page import KEPT, run_with, words_of

OUTAGE = PublishedOutage("pages", 17.9, 18.1, 2.0, tried=478, failed=29)
REQUESTS = RequestFigures(478, 29, 29, 0.1, 2.757, 3.0)
DOWN = Explanation("The <shop> was down for 18 s.", causes=["no pod was ready"], meanwhile=["the disk was full"])


def write_scenario(
    run_dir: Path, site: str, status: str, why: Explanation = DOWN, folder: str = "web", **attached: Any
) -> None:
    """Write the result of one scenario of a watch, whose step has these attachments."""
    results = run_dir / "results"
    results.mkdir(exist_ok=True)
    folders.watch_marker_file(run_dir).touch()
    attachments = []
    for number, (name, content) in enumerate(attached.items()):
        (results / f"{site}-{number}.json").write_text(json.dumps(content))
        attachments.append({"name": name, "source": f"{site}-{number}.json"})
    labels = {"subject": f"{site} of staging", "epic": folder, "own": f"watch/{site}.feature:3", "feature": "A change"}
    details = {} if status == "passed" else {"statusDetails": attr.asdict(status_details(why))}
    result = {
        "uuid": site,
        "historyId": site,
        "name": "Pages are served",
        "status": status,
        "labels": [{"name": name, "value": value} for name, value in labels.items()],
        "steps": [{"name": "Then outages are limited to 2s", "status": status, "attachments": attachments}],
    }
    (results / f"{site}-result.json").write_text(json.dumps(result | details))


def read(run_dir: Path) -> RunReport:
    return read_run(run_dir / "results", read_run_verdict(run_dir / "results"))


def page_of(run: RunReport, *latencies: LatencyStats) -> str:
    return words_of(first_page.render(run, None, latencies).split("</style>")[1].partition("<script>")[0])


@pytest.mark.parametrize(
    ("statuses", "outcome", "interrupted", "answer"),
    [
        (["passed"], "succeeded", False, Answer.PROMOTE),
        (["passed"], None, False, Answer.PROMOTE),
        (["passed", "failed"], "succeeded", False, Answer.DO_NOT_PROMOTE),
        (["broken", "failed"], None, False, Answer.DO_NOT_PROMOTE),
        (["passed"], "failed", False, Answer.DO_NOT_PROMOTE),
        (["broken"], "failed", False, Answer.DO_NOT_PROMOTE),
        (["passed", "broken"], "succeeded", False, Answer.COULD_NOT_TELL),
        (["failed"], "not run", False, Answer.COULD_NOT_TELL),
        (["passed"], "still running", False, Answer.COULD_NOT_TELL),
        (["passed"], "succeeded", True, Answer.COULD_NOT_TELL),
        (["failed"], "failed", True, Answer.COULD_NOT_TELL),
    ],
)
def test_every_output_opens_with_the_answer_and_only_promote_exits_with_0(
    tmp_path: Path, statuses: list[str], outcome: Outcome | None, interrupted: bool, answer: Answer
) -> None:
    for number, status in enumerate(statuses):
        write_scenario(tmp_path, f"site{number}", status)
    command = CommandRecord("helm", outcome) if outcome else None
    if command:
        command.save(record_file(tmp_path / "results", "watch"))
    if interrupted:
        folders.mark_watch_interrupted(tmp_path)
    run = read(tmp_path)

    assert summary(run).startswith(f"**{answer}.** ")
    assert chat_message_for_run(tmp_path).startswith(f"*{answer}.* ")
    assert f"</i>{answer}</h1>" in first_page.render(run)
    of_behave = ExitCode.OK if set(statuses) == {"passed"} else ExitCode.PROMISE_BROKEN
    assert (exit_code(of_behave, command, interrupted=interrupted) == ExitCode.OK) is (answer is Answer.PROMOTE)


def test_another_run_has_no_decision() -> None:
    assert decide_release(run_with(KEPT)) is None


def test_the_reason_and_the_first_cause_follow_the_answer_as_text(tmp_path: Path) -> None:
    write_scenario(tmp_path, "admin", "broken", Explanation("Too few requests."))
    write_scenario(tmp_path, "shop", "failed")
    run = read(tmp_path)

    assert "Do not promote The <shop> was down for 18 s. Cause: no pod was ready" in page_of(run)
    assert summary(run).startswith("**Do not promote.** The &lt;shop&gt; was down for 18 s.\n\n- Cause: no pod was")
    chat = chat_message_for_run(tmp_path)
    assert chat.startswith("*Do not promote.* The &lt;shop&gt; was down for 18 s.\nCause: no pod was ready\n")
    assert "Meanwhile: the disk was full" in chat


def test_the_reason_is_that_of_the_scenario_that_gave_up_first(tmp_path: Path) -> None:
    write_scenario(tmp_path, "admin", "broken", Explanation("Another scenario could not measure its traffic."))
    failing = Explanation("requests already fail", observations=["status 500"], meanwhile=["a pod restarts"])
    write_scenario(tmp_path, "shop", "broken", failing)
    CommandRecord("helm", "not run").save(record_file(tmp_path / "results", "watch"))
    decision = decide_release(read(tmp_path))

    assert decision.reason == 'The command "helm" was not run. Requests already fail.'
    assert decision.cause == "Meanwhile: a pod restarts"


def test_an_inconclusive_outage_is_on_the_first_page_but_not_in_the_exports(tmp_path: Path) -> None:
    attached = {JUDGED_ATTACHMENT: asdict(OUTAGE), REQUESTS_ATTACHMENT: asdict(REQUESTS)}
    write_scenario(tmp_path, "shop", "broken", Explanation("A credential has changed."), **attached)
    run = read(tmp_path)

    assert "The website shop: Pages are served ? inconclusive 17.90 to 18.10 s 29 of 478" in page_of(run)
    assert "Downtime 29 requests failed, down for 17.90 to 18.10 s" in page_of(run)
    assert document_of(run, RunComparison(), finished=True)["checks"][0]["outages"] == []


def test_a_message_of_all_scenarios_has_one_card_and_no_note(tmp_path: Path) -> None:
    stuck = "The change is stuck, so its full effect was not measured."
    for site in ("admin", "shop", "www"):
        write_scenario(tmp_path, site, "broken", Explanation(stuck), **{CAVEAT_ATTACHMENT: stuck})
    run = read(tmp_path)

    assert page_of(run).count(stuck) == summary(run).count(stuck) == 2, "as the reason, and with its details"
    assert "The same in: Pages are served (the website" in page_of(run)
    assert len(document_of(run, RunComparison(), finished=True)["issues"]) == 3


def test_a_watch_has_one_p95_for_the_change(tmp_path: Path) -> None:
    write_scenario(tmp_path, "shop", "passed", **{REQUESTS_ATTACHMENT: asdict(REQUESTS)})
    before = LatencyStats("pages", NORMAL, 5.0, 0, {80: 50})
    shown = page_of(read(tmp_path), before, replace(before, when="during a change", took={1217: 449}))

    assert ("95 % within 2,757 ms" in shown, "80 ms" in shown, "1,217" in shown) == (True, True, False)


def test_a_slow_store_and_a_scenario_without_requests_have_their_rows(tmp_path: Path) -> None:
    slow = replace(OUTAGE, least=0.61, most=0.86, failed=0)
    write_scenario(tmp_path, "shop", "passed", **{JUDGED_ATTACHMENT: asdict(slow)})
    write_scenario(tmp_path, "www", "failed")
    shop, without_requests = watch_figures(read(tmp_path)).values()

    assert shop["Downtime"] == "slow for 0.61 to 0.86 s"
    assert [figure for figure in without_requests.values() if figure] == ["failed"]


@pytest.mark.parametrize(("sites", "total"), [(["shop"], ""), (["shop", "blog"], "58 of 956")])
def test_the_answer_counts_the_failures_of_all_scenarios(tmp_path, sites, total):
    for site in sites:
        write_scenario(tmp_path, site, "failed", **{REQUESTS_ATTACHMENT: asdict(REQUESTS)})
    reason = decide_release(read(tmp_path)).reason
    assert reason.partition(" In all scenarios, ")[2].removesuffix(" requests failed.") == total


@pytest.mark.parametrize(("successes", "state"), [(18, "down"), (200, "on and off")])
def test_a_few_successes_do_not_make_an_outage_intermittent(successes, state):
    outage = replace(OUTAGE, promised=None, failed=627, successes_between=successes)
    assert describe_outage(outage).startswith(f"627 requests failed, {state} for")


def test_lost_data_is_named_before_an_outage(tmp_path):
    write_scenario(tmp_path, "shop", "failed")
    write_scenario(tmp_path, "data", "failed", Explanation("The existing data has changed."), folder=WATCH_FOLDER)
    assert decide_release(read(tmp_path)).reason == "The existing data has changed."
