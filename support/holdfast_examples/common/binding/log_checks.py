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
from holdfast.checks.web.logs import ContainerLog, LoggedActivity, parsed
from holdfast.plugin.discovery import Json


@dataclass(frozen=True, slots=True)
class LogFormat:
    """The log format of a system's own services: JSON objects with these fields."""

    own: Sequence[str]  # the entries of the profile whose pods write such lines
    jobs: Mapping[str, str]  # name -> labels of own pods that belong to no entry, such as those of a migration
    titles: Mapping[str, str]  # entry -> display name, where that differs
    fields: Sequence[str]  # of every line
    levels: frozenset[str]
    further_fields: Callable[[str, str], Sequence[str]]  # (entry, event of a line) -> what that line has besides
    other_lines: Mapping[str, re.Pattern[str]]  # entry -> non-JSON lines that are allowed


@dataclass(frozen=True, slots=True)
class LoggedRequest:
    """One request, and where it must be found again."""

    id: str
    parts: Sequence[str]  # the entries of the profile whose logs must know it
    events: Mapping[str, frozenset[str]] = field(default_factory=dict)  # entry -> events required under this ID


@dataclass(frozen=True, slots=True)
class ExpectedLogs(LoggedActivity):
    """The requests that a scenario made, which the logs must contain, and the secrets that it used."""

    format: LogFormat
    requests: Mapping[str, LoggedRequest]  # by description, such as "a sign-in"
    trace: str  # the trace ID sent with the requests
    secrets: Mapping[str, str] = field(repr=False)  # value, and what it is
    services: Mapping[str, str] = field(default_factory=dict)  # entry -> value of the `service` field in its lines
    version: str = ""  # expected in every line; empty: not checked
    people: Sequence[str] = ()  # personal names that no line may contain

    def read_logs(self, system: Installation) -> Sequence[ContainerLog]:
        return read_logs(system, self.format)


def read_logs(system: Installation, agreed: LogFormat) -> list[ContainerLog]:
    """The full logs of every pod in the namespace, including previous containers.

    Raises Unknown when a log of the system cannot be read; other pods' unreadable logs are skipped.
    """
    parts = {pod.name: part for part in system.profile.entries for pod in system.parts.pods(part)}
    for job, labels in agreed.jobs.items():
        parts |= {body["metadata"]["name"]: job for body in system.cluster.list("pods", system.namespace, labels)}
    found = []
    for body in system.cluster.list("pods", system.namespace):
        name = body["metadata"]["name"]
        part = parts.get(name, name)
        title, own = agreed.titles.get(part, part), part in (*agreed.own, *agreed.jobs)
        found += [ContainerLog(part, title, name, own, text) for text in _texts(system, body, name in parts)]
    return found


def _texts(system: Installation, body: Json, needed: bool) -> Iterator[str]:
    name = body["metadata"]["name"]
    for status in body.get("status", {}).get("containerStatuses", []):
        try:
            yield system.cluster.logs(system.namespace, name, status["name"])
            if status.get("restartCount"):
                yield system.cluster.logs(system.namespace, name, status["name"], previous=True)
        except ApiError as error:
            if needed and error.status not in (400, 404):  # not started yet, or the previous log is gone
                raise Unknown(f"the log of {name} cannot be read: {error}") from error


@dataclass(frozen=True, slots=True)
class FollowedRequests:
    """The services and events under which each request ID was found."""

    known: Mapping[str, Mapping[str, set[str]]]  # what was done -> entry -> events under its ID
    traced: bool

    def __str__(self) -> str:
        return "; ".join(f"{what}: {', '.join(sorted(parts)) or 'nowhere'}" for what, parts in self.known.items())


def follow(system: Installation, day: ExpectedLogs) -> FollowedRequests:
    """Looks for each request in the logs of the system's own services."""
    known: dict[str, dict[str, set[str]]] = {what: {} for what in day.requests}
    by_id = {request.id: what for what, request in day.requests.items()}
    traced = False
    for log in (one for one in read_logs(system, day.format) if one.own):
        for line in log.lines():
            record = parsed(line)
            traced = traced or record.get("trace_id") == day.trace
            if what := by_id.get(str(record.get("request_id"))):
                known[what].setdefault(log.part, set()).add(str(record.get("event")))
    return FollowedRequests(known, traced)


def follower_of(system: Installation, day: ExpectedLogs) -> Callable[[Deadline], FollowedRequests]:
    """An observation for `eventually`: a line may be written late."""
    return lambda _: follow(system, day)


def can_be_followed(day: ExpectedLogs) -> ComplaintMatcher[FollowedRequests]:
    titles = day.format.titles

    def complaints(found: FollowedRequests) -> list[str]:
        missing = []
        for what, request in day.requests.items():
            known = found.known.get(what, {})
            missing += [
                f"{what} cannot be found in the log of {titles.get(part, part)} under its request ID"
                for part in sorted(set(request.parts) - set(known))
            ]
            for part, events in request.events.items():
                lacking = events - known.get(part, events)
                missing += [f"{part}: {', '.join(sorted(lacking))} without the request ID of {what}"] if lacking else []
        return missing + ([] if found.traced else ["the trace ID sent with the request is not in the logs"])

    return without_complaints("each request found by its ID in every service that it went through", complaints)


def name_nobody(day: ExpectedLogs) -> ComplaintMatcher[Sequence[ContainerLog]]:
    """Matches logs without the scenario's personal names. Raises Unknown when its requests are not in them."""

    def complaints(logs: Sequence[ContainerLog]) -> list[str]:
        if not day.people or not all(any(one.id in log.text for log in logs) for one in day.requests.values()):
            raise Unknown("the scenario's requests are not in the logs, so the absence of names proves nothing")
        named = [log for log in logs if any(person in log.text for person in day.people)]
        return [f"a customer is named in the log of the {log.title} ({log.pod})" for log in named]

    return without_complaints("no customer in any line", complaints)


def have_the_agreed_fields(day: ExpectedLogs) -> ComplaintMatcher[Sequence[ContainerLog]]:
    agreed, version, services = day.format, day.version, day.services

    def complaints(logs: Sequence[ContainerLog]) -> list[str]:
        own = [log for log in logs if log.own]
        silent = sorted(set(services) - {log.part for log in own if log.text.strip()})
        if silent:
            raise Unknown(f"no line of {', '.join(silent)} could be read")
        found: Counter[str] = Counter()
        for log in own:
            for line in log.lines():
                found.update(_wrong_fields(agreed, log, line, version, services.get(log.part, "")))
        return [f"{text} ({times} lines)" for text, times in found.items()]

    return without_complaints("every line with the agreed fields", complaints)


_QUOTED = 20  # characters of a line that are quoted


def _wrong_fields(agreed: LogFormat, log: ContainerLog, line: str, version: str, service: str) -> list[str]:
    if log.part in agreed.other_lines and agreed.other_lines[log.part].match(line):
        return []
    record, name = parsed(line), log.title
    if not record:
        return [f"a line of {name} is no JSON object, it begins with {line.split()[0][:_QUOTED]!r}"]
    wanted = [*agreed.fields, *agreed.further_fields(log.part, str(record.get("event")))]
    found = [f"{name}: a line {record.get('event')} lacks {key}" for key in wanted if key not in record]
    truths = {"pod": log.pod, "service": service, "version": version}
    found += [f"{name}: {key} is not {value}" for key, value in truths.items() if value and record.get(key) != value]
    found += [] if record.get("level") in agreed.levels else [f"{name}: {record.get('level')} is no level"]
    return found + ([] if _is_timestamp(record.get("ts")) else [f"{name}: a line without a timestamp with time zone"])


def _is_timestamp(text: Any) -> bool:
    try:
        return datetime.fromisoformat(str(text)).tzinfo is not None
    except ValueError:
        return False
