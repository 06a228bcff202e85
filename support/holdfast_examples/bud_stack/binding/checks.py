"""What people try on the platform, in the forms in which several promises judge it."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass

from holdfast import ComplaintMatcher, Deadline, HttpResponse, Unknown, World, expect, without_complaints
from holdfast.plugin.checks import HttpResponses, RejectionReason
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests, RequestBatch
from holdfast_examples.common.binding.responses import answered
from holdfast_examples.common.binding.waiting import poll_every

Complaints = Callable[[], Sequence[str]]

# Under which condition something is accepted that was refused, in the words of the features.
CORRECTED, GENUINE, OWNER = "without the mistake", "with a genuine session", "from the owner"
ADMINISTRATOR, SERVICE, OTHER_KEY = "from an administrator", "from one of these services", "with another key"
OTHER_SESSION, OTHERS, LATER = "in another session", "from other customers", "after the agreed time"
UNUSED, FEWER = "once the model is removed", "for one user fewer"
PROVISOS = (CORRECTED, GENUINE, OWNER, ADMINISTRATOR, SERVICE, OTHER_KEY, OTHER_SESSION, OTHERS, LATER, UNUSED, FEWER)
often = poll_every(0.25)  # seconds between two looks where the moment of a change matters


def nothing_wrong(promise: str) -> ComplaintMatcher[Sequence[str]]:
    """Matches an empty list of complaints."""
    return without_complaints(promise, list)


def left(limit: float, since: float) -> float:
    """Seconds that are left of a time that began at a moment of the suite's clock."""
    return max(0.0, since + limit - time.monotonic())


def await_moment(world: World, moment: float) -> None:
    """Until a time is over that is itself what is promised, to a quarter of a second."""
    over: ComplaintMatcher[bool] = without_complaints("that moment", lambda now: [] if now else ["not yet"])
    within = left(1, moment)  # a second more: the last look comes after it
    world.eventually(lambda _: time.monotonic() >= moment, over, within, "Time passes", pause=often, must_take_it=True)


def not_accepted(answers: Iterable[HttpResponse]) -> list[str]:
    """What is wrong with each that is no success; no answer at all is none either."""
    found = [answered(200).complaints(one) for one in answers]
    return [text for texts in found for text in texts] if found else ["nobody asked"]


@dataclass(frozen=True, slots=True)
class Mistaken(InvalidRequest):
    """Something with a mistake, which its refusal must name."""

    named: str = ""  # a field, or the platform's word for it

    def complaints(self, reason: RejectionReason) -> list[str]:
        """See Tried."""
        silent = self.named not in self.answer.text
        return InvalidRequest.complaints(self, reason) or (
            [f"the refusal of {self.what} does not name {self.named}"] * silent
        )


@dataclass(frozen=True, slots=True)
class Searched(InvalidRequest):
    """A list that may be shown, but without something."""

    hidden: str = ""

    def complaints(self, reason: RejectionReason) -> list[str]:
        """See Tried."""
        empty = self.answer.status == 200 and self.hidden not in self.answer.text
        return [] if empty else InvalidRequest.complaints(self, reason)


@dataclass(frozen=True, slots=True)
class Allowed:
    """What was refused, as it must be accepted: a platform that refuses everything keeps no promise."""

    complaints: Complaints  # tries it


def allow(world: World, proviso: str, complaints: Complaints) -> None:
    """Keeps it for the sentence that asks for it."""
    world.things.put(Allowed(complaints), proviso)


def demand_accepted(world: World, proviso: str) -> None:
    """Raises Broken unless what was refused is accepted under this condition."""
    found = world.things.get(Allowed, proviso).complaints()
    expect(found, nothing_wrong(f"accepted {proviso}"), f"It was not accepted {proviso} either")


def attempted(world: World, what: str, tried: Sequence[InvalidRequest], changes: Complaints) -> InvalidRequests:
    """Keeps it for all sentences that speak of refusals and of answers."""
    world.things.put(RequestBatch(what, [one.answer for one in tried]))
    world.things.put(attempt := InvalidRequests(what, tried, changes))
    return attempt


def are_alike() -> ComplaintMatcher[HttpResponses]:
    """Matches several answers that differ in nothing but the numbers of their requests."""

    def complaints(asked: HttpResponses) -> list[str]:
        bodies = [(one.status, one.body if isinstance(one.body, dict) else {"": one.text}) for one in asked.answers]
        said = {
            f"{status} {json.dumps({key: body[key] for key in body if not key.endswith('Id')})}"
            for status, body in bodies
        }
        if len(asked.answers) < 2:
            raise Unknown("there are no two answers to compare")
        return [f"the answers tell the cases apart: {' | '.join(sorted(said))}"] if len(said) > 1 else []

    return without_complaints("the same status, code and sentence for everybody", complaints)


@dataclass(frozen=True, slots=True)
class Race:
    """Several requests at the same moment for what only one can have."""

    answers: Sequence[HttpResponse]
    reason: RejectionReason  # for which the others are refused
    consequence: str  # what it means that several have succeeded
    afterwards: Complaints = tuple  # what the only winner cannot do


def has_one_winner() -> ComplaintMatcher[Race]:
    """Matches when one has succeeded, and everybody else was told why not."""

    def complaints(race: Race) -> list[str]:
        lost = [one for one in race.answers if one.status != 200]
        if (won := len(race.answers) - len(lost)) > 1:
            return [f"{race.consequence}: {won} of {len(race.answers)} succeeded"]
        untold = [text for one in lost for text in InvalidRequest("one of them", one).complaints(race.reason)]
        return [*untold, *(race.afterwards() if won else ["nobody succeeded"])]

    return without_complaints("one success, and a refusal with its reason for all others", complaints)


@dataclass(frozen=True, slots=True)
class Withdrawn:
    """Something that worked at every instance until a moment, and must stop working."""

    what: str  # as the subject of a sentence
    ask: Callable[[], Sequence[HttpResponse]]  # at every instance
    since: float  # on the suite's clock
    consequence: str  # what it means that it is not refused


def demand_refused_soon(world: World, limit: float, reason: RejectionReason) -> None:
    """Raises Broken unless every instance refuses it in time."""
    gone = world.things.get(Withdrawn)

    def look(_: Deadline) -> list[str]:
        found = [text for one in gone.ask() for text in InvalidRequest(gone.what, one).complaints(reason)]
        return [gone.consequence, *found] if found else []

    refused, said = nothing_wrong(f"a refusal because {reason.text}"), f"{gone.what} was not refused within {limit:g} s"
    world.eventually(look, refused, left(limit, gone.since), said, pause=often, must_take_it=True)


def demand_worked(answers: Sequence[HttpResponse]) -> None:
    """Raises Broken when something is refused before there is any reason for it."""
    reason = "A valid session or key was refused before anything was withdrawn"
    expect(not_accepted(answers), nothing_wrong("a success"), reason)
