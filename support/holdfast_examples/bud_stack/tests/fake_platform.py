"""A fake bud-stack with canned responses, and builders for the data that a scenario collects."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from typing import Any

from holdfast import Pod
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.observer.clients.http import HttpRequest, HttpResponse
from holdfast.observer.clients.sql import Row
from holdfast.profiles import load_profile
from holdfast_examples.bud_stack.binding.installation import BudStack
from holdfast_examples.bud_stack.binding.questions.inference_requests import expected_completion
from holdfast_examples.bud_stack.binding.questions.usage import Usage
from holdfast_examples.bud_stack.binding.records import Inference, Person, Workflow, WorkflowState
from holdfast_examples.bud_stack.binding.work import forms, progress
from holdfast_examples.bud_stack.binding.work.forms import MODEL
from holdfast_examples.bud_stack.binding.work.targets import TargetCluster
from support.tests.controls.control import fake

ANNA = Person("anna@example.com", "Aa1-secret", access_token="token")
STEPS = progress.STEPS[MODEL]


def json_response(body: object = None, status: int = 200, **headers: str) -> HttpResponse:
    """Return a JSON response. Underscores in the names of headers become hyphens."""
    return HttpResponse(
        "GET", "/x", status, json.dumps(body), {name.replace("_", "-"): value for name, value in headers.items()}
    )


def error_response(status: int, code: str, message: str = "This cannot be done.", **headers: str) -> HttpResponse:
    """Return an error response in the platform's format."""
    return json_response({"error": {"code": code, "message": message}, "requestId": message[::-1]}, status, **headers)


class FakePlatform(BudStack):
    """A platform with canned responses, rows and Redis entries.

    `responses` maps the start of "METHOD /path" to the responses in turn; the last one repeats. `tables` maps a
    fragment of an SQL statement to its rows.
    """

    def __init__(
        self,
        responses: Mapping[str, Sequence[HttpResponse]] | None = None,
        tables: Mapping[str, Sequence[Row]] | None = None,
        stream: Sequence[str] = (),
        *,
        current: Sequence[Workflow] = (),
        questions: Sequence[Inference] = (),
        elapsed_s: float = 0,
        **attributes: Any,
    ) -> None:
        self._responses = {prefix: list(queue) for prefix, queue in (responses or {}).items()}
        self._tables = tables or {}
        self._stream = stream
        self.profile = load_profile("bud-stack")
        self.scenario_started_at = SYSTEM_CLOCK.now() - elapsed_s
        self.people = [ANNA]
        self.targets = []
        self.inferences = list(questions)
        self.poll_callbacks = []
        self.current_workflows = current
        self.submitted_workflows = list(current)
        self.name_prefix = "hf-1"
        vars(self).update(operator=ANNA, _entrance_token="", **attributes)

    def send_all(self, requests: Sequence[HttpRequest], concurrency: int = 0) -> list[HttpResponse]:
        responses = []
        for request in requests:
            route = f"{request.method} {request.path}"
            queue = next(canned for prefix, canned in self._responses.items() if route.startswith(prefix))
            responses.append(queue.pop(0) if len(queue) > 1 else queue[0])
        return responses

    def published_rows(self, statement: str, *values: Any, database: str = "") -> list[Row]:
        return next((list(rows) for fragment, rows in self._tables.items() if fragment in statement), [])

    def run_redis(self, *commands: Sequence[str]) -> list[Any]:
        return [[["1-0", ["data", text]] for text in self._stream]]

    def gateway_entries(self, pattern: str) -> Mapping[str, str]:
        return {f"model_table:{index}": text for index, text in enumerate(self._stream)}


class FakeTarget(TargetCluster):
    """A test cluster that has these Kubernetes objects, and no ready pods."""

    def __init__(self, manifests: Sequence[Any] = ()) -> None:
        super().__init__(fake(), "models", 1.0, "")
        self._manifests = manifests

    def list_objects(self, kind: str, model: str = "") -> list[Any]:
        return list(self._manifests)

    def ready_pods(self, model: str) -> list[Pod]:
        return []


def workflow_state(
    at: float, status: str = "in_progress", *states: str, reason: str = "", eta: int = 1
) -> WorkflowState:
    """Return the state of a deployment workflow whose first steps have the statuses in `states`."""
    steps = dict(zip(STEPS, states, strict=False))
    return WorkflowState(at, status, reason, eta, steps, dict.fromkeys(steps, reason))


def make_workflow(
    *snapshots: WorkflowState, kind: str = MODEL, inputs: dict[str, Any] | None = None, was_early: bool | None = None
) -> Workflow:
    """Return a submitted workflow that was observed in these states."""
    return Workflow(
        kind,
        "hf-1-model",
        "w1",
        optional_target=FakeTarget(),
        owner=ANNA,
        inputs=inputs or {"uri": forms.DEFAULT_MODEL, "project_id": "p1", "cluster_id": "c1"},
        submit_responses=[json_response()],
        states=list(snapshots),
        offered_early=was_early,
        outputs={"endpoint": {"id": "e1"}, "cluster_id": "c1"},
        baseline_counts={},
    )


DONE = workflow_state(9, "completed", *["COMPLETED"] * 5, eta=0)
COMPLETED = make_workflow(workflow_state(1, "in_progress", "COMPLETED", "STARTED"), DONE, was_early=False)
DAMAGED = make_workflow(
    workflow_state(1, "in_progress", "COMPLETED", "STARTED"),
    workflow_state(2, "failed", "COMPLETED", "FAILED", reason="damaged"),
)
BACKWARDS = make_workflow(
    workflow_state(1, "in_progress", "COMPLETED"), workflow_state(2, "in_progress", "STARTED"), DONE, was_early=True
)


def make_inference(uri: str = forms.DEFAULT_MODEL, text: str = "Who is there?") -> Inference:
    """Return an inference request to the default model that got the completion of the model at `uri`."""
    response = json_response(
        {"choices": [{"message": {"content": expected_completion(uri, text, 2)}}]}, x_inference_id="i1"
    )
    return Inference(COMPLETED, text, 2, response)


RECORD = {"inference_id": "i1", "endpoint_id": "e1", "project_id": "p1", "model_name": "hf-1-model", "is_success": True}
RECORD |= {"input_tokens": 3, "output_tokens": 2, "total_tokens": 5}


def usage(*records: Mapping[str, Any], counted: int = 1, inference: Inference | None = None) -> list[Usage]:
    """Return the usage of a model that got one inference request, with these usage records."""
    return [Usage(COMPLETED, [inference or make_inference()], 0, 0, records, counted)]


def with_cloud_deployment(
    *,
    listed: Sequence[str] = ("running",),
    stored: Sequence[str] = ("running",),
    routes: int = 1,
    removed: bool = False,
) -> FakePlatform:
    """Return a platform that has deployed a cloud model, and lists and stores it once with each of these statuses."""
    workflow = make_workflow(DONE, kind=forms.CLOUD_DEPLOYMENT, inputs={"project_id": "p1", "model_id": "m1"})
    workflow.removed = removed
    entries = [{"name": workflow.name, "status": status, "model": {"id": "m1"}} for status in listed]
    rows = [{"id": index, "status": status, "model_id": "m1"} for index, status in enumerate(stored)]
    responses = {"GET /endpoints": [json_response({"endpoints": entries})]}
    return FakePlatform(responses, {"endpoint": rows}, ["{}"] * routes, current=[workflow])
