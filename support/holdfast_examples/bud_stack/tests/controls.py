"""The controls of bud-stack's Then steps: for each, one fake state on which it passes and one on which it fails."""

from __future__ import annotations

import json
from collections.abc import Callable
from datetime import UTC, datetime
from itertools import product
from typing import Any

from holdfast.checks.served import FailedWrites
from holdfast.checks.workloads.replacement import Deletion
from holdfast.observer.clients.http import HttpRequest, HttpResponse
from holdfast.verdicts.attempts import Attempt
from holdfast_examples.bud_stack.binding import checks, customers, health, reasons, sidecars
from holdfast_examples.bud_stack.binding.accounts import passwords, rate_limits, secrecy, sessions, signing_up
from holdfast_examples.bud_stack.binding.questions import inference_requests, usage
from holdfast_examples.bud_stack.binding.questions.inference_requests import Capacity
from holdfast_examples.bud_stack.binding.records import Person, Workflow
from holdfast_examples.bud_stack.binding.settings import Dapr, Rate
from holdfast_examples.bud_stack.binding.work import disruptions, forms, messages, mistakes, suggestions, verification
from holdfast_examples.bud_stack.tests import fake_platform as fakes
from holdfast_examples.bud_stack.tests.fake_platform import (
    ANNA,
    BACKWARDS,
    COMPLETED,
    DAMAGED,
    RECORD,
    FakePlatform,
    error_response,
    json_response,
)
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests, RequestBatch
from support.tests.controls.control import THING, Control, fake, looked_at, thing

_OK, _ENDED, _TAKEN = json_response({}), error_response(401, "session_ended"), error_response(400, "name_taken")
_ANY_PLATFORM = FakePlatform()
_ACCOUNT = signing_up.ConfirmedAccount(ANNA, 0.0)
_CLOUD = fakes.make_workflow(fakes.DONE, kind=forms.CLOUD, inputs={"name": "hf-1-model", "tags": forms.TAGS})
_MODEL = {"name": "hf-1-model", "tags": forms.TAGS}
_EVENTS = [
    {"event": step, "status": status} for step, status in product((*fakes.STEPS, "results"), ("STARTED", "COMPLETED"))
]
_FORM = {"status": "in_progress", "workflow_steps": {}}
_CLOCK = fake(now=lambda: datetime.now(UTC))


def _sidecars(*, shares_state: bool) -> sidecars.Sidecars:
    """Return the responses of one healthy sidecar that is configured as expected."""
    expected = Dapr(workloads=["application"], components={"state": "state.redis"}, topics=["progress"])
    metadata = {"components": [{"name": "state", "type": "state.redis"}], "subscriptions": [{"topic": "progress"}]}
    sidecar = sidecars.Sidecar(fake(status=204), fake(json=lambda: metadata), shares_state)
    return sidecars.Sidecars(expected, {"budapp-1": sidecar})


def _patch_target(function: Callable[..., object]) -> str:
    """Return the name by which a control replaces a function of the binding, in the form "folder/module.function"."""
    module_path = function.__module__.partition(".binding.")[2].replace(".", "/")
    return f"{module_path}.{function.__name__}"


def _platform_control(
    build_platform: Callable[[Any], FakePlatform], passing: Any, failing: Any, *things: Any, **patches: Any
) -> Control:
    """Return a control that builds a fresh fake platform from the `passing` or the `failing` argument."""
    return Control(THING, lambda: build_platform(passing), lambda: build_platform(failing), things, patches)


def _with_workflow(workflow: Workflow) -> FakePlatform:
    """Return a fake platform with this current workflow."""
    return FakePlatform(current=[workflow])


def _with_role(role: str) -> FakePlatform:
    """Return a fake platform on which the customer can log in, and has this role."""
    profile = json_response({"user": {**_ACCOUNT.expected_fields, "role": role}})
    session = json_response({"token": {"access_token": "token"}})
    return FakePlatform(
        {"POST": [session], "GET /users": [profile], "GET /projects": [json_response({"total_record": 1})]}
    )


def _with_reset_emails(recipients: list[str]) -> FakePlatform:
    """Return a fake platform that has emailed a reset code to each recipient."""
    return FakePlatform(stream=[json.dumps({"data": {"to": email, "token": "code"}}) for email in recipients])


def _with_expiring_token(after_expiry: HttpResponse) -> FakePlatform:
    """Return a fake platform that accepts an access token once, and then gives the response `after_expiry`."""
    return FakePlatform({"GET /users/me": [_OK, after_expiry], "POST /auth/refresh": [_OK, _ENDED, _OK]})


def _new_sessions() -> sessions.SessionPair:
    """Return two sessions that announce the lifetimes of the example's profile."""
    tokens = {"access_token": "a", "refresh_token": "r", "expires_in": 60, "refresh_expires_in": 180}
    return sessions.SessionPair(tokens, tokens | {"refresh_expires_in": 1800}, 0.0, 0.0)


def _with_usage_total(total_requests: int) -> FakePlatform:
    """Return a fake platform that has one usage record, and reports this total."""
    sums = {"total_requests": total_requests, "success_rate": 100, "total_tokens": 5}
    sums |= {"total_input_tokens": 3, "total_output_tokens": 2}
    summary = json_response({"summary": {name: {"value": value} for name, value in sums.items()}})
    return FakePlatform(
        {"POST /metrics/inf": [json_response({"items": [RECORD]})], "POST /metrics/agg": [summary]},
        platform=_CLOCK,
    )


def _invalid_attempts(outcome: Any, status: int, error: str = "") -> list[Attempt]:
    """Return one attempt with this result for each probe that uses invalid credentials."""
    return [
        Attempt(probe, 1, 0, 0, 1, outcome, error, status) for probe in ("ended-session", "revoked-key", "unknown-key")
    ]


def _suggested(*names: str) -> suggestions.SuggestionResult:
    """Return a result in which the platform suggests these clusters, although only "large" fits."""
    offers = [{"name": name, "cost_per_token": 1, "benchmarks": {"replicas": 3}} for name in names]
    return suggestions.SuggestionResult(
        json_response({"clusters": offers}), ["small", "large"], ["large"], 3, "capacity"
    )


def _with_jobs(ids: str) -> FakePlatform:
    """Return a fake platform whose cluster service has one job for each character of `ids`."""
    rows = [{"id": job_id, "step": "deploy_to_engine"} for job_id in ids]
    return FakePlatform(tables={"accepted_at": [{}], "FROM job": rows}, current=[COMPLETED])


def _with_open_form(response: HttpResponse) -> FakePlatform:
    """Return a fake platform with an unsubmitted form, whose further steps get this response."""
    form = fakes.make_workflow()
    form.submit_request = HttpRequest("POST", "/models/deploy-workflow")
    return FakePlatform({"GET": [json_response(_FORM)], "POST": [response]}, current=[form])


def _with_model_status(status: str) -> FakePlatform:
    """Return a fake platform that shows its deployed model with this status."""
    return FakePlatform({"GET": [json_response({"result": {"status": status, "reason": "gone"}})]}, current=[COMPLETED])


def _after_failed_step(*later_steps: str) -> FakePlatform:
    """Return a fake platform with no clusters, whose cluster workflow has a failed step and then these."""
    state = fakes.workflow_state(1, "failed", "FAILED", *later_steps, reason="not reachable")
    workflow = fakes.make_workflow(state, kind=forms.CLUSTER)
    return FakePlatform({"GET /clusters": [json_response({"clusters": []})]}, current=[workflow])


def _burst(last: HttpResponse) -> rate_limits.RequestBurst:
    """Return a burst of two requests against a limit of one, with this last response."""
    return rate_limits.RequestBurst([_OK, last], Rate(attempts=1, seconds=10))


def _cluster_choice(response: HttpResponse) -> InvalidRequests:
    """Return an attempt to select a cluster that got this response."""
    return InvalidRequests("Choosing the cluster", [InvalidRequest("the choice", response)])


_CUSTOMER_CONTROLS = {
    "accepted twin": thing(
        checks.ValidCounterpart(list), checks.ValidCounterpart(lambda: checks.describe_failures([_ENDED]))
    ),
    "withdrawn session": thing(
        checks.RevokedAccess("It", lambda: [_ENDED], 0.0, "on"),
        checks.RevokedAccess("It", lambda: [_ENDED, _OK], 0.0, "on"),
        _ANY_PLATFORM,
    ),
    "refusal of several requests": thing(
        RequestBatch("It", [_ENDED, _ENDED]), RequestBatch("It", [_ENDED, _OK]), _ANY_PLATFORM
    ),
    "likeness of refusals": thing(
        RequestBatch("It", [_ENDED, _ENDED]),
        RequestBatch("It", [_ENDED, error_response(401, "session_ended", "User not found.")]),
    ),
    "race for a name": thing(
        checks.Race([_OK, _TAKEN], reasons.TAKEN, "two"), checks.Race([_OK, _OK], reasons.TAKEN, "two")
    ),
    "first log-in": _platform_control(_with_role, "developer", "admin", _ACCOUNT),
    "mail with a code": _platform_control(
        _with_reset_emails,
        [ANNA.email],
        [ANNA.email, "gone@example.com"],
        passwords.ResetRequesters({"it": Person("gone@example.com", "")}),
    ),
    "length of a session": _platform_control(
        _with_expiring_token, _ENDED, _OK, _new_sessions(), **{_patch_target(sessions.wait_for_expiry): None}
    ),
    "limit on attempts": thing(_burst(error_response(429, "too_many_attempts", retry_after="9")), _burst(_OK)),
    "secret in stored data": looked_at(
        _patch_target(secrecy.search), {"messages": [""]}, {"messages": ["", "key"]}, _ANY_PLATFORM
    ),
    "answer of a model": _platform_control(
        lambda uri: FakePlatform(questions=[fakes.make_inference(uri)]), forms.DEFAULT_MODEL, "bud/echo-other"
    ),
    "record of a question": looked_at(
        _patch_target(usage.collect_usage), fakes.usage(RECORD), fakes.usage(RECORD, RECORD), _ANY_PLATFORM
    ),
    "total of the usage": _platform_control(_with_usage_total, 1, 2),
    "capacity for more users": looked_at(
        _patch_target(inference_requests.measure_throughput),
        [Capacity(10, {"a": 9}), Capacity(18, {"b": 5, "c": 4})],
        [Capacity(10, {"a": 9}), Capacity(12, {"b": 5, "c": 4})],
        _ANY_PLATFORM,
    ),
    "ended session in an outage": looked_at(
        _patch_target(customers.invalid_credential_attempts),
        _invalid_attempts("ok", 401),
        _invalid_attempts("fail", 200),
    ),
    "refusal without the database": looked_at(
        "served.collect_failed_writes",
        FailedWrites(_invalid_attempts("fail", 503, "database_unavailable")),
        FailedWrites(_invalid_attempts("info", 500, "internal_error")),
    ),
    "working parts of the platform": thing(
        health.HealthReport({"cache": []}, 1), health.HealthReport({"cache": ["full"]}, 1)
    ),
    "health check of the platform": thing(
        health.HealthReport({"simulator": ["500"], "usage service": ["500"], "cache": []}, 1),
        health.HealthReport({"simulator": ["500"], "usage service": [], "cache": []}, 1),
    ),
}
_WORKFLOW_CONTROLS = {
    "completion of the work": _platform_control(_with_workflow, COMPLETED, DAMAGED),
    "failure of the work": _platform_control(_with_workflow, DAMAGED, COMPLETED),
    "failed step": _platform_control(_with_workflow, DAMAGED, COMPLETED),
    "workflow after a failed step": _platform_control(lambda steps: _after_failed_step(*steps), [], ["STARTED"]),
    "agreement on deployments": _platform_control(lambda routes: fakes.with_cloud_deployment(routes=routes), 1, 0),
    "order of the steps": _platform_control(_with_workflow, COMPLETED, BACKWARDS),
    "offer before the end": _platform_control(_with_workflow, COMPLETED, BACKWARDS),
    "witness of the work": _platform_control(
        lambda rows: FakePlatform(
            {"GET": [json_response({"models": [{"model": _MODEL}]})]}, {"model": rows}, current=[_CLOUD]
        ),
        [_MODEL],
        [],
    ),
    "rest of failed work": _platform_control(
        lambda rows: FakePlatform(tables={"model": rows}, current=[_CLOUD]), [], [_MODEL]
    ),
    "single start": _platform_control(_with_jobs, "a", "ab"),
    "agreement on models": looked_at(
        _patch_target(verification.disagreements),
        [],
        ["known to the gateway alone"],
        _ANY_PLATFORM,
        **{_patch_target(verification._assert_stray_is_detected): None},
    ),
    "suggestion of clusters": thing(_suggested("large"), _suggested("small", "large")),
    "work after a crash": looked_at(
        _patch_target(disruptions.steps_started_by_new_pods),
        [("w1", "remove_objects")],
        [("w1", fakes.STEPS[0])],
        _with_workflow(DAMAGED),
        Deletion("cluster service", fake(), frozenset(), 0.0, ""),
    ),
    "form without its service": _platform_control(
        lambda rows: FakePlatform(
            {"GET": [json_response(_FORM)]}, {"triggered_at": rows}, current=[fakes.make_workflow()]
        ),
        [],
        [{}],
    ),
    "form after the failure": _platform_control(
        _with_open_form,
        json_response({"status": "completed", "workflow_steps": {}}),
        error_response(503, "budsim_unavailable"),
        **{"fault_control.end_failures": None},
    ),
    "message of each step": _platform_control(
        lambda rows: FakePlatform(tables={"workflow_event": rows}, current=[COMPLETED]),
        _EVENTS,
        _EVENTS[1:],
        **{_patch_target(disruptions.wait_for_faults_to_end): None},
    ),
    "unreadable message": _platform_control(
        lambda texts: FakePlatform(stream=texts), ["m1", "m1"], ["m1"], messages.MalformedMessages("m1")
    ),
    "state of a lost model": _platform_control(
        _with_model_status, "failure", "running", disruptions.ClusterDisruption(0.0)
    ),
    "cluster that is away": looked_at(
        _patch_target(mistakes.choose_cluster_anyway),
        _cluster_choice(error_response(400, "cluster_unavailable")),
        _cluster_choice(_OK),
        _ANY_PLATFORM,
    ),
    "return of a model": looked_at(
        _patch_target(disruptions.check_model_recovered), [], ["502"], _ANY_PLATFORM, disruptions.ClusterDisruption(0.0)
    ),
    "sidecars of the services": thing(_sidecars(shares_state=True), _sidecars(shares_state=False)),
    "time to the first answer": _platform_control(lambda seconds: FakePlatform(elapsed_s=seconds), 1, 121),
}
CONTROLS: dict[str, Control] = _CUSTOMER_CONTROLS | _WORKFLOW_CONTROLS
