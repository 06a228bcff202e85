"""Checks that request IDs are echoed in responses and written to the logs."""

from __future__ import annotations

from collections.abc import Collection, Mapping

from holdfast.base.errors import Unknown
from holdfast.base.expect import expect
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.checks.web.logs import LOG_DELAY_S
from holdfast.checks.web.request_logs import logged_every_request, read_request_logs
from holdfast.facts.redaction import encoded_forms
from holdfast.kube.references import resolve
from holdfast.observer.clients.http import HttpResponse
from holdfast.scenario.inspections.results import HttpResponses
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.world import World

_ID_HEADERS = ("x-request-id", "x-correlation-id")
_RECENT_S = 120  # how much of each log is read; a scenario's requests are more recent
_PREFIX_LENGTH = 40  # leading characters of an ID that are searched for: a log may truncate it


def echo_request_ids() -> ComplaintMatcher[HttpResponses]:
    """Match if every response echoes its request's ID in X-Request-ID and X-Correlation-ID."""

    def complaints(responses: HttpResponses) -> list[str]:
        problems = [] if responses.answers else ["no request was sent"]
        for response in responses.answers:
            for header, value in _id_headers(response).items():
                if value != response.sent_id:
                    problems.append(f"{response.path}: {header} is {value or 'missing'} instead of {response.sent_id}")
        return problems

    return without_complaints("each response with the IDs of its own request", complaints)


def have_new_request_ids() -> ComplaintMatcher[HttpResponses]:
    """Match if every response has a newly generated request ID in place of the one that was sent."""

    def complaints(responses: HttpResponses) -> list[str]:
        problems = [] if responses.answers else ["no request was sent"]
        for response in responses.answers:
            for header, value in _id_headers(response).items():
                if value in ("", response.sent_id):
                    problems.append(f"{response.path}: {header} is {value[:_PREFIX_LENGTH] or 'missing'}")
        return problems

    return without_complaints("new request IDs in each response", complaints)


def _id_headers(response: HttpResponse) -> Mapping[str, str]:
    return {name: response.headers.get(name, "") for name in _ID_HEADERS}


def assert_ids_logged(world: World, workload: str) -> None:
    """Raise Broken unless each of the latest requests appears in the workload's logs."""
    system, responses = world.installation, world.things.latest(HttpResponses)
    reason = f"A request is not in the log of the {workload}"
    world.eventually(
        lambda _: read_request_logs(system, responses, [workload]), logged_every_request(), LOG_DELAY_S, reason
    )


def assert_rejected_ids_not_logged(world: World) -> None:
    """Raise Broken if a rejected request ID is in any log, once its replacement has been logged."""
    assert_ids_logged(world, world.installation.application)
    sent = {response.sent_id for response in world.things.latest(HttpResponses).answers}
    expect(
        _read_recent_logs(world.installation), contain_no_id_of(sent), "An invalid request ID was written to the logs"
    )


def _read_recent_logs(system: Installation) -> Mapping[str, str]:
    """Return the recent log of every workload's pods, by pod name."""
    pods = {}
    for workload in system.profile.workloads:
        for pod in system.parts.pods(workload):
            pods[pod.name_from(system.namespace)] = system.profile.entry(workload)
    return {
        name: system.platform.logs(*resolve(name, system.namespace), entry.container, since_s=_RECENT_S)
        for name, entry in pods.items()
    }


def contain_no_id_of(request_ids: Collection[str]) -> ComplaintMatcher[Mapping[str, str]]:
    """Match logs without these IDs in any encoding."""
    forms: set[str] = set()
    for request_id in request_ids:
        forms.update(encoded_forms(request_id[:_PREFIX_LENGTH]))

    def complaints(logs: Mapping[str, str]) -> list[str]:
        if not forms:
            raise Unknown("there is no request ID to look for")
        if not any(logs.values()):
            raise Unknown("no log could be read")
        return [f"the ID is in the log of {pod}" for pod, text in logs.items() if any(form in text for form in forms)]

    return without_complaints("no such request ID in any log", complaints)
