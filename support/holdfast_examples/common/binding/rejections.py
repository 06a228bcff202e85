"""Judges requests that a system must reject: the response, and whether they changed any stored data."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import ClassVar

from holdfast import (
    ComplaintMatcher,
    HttpResponse,
    Unknown,
    World,
    expect,
    format_value,
    throughout,
    without_complaints,
)
from holdfast.plugin.checks import Forbidden, HttpResponses, RejectionReason
from holdfast_examples.common.binding.responses import describe_status

_POLL_S = 1.0  # between two checks that nothing has changed
_SENTENCE = re.compile(r"[A-Z]\w*( \S+){2,}\.")  # at least three words
_TECHNICAL_DETAIL = re.compile(r"\S*(?:://|\d\.\d|:\d|\w[_(.]\w|[a-z][A-Z]|Error|Exception|[\[\]{}<>=])\S*")


@dataclass(frozen=True, slots=True)
class InvalidRequest:
    """One request that must be rejected, with its response."""

    description: str  # describes the request, as the subject of a sentence
    response: HttpResponse
    consequence: str = ""  # the failure message if the request was accepted

    def complaints(self, reason: RejectionReason) -> list[str]:
        """Return a failure message, or an empty list if the request was rejected for this reason."""
        response = self.response
        if reason.matches(response):
            return []
        if 200 <= response.status < 300:
            return [self.consequence or f"{self.description} was accepted: {response.method} {response.path}"]
        outcome = f"{self.description} {describe_status(response)}"
        return [f"{outcome}, but should have been rejected because {reason.text}: {response.describe_error()}"]


def _no_snapshot() -> Sequence[str]:
    """Raise Unknown. This is the default for requests that have no earlier snapshot of the data to compare with."""
    raise Unknown("no earlier step took a snapshot of the stored data, so changes cannot be detected")


@dataclass(frozen=True, slots=True)
class InvalidRequests(Forbidden):
    """Requests that must all be rejected, and must leave the stored data unchanged."""

    description: str  # as the subject of a sentence, such as "Signing in with a wrong password"
    requests: Sequence[InvalidRequest]
    changes: Callable[[], Sequence[str]] = _no_snapshot  # describes how the data differs from before the requests
    settles_s: float = 0.0  # for how long background work could still change the data

    def __str__(self) -> str:
        return f"{self.description}, {len(self.requests)} times"

    def title(self) -> str:
        """Return a description of the requests, for the start of a failure message."""
        return self.description

    def complaints(self, reason: RejectionReason) -> Sequence[str]:
        """Return a failure message for each request that was not rejected for this reason."""
        if not self.requests:  # passing without any request would prove nothing
            return [f"not attempted: {self.description}"]
        complaints = []
        for request in self.requests:
            complaints.extend(request.complaints(reason))
        return complaints


@dataclass(frozen=True, slots=True)
class RequestBatch(HttpResponses, Forbidden):
    """The responses to one kind of request. When response times are judged, a rejection counts as a response."""

    late_headline: ClassVar[str] = "Not every request got a response in time"
    description: str  # as the subject of a sentence
    answers: Sequence[HttpResponse]

    def __str__(self) -> str:
        statuses = sorted({response.status for response in self.answers})
        return f"{self.description}: {len(self.answers)} responses with the statuses {format_value(statuses)}"

    def late_or_failed(self, limit: float) -> Sequence[str]:
        """Describe each request that got no response, or took longer than `limit` seconds."""
        if not self.answers:
            return ["no request was sent"]
        problems = []
        for response in self.answers:
            if response.error or response.seconds > limit:
                outcome = response.error or "responded"
                problems.append(f"{response.path}: {outcome} after {response.seconds:.2f} s")
        return problems

    def title(self) -> str:
        """Return a description of the requests, for the start of a failure message."""
        return self.description

    def complaints(self, reason: RejectionReason) -> Sequence[str]:
        """Return a failure message for each request that was not rejected for this reason."""
        if not self.answers:
            return ["no request was sent"]
        complaints = []
        for response in self.answers:
            complaints.extend(InvalidRequest(self.description, response).complaints(reason))
        return complaints


def have_clear_error_messages() -> ComplaintMatcher[HttpResponses]:
    """Match error responses that each have a plain message for customers, an error code and the request ID."""

    def complaints(requests: HttpResponses) -> list[str]:
        if not requests.answers:
            return ["no request was sent"]
        problems = []
        for response in requests.answers:
            for problem in _message_problems(response):
                problems.append(f"{response.path} responded {problem}")
        return problems

    return without_complaints("a clear error message, an error code and the request ID", complaints)


def _message_problems(response: HttpResponse) -> Iterator[str]:
    """Yield what is wrong with an error response, as phrases that complete "<path> responded ..."."""
    message = str(response.json_field("error.message") or "")
    if not _SENTENCE.fullmatch(message):
        yield f"without a clear error message: {message or response.text!r}"
    elif technical := _TECHNICAL_DETAIL.search(message):
        yield f"with technical details ({technical[0]}): {message}"
    if not response.json_field("error.code") or response.json_field("requestId") != response.request_id:
        yield "without an error code, or without the request ID"


def assert_rejected_because(world: World, reason: str) -> None:
    """Raise Broken unless the latest invalid requests were all rejected for the reason with this text."""
    requests = world.things.latest(Forbidden)
    matcher = is_rejected_because(world.installation.reason(reason))
    expect(requests, matcher, f"{requests.title()} was not rejected with the expected error")


def is_rejected_because(reason: RejectionReason) -> ComplaintMatcher[Forbidden]:
    """Match an attempt that was rejected for this reason."""
    return without_complaints(f"a rejection because {reason.text}", lambda attempt: attempt.complaints(reason))


def require_data_unchanged(attempt: InvalidRequests) -> None:
    """Raise Broken if the stored data differs from before the attempt, now or within its `settles_s`."""
    unchanged: ComplaintMatcher[Sequence[str]] = without_complaints("no change to the stored data", list)
    reason = f"{attempt.description} changed the stored data"
    throughout(lambda _: attempt.changes(), unchanged, attempt.settles_s, reason, every=_POLL_S)
