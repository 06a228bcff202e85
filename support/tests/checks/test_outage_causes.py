"""What the diagnosis says about an outage, given the recorded changes, the requests and the logs."""

from datetime import UTC, datetime
from unittest.mock import MagicMock

import pytest

from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks import outage_causes
from holdfast.checks.outage_causes import history as pod_history
from holdfast.checks.outage_causes import quote_logs
from holdfast.checks.outage_causes.coincidences import explain_lost_writes, explain_outage, explain_sign_outs
from holdfast.checks.outage_causes.log_lines import find_notable_lines
from holdfast.checks.outage_causes.outages import OutagePeriod, find_outages
from holdfast.facts.stored_secrets import OutputMasker
from holdfast.kube import Forbidden
from holdfast.platforms.instances import InstanceLog
from holdfast.verdicts.attempts import Attempt
from holdfast.watch.changes.differences import Change, ChangeKind
from holdfast.watch.changes.history import history_from
from holdfast.watch.changes.log import ChangeLog, LoggedChange
from support.tests.controls.control import fake
from support.tests.controls.customers import attempts, customers

WEB, DATABASE, MIGRATE = "Deployment web", "StatefulSet db", "Job migrate"
ROLLING = [
    (10, WEB, ChangeKind.POD_READY, "pod new"),
    (10, WEB, ChangeKind.POD_TERMINATING, "pod old"),
    (12, WEB, ChangeKind.POD_GONE, "pod old"),
]
RECREATE = [
    (10, WEB, ChangeKind.POD_TERMINATING, "pod old"),
    (11, WEB, ChangeKind.POD_GONE, "pod old"),
    (18, WEB, ChangeKind.POD_READY, "pod new"),
]


def history(changes):
    log = ChangeLog(0.0)
    for at, group, kind, target in changes:
        log.add(group, LoggedChange(at, "shop", Change(kind, target), group.split()[1]))
    return history_from(log, {"server": [fake(name="old")]}, {("shop", "web"): "server"})


def said(changes, start, end, status=None, seconds=0.01):
    """The diagnosis of an outage in which every request gets this status, or hangs if it is None."""
    times = [] if status is None else [tenth / 10 for tenth in range(int(10 * start), int(10 * end))]
    failures = [Attempt("page", seq, at, at, at + seconds, "fail", status=status) for seq, at in enumerate(times)]
    return [found.text for found in explain_outage(OutagePeriod(start, end, failures), history(changes))]


@pytest.mark.parametrize("status", [0, 503])
def test_a_missing_pod_is_the_only_cause_of_its_outage(status):
    assert said(RECREATE, 9.5, 18.5, status) == ["no pod of the server was ready for about 8 s"]


@pytest.mark.parametrize("status", [502, 503])
def test_new_pods_that_keep_failing_point_to_the_readiness_probe(status):
    (text,) = said(ROLLING, 9.5, 17.5, status)
    assert f"were ready, but 80 requests got the status {status}" in text
    assert "readiness probe" in text


@pytest.mark.parametrize(("start", "status"), [(10, 500), (40, 503)])
def test_other_errors_of_new_pods_do_not_blame_the_probe(start, status):
    (text,) = said(ROLLING, start, start + 5, status)
    assert text.endswith(f"50 requests got the status {status}")


@pytest.mark.parametrize("status", [0, 502, 503])
def test_requests_without_a_response_are_connected_with_the_pod_that_stopped(status):
    (text,) = said(ROLLING, 9.5, 10.5, status)
    assert text.startswith("at the same time, a pod of the server was stopped with requests in flight")


def test_requests_that_hang_during_a_job_suggest_a_lock():
    job = [(2, MIGRATE, ChangeKind.JOB_STARTED, MIGRATE), (9, MIGRATE, ChangeKind.JOB_FAILED, MIGRATE)]
    running = "at the same time, the Job migrate was running, and failed"
    assert said(job, 3, 8) == [f"{running}; requests hung, so a migration may have locked a table"]
    assert said(job, 3, 8, 500) == [running]
    assert said(job, 20, 25) == []


def test_a_full_pooler_is_named_first_and_rules_out_a_lock(monkeypatch):
    quotes = ["the server logged once: timeout", "pooler logged once: no more connections allowed (max_client_conn)"]
    job = history([(2, MIGRATE, ChangeKind.JOB_STARTED, MIGRATE)])
    monkeypatch.setattr(outage_causes, "history_of", lambda _: job)
    monkeypatch.setattr(outage_causes, "find_outages", lambda *_: [OutagePeriod(3, 8, [])])
    monkeypatch.setattr(outage_causes, "quote_logs", lambda *_: quotes)
    causes = outage_causes.diagnose_outages(MagicMock(), MagicMock())
    assert causes == [quotes[1], "at the same time, the Job migrate was running", quotes[0]]


def test_a_restart_of_a_store_is_named_only_if_it_coincides():
    restart = [(5, DATABASE, ChangeKind.POD_RESTARTED, "pod db-0")]
    assert said(restart, 4.5, 9, 500) == ["at the same time, the pod db-0 was restarted"]
    assert said(restart, 30, 35, 500) == []


def test_a_container_that_keeps_its_name_is_ready_again_after_it_was_recreated():
    changes = [
        (10, "Service web", ChangeKind.CONTAINER_NOT_READY, "container old"),
        (11, "Service web", ChangeKind.CONTAINER_GONE, "container old"),
        (14, "Service web", ChangeKind.CONTAINER_READY, "container old"),
    ]
    assert said(changes, 9.8, 14, 0) == ["no pod of the server was ready for about 4 s"]


def test_a_restart_between_two_polls_leaves_no_time_without_a_ready_pod():
    texts = said([(10, WEB, ChangeKind.POD_RESTARTED, "pod old")], 9.5, 10, 0)
    assert ["was stopped with requests in flight" in text for text in texts] == [True]


@pytest.mark.parametrize(
    ("confirmed_at", "suggestion"),
    [([9.2, 9.6], "before it has committed it"), ([1, 5, 9.6], "in its container"), ([9.6, 40], None)],
)
def test_lost_writes_are_compared_with_the_stop_of_a_pod(confirmed_at, suggestion):
    causes = explain_lost_writes(confirmed_at, history(ROLLING))
    assert [cause.endswith(suggestion) for cause in causes] == ([True] if suggestion else [])


@pytest.mark.parametrize(("at", "named"), [(11, ["at the same time, the pod db-0 was terminating"]), (3000, [])])
def test_another_pod_that_stopped_is_named_after_the_websites_own(at, named):
    first, *others = explain_lost_writes(
        [9.6], history([*ROLLING, (at, DATABASE, ChangeKind.POD_TERMINATING, "pod db-0")])
    )
    assert ("committed" in first, others) == (True, named)


def test_the_website_and_a_job_are_found_among_many_changed_workloads():
    many = [(1, f"Deployment other{number}", ChangeKind.WORKLOAD_UPDATED, "other") for number in range(8)]
    job = [(12, MIGRATE, ChangeKind.JOB_STARTED, MIGRATE), (13, MIGRATE, ChangeKind.POD_GONE, "pod migrate-x")]
    assert said([*many, *RECREATE, *job], 9.5, 18.5, 0) == [
        "no pod of the server was ready for about 8 s",
        "at the same time, the Job migrate was running",
    ]


def test_an_evicted_pod_is_no_longer_ready():
    assert said([(10, WEB, ChangeKind.POD_FINISHED, "pod old")], 10, 30, 0) == [
        "no pod of the server was ready for about 20 s"
    ]


@pytest.mark.parametrize(("ready_since_now", "was_stopped"), [("1970-01-01T00:00:00Z", False), ("", True)])
def test_a_pod_that_stayed_ready_during_a_fault_was_not_stopped(monkeypatch, ready_since_now, was_stopped):
    before = fake(name="old", life="1", ready_since="1970-01-01T00:00:00Z")
    world = MagicMock(subject="")
    world.things.find.return_value = None
    world.installation.profile = fake(stores={}, workloads=["server"], web={"shop": fake(workloads=["server"])})
    world.installation.platform.timestamp = lambda: 1e9
    world.installation.parts.ready_pods.return_value = [fake(life="1", ready_since=ready_since_now)]
    world.find_incident.return_value = fake(ready_pods_before={"server": [before]})
    monkeypatch.setattr(pod_history, "find_injector", lambda _: fake(injected=[fake(hit=[before], started_at=5.0)]))
    assert [period.was_stopped for period in pod_history.history_of(world).ready] == [was_stopped]


def test_a_session_that_ends_long_after_the_rollout_has_no_cause():
    assert "sessions may be kept in the container" in explain_sign_outs([10.2], history(ROLLING))[0]
    assert explain_sign_outs([300], history(ROLLING)) == []


def test_failures_and_hangs_are_separate_outages_on_the_runners_clock():
    made = attempts("sales")
    for attempt in made:
        attempt.outcome = "fail" if 30 <= attempt.start < 32 else "ok"
        attempt.end = 45.0 if 40 <= attempt.start < 45 else attempt.start + 0.01
    traffic = customers(made)
    traffic.leading = "sales"
    traffic.run.to_suite_time = lambda at: at + 1000
    traffic.running_probes = fake(recorded_attempts=lambda: made)
    hang, failures = find_outages(traffic, 1025)
    assert (round(hang.start), round(hang.end), hang.failures) == (1040, 1045, [])
    assert (round(failures.start), round(failures.end), len(failures.failures)) == (1030, 1032, 20)


def log_of(workload, *lines):
    text = "".join(f"{datetime.fromtimestamp(at, UTC):%Y-%m-%dT%H:%M:%S.%f}123Z {line}\n" for at, line in lines)
    return InstanceLog(workload, "shop", text)


def test_only_new_or_multiplied_problems_are_quoted_once_for_each_workload():
    usual = [(at, f"WARNING cache miss for key {at}") for at in range(70)]
    errors = [(at, "ERROR Internal Server Error: /") for at in range(30, 40)]
    reasons = [(at, f"OperationalError: connection {at} failed") for at in range(32, 40)]
    pooler = [(at / 4, f"C-0x{at:x} WARNING pooler error: no more connections allowed") for at in (8, *range(120, 160))]
    logs = [
        log_of("web", *usual, *errors, *reasons),
        log_of("pooler", *pooler),
        log_of("cron", (31, "DeprecationWarning at the start"), *usual),
    ]
    lines = find_notable_lines(logs, (0, 70), (30, 40))
    assert [(line.log.workload, line.count) for line in lines] == [("pooler", 40), ("web", 8)]
    assert lines[1].text == "OperationalError: connection 32 failed"


@pytest.mark.parametrize(("first_at", "counts"), [(22, [3]), (5, [])])
def test_an_error_that_began_with_the_change_is_quoted_although_it_outlasts_the_outage(first_at, counts):
    log = log_of("db", *((at, "FATAL: too many connections") for at in range(first_at, 50)))
    assert [line.count for line in find_notable_lines([log], (0, 50), (30, 32), usual_until=20)] == counts


def test_new_pods_that_refuse_connections_are_not_taken_for_the_old_ones():
    second = [(at + 1, group, kind, f"{pod}2") for at, group, kind, pod in ROLLING[:1]]
    (text,) = said([*ROLLING[:2], *second, (15, WEB, ChangeKind.POD_GONE, "pod old")], 9.5, 15, 0)
    assert "readiness probe" in text


def test_a_line_that_belongs_to_every_outage_is_still_quoted():
    log = log_of("web", *((at, "ERROR no connection") for at in (*range(10, 19), *range(30, 40))))
    assert [line.count for line in find_notable_lines([log], (0, 70), (30, 40), [(10, 20)])] == [10]


@pytest.mark.parametrize("can_read_secrets", [True, False])
def test_a_quoted_line_has_no_secret(can_read_secrets):
    system = MagicMock()
    system.platform.timestamp = lambda: 100.0
    line = f"{'x' * 215} FATAL: bad password open-sesame-4711 for app"
    system.platform.logs_between.return_value = [log_of("db", (95, line))]
    system.platform.log_masker.return_value = OutputMasker(["open-sesame-4711"])
    if not can_read_secrets:
        system.platform.log_masker.side_effect = Forbidden(403, "Forbidden", "secrets")
    quotes = list(quote_logs(system, [(SYSTEM_CLOCK.now() - 10, SYSTEM_CLOCK.now())], 0))
    assert len(quotes) == can_read_secrets
    assert not any("ope" in quote for quote in quotes)
