"""A report says what has changed since each scenario was last run for the same subject."""

import json
from dataclasses import asdict
from itertools import count
from types import SimpleNamespace

import pytest

from holdfast.base.feature_files import read
from holdfast.base.paths import shipped_dir
from holdfast.facts.outages import PublishedOutage
from holdfast.report import changes, first_page
from holdfast.report.labels import AGREED_LIMIT_PREFIX, description_of, labels_of
from holdfast.report.model import read_run
from holdfast.report.outages import read_fault_outages
from holdfast.report.summary import summary
from holdfast.runner.agreed_limits import apply_limits
from holdfast.runner.conclusion import read_run_verdict

DAY = 86_400_000


@pytest.fixture
def run(tmp_path, monkeypatch):
    """Writes the results of another day's run, and returns their folder."""
    monkeypatch.setattr(changes, "reports_dir", lambda: tmp_path)
    days = count(20_000)

    def make(status="passed", away=(2.0, 2.1), subject="orders", name="killed", ways=None):
        day = next(days)
        (folder := tmp_path / str(day)).mkdir()
        for who, bounds in (ways or {"writes": away}).items():
            (folder / who).write_text(
                json.dumps(asdict(PublishedOutage(who, *bounds, 30, 100, one_of_several=bool(ways))))
            )
        attached = [{"name": "How long customers waited", "source": who} for who in ways or ["writes"]]
        labels = {"requirement": "PG-102", "subject": subject, "epic": "postgres"}
        told = {
            "name": name,
            "uuid": str(day),
            "historyId": name,
            "start": day * DAY,
            "stop": day * DAY + 1,
            "status": status,
            "statusDetails": {"message": "" if status == "passed" else "Away for <too> long."},
            "labels": [{"name": name, "value": value} for name, value in labels.items()],
            "steps": [{"name": "When the leader is killed", "status": status, "attachments": attached}],
        }
        (folder / "a-result.json").write_text(json.dumps(told))
        return folder

    return make


def words(results):
    return [change.message for change in changes.compare_and_store(results).differences]


def test_a_promise_newly_broken_and_an_outage_that_grew_are_on_the_first_page_and_in_the_summary(run):
    assert "not been run here before" in changes.compare_and_store(run()).no_changes_message
    results = run("failed", (41.0, 41.1))
    found, told = changes.compare_and_store(results), read_run(results, read_run_verdict(results))
    assert [change.message for change in found.differences] == [
        "Newly broken (PG-102): Away for <too> long.",
        "Longer outage when the leader is killed: 41.00 to 41.10 s, last time 2.00 to 2.10 s",
    ]
    page = first_page.render(told, found)
    assert f"Newly failed: {found.differences[0].result.name}" in page
    assert page.count("Away for &lt;too&gt; long.") == 1
    assert "Compared with 4 October 2024" in page
    assert "<small>before: 2.00 to 2.10 s" in page
    assert "- Longer outage when" in summary(told, found.differences)
    assert words(results) == [change.message for change in found.differences], (
        "a report that is built again says the same"
    )
    assert [line.split()[0] for line in words(run())] == ["Kept", "Shorter"]


def test_a_failure_in_an_earlier_attempt_of_the_run_is_reported(run):
    red, results = run("failed", (41.0, 41.1)), run()
    (red / "a-result.json").rename(results / "b-result.json")
    told = read_run(results, read_run_verdict(results))
    page = first_page.render(told, changes.compare_and_store(results))
    sentence = "1 check did not pass at first, and was run again, last on 5 October 2024, 00:00 UTC."
    assert sentence in page.partition("<section>")[0]
    assert sentence in summary(told)
    assert "Passed now, but not in an earlier attempt: killed" in page
    assert "4 October 2024, 00:00 UTC: Away for &lt;too&gt; long." in page
    assert [phrase for phrase in ("not been run here before", "first measurement") if phrase in page] == []


@pytest.mark.parametrize("away", [(2.4, 2.5), (1.0, 9.0), (2.0, None)])
def test_a_difference_within_the_bounds_or_normal_variation_is_no_change(run, away):
    words(run())
    found = changes.compare_and_store(run(away=away))
    assert (found.differences, found.no_changes_message.split(":")[0]) == ([], "Nothing")


def test_each_endpoint_is_compared_with_itself(run):
    words(run())
    assert words(run(ways={"proxy": (20.0, 20.1), "direct": (2.0, 2.1)})) == [], (
        "the proxy is measured for the first time"
    )
    assert words(run(ways={"proxy": (20.0, 20.1), "direct": (9.0, 9.1)})) == [
        "Longer outage when the leader is killed: direct: 9.00 to 9.10 s, last time 2.00 to 2.10 s"
    ]


def test_the_outage_of_an_inconclusive_result_is_neither_compared_nor_stored(run):
    words(run())
    assert [line.split(" (")[0] for line in (*words(run("broken", (33.4, None))), *words(run()))] == [
        "Newly inconclusive",
        "Kept again",
    ]


@pytest.mark.parametrize(("status", "told"), [("broken", ["Kept"]), ("failed", ["Kept", "Shorter"])])
def test_an_outage_from_an_earlier_release_counts_unless_it_was_inconclusive(run, tmp_path, status, told):
    old = {"run": 1, "promises": {"PG-102": status}, "outage": {"least": 33.4, "most": None}}
    (tmp_path / "latest").mkdir()
    (tmp_path / "latest" / changes.FILE).write_text(json.dumps({"format": 1, "scenarios": {"orders killed": [old]}}))
    assert [line.split()[0] for line in words(run())] == told


def trends(results):
    found = changes.compare_and_store(results).trends(read_fault_outages(results))
    return [[(point.outage.least, point.outage.promised) for point in points] for points in found]


def test_a_trend_begins_with_the_figures_of_an_earlier_release_and_leaves_invalid_ones_out(run, tmp_path):
    old = [
        {"run": 1, "promises": {"PG-102": "broken"}, "outage": {"least": 99.0, "most": None}},
        {"run": 2, "promises": {"PG-102": "passed"}, "outage": {"least": 1.0, "most": 1.1}},
    ]
    (tmp_path / "latest").mkdir()
    (file := tmp_path / "latest" / changes.FILE).write_text(
        json.dumps({"format": 1, "scenarios": {"orders killed": old}})
    )
    words(run("broken", (33.4, None)))
    last = run("failed", (41.0, 41.1))
    assert trends(last) == trends(last) == [[(1.0, None), (41.0, 30)]]
    assert json.loads(file.read_text())["format"] == 1, "earlier releases go on reading it"


def test_each_endpoint_has_its_own_trend(run):
    words(run(ways={"direct": (2.0, 2.1)}))
    assert trends(run(ways={"proxy": (9.0, 9.1), "direct": (3.0, 3.1)})) == [[(9.0, 30)], [(2.0, 30), (3.0, 30)]]


def test_the_history_file_is_bounded(run, tmp_path, monkeypatch):
    monkeypatch.setattr(changes, "_MAX_SCENARIOS", 1)
    for name in ("oldest", "older", *["killed"] * 14):
        words(run(name=name))
    kept = json.loads((tmp_path / "latest" / changes.FILE).read_text())["scenarios"]
    assert {key: len(outcomes) for key, outcomes in kept.items()} == {"orders killed": 12, "orders older": 1}


def test_other_targets_scenarios_and_skips_do_not_change_the_baseline(run):
    words(run())
    assert words(run("failed", subject="billing")) == words(run("failed", name="smoke")) == words(run("skipped")) == []
    assert words(run("failed")) == ["Newly broken (PG-102): Away for <too> long."]


def test_the_file_of_a_later_release_is_named_and_left_alone(run, tmp_path):
    (tmp_path / "latest").mkdir()
    (file := tmp_path / "latest" / changes.FILE).write_text('{"format": 2}')
    assert "Delete it" in changes.compare_and_store(run()).no_changes_message
    assert file.read_text() == '{"format": 2}'


@pytest.mark.parametrize("text", ["", "[]", '{"format": 1, "sce', '{"format": 1, "scenarios": {"a": [{"run": null}]}}'])
def test_a_damaged_file_is_named_and_the_trends_start_again(run, tmp_path, capfd, text):
    (tmp_path / "latest").mkdir()
    (file := tmp_path / "latest" / changes.FILE).write_text(text)
    assert words(run()) == []
    assert f"{file} is damaged" in capfd.readouterr().err
    assert words(run("failed")) == ["Newly broken (PG-102): Away for <too> long."]


def test_a_limit_that_the_profile_has_changed_stands_beside_its_promise(run):
    feature = read(shipped_dir() / "features/postgres/failover.feature")
    apply_limits(feature, {"PG-102": SimpleNamespace(words={"30 seconds": "1 second"}, reason="Why not.")})
    scenario = feature.walk_scenarios()[0]
    assert "(PG-102): 1 second instead of 30 seconds.** Why not." in description_of(scenario)

    file = run("failed") / "a-result.json"
    stored = json.loads(file.read_text())
    stored["labels"] += [vars(label) for label in labels_of(scenario) if label.name.startswith(AGREED_LIMIT_PREFIX)]
    file.write_text(json.dumps(stored))
    page = first_page.render(read_run(file.parent, read_run_verdict(file.parent)))
    assert "Set by the profile: 1 second instead of 30 seconds." in page
