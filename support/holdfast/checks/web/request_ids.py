"""Checks that request IDs are echoed in responses and written to the logs."""

from __future__ import annotations

from collections.abc import Collection, Mapping

from holdfast.base.errors import Unknown
from holdfast.base.expect import expect
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.checks.web.logs import WRITTEN_S
from holdfast.checks.web.request_logs import logged_every_request, read_request_logs
from holdfast.clients.http import HttpResponse
from holdfast.report.redaction import spellings
from holdfast.scenario.inspections.results import HttpResponses
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.world import World

_ID_HEADERS = ("x-request-id", "x-correlation-id")
_RECENT_S = 120  # of log that are read: a scenario's requests are younger
_PREFIX = 40  # leading characters of an ID that are searched for: a log may truncate it


def keep_their_numbers() -> ComplaintMatcher[HttpResponses]:
    def complaints(asked: HttpResponses) -> list[str]:
        wrong = [
            f"{answer.path}: {name} is {told or 'missing'} instead of {answer.sent_id}"
            for answer in asked.answers
            for name, told in _ids_of(answer).items()
            if told != answer.sent_id
        ]
        return wrong if asked.answers else ["no request was sent"]

    return without_complaints("each response with the IDs of its own request", complaints)


def get_new_numbers() -> ComplaintMatcher[HttpResponses]:
    def complaints(asked: HttpResponses) -> list[str]:
        wrong = [
            f"{answer.path}: {name} is {told[:_PREFIX] or 'missing'}"
            for answer in asked.answers
            for name, told in _ids_of(answer).items()
            if told in ("", answer.sent_id)
        ]
        return wrong if asked.answers else ["no request was sent"]

    return without_complaints("new request IDs in each response", complaints)


def _ids_of(answer: HttpResponse) -> Mapping[str, str]:
    return {name: answer.headers.get(name, "") for name in _ID_HEADERS}


def demand_logged(world: World, part: str) -> None:
    """Raises Broken unless each of the latest requests appears in the workload's logs."""
    system, asked = world.installation, world.things.latest(HttpResponses)
    reason = f"A request is not in the log of the {part}"
    world.eventually(lambda _: read_request_logs(system, asked, [part]), logged_every_request(), WRITTEN_S, reason)


def demand_forgotten(world: World) -> None:
    """Raises Broken when a rejected request ID is in any log, once its replacement has been logged."""
    demand_logged(world, world.installation.application)
    sent = {answer.sent_id for answer in world.things.latest(HttpResponses).answers}
    expect(_read(world.installation), hold_none_of(sent), "A number that nobody can use is in the logs")


def _read(system: Installation) -> Mapping[str, str]:
    """The recent log of every pod."""
    pods = {
        pod.name: system.profile.entry(part) for part in system.profile.workloads for pod in system.parts.pods(part)
    }
    return {
        name: system.cluster.logs(system.namespace, name, entry.container, since_s=_RECENT_S)
        for name, entry in pods.items()
    }


def hold_none_of(numbers: Collection[str]) -> ComplaintMatcher[Mapping[str, str]]:
    """Matches logs without these IDs in any encoding."""
    forms = {form for number in numbers for form in spellings(number[:_PREFIX])}

    def complaints(logs: Mapping[str, str]) -> list[str]:
        if not forms or not any(logs.values()):
            raise Unknown("there is no request ID to look for, or no log could be read")
        return [f"the ID is in the log of {pod}" for pod, text in logs.items() if any(one in text for one in forms)]

    return without_complaints("no such request ID in any log", complaints)
