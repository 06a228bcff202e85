"""Checks the examples' logs: request IDs can be followed across services, and each line is structured JSON.

Uses holdfast's internal modules to pass the logs to the shared search for secrets.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any

from holdfast import ApiError, ComplaintMatcher, Deadline, Installation, Unknown, without_complaints
from holdfast.checks.web.logs import ContainerLog, LoggedActivity, parse_json_line
from holdfast.plugin.discovery import Json


@dataclass(frozen=True, slots=True)
class LogFormat:
    """The log format of a system's own services: JSON objects with these fields."""

    workloads: Sequence[str]  # the profile's workloads that log in this format
    jobs: Mapping[str, str]  # name -> label selector of other pods that log in it, such as a migration Job's
    titles: Mapping[str, str]  # workload -> display name, where that differs
    fields: Sequence[str]  # required in every line
    levels: frozenset[str]
    further_fields: Callable[[str, str], Sequence[str]]  # (workload, event) -> additional required fields
    other_lines: Mapping[str, re.Pattern[str]]  # workload -> non-JSON lines that are allowed


@dataclass(frozen=True, slots=True)
class LoggedRequest:
    """A request's ID, and the logs in which it must appear."""

    id: str
    workloads: Sequence[str]  # the workloads that must log the ID
    events: Mapping[str, frozenset[str]] = field(default_factory=dict)  # workload -> events required under this ID


@dataclass(frozen=True, slots=True)
class ExpectedLogs(LoggedActivity):
    """The requests that a scenario made, which the logs must contain, and the secrets that it used."""

    format: LogFormat
    requests: Mapping[str, LoggedRequest]  # by description, such as "a sign-in"
    trace: str  # the trace ID sent with the requests
    secrets: Mapping[str, str] = field(repr=False)  # secret value -> description
    services: Mapping[str, str] = field(default_factory=dict)  # workload -> value of `service` in its lines
    version: str = ""  # expected in every line; empty: not checked
    customer_names: Sequence[str] = ()  # personal names that no line may contain

    def read_logs(self, system: Installation) -> Sequence[ContainerLog]:
        """Return the logs of every pod in the namespace."""
        return read_logs(system, self.format)


def read_logs(system: Installation, log_format: LogFormat) -> list[ContainerLog]:
    """Return the full logs of every pod in the namespace, including those of previous containers.

    Raises Unknown if a log of the system under test cannot be read. Other pods' unreadable logs are skipped.
    """
    if not system.platform.is_kubernetes:
        return _read_workload_logs(system, log_format)
    workload_by_pod: dict[str, str] = {}
    for workload in system.profile.entries:
        for pod in system.parts.pods(workload):
            workload_by_pod[pod.name] = workload
    for job, selector in log_format.jobs.items():
        for manifest in system.cluster.list("pods", system.namespace, selector):
            workload_by_pod[manifest["metadata"]["name"]] = job

    logs: list[ContainerLog] = []
    for manifest in system.cluster.list("pods", system.namespace):
        pod_name = manifest["metadata"]["name"]
        workload = workload_by_pod.get(pod_name, pod_name)
        title = log_format.titles.get(workload, workload)
        uses_format = workload in (*log_format.workloads, *log_format.jobs)
        for text in _read_container_logs(system, manifest, required=pod_name in workload_by_pod):
            logs.append(ContainerLog(workload, title, pod_name, uses_format, text))
    return logs


def _read_workload_logs(system: Installation, log_format: LogFormat) -> list[ContainerLog]:
    """Return the full logs of the profile's workloads, on a platform that has no namespace to list."""
    logs: list[ContainerLog] = []
    for workload in system.profile.entries:
        title, uses_format = log_format.titles.get(workload, workload), workload in log_format.workloads
        for pod in system.parts.pods(workload):
            text = system.platform.logs(system.namespace, pod.name, previous=True)
            text += system.platform.logs(system.namespace, pod.name)
            host_name = pod.uid[:12]  # a container knows itself by its short id
            logs.append(ContainerLog(workload, title, host_name, uses_format, text))
    return logs


def _read_container_logs(system: Installation, pod: Json, required: bool) -> Iterator[str]:
    """Yield the current and previous log of each container. If `required`, an unreadable log raises Unknown."""
    name = pod["metadata"]["name"]
    for status in pod.get("status", {}).get("containerStatuses", []):
        try:
            yield system.cluster.logs(system.namespace, name, status["name"])
            if status.get("restartCount"):
                yield system.cluster.logs(system.namespace, name, status["name"], previous=True)
        except ApiError as error:
            if required and error.status not in (400, 404):  # not started yet, or the previous log is gone
                raise Unknown(f"the log of {name} cannot be read: {error}") from error


@dataclass(frozen=True, slots=True)
class FollowedRequests:
    """The services and events under which each request ID was found."""

    events_by_request: Mapping[
        str, Mapping[str, set[str]]
    ]  # request description -> workload -> events under the request's ID
    traced: bool  # whether any line has the trace ID

    def __str__(self) -> str:
        summaries: list[str] = []
        for description, workloads in self.events_by_request.items():
            logged_by = ", ".join(sorted(workloads)) or "not logged"
            summaries.append(f"{description}: {logged_by}")
        return "; ".join(summaries)


def find_logged_requests(system: Installation, expected: ExpectedLogs) -> FollowedRequests:
    """Search the logs of the system's own services for each request's ID, and for the trace ID."""
    events: dict[str, dict[str, set[str]]] = {description: {} for description in expected.requests}
    description_by_id = {request.id: description for description, request in expected.requests.items()}
    has_trace_id = False
    for log in read_logs(system, expected.format):
        if not log.is_application:
            continue
        for line in log.lines():
            record = parse_json_line(line)
            if record.get("trace_id") == expected.trace:
                has_trace_id = True
            if description := description_by_id.get(str(record.get("request_id"))):
                events[description].setdefault(log.part, set()).add(str(record.get("event")))
    return FollowedRequests(events, has_trace_id)


def logged_requests_poller(system: Installation, expected: ExpectedLogs) -> Callable[[Deadline], FollowedRequests]:
    """Return a poll function for `eventually` that searches the logs for the requests, since lines may come late."""
    return lambda _: find_logged_requests(system, expected)


def can_be_followed(expected: ExpectedLogs) -> ComplaintMatcher[FollowedRequests]:
    """Match if every service that handled a request logged its ID and events, and the trace ID was logged too."""
    titles = expected.format.titles

    def complaints(logged: FollowedRequests) -> list[str]:
        problems: list[str] = []
        for description, request in expected.requests.items():
            events_by_workload = logged.events_by_request.get(description, {})
            for workload in sorted(set(request.workloads) - set(events_by_workload)):
                title = titles.get(workload, workload)
                problems.append(f"{description} cannot be found in the log of {title} under its request ID")
            for workload, required_events in request.events.items():
                missing_events = required_events - events_by_workload.get(workload, required_events)
                if missing_events:
                    names = ", ".join(sorted(missing_events))
                    problems.append(f"{workload} did not log {names} with the request ID of {description}")
        if not logged.traced:
            problems.append("the trace ID sent with the request is not in the logs")
        return problems

    return without_complaints("each request's ID in the log of every service that handled it", complaints)


def contain_no_customer_names(expected: ExpectedLogs) -> ComplaintMatcher[Sequence[ContainerLog]]:
    """Match logs that contain no customer's name. Raises Unknown if the scenario's requests are not in them."""

    def complaints(logs: Sequence[ContainerLog]) -> list[str]:
        def is_logged(request: LoggedRequest) -> bool:
            return any(request.id in log.text for log in logs)

        if not expected.customer_names or not all(is_logged(request) for request in expected.requests.values()):
            raise Unknown(
                "the logs cannot be checked for customer names: "
                "the scenario's requests are not in the logs, or it used no names"
            )
        problems: list[str] = []
        for log in logs:
            if any(person in log.text for person in expected.customer_names):
                problems.append(f"a customer is named in the log of the {log.title} ({log.pod})")
        return problems

    return without_complaints("no customer's name in any log line", complaints)


def have_the_required_fields(expected: ExpectedLogs) -> ComplaintMatcher[Sequence[ContainerLog]]:
    """Match if every line of the system's own services has the log format. Raises Unknown if one logged nothing."""

    def complaints(logs: Sequence[ContainerLog]) -> list[str]:
        service_logs = [log for log in logs if log.is_application]
        silent_services = sorted(set(expected.services) - {log.part for log in service_logs if log.text.strip()})
        if silent_services:
            raise Unknown(f"no log line of {', '.join(silent_services)} could be read")
        problems: Counter[str] = Counter()
        for log in service_logs:
            service = expected.services.get(log.part, "")
            for line in log.lines():
                problems.update(_line_problems(expected.format, log, line, expected.version, service))
        return [f"{problem} ({count} lines)" for problem, count in problems.items()]

    return without_complaints("the required fields in every log line", complaints)


_MAX_QUOTED_CHARS = 20


def _line_problems(log_format: LogFormat, log: ContainerLog, line: str, version: str, service: str) -> list[str]:
    """Describe each way in which a log line violates the format. An empty `version` or `service` is not checked."""
    if log.part in log_format.other_lines and log_format.other_lines[log.part].match(line):
        return []
    record = parse_json_line(line)
    if not record:
        first_word = line.split()[0][:_MAX_QUOTED_CHARS]
        return [f"a log line of {log.title} is not a JSON object: it begins with {first_word!r}"]

    problems: list[str] = []
    event = str(record.get("event"))
    for key in (*log_format.fields, *log_format.further_fields(log.part, event)):
        if key not in record:
            problems.append(f"{log.title}: a log line for the event {event} lacks {key}")
    expected_values = {"pod": log.pod, "service": service, "version": version}
    for key, value in expected_values.items():
        if value and record.get(key) != value:
            problems.append(f"{log.title}: the log field {key} is not {value}")
    if record.get("level") not in log_format.levels:
        problems.append(f"{log.title}: {record.get('level')} is not a valid log level")
    if not _is_timestamp(record.get("ts")):
        problems.append(f"{log.title}: the log field ts is not a timestamp with time zone")
    return problems


def _is_timestamp(text: Any) -> bool:
    """Return whether a value is an ISO 8601 timestamp with a time zone."""
    try:
        return datetime.fromisoformat(str(text)).tzinfo is not None
    except ValueError:
        return False
