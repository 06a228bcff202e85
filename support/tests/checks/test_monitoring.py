"""The checks of health pages, counters, usage metrics and logs."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import replace
from datetime import UTC, datetime
from decimal import Decimal
from typing import Any

import pytest

from holdfast.base.errors import Unknown
from holdfast.base.matchers.base import mismatch
from holdfast.checks.quota import usage
from holdfast.checks.web import logs, metrics, secrets_in_logs
from holdfast.kube import ApiError
from holdfast.kube.quantities import amount
from holdfast.observer.clients.http import HttpResponse
from holdfast_examples.common.binding import counter_checks, log_checks
from holdfast_examples.jewelry_shop.binding import counters, health_pages, logged_requests
from support.tests.controls.control import fake
from support.tests.explained import raises_explained
from support.tests.fakes.faults_fakes import FakeCluster, ready_pod
from support.tests.fakes.platforms import on_cluster

OK: dict[str, Any] = {"status": "ok"}
AWAY = {"status": "unavailable", "reason": "no answer", "message": "no answer"}
BODIES: dict[str, dict[str, Any]] = {
    "/health/": {"status": "ok", "version": "1.0.0", "environment": "reference", "pod": "django-a"},
    "/health/live/": {"status": "alive"},
    "/health/startup/": {"status": "started"},
    "/health/ready/": {"status": "ready", "database": {**OK, "writable": True, "age_ms": 4}, "cache": OK},
    "/health/detailed/": {
        "status": "healthy",
        "checks": {"database": OK, "cache": OK, "celery": {**OK, "workers": ["worker-b", "worker-a"]}},
    },
}
DETAILED, READY = "/health/detailed/", "/health/ready/"


def pages(*changes: tuple[str, int, Mapping[str, Any]], seconds: float = 0.1) -> health_pages.HealthPages:
    """The pages of one instance, all well but for the changed ones."""
    responses = {path: (200, body) for path, body in BODIES.items()}
    responses |= {path: (status, {**BODIES[path], **body}) for path, status, body in changes}
    answers = {
        path: HttpResponse("GET", path, status, json.dumps(body), seconds=seconds)
        for path, (status, body) in responses.items()
    }
    return health_pages.HealthPages(
        [health_pages.PodHealthPages("django-a", answers)], "1.0.0", ["worker-a", "worker-b"]
    )


def checks(**changes: Any) -> dict[str, Any]:
    return {"status": "unhealthy", "checks": {**BODIES[DETAILED]["checks"], **changes}}


NOT_READY = (READY, 503, {"status": "not_ready", "database": AWAY})


@pytest.mark.parametrize(
    ("missing", "seen"),
    [
        ("", pages()),
        ("background worker", pages((DETAILED, 503, checks(celery=AWAY)))),
        ("cache", pages((DETAILED, 503, checks(cache=AWAY, celery=AWAY)), (READY, 200, {"cache": AWAY}))),
        ("cache", pages((DETAILED, 503, checks(cache=AWAY)), (READY, 200, {"cache": AWAY}))),
        ("database", pages((DETAILED, 503, checks(database=AWAY)), NOT_READY)),
    ],
)
def test_accurate_health_pages_are_accepted(missing: str, seen: health_pages.HealthPages) -> None:
    matcher = health_pages.reports_health_correctly(3, missing)
    assert matcher.matches(seen), mismatch(matcher, seen)


@pytest.mark.parametrize(
    ("missing", "seen", "words"),
    [
        ("", replace(pages(), pages=[]), "no pod of the application is ready"),
        ("", pages(seconds=3.2), "took 3.2 s"),
        ("", pages(("/health/", 500, {})), "/health/ returned 500 instead of 200"),
        ("", pages(("/health/", 200, {"version": "0.9.0"})), "version is '0.9.0' instead of '1.0.0'"),
        ("", pages(("/health/", 200, {"pod": "other"})), "pod is 'other'"),
        ("", pages(("/health/live/", 200, {"more": 1})), "has the wrong set of fields: more, status"),
        (
            "",
            pages((READY, 200, {"database": {**OK, "writable": False, "age_ms": 4}})),
            "does not report a writable database",
        ),
        ("", pages((READY, 200, {"cache": AWAY})), "the health page reports the cache as"),
        ("", replace(pages(), workers=["worker-a"]), "names the workers"),
        ("", pages((DETAILED, 503, checks(celery=AWAY))), "503 instead of 200: celery unavailable (no answer)"),
        ("background worker", pages(), "health page said ok while the workers were down"),
        ("cache", pages(), "health page said ok while the cache was down"),
        ("database", pages(), "health page said ok while the database was down"),
        ("database", pages((DETAILED, 503, checks(database=AWAY))), "was down (readiness)"),
        ("background worker", pages((DETAILED, 503, checks(cache=AWAY))), "the health page reports the cache as"),
        ("background worker", pages((DETAILED, 503, checks(celery={"status": "unavailable"}))), "gives no reason"),
        (
            "background worker",
            pages((DETAILED, 503, checks(celery=AWAY)), NOT_READY),
            "/health/ready/ returned 503",
        ),
        ("database", pages((DETAILED, 503, checks(database=OK)), NOT_READY), "instead of unavailable"),
    ],
)
def test_inaccurate_health_pages_are_rejected(missing: str, seen: health_pages.HealthPages, words: str) -> None:
    matcher = health_pages.reports_health_correctly(3, missing)
    assert not matcher.matches(seen)
    assert words in mismatch(matcher, seen)


METRICS = """# HELP x text
# TYPE django_http_responses_total_by_status_view_method_total counter
django_http_responses_total_by_status_view_method_total{method="GET",status="200",view="shop.core.Profile"} %d
django_http_responses_total_by_status_view_method_total{method="GET",status="200",view="shop.health.pages.live"} %d
django_http_responses_total_by_status_view_method_total{method="POST",status="201",view="shop.sales.NewSale"} %d
# TYPE shop_sales_confirmed_total counter
shop_sales_confirmed_total %d
# TYPE shop_db_pool_connections gauge
shop_db_pool_connections{state="free"} 3
"""


def readings(*figures: tuple[int, int, int, int]) -> Sequence[metrics.Reading]:
    return [metrics.parse_counters(METRICS % values) for values in figures]


COUNTED = counter_checks.CounterReadings(
    counters.expected_counter_increases(200, 20),
    {"a": readings((5, 1, 0, 0), (105, 9, 8, 8)), "b": readings((0, 1, 1, 1), (100, 4, 13, 13))},
)


def test_counters_are_compared_without_probes() -> None:
    assert counter_checks.match_the_traffic().matches(COUNTED)
    assert counter_checks.never_decrease().matches(COUNTED)


@pytest.mark.parametrize(
    ("change", "words"),
    [
        ((104, 9, 8, 8), "answered requests rose by 199 instead of 200"),
        ((105, 9, 9, 8), "answered sales rose by 21 instead of 20"),
        ((105, 9, 8, 7), "confirmed sales rose by 19 instead of 20"),
    ],
)
def test_counters_that_differ_are_named(change: tuple[int, int, int, int], words: str) -> None:
    counted = replace(COUNTED, readings={**COUNTED.readings, "a": readings((5, 1, 0, 0), change)})
    assert f"counters differ from the traffic served: {words}" in mismatch(counter_checks.match_the_traffic(), counted)


def test_counters_that_go_back_are_named() -> None:
    counted = replace(COUNTED, readings={"a": readings((5, 5, 5, 5), (6, 4, 5, 5), (7, 4, 5, 5))})
    assert "counters of a decreased 1 times" in mismatch(counter_checks.never_decrease(), counted)
    gone = replace(COUNTED, readings={"a": [*readings((5, 5, 5, 5)), {}]})
    assert not counter_checks.never_decrease().matches(gone)


def test_counters_without_readings_are_inconclusive() -> None:
    for none in ({}, {"a": readings((1, 1, 1, 1))}):
        with pytest.raises(Unknown):
            counter_checks.never_decrease().matches(replace(COUNTED, readings=none))
    with pytest.raises(Unknown):
        counter_checks.match_the_traffic().matches(replace(COUNTED, readings={}))


FIGURE = usage.PodUsage("a", 12.0, {"django": (Decimal("0.01"), Decimal(1024))})
USAGE = usage.Usage({"a": frozenset({"django"})}, [FIGURE], "")


def test_metrics_of_exactly_the_running_pods_are_accepted() -> None:
    assert usage.is_fresh_and_complete(60).matches(USAGE)


@pytest.mark.parametrize(
    ("seen", "words"),
    [
        (replace(USAGE, api_service_error="MissingEndpoints"), "autoscaler has no metrics: metrics API not available"),
        (replace(USAGE, error="503"), "metrics API not available (503)"),
        (replace(USAGE, pod_metrics=[]), "there are no metrics of a"),
        (replace(USAGE, running={}), "no pod is running"),
        (replace(USAGE, running={}), "a has metrics and does not run"),
        (replace(USAGE, pod_metrics=[replace(FIGURE, age=61.0)]), "the metrics of a are 61 s old"),
        (replace(USAGE, pod_metrics=[replace(FIGURE, age=-9.0)]), "are -9 s old"),
        (replace(USAGE, pod_metrics=[replace(FIGURE, containers={})]), "django is missing"),
        (
            replace(USAGE, pod_metrics=[replace(FIGURE, containers={"django": (Decimal(0), Decimal(9))})]),
            "uses 0 cores",
        ),
    ],
)
def test_missing_or_invalid_metrics_are_rejected(seen: usage.Usage, words: str) -> None:
    assert not usage.is_fresh_and_complete(60).matches(seen)
    assert words in mismatch(usage.is_fresh_and_complete(60), seen)


def with_guests(cluster: FakeCluster) -> Any:
    """A system of the one instance "a", beside two pods of somebody else's."""
    for name in ("a", "guest", "just-begun"):
        cluster.put("pods", ready_pod(name) | {"spec": {"containers": [{"name": "django"}]}}, "shop")
    parts = fake(pods=lambda _: [fake(name="a")])
    profile = fake(entries=["django"])
    return fake(cluster=cluster, platform=on_cluster(cluster), namespace="shop", profile=profile, parts=parts)


def test_metrics_of_foreign_pods_are_ignored() -> None:
    cluster = FakeCluster()
    system, available = with_guests(cluster), {"conditions": [{"type": "Available", "status": "True"}]}
    cluster.put("apiservices", {"metadata": {"name": "v1beta1.metrics.k8s.io"}, "status": available})
    fresh = {"timestamp": cluster.now().isoformat()}
    used = [{"name": "django", "usage": {"cpu": "5m", "memory": "1Ki"}}]
    cluster.put("podmetrics", {"metadata": {"name": "a"}, "containers": used, **fresh}, "shop")
    cluster.put("podmetrics", {"metadata": {"name": "guest"}, "timestamp": "2020-01-01T00:00:00Z"}, "shop")
    assert usage.is_fresh_and_complete(60).matches(usage.read(system))
    cluster.put("podmetrics", {"metadata": {"name": "gone"}, **fresh}, "shop")
    assert "gone has metrics and does not run" in mismatch(usage.is_fresh_and_complete(60), usage.read(system))


def test_only_the_logs_of_the_system_must_be_readable(monkeypatch: pytest.MonkeyPatch) -> None:
    cluster, silent = FakeCluster(), {"guest"}

    def log(_: str, pod: str, container: str) -> str:
        if pod in silent:
            raise ApiError(500, "InternalError", "no route to host")
        return "a line"

    monkeypatch.setattr(cluster, "logs", log, raising=False)
    system, agreed = with_guests(cluster), fake(jobs={}, titles={}, workloads=["django"])
    assert [container_log.pod for container_log in log_checks.read_logs(system, agreed)] == ["a", "just-begun"]
    silent.add("a")
    with raises_explained(Unknown, headline="log of a .*500"):
        log_checks.read_logs(system, agreed)


def test_pod_metrics_are_parsed() -> None:
    assert amount("7879525n") == Decimal("0.007879525")
    assert amount("46732Ki") == 46732 * 1024
    assert [amount(text) for text in ("5m", "2", "0")] == [Decimal("0.005"), Decimal(2), Decimal(0)]
    used = {"name": "django", "usage": {"cpu": "5m", "memory": "1Ki"}}
    body = {"metadata": {"name": "a"}, "timestamp": "2026-01-01T00:00:00Z", "containers": [used]}
    figure = usage.parse_pod_metrics(body, datetime(2026, 1, 1, 0, 0, 30, tzinfo=UTC))
    assert (figure.age, figure.containers) == (30.0, {"django": (Decimal("0.005"), Decimal(1024))})


LINE: dict[str, Any] = {
    "ts": "2026-01-01T00:00:00.000+00:00",
    "level": "INFO",
    "service": "django",
    "pod": "django-a",
    "version": "1.0.0",
    "event": "started",
    "msg": "x",
}
ASKED = {"event": "request", "request_id": "r", "method": "GET", "path": "/", "status": 200}
SERVICES = {"application": "django"}
FIELDS = log_checks.have_the_required_fields(
    log_checks.ExpectedLogs(logged_requests.FORMAT, {}, "", {}, SERVICES, "1.0.0")
)


def journal(*lines: Any, word: str = "application") -> logs.ContainerLog:
    text = "\n".join(line if isinstance(line, str) else json.dumps({**LINE, **line}) for line in lines)
    title, own = logged_requests.FORMAT.titles.get(word, word), word in logged_requests.FORMAT.workloads
    return logs.ContainerLog(word, title, "django-a", own, text)


def test_log_lines_with_the_expected_fields_are_accepted() -> None:
    matcher = FIELDS
    good = journal({}, {**ASKED, "route": "", "duration_ms": 1.0})
    assert matcher.matches([good, journal("any text", word="database")]), mismatch(matcher, [good])


@pytest.mark.parametrize(
    ("line", "words"),
    [
        ("Traceback (most recent call last):", "a log line of Django is not a JSON object"),
        ("[1]", "is not a JSON object"),
        (ASKED, "a log line for the event request lacks route"),
        ({"pod": "other"}, "pod is not django-a"),
        ({"version": "0"}, "version is not 1.0.0"),
        ({"level": "LOUD"}, "LOUD is not a valid log level"),
        ({"ts": "yesterday"}, "ts is not a timestamp"),
        ({"event": "job_started"}, "lacks job_id"),
        (json.dumps({"ts": LINE["ts"], "level": "INFO"}), "lacks msg"),
    ],
)
def test_malformed_log_lines_are_rejected(line: Any, words: str) -> None:
    matcher = FIELDS
    assert words in mismatch(matcher, [journal({}, line)])


def test_the_proxys_error_lines_may_have_their_own_format() -> None:
    line = "2026/11/21 15:43:56 [error] 10#10: *11 upstream timed out"
    assert FIELDS.matches([journal({}), journal(line, word="front")])


def test_a_service_without_log_lines_proves_nothing() -> None:
    with raises_explained(Unknown, headline="no log line of application"):
        FIELDS.matches([journal(word="application")])


TOKEN = "eyJhbGciOiJIUzI1NiJ9.eyJ1c2VyX2lkIjoxMjM0NTY3ODkw.c2lnbmF0dXJlc2lnbmF0dXJl"
SECRETS = {"correct-horse": "password", TOKEN: "token"}


def test_logs_without_secrets_are_accepted() -> None:
    assert secrets_in_logs.contain_no_secret(SECRETS).matches([journal({}, "horse")])


@pytest.mark.parametrize(
    ("text", "words"),
    [
        (
            {"body": {"password": "correct-horse"}},
            "password found in the log of a Django pod (django-a, event started)",
        ),
        ("Y29ycmVjdC1ob3JzZQ==", "password found"),
        (TOKEN.split(".")[2], "token found in the log of a Django pod (django-a, an unstructured line)"),
        ("eyJhbGciOiJ.eyJzdWIiOiJ4.abcdefgh", "token found"),
    ],
)
def test_a_secret_in_any_spelling_is_found_and_not_shown(text: Any, words: str) -> None:
    matcher = secrets_in_logs.contain_no_secret(SECRETS)
    message = mismatch(matcher, [journal({}, text)])
    assert words in message
    assert "correct-horse" not in message


def test_missing_logs_or_secrets_are_inconclusive() -> None:
    for written, secrets in (([], SECRETS), ([journal({})], {})):
        with pytest.raises(Unknown):
            secrets_in_logs.contain_no_secret(secrets).matches(written)


DAY = log_checks.ExpectedLogs(
    logged_requests.FORMAT,
    logged_requests.expected_request_logs({"a sale": "r1"}, "r2"),
    "t1",
    SECRETS,
    SERVICES,
    "1.0.0",
)


def test_requests_are_followed_from_the_proxy_to_the_worker() -> None:
    both, order = {"front": {"request"}, "application": {"request"}}, "an order for a valuation"
    known = {"a sale": both, order: {**both, "background worker": {"job_started", "job_finished"}}}
    good, matcher = log_checks.FollowedRequests(known, True), log_checks.can_be_followed(DAY)
    assert matcher.matches(good), mismatch(matcher, good)
    half = {**both, "background worker": {"job_started"}}
    for found, words in (
        (replace(good, traced=False), "the trace ID sent with the request"),
        (
            replace(good, events_by_request={**known, "a sale": {"front": {"request"}}}),
            "a sale cannot be found in the log of Dj",
        ),
        (replace(good, events_by_request={"a sale": both}), "an order for a valuation cannot be found"),
        (
            replace(good, events_by_request={**known, order: half}),
            "did not log job_finished with the request ID of an order",
        ),
    ):
        assert words in mismatch(matcher, found)
