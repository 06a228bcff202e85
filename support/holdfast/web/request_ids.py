"""The numbers by which support follows a request: they come back with each answer, and stand in the logs."""

from __future__ import annotations

from collections.abc import Collection, Mapping

from holdfast.base.expect import expect
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Unknown
from holdfast.clients.http import Answer
from holdfast.report.redaction import spellings
from holdfast.scenario.inspection_results import Requests
from holdfast.scenario.installation import Installation
from holdfast.scenario.world import World
from holdfast.web.request_logs import know_every_question, read_request_logs

_NUMBERS = ("x-request-id", "x-correlation-id")  # of the request, and of all that belongs to one purpose
_WRITTEN_S = 10.0  # seconds until a line is in the log that the cluster shows; usually well below one
_RECENT_S = 120  # seconds of log that are read: a scenario's requests are younger
_TELLING = 40  # characters of an old number: a log may have shortened it


def keep_their_numbers() -> ComplaintMatcher[Requests]:
    """Matches when each answer brings back the numbers of its own request."""

    def complaints(asked: Requests) -> list[str]:
        wrong = [
            f"{answer.path}: {name} is {told or 'missing'} instead of {answer.sent_id}"
            for answer in asked.answers
            for name, told in _told(answer).items()
            if told != answer.sent_id
        ]
        return wrong if asked.answers else ["nobody asked"]

    return without_complaints("the numbers of its own request with each answer", complaints)


def get_new_numbers() -> ComplaintMatcher[Requests]:
    """Matches when each answer brings numbers that are not those of its request."""

    def complaints(asked: Requests) -> list[str]:
        wrong = [
            f"{answer.path}: {name} is {told[:_TELLING] or 'missing'}"
            for answer in asked.answers
            for name, told in _told(answer).items()
            if told in ("", answer.sent_id)
        ]
        return wrong if asked.answers else ["nobody asked"]

    return without_complaints("new numbers with each answer", complaints)


def _told(answer: Answer) -> Mapping[str, str]:
    return {name: answer.headers.get(name, "") for name in _NUMBERS}


def demand_logged(world: World, part: str) -> None:
    """Raises Broken unless the logs of a workload come to know each of the latest requests."""
    system, asked = world.installation, world.things.latest(Requests)
    reason = f"A request is not in the log of the {part}"
    world.eventually(lambda _: read_request_logs(system, asked, [part]), know_every_question(), _WRITTEN_S, reason)


def demand_forgotten(world: World) -> None:
    """Raises Broken when the number that a request came with stands in any log, in which its new one is found."""
    demand_logged(world, world.installation.application)
    sent = {answer.sent_id for answer in world.things.latest(Requests).answers}
    expect(_read(world.installation), hold_none_of(sent), "A number that nobody can use is in the logs")


def _read(system: Installation) -> Mapping[str, str]:
    """What every instance has written lately."""
    pods = {
        pod.name: system.profile.entry(part) for part in system.profile.workloads for pod in system.parts.pods(part)
    }
    return {
        name: system.cluster.logs(system.namespace, name, entry.container, since_s=_RECENT_S)
        for name, entry in pods.items()
    }


def hold_none_of(numbers: Collection[str]) -> ComplaintMatcher[Mapping[str, str]]:
    """Matches logs without these numbers in any spelling."""
    forms = {form for number in numbers for form in spellings(number[:_TELLING])}

    def complaints(logs: Mapping[str, str]) -> list[str]:
        if not forms or not any(logs.values()):
            raise Unknown("there is no number to look for, or no log could be read")
        return [f"the number is in the log of {pod}" for pod, text in logs.items() if any(one in text for one in forms)]

    return without_complaints("no such number in any log", complaints)
