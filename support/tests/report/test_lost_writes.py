"""Console, results and summary agree on each endpoint's downtime, even if a later step finds lost writes."""

from pathlib import Path

import pytest

from holdfast.base.explanation import labelled
from holdfast.report.model import read_run
from holdfast.report.outages import DOWNTIME
from holdfast.report.stored_explanation import explanation_in
from holdfast.report.summary import summary
from holdfast.report.verdict import RunVerdict
from support.tests.marks import marks_tests
from support.tests.runner.test_parallel import PLAIN, behave

ROOT = Path(__file__).parents[3]


@pytest.fixture(scope="module")
@marks_tests("process")
def ran(tmp_path_factory):
    folder = tmp_path_factory.mktemp("run")
    made = behave(Path(__file__).with_name("lost_writes"), folder, PLAIN, "features", PYTHONPATH=str(ROOT))
    made.by_name = {result["name"]: result for result in made.results}
    made.summary_md = summary(read_run(folder / "results", RunVerdict([])))
    return made


def test_a_passing_scenario_shows_each_endpoint_and_its_success_streak(ran):
    streak = "the last 870 requests succeeded in a row, over 87 s"
    assert labelled(DOWNTIME, f"sales: down for 2.85 to 3.15 s, promised 30 s; {streak}") in ran.text
    assert labelled(DOWNTIME, "by proxy: down for 0.85 to 1.15 s, promised 30 s") in ran.text
    assert "| the database crashes: by proxy | 0.85 to 1.15 s | 30 s |" in ran.summary_md


def test_lost_writes_are_neither_downtime_nor_failed_requests(ran):
    _, _, outage, rate, loss = ran.by_name["Lost after a kept promise"]["steps"]
    assert (outage["status"], rate["status"], loss["status"]) == ("passed", "passed", "failed")
    assert "Incident measurements" in [attachment["name"] for attachment in outage["attachments"]]
    assert "39.85" not in ran.text + ran.summary_md


def test_the_headline_of_a_failure_keeps_the_measured_downtime(ran):
    message = ran.by_name["Lost after a broken promise"]["statusDetails"]["message"]
    assert message.startswith("Not served again in time: sales: down for 34.85 to 35.15 s")


def test_the_time_without_any_success_is_judged_by_the_published_figure(ran):
    first = explanation_in(ran.by_name["Never away"]).headline
    assert first.endswith("longer than 2: sales: no request succeeded for 2.85 to 3.15 s.")
    assert "| the database crashes: sales | 2.85 to 3.15 s | 2 s |" in ran.summary_md
