"""bud-stack's matchers detect each broken promise, and name the cause."""

from __future__ import annotations

import json
import re
from dataclasses import replace
from email import message_from_string
from typing import Any

import pytest
import yaml

from holdfast.base.catalogue import document_items, promises
from holdfast.base.errors import Broken, Skipped, Unknown
from holdfast.base.matchers.base import mismatch
from holdfast.base.paths import shipped_dir
from holdfast.observer.observer import HttpAnswer
from holdfast_examples.bud_stack.binding import checks, reasons, sidecars
from holdfast_examples.bud_stack.binding.accounts import rate_limits, secrecy, sessions
from holdfast_examples.bud_stack.binding.questions import usage
from holdfast_examples.bud_stack.binding.records import Workflow, WorkflowState
from holdfast_examples.bud_stack.binding.settings import Dapr, Rate
from holdfast_examples.bud_stack.binding.work import cloud_deployments, disruptions, forms, progress, verification
from holdfast_examples.bud_stack.tests import fake_platform as fakes
from holdfast_examples.bud_stack.tests.fake_platform import (
    ANNA,
    COMPLETED,
    RECORD,
    FakePlatform,
    error_response,
    json_response,
    make_workflow,
    workflow_state,
)
from holdfast_examples.common.binding.rejections import InvalidRequests, is_rejected_because
from holdfast_examples.common.tests.scenario_coverage import published
from support.tests.controls.control import fake

CANCELLED = "Cancelled by user"


@pytest.mark.parametrize(
    ("cause", "actual", "expected"),
    [
        ("the workflow was cancelled", COMPLETED, "the workflow continued after the cancellation"),
        (
            "the workflow was cancelled",
            make_workflow(workflow_state(1, "failed", "TERMINATED", "STARTED", reason=CANCELLED)),
            "was started",
        ),
        (
            "the workflow was cancelled",
            make_workflow(workflow_state(1, "failed", "COMPLETED", reason=CANCELLED)),
            "no step is shown",
        ),
        ("the model keeps crashing", fakes.DAMAGED, 'failed for another reason: "damaged"'),
        (
            "the model is damaged",
            make_workflow(workflow_state(1, "failed", "FAILED", reason="damaged")),
            "is not shown as FAILED",
        ),
        (
            "the model is damaged",
            make_workflow(fakes.DAMAGED.states[0], replace(fakes.DAMAGED.state, at=22)),
            "21.0 s after",
        ),
    ],
)
def test_failed_workflow_must_report_its_cause_at_the_right_step_in_time(
    cause: str, actual: Workflow, expected: str
) -> None:
    assert expected in mismatch(progress.has_failed(progress.CAUSES[cause], 20), actual)


@pytest.mark.parametrize(
    ("snapshots", "expected"),
    [
        (fakes.BACKWARDS.states, "went from COMPLETED to STARTED"),
        ([workflow_state(1, "in_progress", "FAILED"), fakes.DONE], "went from FAILED to COMPLETED"),
        (
            [
                workflow_state(1, "in_progress", "STARTED"),
                workflow_state(2, "in_progress", "STARTED", eta=2),
                fakes.DONE,
            ],
            "time grew",
        ),
        ([WorkflowState(1, "in_progress", steps={fakes.STEPS[1]: "STARTED"}), fakes.DONE], "out of order"),
        (
            [workflow_state(1, "in_progress", "STARTED"), workflow_state(2, "completed", "COMPLETED", eta=0)],
            "is not shown",
        ),
    ],
)
def test_progress_that_goes_backwards_or_skips_a_step_is_reported(
    snapshots: list[WorkflowState], expected: str
) -> None:
    assert expected in mismatch(progress.moves_forward(), make_workflow(*snapshots))


def test_missing_observations_are_inconclusive() -> None:
    cases: Any = (
        (progress.moves_forward(), make_workflow(fakes.DONE)),
        (progress.was_not_offered_early(), make_workflow(fakes.DONE)),
        (secrecy.has_no_leaks(), {"messages": []}),
        (checks.are_alike(), fake(answers=[json_response()])),
    )
    for matcher, actual in cases:
        with pytest.raises(Unknown):
            matcher.complaints(actual)


@pytest.mark.parametrize(
    ("actual", "expected"),
    [
        (fakes.usage(), "a message was lost: 0 usage records for 1"),
        (fakes.usage(RECORD, RECORD | {"inference_id": "i2"}), "a request was recorded twice"),
        (fakes.usage(RECORD, RECORD | {"endpoint_id": "e2"}), "the usage includes requests to other customers' models"),
        (fakes.usage(RECORD | {"inference_id": "i2"}), "has no usage record with its inference id"),
        (fakes.usage(RECORD | {"output_tokens": 7}), "output_tokens is 7 instead of 2"),
        (fakes.usage(RECORD, counted=2), "the model has counted 2 requests instead of 1"),
        (fakes.usage(RECORD, inference=fakes.make_inference(text="#fail now")), "an error was reported as a success"),
        ([], "no inference request reached a model"),
    ],
)
def test_usage_that_differs_from_the_requests_is_explained(actual: list[usage.Usage], expected: str) -> None:
    assert expected in mismatch(usage.is_complete(), actual)


def test_error_must_name_the_invalid_field_and_list_must_hide_foreign_data() -> None:
    mistake, foreign = (reasons.REASONS[text] for text in ("it contains a mistake", "only the owner may do it"))
    unnamed = checks.InvalidInput("no name", error_response(422, "invalid_request"), expected_text="password")
    assert "does not mention password" in mismatch(is_rejected_because(mistake), InvalidRequests("It", [unnamed]))
    assert checks.FilteredListRequest("a list", json_response([]), "shown", "p1").complaints(foreign) == []
    assert checks.FilteredListRequest("a list", json_response(["p1"]), "shown", "p1").complaints(foreign) == ["shown"]
    assert checks.FilteredListRequest("a list", error_response(503, "away"), "shown", "p1").complaints(foreign)


def test_rejected_operator_is_inconclusive_but_a_rejected_customer_or_a_server_error_is_broken() -> None:
    system = FakePlatform({"POST": [error_response(401, "login_refused")] * 2 + [error_response(400, "oops")]})
    operator = replace(ANNA, email=system.own.operator.user)
    with pytest.raises(Unknown, match=r"check `own\.operator`"):
        system.log_in(operator)
    for person in (ANNA, operator):
        with pytest.raises(Broken):
            system.log_in(person)


@pytest.mark.parametrize(("status", "is_rejected"), [(401, True), (403, True), (422, True), (200, False), (500, False)])
def test_request_without_a_token_may_be_rejected_as_incomplete(status: int, is_rejected: bool) -> None:
    attempt = sessions.MissingToken("nothing at all", error_response(status, "no_session"))
    assert (attempt.complaints(reasons.NO_SESSION) == []) is is_rejected


@pytest.mark.parametrize(("announced", "expected"), [(0, []), (60, ["remembered is 60 instead of 1800"])])
def test_remembered_session_may_announce_no_end(
    monkeypatch: pytest.MonkeyPatch, announced: int, expected: list[str]
) -> None:
    monkeypatch.setattr(sessions, "_check_expiry", lambda *_: [])
    tokens = {"access_token": "a", "refresh_token": "r", "expires_in": 60, "refresh_expires_in": 180}
    logins = sessions.SessionPair(tokens, tokens | {"refresh_expires_in": announced}, 0.0, 0.0)
    system = FakePlatform({"POST": [json_response()]}, profile=published("bud-stack"))
    problems = sessions.check_lifetimes(system, logins, 2)
    assert problems == [f"the login response gives a wrong lifetime: {text} seconds" for text in expected]
    assert sessions.check_lifetimes(FakePlatform({"POST": [json_response()]}), logins, 2), (
        "the example must announce it"
    )


@pytest.mark.parametrize("text", ["nobody is logged in", "the simulator is down"])
def test_published_status_400_counts_only_without_refusal_codes(text: str) -> None:
    response = json_response({"detail": "No."}, 400)
    assert FakePlatform(profile=published("bud-stack")).reason(text).matches(response)
    assert not FakePlatform().reason(text).matches(response)


def test_form_is_skipped_if_the_profile_leaves_out_its_service() -> None:
    profile = published("bud-stack")
    workloads = {name: entry for name, entry in profile.workloads.items() if name != "cluster service"}
    with pytest.raises(Skipped, match='has no "cluster service"'):
        forms.start_cluster_form(FakePlatform(profile=profile.model_copy(update={"workloads": workloads})))


def test_a_race_needs_a_winner_and_reasons_for_the_others() -> None:
    taken, matcher = error_response(400, "name_taken"), checks.has_one_winner()
    assert "no request succeeded" in mismatch(matcher, checks.Race([taken, taken], reasons.TAKEN, "two"))
    assert "returned 500" in mismatch(
        matcher, checks.Race([json_response(), error_response(500, "oops")], reasons.TAKEN, "two")
    )


def test_rate_limit_must_allow_the_agreed_attempts_and_send_retry_after() -> None:
    rate, matcher, rejected = (
        Rate(attempts=2, seconds=10),
        rate_limits.is_rate_limited(),
        error_response(429, "too_many_attempts"),
    )
    assert "only 1 of the 2 allowed requests passed" in mismatch(
        matcher, rate_limits.RequestBurst([json_response(), rejected, rejected], rate)
    )
    assert 'Retry-After is ""' in mismatch(
        matcher, rate_limits.RequestBurst([json_response(), json_response(), rejected], rate)
    )
    assert "a forged client IP address" in mismatch(
        matcher, rate_limits.RequestBurst([json_response()] * 3, rate, forged=True)
    )


def test_model_that_is_missing_or_duplicated_in_the_cluster_is_reported() -> None:
    running, route = {"name": "hf-1-model", "status": "running"}, {"providers": {"vllm": {"model_name": "hf-1-model"}}}
    labelled = [{"metadata": {"labels": {"bud.dev/endpoint": "hf-1-model"}}}]

    def disagreements(workloads: list[Any]) -> list[str]:
        responses, tables = {"GET": [json_response({"endpoints": [running]})]}, {"endpoint": [running]}
        targets = [fakes.FakeTarget(workloads)]
        return verification.disagreements(
            FakePlatform(responses, tables, [json.dumps(route)], current=[COMPLETED], targets=targets)
        )

    assert disagreements(labelled) == []
    assert "0 times in the cluster" in disagreements([])[0]
    assert "2 times in the cluster" in disagreements(labelled * 2)[0]


@pytest.mark.parametrize(
    ("state", "expected"),
    [
        ({}, []),
        ({"listed": [], "stored": ["deleted"], "routes": 0, "removed": True}, []),
        ({"listed": []}, ["the application has hf-1-model 0 times instead of 1"]),
        ({"stored": ["running", "running"]}, ["the database has hf-1-model 2 times instead of 1"]),
        ({"listed": ["pending"]}, ["the application has hf-1-model as pending, with the model m1"]),
        ({"listed": [], "stored": ["deleted"], "removed": True}, ["the gateway has hf-1-model 1 times instead of 0"]),
    ],
)
def test_each_part_must_have_exactly_the_deployed_cloud_models(state: dict[str, Any], expected: list[str]) -> None:
    assert cloud_deployments.disagreements(fakes.with_cloud_deployment(**state)) == expected


def test_cluster_must_not_be_listed_after_its_workflow_has_failed() -> None:
    workflow = make_workflow(workflow_state(1, "failed", "FAILED"), kind=forms.CLUSTER)
    system = FakePlatform({"GET": [json_response({"clusters": [{"name": workflow.name}]})]}, current=[workflow])
    assert progress.check_stopped(system) == ["hf-1-model is in the list of clusters"]


def test_progress_is_found_among_the_empty_events_of_other_workflows() -> None:
    steps = [
        {"id": "first", "payload": {"content": {"status": "FAILED", "message": "No."}}},
        {"id": "b", "payload": {}},
    ]
    details = {"bud_simulator_events": None, "create_cluster_events": {"steps": steps}}
    state = WorkflowState.from_response(json_response({"status": "in_progress", "workflow_steps": details}))
    assert (state.steps, state.step_messages) == ({"first": "FAILED"}, {"first": "No."})


def test_only_a_step_that_was_finished_counts_as_repeated() -> None:
    assert disruptions.find_repeated_steps([("w1", "second"), ("w2", "first")], {"w1": ["first"]}) == []
    assert disruptions.find_repeated_steps([("w1", "first")], {"w1": ["first"]})


def test_cluster_form_with_a_file_is_valid_multipart() -> None:
    request = forms.cluster_step(FakePlatform(), ANNA, {"step_number": 2}, ("cluster.yaml", "kind: Config\n"))
    form: Any = message_from_string(f"Content-Type: {request.headers['Content-Type']}\r\n\r\n{request.body}")
    number, file = form.get_payload()
    assert (number.get_payload(), file.get_filename(), file.get_payload()) == ("2", "cluster.yaml", "kind: Config\n")


def _sidecar_problems(
    health: int = 204, loaded: str = "state.redis", topic: str = "progress", shares: bool = True
) -> str:
    metadata = {"components": [{"name": "state", "type": loaded}], "subscriptions": [{"topic": topic}]}
    sidecar = sidecars.Sidecar(
        HttpAnswer(health, {}, "", 0, ""), HttpAnswer(200, {}, json.dumps(metadata), 0, ""), shares
    )
    expected = Dapr(workloads=["application"], components={"state": "state.redis"}, topics=["progress"])
    return "; ".join(sidecars.Sidecars(expected, {"budapp-1": sidecar}).differences())


def test_unhealthy_or_misconfigured_sidecar_is_reported() -> None:
    assert _sidecar_problems() == ""
    assert "budapp-1 is not healthy: 500" in _sidecar_problems(health=500)
    assert "has loaded state: state.in-memory" in _sidecar_problems(loaded="state.in-memory")
    assert "the sidecars subscribe to other instead of progress" in _sidecar_problems(topic="other")
    assert "cannot be read through another" in _sidecar_problems(shares=False)


def test_every_promise_is_of_one_kind_and_has_a_sabotage() -> None:
    promise_ids = {promise.id for promise in promises().values() if promise.system == "bud-stack"}
    kinds = [part for part in document_items() if part.system == "bud-stack" and part.tag and not part.tag_is_fallback]
    assert sorted(promise for part in kinds for promise in part.promises) == sorted(promise_ids)
    catalogue = yaml.safe_load(
        (shipped_dir() / "support/holdfast_examples/bud_stack/sabotages/catalogue.yaml").read_text()
    )
    assert promise_ids - {promise for entry in catalogue for promise in entry["must_fail"]} == set()


def test_generated_users_are_valid_unique_prefixed_with_the_run_and_cleaned_up() -> None:
    system, registered = FakePlatform(run="run7"), list[str]()
    del system.name_prefix
    system.left_data = fake(register_removal=lambda name, action, leftover: registered.extend([name, leftover.prefix]))
    people = [system.new_visitor() for _ in range(20)]
    assert len({person.email for person in people}) == len({person.password for person in people}) == 20
    assert all(re.fullmatch(r"hf-run7-[0-9a-f-]+@example\.com", person.email) for person in people)
    assert all(re.fullmatch(r"Aa1-\w{8,}", person.password) for person in people), (
        "a capital, a letter, a digit and a sign"
    )
    assert registered == ["remove what the scenario has made on the platform", system.name_prefix]
