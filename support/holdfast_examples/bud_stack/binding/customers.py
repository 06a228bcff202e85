"""Background traffic during a fault: inference requests, profile views, logins and new projects."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from holdfast import ComplaintMatcher, HttpClient, HttpRequest, Unknown, without_complaints
from holdfast.plugin.traffic import (
    MAX_PROBE_RUN_S,
    Attempt,
    HttpProbe,
    ProbePlan,
    ResponsePattern,
    StoredRow,
    Traffic,
    TrafficSpec,
    WriteProbe,
    new_ledger,
    read_note,
    row_of_table,
)
from holdfast_examples.bud_stack.binding.accounts import sessions
from holdfast_examples.bud_stack.binding.platform import GATEWAY, Platform, bearer_request
from holdfast_examples.bud_stack.binding.questions import inference_requests, invalid_inferences, usage
from holdfast_examples.bud_stack.binding.work import orders

_RATE = 20.0  # requests per second of each kind, as promised
_MIN_SUCCESSES = 60  # before and after a fault: three seconds of traffic
_MIN_REQUESTS_IN_SHUTDOWN = (
    500  # from the first shutdown on: ten seconds of traffic, which is longer than a pod takes to stop
)
_BUSY_RATE = 30.0  # of each kind during a rollout, so that a full sample fits into it
_QUESTIONS, _LONG, _SLOW = usage.INFERENCE_PROBES
_PROFILES, _PROJECTS, _LOG_INS = "profiles", "projects", "log-ins"
_TITLES = {_QUESTIONS: "questions", _PROFILES: "profile pages", _PROJECTS: "new projects", _LOG_INS: "log-ins"}
_LONG_COMPLETION_TOKENS = 400  # takes the model two seconds
# Slow uploads, so that some requests are in flight whenever a pod gets SIGTERM.
_SLOW_RATE, _SENDING_S = 4.0, 3.0
_REQUEST_TIMEOUT_S = 10.0  # longer than any error response may take
# The probes that use invalid credentials -> the complaint if one is accepted.
_INVALID_PROBES = {
    "ended-session": sessions.SESSION_SURVIVED,
    "revoked-key": "a revoked API key gave access to a model",
    "unknown-key": "an unknown API key gave access to a model",
}
_DEFINITE_REJECTIONS = (ResponsePattern(400, 499), ResponsePattern(503, 503, "error.code", "database_unavailable"))
_CAUSES_BY_ERROR_TEXT = {
    "cache_unavailable": "requests fail while the cache is down",
    "no answer": "in-flight requests were cut off",
}


@dataclass(slots=True)
class CustomerTraffic(Traffic):
    """Background traffic that is sent on behalf of one customer."""

    projects: Callable[[], Iterable[Mapping[str, Any]]] = field(default=tuple)  # as the platform lists them

    def listed(self) -> Iterable[StoredRow] | None:
        """Return the test writes among the projects that the API lists, or None if this traffic writes nothing."""
        if not self.ledger:
            return None
        rows = []
        for project in self.projects():
            if note := read_note(str(project["description"])):
                rows.append(row_of_table(note.ledger, note.client, note.seq, str(project["name"]), note.checksum))
        return rows

    def explain(self, errors: Collection[str]) -> Sequence[str]:
        """Return the likely causes of the error messages in `errors`."""
        return [cause for text, cause in _CAUSES_BY_ERROR_TEXT.items() if any(text in error for error in errors)]


def _http_probe(name: str, rate: float, client: HttpClient, request: HttpRequest, **options: Any) -> HttpProbe:
    """Build a probe that sends this request `rate` times per second."""
    # All its requests share one correlation id, so that identical errors have identical bodies.
    headers = {"Host": client.host, "X-Correlation-ID": name, **request.headers}
    headers = {header: value for header, value in headers.items() if value}
    url = client.base + request.path
    return HttpProbe(name, rate, [url], headers, request.method, request.body, within=_REQUEST_TIMEOUT_S, **options)


def _inference_probe(
    system: Platform,
    name: str,
    rate: float,
    max_tokens: int = inference_requests.SHORT_COMPLETION_TOKENS,
    **options: Any,
) -> HttpProbe:
    """Build a probe that sends inference requests to the scenario's model, and checks the completions."""
    model = orders.wait_for_first_model(system)
    prompt = "What is the answer?"
    expected = inference_requests.expected_completion(
        model.inputs["uri"], prompt, inference_requests.SHORT_COMPLETION_TOKENS
    )  # a long completion starts the same way
    gateway = system.service(GATEWAY)
    return _http_probe(
        name,
        rate,
        gateway,
        inference_requests.inference_request(model, prompt, max_tokens),
        expect_words=expected,
        **options,
    )


def _short_inference_probe(system: Platform, rate: float = _RATE) -> HttpProbe:
    """Build the main probe, which sends short inference requests."""
    return _inference_probe(system, _QUESTIONS, system.pace(rate))


def _profile_probe(system: Platform, rate: float = _RATE) -> HttpProbe:
    """Build a probe that reads the customer's user profile."""
    request = system.request_as(system.customer, sessions.PROFILE_ROUTE)
    return _http_probe(_PROFILES, system.pace(rate), system.website, request, expect_words=system.customer.email)


def _start_traffic(
    system: Platform, probes: Sequence[HttpProbe | WriteProbe], ledger: str = "", **options: Any
) -> CustomerTraffic:
    """Start the probes.

    The first is the main one, and all count towards the verdict except those with invalid credentials.
    """
    groups = {probe.name: "all" for probe in probes if probe.name not in _INVALID_PROBES} if len(probes) > 1 else {}
    run = system.observer.start(ProbePlan(probes, MAX_PROBE_RUN_S, unguarded=list(_INVALID_PROBES)))
    spec = TrafficSpec(
        titles=_TITLES, groups=groups, writes_noun="projects", min_successes=_MIN_SUCCESSES, min_writes=_MIN_SUCCESSES
    )
    return CustomerTraffic(run, ledger, probes[0].name, specification=spec, **options)


def _start_mixed_traffic(system: Platform, rate: float, min_requests: int) -> CustomerTraffic:
    """Start inference requests and profile views, plus slow requests that are in flight whenever a pod stops."""
    profile_update = system.request_as(
        system.customer, f"PATCH /users/{system.account_id_of(system.customer)}", {"purpose": "Acceptance"}
    )
    slow_probes = [
        _inference_probe(
            system, _LONG, 1.0, _LONG_COMPLETION_TOKENS
        ),  # at one per second, one or two are always in flight
        _inference_probe(system, _SLOW, _SLOW_RATE, sending_s=_SENDING_S),
        _http_probe("slow-changes", _SLOW_RATE, system.website, profile_update, sending_s=_SENDING_S),
    ]
    customers = _start_traffic(
        system, [_short_inference_probe(system, rate), _profile_probe(system, rate), *slow_probes]
    )
    customers.specification = replace(customers.specification, min_requests_in_release=min_requests)
    return customers


def _start_login_traffic(system: Platform) -> CustomerTraffic:
    """Start inference requests and logins. Every second, also try an ended session, a revoked and an unknown key."""
    model = orders.wait_for_first_model(system)
    customer = system.customer
    gateway = system.service(GATEWAY)
    ended_session = system.log_in(customer, remember_me=True)
    revoked_key = system.new_key(customer)
    system.send_or_fail(sessions.logout_request(ended_session))
    system.call_as(customer, f"DELETE /credentials/{revoked_key['id']}")
    invalid_requests = (
        (system.website, bearer_request(system.extend_token(ended_session["access_token"]), sessions.PROFILE_ROUTE)),
        (gateway, inference_requests.inference_request(model, key=revoked_key["key"])),
        (gateway, inference_requests.inference_request(model, key=invalid_inferences.invented_key())),
    )
    invalid_probes = [
        _http_probe(name, 1.0, client, request, expect_status=(401, 503))
        for name, (client, request) in zip(_INVALID_PROBES, invalid_requests, strict=True)
    ]
    login_probe = _http_probe(
        _LOG_INS, 0.5, system.website, system.login_request(customer), expect_words="access_token"
    )
    return _start_traffic(system, [_short_inference_probe(system), login_probe, *invalid_probes])


def _start_project_writes(system: Platform) -> CustomerTraffic:
    """Start a write probe that creates projects, so that lost writes can be detected afterwards."""
    customer = system.customer
    ledger = new_ledger(system)
    name = "Project {seq}"
    request = system.request_as(customer, "POST /projects/", {"name": name, "description": "{note}"})
    urls = [system.website.base + request.path]
    headers = {"Host": system.website.host, **request.headers}
    response_fields = {"id": "project.id"}
    rate = system.pace(_RATE)
    probe = WriteProbe(
        _PROJECTS,
        rate,
        urls,
        headers,
        request.body,
        response_fields,
        ledger,
        written_facts={"name": name},
        expect_status=(200,),
        rejected=_DEFINITE_REJECTIONS,
    )
    return _start_traffic(
        system,
        [probe],
        ledger,
        projects=lambda: (entry["project"] for entry in system.paginate(customer, "/projects/?", "projects")),
    )


TRAFFIC_STARTERS: Mapping[str, Callable[[Platform], CustomerTraffic]] = {
    "asking questions": lambda system: _start_traffic(system, [_short_inference_probe(system)]),
    "opening their profiles": lambda system: _start_traffic(system, [_profile_probe(system)]),
    "asking questions and opening their profiles": lambda system: _start_mixed_traffic(
        system, _RATE, _MIN_REQUESTS_IN_SHUTDOWN
    ),
    "busy with questions and profiles": lambda system: _start_mixed_traffic(
        system, _BUSY_RATE, TrafficSpec().min_requests_in_release
    ),
    "asking questions and logging in": _start_login_traffic,
    "creating projects": _start_project_writes,
}


def invalid_credential_attempts(traffic: Traffic, since: float) -> list[Attempt]:
    """Stop the traffic, and return the attempts with invalid credentials from `since` on, by the observer's clock."""
    traffic.stop()
    return [attempt for attempt in traffic.attempts(*_INVALID_PROBES) if attempt.start >= since]


def were_all_rejected() -> ComplaintMatcher[Sequence[Attempt]]:
    """Match if no invalid credential was accepted. Raise Unknown if one of the probes never got a response."""

    def complaints(attempts: Sequence[Attempt]) -> list[str]:
        if untried := _INVALID_PROBES.keys() - {attempt.probe for attempt in attempts if attempt.status}:
            raise Unknown(f"these probes with invalid credentials got no response: {', '.join(sorted(untried))}")
        return sorted(
            {
                f"{_INVALID_PROBES[attempt.probe]} (status {attempt.status})"
                for attempt in attempts
                if attempt.status and not attempt.ok
            }
        )

    return without_complaints("every ended session and every invalid API key is rejected", complaints)


def got_clear_database_errors(limit: float) -> ComplaintMatcher[Sequence[Attempt]]:
    """Match failed requests that each got `database_unavailable` or `outcome_unknown` within `limit` seconds."""

    def complaints(attempts: Sequence[Attempt]) -> list[str]:
        unclear_errors = set()
        for attempt in attempts:
            if "database_unavailable" not in attempt.error and "outcome_unknown" not in attempt.error:
                unclear_errors.add(attempt.error)
        problems = [f"an error does not say that the database is down: {error}" for error in sorted(unclear_errors)]
        slowest = max(attempt.seconds for attempt in attempts)
        if slowest > limit:
            problems.append(f"a request took {slowest:.1f} s to fail")
        return problems

    return without_complaints(f"every failed request gets the reason within {limit:g} s", complaints)
