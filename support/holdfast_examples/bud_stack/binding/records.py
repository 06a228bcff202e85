"""The data that a scenario keeps: its users, their workflows, and their inference requests."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from holdfast import HttpRequest, HttpResponse
from holdfast_examples.bud_stack.binding.work.targets import TargetCluster

FAILING, HANGING = "#fail", "#hang"  # prompt prefixes that make a model return an error, or never respond
_FORWARDED_STATUSES = (200, 502, 504)


@dataclass(eq=False)
class Person:
    """A user of the platform, who may not have signed up yet."""

    email: str
    password: str = field(repr=False)
    name: str = "Anna Meyer"
    access_token: str = field(default="", repr=False)  # the access token for requests that do not test sessions

    @property
    def form(self) -> dict[str, Any]:
        """The body of this person's sign-up request."""
        return {"email": self.email, "name": self.name, "password": self.password, "role": "developer"}


@dataclass(frozen=True, slots=True)
class WorkflowState:
    """The state of a workflow, as the API reported it at one moment."""

    at: float  # monotonic time
    status: str
    reason: str = ""
    eta: int | None = None  # remaining minutes
    steps: Mapping[str, str] = field(default_factory=dict)  # each started step -> its status
    step_messages: Mapping[str, str] = field(default_factory=dict)  # each started step -> its message

    @classmethod
    def from_response(cls, response: HttpResponse) -> WorkflowState:
        """Parse any API response that describes a workflow."""
        details = response.json_field("workflow_steps") or {}
        # The published platform lists every kind of events, with null for those of other workflows.
        events: Any = next((value for name, value in details.items() if name.endswith("_events") and value), {})
        started = {step["id"]: step["payload"]["content"] for step in events.get("steps", ()) if step["payload"]}
        statuses = {name: str(content["status"]) for name, content in started.items()}
        messages = {name: str(content["message"]) for name, content in started.items()}
        return cls(
            time.monotonic(),
            response.json_field("status"),
            response.json_field("reason") or "",
            events.get("eta"),
            statuses,
            messages,
        )

    def __str__(self) -> str:
        latest = [f"{name} {status}" for name, status in self.steps.items()][-1:]
        return ", ".join(filter(None, [self.status, *latest, self.reason]))


@dataclass(eq=False)
class Workflow:
    """A workflow that adds a cluster, or adds, deploys or removes a model, with all that was observed about it."""

    kind: str
    name: str
    id: str = ""
    # The request that submits the form, and so starts the workflow.
    submit_request: HttpRequest = HttpRequest("", "")  # noqa: RUF009 (it is frozen)
    optional_target: TargetCluster | None = None
    owner: Person | None = None  # the customer for whom a model is deployed
    inputs: dict[str, Any] = field(default_factory=dict)  # the values in its form
    submit_responses: Sequence[HttpResponse] = ()  # the responses to its submission
    changed_at: float = 0.0  # monotonic time of its submission or cancellation
    states: list[WorkflowState] = field(default_factory=list)
    offered_early: bool | None = (
        None  # whether its result was offered before the last step; None if that was not checked
    )
    outputs: Mapping[str, Any] = field(default_factory=dict)  # `workflow_steps` of the latest response
    key: Mapping[str, Any] = field(default_factory=dict, repr=False)  # the customer's API key for the model
    baseline_counts: Mapping[str, int] | None = (
        None  # requests per pod on completion, from the platform's own benchmark
    )
    cancelled: bool = False  # whether the platform has accepted a cancellation
    removed: bool = False

    @property
    def target(self) -> TargetCluster:
        """The cluster that this workflow adds, or deploys a model to."""
        assert self.optional_target is not None
        return self.optional_target

    @property
    def customer(self) -> Person:
        """The customer for whom the model is deployed."""
        assert self.owner is not None
        return self.owner

    @property
    def state(self) -> WorkflowState:
        """The most recently observed state of the workflow."""
        return self.states[-1] if self.states else WorkflowState(self.changed_at, "in_progress")

    @property
    def endpoint(self) -> str:
        """The id of the deployed model, which the API calls an endpoint."""
        return str(self.outputs["endpoint"]["id"])

    def record_state(self, response: HttpResponse) -> None:
        """Record the workflow's state from an API response. Ignore an error response."""
        if response.status == 200:
            self.states.append(WorkflowState.from_response(response))
            self.outputs = response.json_field("workflow_steps")


@dataclass(frozen=True, slots=True)
class Inference:
    """One inference request of a customer, with its response."""

    model: Workflow
    prompt: str
    max_tokens: int  # the requested length of the completion
    response: HttpResponse

    @property
    def was_forwarded(self) -> bool:
        """Whether the gateway forwarded the request to a model."""
        return self.response.status in _FORWARDED_STATUSES

    @property
    def is_valid(self) -> bool:
        """Whether the prompt is an ordinary one, and not one that makes the model fail or hang."""
        return not self.prompt.startswith((FAILING, HANGING))
