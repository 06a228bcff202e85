"""Controls of the platform for models: accounts, the work that operators order, questions and their usage."""

from __future__ import annotations

import json
from collections.abc import Callable
from datetime import UTC, datetime
from typing import Any

from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks.served import Refusals
from holdfast.checks.workloads.replacement import Deletion
from holdfast.clients.http import HttpRequest, HttpResponse
from holdfast.verdicts.attempts import Attempt as Try
from holdfast_examples.bud_stack.binding import checks, health, reasons
from holdfast_examples.bud_stack.binding.accounts import guessing, passwords, sessions, signing_up
from holdfast_examples.bud_stack.binding.questions.asking import Capacity
from holdfast_examples.bud_stack.binding.records import Person, Work
from holdfast_examples.bud_stack.binding.settings import Rate
from holdfast_examples.bud_stack.binding.work import forms, messages, suggestions, troubles
from holdfast_examples.bud_stack.tests import fake_platform as made
from holdfast_examples.bud_stack.tests.fake_platform import (
    ANNA,
    BACKWARDS,
    COMPLETED,
    DAMAGED,
    RECORD,
    FakePlatform,
    answer,
    refusal,
)
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests, RequestBatch
from support.tests.controls.control import THING, Control, fake, looked_at, thing

_OK, _CLOSED, _TAKEN = answer({}), refusal(401, "session_ended"), refusal(400, "name_taken")
_ANY = FakePlatform()
_ACCOUNT = signing_up.Account(ANNA, 0.0)
_CLOUD = made.work(made.DONE, kind=forms.CLOUD, entered={"name": "hf-1-model", "tags": forms.TAGS})
_MODEL = {"name": "hf-1-model", "tags": forms.TAGS}
_EVENTS = [{"event": one, "status": status} for one in (*made.STEPS, "results") for status in ("STARTED", "COMPLETED")]
_FORM = {"status": "in_progress", "workflow_steps": {}}
_NOW = fake(now=lambda: datetime.now(UTC))


def _on(make: Callable[[Any], FakePlatform], well: Any, broken: Any, *things: Any, **beside: Any) -> Control:
    """A control of the whole platform, made anew each time with what differs."""
    return Control(THING, lambda: make(well), lambda: make(broken), things, beside)


def _with(work: Work) -> FakePlatform:
    return FakePlatform(current=[work])


def _logging_in(role: str) -> FakePlatform:
    profile = answer({"user": {**_ACCOUNT.ordinary, "role": role}})
    session = answer({"token": {"access_token": "token"}})
    return FakePlatform({"POST": [session], "GET /users": [profile], "GET /projects": [answer({"total_record": 1})]})


def _mailed(to: list[str]) -> FakePlatform:
    return FakePlatform(stream=[json.dumps({"data": {"to": one, "token": "code"}}) for one in to])


def _sessions(afterwards: HttpResponse) -> FakePlatform:
    return FakePlatform({"GET /users/me": [_OK, afterwards], "POST /auth/refresh": [_OK, _CLOSED, _OK]})


def _begun() -> sessions.Begun:
    told = {"access_token": "a", "refresh_token": "r", "expires_in": 60, "refresh_expires_in": 180}
    return sessions.Begun(told, told | {"refresh_expires_in": 1800}, 0.0, 0.0)


def _totals(questions: int) -> FakePlatform:
    sums = {"total_requests": questions, "success_rate": 100, "total_tokens": 5}
    sums |= {"total_input_tokens": 3, "total_output_tokens": 2}
    summary = answer({"summary": {name: {"value": value} for name, value in sums.items()}})
    return FakePlatform(
        {"POST /metrics/inf": [answer({"items": [RECORD]})], "POST /metrics/agg": [summary]}, cluster=_NOW
    )


def _tries(outcome: Any, status: int, error: str = "") -> list[Try]:
    return [Try(one, 1, 0, 0, 1, outcome, error, status) for one in ("ended-session", "revoked-key", "unknown-key")]


def _suggested(*names: str) -> suggestions.Suggested:
    offers = [{"name": one, "cost_per_token": 1, "benchmarks": {"replicas": 3}} for one in names]
    return suggestions.Suggested(answer({"clusters": offers}), ["small", "large"], ["large"], 3, "capacity")


def _jobs(ids: str) -> FakePlatform:
    rows = [{"id": one, "step": "deploy_to_engine"} for one in ids]
    return FakePlatform(tables={"accepted_at": [{}], "FROM job": rows}, current=[COMPLETED])


def _going_on(told: HttpResponse) -> FakePlatform:
    form = made.work(button=HttpRequest("POST", "/models/deploy-workflow"))
    return FakePlatform({"GET": [answer(_FORM)], "POST": [told]}, current=[form])


def _failed(status: str) -> FakePlatform:
    return FakePlatform({"GET": [answer({"result": {"status": status, "reason": "gone"}})]}, current=[COMPLETED])


def _flood(last: HttpResponse) -> guessing.Flood:
    return guessing.Flood([_OK, last], Rate(attempts=1, seconds=10))


def _choice(told: HttpResponse) -> InvalidRequests:
    return InvalidRequests("Choosing the cluster", [InvalidRequest("the choice", told)])


_OF_PEOPLE = {
    "accepted twin": thing(checks.Allowed(list), checks.Allowed(lambda: checks.not_accepted([_CLOSED]))),
    "withdrawn session": thing(
        checks.Withdrawn("It", lambda: [_CLOSED], 0.0, "on"),
        checks.Withdrawn("It", lambda: [_CLOSED, _OK], 0.0, "on"),
        _ANY,
    ),
    "refusal of several requests": thing(
        RequestBatch("It", [_CLOSED, _CLOSED]), RequestBatch("It", [_CLOSED, _OK]), _ANY
    ),
    "likeness of refusals": thing(
        RequestBatch("It", [_CLOSED, _CLOSED]),
        RequestBatch("It", [_CLOSED, refusal(401, "session_ended", "User not found.")]),
    ),
    "race for a name": thing(
        checks.Race([_OK, _TAKEN], reasons.TAKEN, "two"), checks.Race([_OK, _OK], reasons.TAKEN, "two")
    ),
    "first log-in": _on(_logging_in, "developer", "admin", _ACCOUNT),
    "mail with a code": _on(
        _mailed,
        [ANNA.email],
        [ANNA.email, "gone@example.com"],
        passwords.Forgetful({"it": Person("gone@example.com", "")}),
    ),
    "length of a session": _on(_sessions, _CLOSED, _OK, _begun(), **{"accounts/sessions.await_own_time": None}),
    "limit on attempts": thing(_flood(refusal(429, "too_many_attempts", retry_after="9")), _flood(_OK)),
    "secret in stored data": looked_at("accounts/secrecy.search", {"messages": [""]}, {"messages": ["", "key"]}, _ANY),
    "answer of a model": _on(
        lambda uri: FakePlatform(questions=[made.question(uri)]), forms.ORDINARY, "bud/echo-other"
    ),
    "record of a question": looked_at("questions/usage.read", made.usage(RECORD), made.usage(RECORD, RECORD), _ANY),
    "total of the usage": _on(_totals, 1, 2),
    "capacity for more users": looked_at(
        "questions/asking.measure",
        [Capacity(10, {"a": 9}), Capacity(18, {"b": 5, "c": 4})],
        [Capacity(10, {"a": 9}), Capacity(12, {"b": 5, "c": 4})],
        _ANY,
    ),
    "ended session in an outage": looked_at("customers.tried_in_vain", _tries("ok", 401), _tries("fail", 200)),
    "refusal without the database": looked_at(
        "served.refusals",
        Refusals(_tries("fail", 503, "database_unavailable")),
        Refusals(_tries("info", 500, "internal_error")),
    ),
    "working parts of the platform": thing(health.Health({"cache": []}, 1), health.Health({"cache": ["full"]}, 1)),
    "health check of the platform": thing(
        health.Health({"simulator": ["500"], "usage service": ["500"], "cache": []}, 1),
        health.Health({"simulator": ["500"], "usage service": [], "cache": []}, 1),
    ),
}
_OF_WORK = {
    "completion of the work": _on(_with, COMPLETED, DAMAGED),
    "failure of the work": _on(_with, DAMAGED, COMPLETED),
    "order of the steps": _on(_with, COMPLETED, BACKWARDS),
    "offer before the end": _on(_with, COMPLETED, BACKWARDS),
    "witness of the work": _on(
        lambda rows: FakePlatform(
            {"GET": [answer({"models": [{"model": _MODEL}]})]}, {"model": rows}, current=[_CLOUD]
        ),
        [_MODEL],
        [],
    ),
    "rest of failed work": _on(lambda rows: FakePlatform(tables={"model": rows}, current=[_CLOUD]), [], [_MODEL]),
    "single start": _on(_jobs, "a", "ab"),
    "agreement on models": looked_at(
        "work/witnesses.disagreements",
        [],
        ["known to the gateway alone"],
        _ANY,
        **{"work/witnesses._demand_sight": None},
    ),
    "suggestion of clusters": thing(_suggested("large"), _suggested("small", "large")),
    "work after a crash": looked_at(
        "work/troubles.steps_since",
        [("w1", "remove_objects")],
        [("w1", made.STEPS[0])],
        _with(DAMAGED),
        Deletion("cluster service", fake(), frozenset(), 0.0, ""),
    ),
    "form without its service": _on(
        lambda rows: FakePlatform({"GET": [answer(_FORM)]}, {"triggered_at": rows}, current=[made.work()]), [], [{}]
    ),
    "form after the failure": _on(
        _going_on,
        answer({"status": "completed", "workflow_steps": {}}),
        refusal(503, "budsim_unavailable"),
        **{"fault_control.end_failures": None},
    ),
    "message of each step": _on(
        lambda rows: FakePlatform(tables={"workflow_event": rows}, current=[COMPLETED]),
        _EVENTS,
        _EVENTS[1:],
        **{"work/troubles.sit_out": None},
    ),
    "unreadable message": _on(
        lambda texts: FakePlatform(stream=texts), ["m1", "m1"], ["m1"], messages.Unreadable("m1")
    ),
    "state of a lost model": _on(_failed, "failure", "running", troubles.Hit(0.0)),
    "cluster that is away": looked_at(
        "work/mistakes.choose_anyway", _choice(refusal(400, "cluster_unavailable")), _choice(_OK), _ANY
    ),
    "return of a model": looked_at("work/troubles.still_down", [], ["502"], _ANY, troubles.Hit(0.0)),
    "time to the first answer": _on(lambda ago: FakePlatform(begun=SYSTEM_CLOCK.now() - ago), 1, 121),
}
CONTROLS: dict[str, Control] = _OF_PEOPLE | _OF_WORK
