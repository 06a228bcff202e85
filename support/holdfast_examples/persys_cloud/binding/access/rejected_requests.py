"""Sends requests that must be rejected, and checks their side effects, log lines and metrics."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import ClassVar

from holdfast import HttpResponse, Unknown, World
from holdfast.plugin.checks import HttpResponses
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests
from holdfast_examples.persys_cloud.binding.checks import CloudCheck, start_limit_timer
from holdfast_examples.persys_cloud.binding.cloud import FAKE_SERVER_PREFIX, Cloud, cloud_of
from holdfast_examples.persys_cloud.binding.operating import metric_checks
from holdfast_examples.persys_cloud.binding.records import NODES, WORKLOADS
from holdfast_examples.persys_cloud.binding.tls_requests import EndpointRequest

RequestsOrFactory = (
    Sequence[EndpointRequest] | Callable[[], Sequence[EndpointRequest]]
)  # a function lets requests be signed at the last moment
OUT_OF_SERVICE = "the schedulers were taken out of service"
_SETTLE_S = 1.0  # time for an agent to create the container, in case a rejected order was stored anyway
_REJECTION_METRICS = ("tls_refused_total", "auth_refused_total")
_REJECTION_EVENTS = ("tls_refused", "auth_refused", "signin_refused")
# A log line about a failed authentication, in any format: a failed TLS handshake, an event, or the HTTP status.
_REJECTION_LINE = re.compile(r"(?i)handshake error|(tls|auth|signin)_refused|verification failed|[ :]40[13]([ ,]|$)")
# Fields of a record that change over time without any request.
_VOLATILE_FIELDS = ("statusUpdatedAt", "nextRetryAt", "retryCount", "inactiveSince", "status", "logs", "metadata")
_VALID_ACCEPTED = CloudCheck("the valid request accepted and executed", "A valid request was not accepted")
_RECORDED = CloudCheck(
    "each rejection in the metrics and the log, with its reason", "A rejected request was not counted or not logged"
)


@dataclass(frozen=True, slots=True)
class ExpectedRejections:
    """The component that must log and count the rejections, and the expected reason for each request in order."""

    part: str
    reasons: Sequence[str]


@dataclass(frozen=True, slots=True)
class RejectionResponses(HttpResponses):
    """The responses to invalid requests, and to the valid requests that were sent for comparison."""

    late_headline: ClassVar[str] = "An invalid request was not rejected in time"
    answers: Sequence[HttpResponse]
    valid_responses: Sequence[HttpResponse] = ()
    undone: Callable[[], Sequence[str]] = list  # lists the effects of the valid requests that are still missing
    expected_rejections: ExpectedRejections | None = None
    counted_before: Mapping[str, float] = field(default_factory=dict)
    logged_before: frozenset[str] = frozenset()  # the rejecting component's lines about earlier rejections

    def late_or_failed(self, limit: float) -> Sequence[str]:
        """Return a problem for each response that took longer than `limit` seconds.

        Errors do not count, because closing the connection is a valid way to reject a request.
        """
        if not self.answers:
            return ["no request was sent"]
        return [
            f"{response.path}: {response.error or response.status} after {response.seconds:.2f} s"
            for response in self.answers
            if response.seconds > limit
        ]


def send_invalid_requests(
    world: World,
    description: str,
    requests: RequestsOrFactory,
    target_ids: Sequence[str],
    *,
    valid_requests: RequestsOrFactory = (),
    find_missing_effects: Callable[[], Sequence[str]] = list,
    expected_rejections: ExpectedRejections | None = None,
    titles: Sequence[str] = (),
    sequential: bool = False,
    find_side_effects: Callable[[Sequence[HttpResponse]], Sequence[str]] = lambda _: (),
) -> InvalidRequests:
    """Send requests that must be rejected, then `valid_requests`, and store the results for later steps.

    `target_ids` are the workloads and servers that the invalid requests must not create or change, and `titles` name
    each request's mistake. `find_side_effects` lists anything else that they have caused. `find_missing_effects`
    lists what the valid requests should have caused, but have not yet.
    """
    cloud = cloud_of(world)
    before = _snapshot_state(cloud, target_ids)
    counts_before = (
        _count_rejections(cloud, expected_rejections.part) if expected_rejections and cloud.own.cloud_telemetry else {}
    )
    logged_before = _rejection_lines(cloud, expected_rejections.part) if expected_rejections else frozenset()
    concurrency = 1 if sequential else 0
    responses = cloud.send_all(requests() if callable(requests) else requests, concurrency)
    valid_responses = cloud.send_all(valid_requests() if callable(valid_requests) else valid_requests, concurrency)
    start_limit_timer(world)
    world.things.put(
        RejectionResponses(
            responses, valid_responses, find_missing_effects, expected_rejections, counts_before, logged_before
        )
    )

    def find_changes() -> list[str]:
        """Describe everything that the invalid requests have created or changed."""
        after = _snapshot_state(cloud, target_ids)
        created = [f"a rejected request left {item}" for item in sorted(after.keys() - before.keys())]
        changed = [f"{item} has changed" for item in before if after.get(item) != before[item]]
        return [*created, *changed, *find_side_effects(responses)]

    labels = [f"{description} with {title}" for title in titles] or [description] * len(responses)
    sent = [InvalidRequest(label, response) for label, response in zip(labels, responses, strict=True)]
    invalid_requests = InvalidRequests(description, sent, find_changes, _SETTLE_S)
    world.things.put(invalid_requests)
    return invalid_requests


def _snapshot_state(cloud: Cloud, target_ids: Sequence[str]) -> dict[str, object]:
    """Return the database records and containers of these workloads and servers, keyed by a description of each."""
    if not target_ids:
        return {}
    snapshot: dict[str, object] = {}
    records = cloud.records.read(WORKLOADS + cloud.prefix) | cloud.records.read(
        NODES + FAKE_SERVER_PREFIX + cloud.prefix
    )
    for name, record in records.items():
        if name in target_ids:
            snapshot[f"a record of {name}"] = {key: record[key] for key in record.keys() - _VOLATILE_FIELDS}
    for container in cloud.engines.containers(cloud.prefix):
        if container.workload in target_ids:
            snapshot[f"a container {container.name}"] = container
    return snapshot


def _count_rejections(cloud: Cloud, part: str) -> dict[str, float]:
    """Return how many requests a component has rejected for each reason, according to its metrics."""
    snapshot = metric_checks.scrape_metrics(cloud, [part])
    totals = {}
    for metric in _REJECTION_METRICS:
        for reason in snapshot.labels(part, metric):
            totals[reason] = snapshot.total(part, metric, reason)
    return totals


def _rejection_lines(cloud: Cloud, part: str) -> frozenset[str]:
    return frozenset(filter(_REJECTION_LINE.search, cloud.read_component_log(part).splitlines()))


def count_logged_rejections(world: World) -> tuple[str, int, int]:
    """Return the component that had to reject the latest requests, its new log lines about that, and the requests."""
    results = world.things.get(RejectionResponses)
    if results.expected_rejections is None:
        raise Unknown("this step does not apply: no component is expected to log this kind of rejection")
    part = results.expected_rejections.part
    return part, len(_rejection_lines(cloud_of(world), part) - results.logged_before), len(results.answers)


def assert_rejections_logged(world: World, limit: float) -> None:
    """Raise Broken unless the log gains a line about a failed authentication for each request, in any format."""

    def complaints() -> list[str]:
        part, logged, sent = count_logged_rejections(world)
        return [] if logged >= sent else [f"the {part} has logged only {logged} of {sent} rejections"]

    CloudCheck("a log line for each rejection", "A rejected request was not logged").assert_within(
        world, limit, complaints
    )


def assert_valid_request_accepted(world: World) -> None:
    """Raise Broken unless each valid comparison request was accepted, and eventually takes effect exactly once."""
    results = world.things.get(RejectionResponses)
    if not results.valid_responses:
        raise Unknown("no earlier step has sent a valid request for comparison")
    rejected = [response for response in results.valid_responses if not 200 <= response.status < 300]
    problems = []
    if any(response.json_field("error.code") == "scheduler_unavailable" for response in rejected):
        problems.append(OUT_OF_SERVICE)
    problems += [f"{response.method} {response.path}: {response.describe_error()}" for response in rejected]
    _VALID_ACCEPTED.assert_now(problems)
    _VALID_ACCEPTED.assert_eventually(world, results.undone)


@dataclass(frozen=True, slots=True)
class RejectionCounts:
    """The number of rejections for each reason: as expected, as counted in the metrics, and as logged."""

    expected: Mapping[str, int]
    counted: Mapping[str, float]
    logged: Mapping[str, int]

    def complaints(self) -> Iterator[str]:
        """Yield a problem for each rejection reason that was logged or counted too few times.

        Higher numbers are fine, because other clients may be rejected for the same reason at the same time.
        """
        for reason, expected in self.expected.items():
            logged = self.logged.get(reason, 0)
            counted = self.counted.get(reason, 0)
            if logged < expected:
                yield f"the log has only {logged} of {expected} rejections with the reason {reason}"
            if counted < expected:
                yield f"the metrics count only {counted:g} of {expected} rejections with the reason {reason}"


def read_rejection_counts(world: World) -> RejectionCounts:
    """Count the rejections of the latest invalid requests in the rejecting component's metrics and log."""
    cloud = cloud_of(world)
    results = world.things.get(RejectionResponses)
    if results.expected_rejections is None:
        raise Unknown("this step does not apply: no component is expected to log this kind of rejection")
    part = results.expected_rejections.part
    request_ids = {None, *results.ids}  # a line has no ID if the connection was rejected before a request was read
    logged: Counter[str] = Counter()
    for line in cloud.read_log_events(part):
        if line["event"] in _REJECTION_EVENTS and line.get("request_id") in request_ids:
            logged[str(line.get("reason") or line.get("code"))] += 1
    totals = _count_rejections(cloud, part)
    increases = {reason: total - results.counted_before.get(reason, 0) for reason, total in totals.items()}
    return RejectionCounts(Counter(results.expected_rejections.reasons), increases, logged)


def assert_rejections_recorded(world: World, limit: float) -> None:
    """Raise Broken unless each rejection appears in the metrics and the log within `limit` seconds."""
    _RECORDED.assert_within(world, limit, lambda: read_rejection_counts(world).complaints())
