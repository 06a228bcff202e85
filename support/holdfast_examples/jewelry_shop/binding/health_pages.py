"""Checks what the health endpoints of each application pod report about the pod and its dependencies."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import partial
from typing import Any, ClassVar

from holdfast import (
    ComplaintMatcher,
    Deadline,
    HttpResponse,
    Pod,
    ScenarioFaults,
    World,
    expect,
    format_value,
    without_complaints,
)
from holdfast.plugin.checks import TimedResponses
from holdfast_examples.jewelry_shop.binding.shop import Shop, listed_worker_pods, shop_of

_RESPONSE_LIMIT_S = 3.0  # the promised response time
_TIMEOUT_S = 5.0  # longer than the limit, so that a slow response is reported as slow
_PAGES = ("/health/", "/health/live/", "/health/startup/", "/health/ready/", "/health/detailed/")
# By each dependency's name in the profile: its key in /health/detailed/, and its name in messages.
_CHECK_KEYS = {"database": "database", "cache": "cache", "background worker": "celery"}
DEPENDENCY_NAMES = {"database": "database", "cache": "cache", "background worker": "workers"}
_HEALTHY = ("ok", "healthy")
# The job queue is in the cache, so the state of the workers is unknown while the cache is down.
_AFFECTED_BY = {"cache": {"cache", "background worker"}}


@dataclass(frozen=True, slots=True)
class PodHealthPages:
    """The responses of one pod's health endpoints, by path."""

    pod: str
    responses: Mapping[str, HttpResponse]

    def __str__(self) -> str:
        return f"{self.pod} {'/'.join(str(response.status) for response in self.responses.values())}"


@dataclass(frozen=True, slots=True)
class HealthPages(TimedResponses):
    """The health responses of the application's pods, with the facts that they should report."""

    late_headline: ClassVar[str] = "A status page is missing or late"
    pages: Sequence[PodHealthPages]
    version: str  # empty if none is configured
    workers: Sequence[str]  # the names of the ready worker pods
    detailed: bool = True  # the profile key own.health_details

    def __str__(self) -> str:
        return ", ".join(map(str, self.pages)) or "no pods"

    def late_or_failed(self, limit: float) -> Sequence[str]:
        """Return a message for each request that got no response or took over `limit` seconds. Ignore the content."""
        if not any(pages.responses for pages in self.pages):
            return ["no pod of the application is ready"]
        failed = []
        slow = []
        for pages in self.pages:
            for path, response in pages.responses.items():
                if response.error:
                    failed.append(f"{pages.pod}: {path} {response.error}")
                if response.seconds > limit:
                    slow.append(f"{pages.pod}: {path} took {response.seconds:.1f} s")
        return failed + slow


def fetch_health_pages(system: Shop, instances: Sequence[Pod] = ()) -> HealthPages:
    """Request every health endpoint of the given pods, or by default of all ready application pods."""
    pods = instances or system.parts.ready_pods("application")
    with ThreadPoolExecutor(max_workers=max(1, len(pods))) as pool:  # responses are slow while a dependency is down
        pages = list(pool.map(lambda pod: _fetch_pod_pages(system, pod), pods))
    workers = [pod.name for pod in system.parts.ready_pods("background worker")]
    version = system.configured(system.own.version) if system.own.version else ""
    return HealthPages(pages, version, workers, system.own.health_details)


def look_up(world: World) -> HealthPages:
    """Request every health endpoint of every ready application pod."""
    return fetch_health_pages(shop_of(world))


def _fetch_pod_pages(system: Shop, pod: Pod) -> PodHealthPages:
    """Request each health endpoint directly from the pod."""
    client = system.pod_client(pod)
    return PodHealthPages(pod.name, {path: client.send("GET", path, within=_TIMEOUT_S) for path in _PAGES})


def reports_health_correctly(seconds: float = _RESPONSE_LIMIT_S, missing: str = "") -> ComplaintMatcher[HealthPages]:
    """Match if every health endpoint responds within `seconds` with the expected status and fields.

    `missing` names the one dependency that must be reported as down. If it is empty, all must be reported as healthy.
    """

    def complaints(health: HealthPages) -> list[str]:
        problems = [] if health.pages else ["no pod of the application is ready"]
        for pages in health.pages:
            problems += [f"{pages.pod}: {text}" for text in _check_pod(pages, health, seconds, missing)]
        return problems

    state = f"only the {DEPENDENCY_NAMES[missing]} as down" if missing else "everything as healthy"
    return without_complaints(f"every health page reports {state} within {seconds:g} s", complaints)


def _check_pod(pages: PodHealthPages, health: HealthPages, seconds: float, missing: str) -> list[str]:
    """Return a message for each slow or wrong health response of one pod. `missing` is the dependency that is down."""
    slow = [
        f"{path} took {response.seconds:.1f} s"
        for path, response in pages.responses.items()
        if response.seconds > seconds
    ]
    summary, live, startup, ready, detailed = (pages.responses[path] for path in _PAGES)
    if not health.detailed:
        return [*slow, *_check_basic_pages(pages, health, missing)]
    expected = {"status": "ok", "version": health.version or summary.json_field("version"), "pod": pages.pod}
    problems = _check_page(summary, 200, expected, ["environment"])
    problems += _check_page(live, 200, {"status": "alive"}) + _check_page(startup, 200, {"status": "started"})
    return [
        *slow,
        *problems,
        *_check_ready_page(ready, missing),
        *_check_detailed_page(detailed, missing, health.workers),
    ]


def _check_basic_pages(pages: PodHealthPages, health: HealthPages, missing: str) -> list[str]:
    """Return the problems with the health responses of a shop that has `own.health_details` off.

    This checks only the HTTP statuses, the version and /health/detailed/. The startup endpoint may fail while a
    dependency (`missing`) is down.
    """
    summary, live, startup, ready, detailed = (pages.responses[path] for path in _PAGES)
    expected = [(summary, 200), (live, 200), (ready, 503 if missing == "database" else 200)]
    expected += [(detailed, 503)] if missing else [(detailed, 200), (startup, 200)]
    problems = [
        f"{response.path} returned {response.status or response.error} instead of {status}"
        for response, status in expected
        if response.status != status
    ]
    if health.version and summary.json_field("version") != health.version:
        problems.append(f"{summary.path}: version is {summary.json_field('version')!r} instead of {health.version!r}")
    for dependency, name in _CHECK_KEYS.items():
        reported = detailed.json_field(f"checks.{name}.status")
        subject = f"the {DEPENDENCY_NAMES[dependency]} {_verb_for(dependency, 'is', 'are')}"
        if dependency == missing and reported in (*_HEALTHY, None):
            problems.append(f"{subject} down, but reported as {format_value(reported)}")
        elif dependency not in _AFFECTED_BY.get(missing, {missing}) and reported not in _HEALTHY:
            problems.append(f"{subject} reported as {format_value(reported)}")
    listed = listed_worker_pods(detailed.json_field("checks.celery") or {})
    if not missing and sorted(listed) != sorted(health.workers):
        ready_workers = format_value(sorted(health.workers))
        problems.append(f"{detailed.path} names the workers {format_value(listed)}, but {ready_workers} are ready")
    return problems


def _check_page(
    response: HttpResponse, status: int, expected: Mapping[str, Any], other_fields: Sequence[str] = ()
) -> list[str]:
    """Return a message for each way in which a response differs from this HTTP status and these JSON fields.

    The body must also have the `other_fields`, with any value, and nothing else.
    """
    if response.error or response.status != status:
        actual = response.status or response.error
        return [f"{response.path} returned {actual} instead of {status}{_describe_failed_checks(response)}"]
    body = response.body if isinstance(response.body, dict) else {}
    problems = [
        f"{response.path}: {name} is {body.get(name)!r} instead of {value!r}"
        for name, value in expected.items()
        if body.get(name) != value
    ]
    if set(body) != {*expected, *other_fields}:
        problems.append(f"{response.path} has the wrong set of fields: {format_value(sorted(body))}")
    return problems


def _describe_failed_checks(response: HttpResponse) -> str:
    """Return a health response's failed checks as a suffix such as ": cache unavailable (timeout)", or "" if none."""
    checks = response.json_field("checks") or response.body
    if not isinstance(checks, dict):
        return ""
    failed = []
    for name, check in checks.items():
        if isinstance(check, dict) and check.get("status") != "ok":
            reason = check.get("message") or check.get("reason")
            failed.append(f"{name} {check.get('status')} ({reason})")
    return f": {', '.join(failed)}" if failed else ""


def _check_ready_page(response: HttpResponse, missing: str) -> list[str]:
    """Return the problems with a readiness response. `missing` is the dependency that is down, if any.

    Only the database decides whether a pod is ready, but the response must also report the state of the cache.
    """
    database_down = missing == "database"
    if database_down and response.status == 200:
        return ["health page said ok while the database was down (readiness)"]
    status, status_text = (503, "not_ready") if database_down else (200, "ready")
    problems = _check_page(response, status, {"status": status_text}, ["database", "cache"])
    if problems:
        return problems
    database, cache = response.json_field("database"), response.json_field("cache")
    if database_down:
        return _check_reported_unavailable(database, "database", "reason") + _check_reported_ok(cache, "cache")
    problems = _check_reported_ok(database, "database")
    if database.get("writable") is not True or not isinstance(database.get("age_ms"), (int, float)):
        problems.append(f"{response.path} does not report a writable database with a numeric age_ms: {database}")
    if missing == "cache":
        return problems + _check_reported_unavailable(cache, "cache", "reason")
    return problems + _check_reported_ok(cache, "cache")


def _check_detailed_page(response: HttpResponse, missing: str, workers: Sequence[str]) -> list[str]:
    """Return the problems with a /health/detailed/ response.

    It must report the `missing` dependency as down. If none is down, it must list exactly the ready `workers`.
    """
    if missing and response.status == 200:
        return [f"health page said ok while the {DEPENDENCY_NAMES[missing]} {_verb_for(missing, 'was', 'were')} down"]
    status, status_text = (503, "unhealthy") if missing else (200, "healthy")
    problems = _check_page(response, status, {"status": status_text}, ["checks"])
    checks = response.json_field("checks")
    if problems or not isinstance(checks, dict) or set(checks) != set(_CHECK_KEYS.values()):
        return problems or [f"{response.path} should have checks for database, cache and celery, but has {checks}"]
    for dependency, name in _CHECK_KEYS.items():
        if dependency == missing:
            problems += _check_reported_unavailable(checks[name], DEPENDENCY_NAMES[dependency], "message")
        elif dependency not in _AFFECTED_BY.get(missing, ()):
            problems += _check_reported_ok(checks[name], DEPENDENCY_NAMES[dependency])
    listed = checks["celery"].get("workers")
    if not missing and sorted(listed or []) != sorted(workers):
        ready_workers = format_value(sorted(workers))
        problems.append(f"{response.path} names the workers {format_value(listed)}, but {ready_workers} are ready")
    return problems


def _verb_for(dependency: str, singular: str, plural: str) -> str:
    """Return the verb form that agrees with the dependency's name in messages. Only "the workers" is plural."""
    return plural if dependency == "background worker" else singular


def _check_reported_ok(check: Any, name: str) -> list[str]:
    """Return a message unless a dependency's entry in a health response has the status "ok"."""
    status = check.get("status") if isinstance(check, dict) else None
    return [] if status == "ok" else [f"the health page reports the {name} as {format_value(check)}"]


def _check_reported_unavailable(check: Any, name: str, reason_field: str) -> list[str]:
    """Return a message unless a dependency's entry in a health response is "unavailable" and gives a reason."""
    if not isinstance(check, dict) or check.get("status") != "unavailable":
        return [f"the health page reports the {name} as {format_value(check)} instead of unavailable"]
    return [] if check.get(reason_field) else [f"the health page gives no reason for the outage of the {name}"]


def assert_outage_reported(dependency: str, world: World, limit: float) -> None:
    """Raise Broken unless every application pod reports within `limit` seconds that only this dependency is down.

    This includes pods that are not ready. Raise Unknown if the dependency recovered in the meantime. The limit should
    be at least 6 s, because the application trusts its last check for 3 s, and the response may take another 3 s.
    """
    system, faults = shop_of(world), ScenarioFaults(world)
    faults.prepare()
    pods = [pod for pod in system.parts.pods("application") if not pod.leaving]
    matcher = reports_health_correctly(missing=dependency)

    def poll(_: Deadline) -> HealthPages:
        return fetch_health_pages(system, pods)

    verb = _verb_for(dependency, "is", "are")
    reason = f"The health pages do not report that the {DEPENDENCY_NAMES[dependency]} {verb} down"
    world.eventually(poll, matcher, limit, reason)
    for injection in faults.active():
        injection.fault.verify_injected(system.cluster, _TIMEOUT_S)  # the responses only count if the fault still holds


def assert_recovery_reported(world: World, within: float) -> None:
    """End all faults, and raise Broken unless every health endpoint reports full health within `within` seconds."""
    ScenarioFaults(world).end_all()
    reason = "The health pages do not report that everything has recovered"
    world.eventually(lambda _: fetch_health_pages(shop_of(world)), reports_health_correctly(), within, reason)


def _assert_reported_healthy(world: World, limit: float) -> None:
    """Raise Broken unless the health responses from an earlier step are healthy and took at most `limit` seconds."""
    expect(
        world.things.get(HealthPages),
        reports_health_correctly(limit),
        "A status page does not say that everything works",
    )


_ASSERTIONS: Mapping[str, Callable[[World, float], None]] = {
    "everything works": _assert_reported_healthy,
    "everything works again": assert_recovery_reported,
    **{f"the {dependency} is missing": partial(assert_outage_reported, dependency) for dependency in DEPENDENCY_NAMES},
}
REPORTED_STATES = tuple(_ASSERTIONS)  # the states that a feature can expect the health pages to report


def assert_state_reported(world: World, state: str, limit: float) -> None:
    """Raise Broken unless all pods report a state, such as "the cache is missing", within `limit` seconds."""
    _ASSERTIONS[state](world, limit)
