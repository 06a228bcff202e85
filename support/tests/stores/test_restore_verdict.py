"""The restore drill's verdict, the length of its write phase, and how it interprets the restore's pods."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from math import inf
from typing import Any
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import Broken, Refusal, Unknown
from holdfast.kube import NotFound
from holdfast.stores.postgres.restore import cron, pods, rules, schedule, wal, writing
from holdfast.stores.postgres.restore.drill import Drill
from holdfast.stores.postgres.restore.judging import RestoreComparison
from holdfast.stores.postgres.restore.loss import ArchivedRange, measure_restore_loss
from holdfast.stores.postgres.restore.restore_method import ArchiveState, LossWindow
from holdfast.stores.postgres.restore.server import TableContents
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.restore import DurationBounds

# One write a second, each confirmed half a second later; the pin is taken between 100 and 101.
WRITES = [Attempt("direct", seq, seq, seq, seq + 0.5, "ok") for seq in range(105)]
FULL, SERVER = TableContents({"orders", "carts"}, {"orders": True}), {"app": "copy"}


def restored(stored: Iterable[int], archived: ArchivedRange | None = None, **changes: Any) -> RestoreComparison:
    cycle = LossWindow(30, rules.RARE_WAL.found("archive_timeout is 30 s"))
    lost = measure_restore_loss(WRITES, {*stored}, (100, 101), archived or ArchivedRange())
    return replace(
        RestoreComparison(ArchiveState("the WAL", wal="1"), cycle, lost, 0, FULL, FULL, ["orders"]), **changes
    )


def test_the_loss_lies_between_the_first_missing_write_and_the_last_kept_one() -> None:
    seen = restored(range(80))
    assert (seen.age, seen.loss.lost, seen.loss.confirmed) == (DurationBounds(19.5, 22), 20, 100)
    assert seen.judge(30) is None
    assert "lacks data that was confirmed 19.5 s earlier" in str(seen.judge(19))
    assert isinstance(replace(seen, cycle=replace(seen.cycle, seconds=5)).judge(20), Unknown)


def test_what_was_archived_after_the_pin_counts_as_lost() -> None:
    seen = restored(range(105), ArchivedRange(49, 51, enforced=False))
    assert (seen.age, seen.loss.lost, seen.loss.archived_too_late) == (DurationBounds(47.5, 52), 50, 50)
    assert isinstance(seen.judge(40), Broken)


def test_an_unconfirmed_write_is_not_a_gap() -> None:
    writes = [replace(write, outcome="info") if write.seq == 5 else write for write in WRITES]
    assert measure_restore_loss(writes, {*range(100)} - {5}, (100, 101), ArchivedRange()).holes == 0


@pytest.mark.parametrize(
    ("seen", "expected"),
    [
        (restored({*range(100)} - {97}), "1 writes are missing between others"),
        (restored(range(100), damaged=1), "damaged"),
        (restored(range(90), ArchivedRange(95)), "ends earlier than its backup should"),
        (
            restored([], ArchivedRange(95), estimated_backup_age=DurationBounds(0, 1)),
            "ends earlier than its backup should",
        ),
        (restored(range(100), copy=TableContents(set(), {})), "The restored copy is empty"),
        (restored(range(100), copy=TableContents({"carts"}, {})), "has no table orders"),
        (restored(range(100), copy=TableContents({"carts"}, {"orders": False})), "has no rows in orders"),
        (restored(range(100), cycle=LossWindow(inf, rules.RARE_WAL.found("it is off"))), "indefinitely"),
        (
            restored(
                [],
                estimated_backup_age=DurationBounds(300, 310),
                cycle=LossWindow(86400, rules.RARE_BACKUP.found("nightly")),
            ),
            "for 24 hours",
        ),
        (restored([], estimated_backup_age=DurationBounds(7200, 7210)), "confirmed 2 hours earlier"),
    ],
    ids=["hole", "changed", "gap", "stale", "empty", "no-table", "no-rows", "no-timeout", "lucky", "old"],
)
def test_a_broken_backup_has_a_cause_and_a_fix(seen: RestoreComparison, expected: str) -> None:
    error = seen.judge(900)
    assert isinstance(error, Broken)
    assert expected in str(error)
    cause = error.explanation.findings[0]
    assert cause.code.startswith("postgres-")
    assert cause.text == error.explanation.details[0].text
    assert cause.code in error.explanation.advice.changes[0].codes


def test_a_backup_older_than_the_writes_is_judged_by_its_time_and_contents() -> None:
    nothing = TableContents(set(), {})
    old = restored(
        [],
        estimated_backup_age=DurationBounds(300, 310),
        cycle=LossWindow(600, rules.RARE_BACKUP.found("every 10 minutes")),
    )
    assert old.judge(900) is None
    by_job = replace(old, pin=ArchiveState("the dump", taken=datetime.now(UTC)))
    assert "no row in it shows" in str(by_job.judge(900))
    assert isinstance(replace(old, estimated_backup_age=None).judge(900), Unknown)
    assert isinstance(replace(old, live=nothing, copy=nothing, tables=[]).judge(900), Unknown)


def test_a_backup_of_another_database_does_not_pass() -> None:
    other, most = (TableContents(names, {}) for names in ({"jobs", "users"}, {"orders"}))
    assert "no rows in 2 of the 2 tables" in str(restored(range(100), copy=other, tables=[]).judge(900))
    assert restored(range(100), copy=most, tables=[]).judge(900) is None


def test_a_recently_stalled_archive_does_not_pass() -> None:
    failing = ArchiveState("the WAL", wal="1", behind=[rules.NOT_ARCHIVED.found("archive_command fails")])
    error = restored([], estimated_backup_age=DurationBounds(0, 200), pin=failing).judge(3600)
    assert isinstance(error, Unknown)
    assert "received no data for 99.5 s, although archive_timeout is 30 s" in error.explanation.headline
    assert [detail.text for detail in error.explanation.details] == ["archive_command fails"]


@pytest.mark.parametrize(
    ("cycle", "rpo", "held", "seconds"),
    [
        (30, 900, True, 30),
        (30, 900, False, 903),
        (inf, 60, True, 63),
        (inf, 900, False, 5),
        (86400, 90000, False, 5),
        (300, 90000, False, 1500),
    ],
)
def test_the_length_of_the_write_phase(cycle: float, rpo: float, held: bool, seconds: int) -> None:
    assert (
        next(elapsed for elapsed in range(2000) if writing.may_stop_writing(elapsed, cycle, rpo, is_archived=held))
        == seconds
    )


@pytest.mark.parametrize(
    ("text", "hours"),
    [
        ("0 12 * * *", 25),  # the end of summer time
        ("*/30 8-17 * * 1-5", 63.5),
        ("30 2 * * *", 47),  # its beginning has no such time
        ("0 1,20,23 * * *", 20),
        ("0 4-4 * * *", 25),
        ("0 4/6 1-31 * SUN", 7),
        ("@weekly", 169),
        ("@every 1h30m", 1.5),
        ("0 0 30 2 *", inf),
    ],
)
def test_a_schedule_counts_by_its_longest_pause(text: str, hours: float) -> None:
    assert cron.longest_gap(text, "Europe/Berlin", datetime(2026, 3, 3, 21, tzinfo=UTC)) == hours * 3600


def with_cronjob(jobs: Any, **spec: str) -> Any:
    """Its last backup has ended at 09:50."""
    cronjob = {"spec": {"schedule": "*/15 * * * *", **spec}, "status": {"lastSuccessfulTime": "2026-03-03T09:50:00Z"}}
    answers = {
        "get.return_value": cronjob,
        "list.return_value": jobs,
        "now.return_value": datetime(2026, 3, 3, tzinfo=UTC),
    }
    return MagicMock(cluster=MagicMock(**answers))


@pytest.mark.parametrize(("policy", "minutes"), [("Allow", 65), ("Forbid", 100)])
def test_a_backup_that_outlasts_its_pause_may_delay_the_next(policy: str, minutes: int) -> None:
    done = job("Complete")
    done["metadata"]["ownerReferences"] = [{"kind": "CronJob", "name": "dump"}]
    done["status"] |= {"startTime": "2026-03-03T09:00:00Z", "completionTime": "2026-03-03T09:50:00Z"}
    assert schedule.read_loss_window(with_cronjob([done], concurrencyPolicy=policy), "dump").seconds == minutes * 60


@pytest.mark.parametrize(("text", "began"), [("*/15 * * * *", "09:45"), ("0 3 * * *", "03:00"), ("@every 1h", "08:50")])
def test_a_backup_whose_job_is_gone_began_when_it_was_due(text: str, began: str) -> None:
    assert (
        f"2026-03-03 {began}:00 UTC" in schedule.read_latest_backup(with_cronjob([], schedule=text), "dump").description
    )


def test_an_invalid_schedule_is_inconclusive() -> None:
    with pytest.raises(Unknown, match="cannot be read"):
        cron.longest_gap("0 0 * * *", "Nowhere/Land", datetime(2026, 3, 3, tzinfo=UTC))


def pod(phase: str = "Running", *, job: str = "", ready: bool = False, **container: Any) -> Any:
    owners = [{"kind": "Job", "name": job}] if job else []
    conditions = [{"type": "Ready", "status": str(ready)}]
    status = {"phase": phase, "podIP": "10.0.0.1", "conditions": conditions}
    metadata = {"name": job or "copy", "labels": {} if job else SERVER, "ownerReferences": owners}
    return {"metadata": metadata, "status": status | {"containerStatuses": [{"name": "main", **container}]}}


def job(*conditions: str) -> Any:
    return {
        "metadata": {"name": "load"},
        "status": {"conditions": [{"type": condition, "status": "True"} for condition in conditions]},
    }


def event(reason: str, name: str) -> Any:
    return {"reason": reason, "message": "no room", "involvedObject": {"name": name}}


UP, EXITED = pod(ready=True), {"terminated": {"exitCode": 1}}


@pytest.mark.parametrize(
    ("seen", "jobs", "events", "field", "expected"),
    [
        ([UP], [job("Complete")], [], "address", "10.0.0.1"),
        ([UP, pod(job="load")], [job()], [], "waiting_reason", "the Job load is still running"),
        ([UP, pod("Failed", job="load", state=EXITED)], [job()], [], "waiting_reason", "the Job load is still running"),
        ([pod("Failed", job="load", state=EXITED)] * 3, [job()], [], "failed", "main exited with 1"),
        ([UP], [job("Failed")], [], "failed", "the Job load has failed"),
        ([pod("Failed", state=EXITED)], [], [], "failed", "copy has failed"),
        ([pod(state=EXITED, restartCount=2)], [], [], "failed", "keeps crashing"),
        ([pod(state={"running": {}}, lastState=EXITED, restartCount=2)], [], [], "waiting_reason", "not ready"),
        ([pod("Failed", state={"terminated": {"reason": "OOMKilled"}})], [], [], "blocked_by", "OOMKilled"),
        ([pod("Pending", state={"waiting": {"reason": "ErrImagePull"}})], [], [], "blocked_by", "ErrImagePull"),
        ([pod("Pending", state={"waiting": {}})], [], [event("FailedMount", "copy")], "blocked_by", "no room"),
        ([UP], [job()], [event("FailedCreate", "load")], "blocked_by", "no room"),
        ([], [], [], "blocked_by", "no pod"),
    ],
    ids=["up", "loading", "retry", "third", "job", "pod", "loop", "again", "memory", "image", "mount", "quota", "none"],
)
def test_a_failed_backup_is_distinguished_from_a_cluster_problem(
    seen: Any, jobs: Any, events: Any, field: str, expected: str
) -> None:
    progress = pods.progress(seen, jobs, events, SERVER)
    assert expected in getattr(progress, field), progress


def test_a_cause_quotes_nothing_of_the_log() -> None:
    (cause,) = rules.causes_in("DETAIL: Key (card)=(4111)\nFATAL:  could not locate required checkpoint record")
    assert (cause.rule, "4111" in cause.text) == (rules.WAL_GAP, False)


@pytest.mark.parametrize(("suffix", "pinned"), [("", True), (".00000028.backup", True), (".partial", False)])
def test_only_a_whole_segment_is_pinned(suffix: str, pinned: bool) -> None:
    database = MagicMock()
    database.writer_sql.ask.return_value = [{"wal": f"000000010000000000000005{suffix}", "mode": "on", "failing": None}]
    assert bool(wal.read_archive_state(database).wal) == pinned


@pytest.mark.parametrize(("absent_s", "worst"), [(20, 60), (31, 61), (75, 105)])
def test_the_lag_of_the_archive_counts_beside_its_cycle(absent_s: int, worst: int) -> None:
    """The segment is complete after 30 s."""
    start = datetime(2030, 1, 1, tzinfo=UTC)
    samples = [writing.WriteCheckpoint(seq, 100 * (seq // 30), start + timedelta(seconds=seq)) for seq in range(80)]
    cycle = LossWindow(60, rules.RARE_WAL.found("archive_timeout is 60 s", rules.PROMISE))
    drill = Drill(MagicMock(), MagicMock(), MagicMock(rpo_s=90), MagicMock(), cycle, 50)
    drill._add_archive_lag(writing.archive_lag(samples, 50, start + timedelta(seconds=absent_s)))
    assert drill.cycle.seconds == worst
    assert ("to reach the archive" in drill.cycle.setting.text) is (worst > 60)


def test_a_misspelt_cronjob_is_a_mistake_of_the_profile() -> None:
    system = with_cronjob([])
    system.cluster.get.side_effect = NotFound(404, "NotFound", "dumb")
    for ask in (schedule.read_loss_window, schedule.read_latest_backup):
        with pytest.raises(Refusal, match=r"There is no CronJob dumb.*Correct `cronjob`"):
            ask(system, "dumb")
