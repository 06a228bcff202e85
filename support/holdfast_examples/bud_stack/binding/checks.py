"""The results that When steps leave for Then steps, and the matchers that several promises share."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass

from holdfast import ComplaintMatcher, Deadline, HttpResponse, Unknown, World, expect, without_complaints
from holdfast.plugin.checks import HttpResponses, RejectionReason
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests, RequestBatch
from holdfast_examples.common.binding.responses import has_http_status
from holdfast_examples.common.binding.waiting import poll_every

ProblemCheck = Callable[[], Sequence[str]]  # runs a check, and returns the problems

# The conditions of the step "the same request is accepted ...".
CORRECTED, GENUINE, OWNER = "without the mistake", "with a genuine session", "from the owner"
ADMINISTRATOR, SERVICE, OTHER_KEY = "from an administrator", "from one of these services", "with another key"
OTHER_SESSION, OTHERS, LATER = "in another session", "from other customers", "after the waiting time"
UNUSED, FEWER = "once the model is removed", "for one user fewer"
CONDITIONS = (CORRECTED, GENUINE, OWNER, ADMINISTRATOR, SERVICE, OTHER_KEY, OTHER_SESSION, OTHERS, LATER, UNUSED, FEWER)
fast_polling = poll_every(0.25)  # for waits in which the exact time of a change matters


def has_no_problems(expectation: str) -> ComplaintMatcher[Sequence[str]]:
    """Match an empty list of problems. `expectation` describes the good case in the failure's message."""
    return without_complaints(expectation, list)


def seconds_left(limit: float, since: float) -> float:
    """Return how much of `limit` seconds remains, counted from the monotonic time `since`. It is never negative."""
    return max(0.0, since + limit - time.monotonic())


def sleep_until(world: World, moment: float) -> None:
    """Wait until this monotonic time, to within a quarter of a second. Use it where the duration is the promise."""
    has_passed: ComplaintMatcher[bool] = without_complaints(
        "the wait is over", lambda is_over: [] if is_over else ["still waiting"]
    )
    timeout = seconds_left(1, moment)  # one second more, so that the last poll comes after the moment
    world.eventually(
        lambda _: time.monotonic() >= moment,
        has_passed,
        timeout,
        "The wait must end",
        pause=fast_polling,
        must_take_it=True,
    )


def describe_failures(responses: Iterable[HttpResponse]) -> list[str]:
    """Describe each response whose status is not 200. Having no responses at all is a problem, too."""
    responses = list(responses)
    if not responses:
        return ["no request was sent"]
    problems: list[str] = []
    for response in responses:
        problems += has_http_status(200).complaints(response)
    return problems


@dataclass(frozen=True, slots=True)
class InvalidInput(InvalidRequest):
    """An invalid request whose error response must say what was wrong with it."""

    expected_text: str = ""  # the field name or error code that the response must contain

    def complaints(self, reason: RejectionReason) -> list[str]:
        """Describe the response, unless it is a rejection for this reason that contains the expected text."""
        if problems := InvalidRequest.complaints(self, reason):
            return problems
        if self.expected_text not in self.response.text:
            return [f"the error response to {self.description} does not mention {self.expected_text}"]
        return []


@dataclass(frozen=True, slots=True)
class FilteredListRequest(InvalidRequest):
    """A request, usually for a list, which may succeed as long as the response does not contain the text `hidden`."""

    hidden: str = ""

    def complaints(self, reason: RejectionReason) -> list[str]:
        """Describe the response, unless it is a list without the hidden text, or a rejection for this reason."""
        is_filtered = self.response.status == 200 and self.hidden not in self.response.text
        return [] if is_filtered else InvalidRequest.complaints(self, reason)


@dataclass(frozen=True, slots=True)
class ValidCounterpart:
    """The valid counterpart of a rejected request. It keeps a platform that rejects everything from passing."""

    complaints: ProblemCheck  # sends the valid request


def register_valid_request(world: World, condition: str, check: ProblemCheck) -> None:
    """Register the check that the step "the same request is accepted <condition>" will run."""
    world.things.put(ValidCounterpart(check), condition)


def assert_accepted(world: World, condition: str) -> None:
    """Raise Broken unless the request that was rejected earlier succeeds under this condition."""
    problems = world.things.get(ValidCounterpart, condition).complaints()
    expect(problems, has_no_problems(f"accepted {condition}"), f"The request was not accepted {condition} either")


def record_invalid_requests(
    world: World,
    description: str,
    attempts: Sequence[InvalidRequest],
    changes: ProblemCheck,
    compared: Sequence[InvalidRequest] = (),
) -> InvalidRequests:
    """Keep requests that must be rejected for the Then steps. `changes` describes their effect on the stored data.

    `compared` narrows the attempts whose responses later steps compare with each other.
    """
    world.things.put(RequestBatch(description, [attempt.response for attempt in compared or attempts]))
    invalid_requests = InvalidRequests(description, attempts, changes)
    world.things.put(invalid_requests)
    return invalid_requests


def are_alike() -> ComplaintMatcher[HttpResponses]:
    """Match responses that are identical except for their request ids."""

    def complaints(batch: HttpResponses) -> list[str]:
        variants = set()
        for response in batch.answers:
            body = response.body if isinstance(response.body, dict) else {"": response.text}
            without_ids = {key: value for key, value in body.items() if not key.endswith("Id")}
            variants.add(f"{response.status} {json.dumps(without_ids)}")
        if len(batch.answers) < 2:
            raise Unknown("there are fewer than two responses to compare")
        if len(variants) > 1:
            return ["the responses differ: " + " | ".join(sorted(variants))]
        return []

    return without_complaints("the same status, error code and message in every response", complaints)


@dataclass(frozen=True, slots=True)
class Race:
    """The responses to concurrent requests of which only one may succeed."""

    responses: Sequence[HttpResponse]
    reason: RejectionReason  # why the others must be rejected
    consequence: str  # the complaint if several have succeeded
    check_winner: ProblemCheck = tuple  # checks that the winner's result is usable


def has_one_winner() -> ComplaintMatcher[Race]:
    """Match a race in which exactly one request succeeded, and all others were rejected for the expected reason."""

    def complaints(race: Race) -> list[str]:
        losers = [response for response in race.responses if response.status != 200]
        winner_count = len(race.responses) - len(losers)
        if winner_count > 1:
            return [f"{race.consequence}: {winner_count} of {len(race.responses)} succeeded"]
        problems = []
        for response in losers:
            problems += InvalidRequest("one of the requests", response).complaints(race.reason)
        if winner_count:
            problems += race.check_winner()
        else:
            problems.append("no request succeeded")
        return problems

    return without_complaints("one request succeeds, and all others are rejected with the reason", complaints)


@dataclass(frozen=True, slots=True)
class RevokedAccess:
    """A session, API key or model that worked on every pod, and must stop working now that it has been revoked."""

    description: str  # as the subject of a sentence
    use_on_every_pod: Callable[[], Sequence[HttpResponse]]  # uses it on every pod
    revoked_at: float  # monotonic time of the revocation
    consequence: str  # the complaint if it still works


def assert_rejected_soon(world: World, limit: float, reason: RejectionReason) -> None:
    """Raise Broken unless every pod rejects the revoked session, API key or model within `limit` seconds."""
    revoked = world.things.get(RevokedAccess)

    def check_every_pod(_: Deadline) -> list[str]:
        problems = []
        for response in revoked.use_on_every_pod():
            problems += InvalidRequest(revoked.description, response).complaints(reason)
        return [revoked.consequence, *problems] if problems else []

    is_rejected = has_no_problems(f"a rejection because {reason.text}")
    headline = f"{revoked.description} was not rejected within {limit:g} s"
    world.eventually(
        check_every_pod,
        is_rejected,
        seconds_left(limit, revoked.revoked_at),
        headline,
        pause=fast_polling,
        must_take_it=True,
    )


def assert_succeeded(responses: Sequence[HttpResponse]) -> None:
    """Raise Broken unless all these valid requests, which prepare the actual test, have succeeded."""
    reason = "A valid request failed before the scenario had revoked or changed anything"
    expect(describe_failures(responses), has_no_problems("a success"), reason)
