"""The data that a scenario keeps: its users, their workflows, and their inference requests."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from holdfast import HttpRequest, HttpResponse
from holdfast_examples.bud_stack.binding.work.targets import Target

FAILING, HANGING = "#fail", "#hang"  # prompt prefixes that make a model return an error, or never respond
_FORWARDED_STATUSES = (200, 502, 504)


@dataclass(eq=False)
class Person:
    """A user of the platform, who may not have signed up yet."""

    email: str
    password: str = field(repr=False)
    name: str = "Anna Meyer"
    access: str = field(default="", repr=False)  # the access token for requests that do not test sessions

    @property
    def form(self) -> dict[str, Any]:
        """The body of this person's sign-up request."""
        return {"email": self.email, "name": self.name, "password": self.password}


@dataclass(frozen=True, slots=True)
class Sight:
    """The state of a workflow, as the API reported it at one moment."""

    at: float  # monotonic time
    status: str
    reason: str = ""
    eta: int | None = None  # remaining minutes
    steps: Mapping[str, str] = field(default_factory=dict)  # each started step -> its status
    said: Mapping[str, str] = field(default_factory=dict)  # each started step -> its message

    @classmethod
    def of(cls, response: HttpResponse) -> Sight:
        """Parse any API response that describes a workflow."""
        details = response.json_field("workflow_steps") or {}
        events: Any = next((value for name, value in details.items() if name.endswith("_events")), {})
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
class Work:
    """A workflow that adds a cluster, or adds, deploys or removes a model, with all that was observed about it."""

    kind: str
    name: str
    id: str = ""
    # The request that submits the form, and so starts the workflow.
    button: HttpRequest = HttpRequest("", "")  # noqa: RUF009 (it is frozen)
    place: Target | None = None
    owner: Person | None = None  # the customer for whom a model is deployed
    entered: dict[str, Any] = field(default_factory=dict)  # the values in its form
    pressed: Sequence[HttpResponse] = ()  # the responses to its submission
    changed: float = 0.0  # monotonic time of its submission or cancellation
    sights: list[Sight] = field(default_factory=list)
    early: bool | None = None  # whether its result was offered before the last step; None if that was not checked
    made: Mapping[str, Any] = field(default_factory=dict)  # `workflow_steps` of the latest response
    key: Mapping[str, Any] = field(default_factory=dict, repr=False)  # the customer's API key for the model
    counted: Mapping[str, int] | None = None  # requests per pod on completion, from the platform's own benchmark
    cancelled: bool = False  # whether the platform has accepted a cancellation
    removed: bool = False

    @property
    def target(self) -> Target:
        """The cluster that this workflow adds, or deploys a model to."""
        assert self.place is not None
        return self.place

    @property
    def customer(self) -> Person:
        """The customer for whom the model is deployed."""
        assert self.owner is not None
        return self.owner

    @property
    def now(self) -> Sight:
        """The most recently observed state of the workflow."""
        return self.sights[-1] if self.sights else Sight(self.changed, "in_progress")

    @property
    def endpoint(self) -> str:
        """The id of the deployed model, which the API calls an endpoint."""
        return str(self.made["endpoint"]["id"])

    def see(self, response: HttpResponse) -> None:
        """Record the workflow's state from an API response. Ignore an error response."""
        if response.status == 200:
            self.sights.append(Sight.of(response))
            self.made = response.json_field("workflow_steps")


@dataclass(frozen=True, slots=True)
class Question:
    """One inference request of a customer, with its response."""

    model: Work
    text: str
    words: int  # the requested length of the completion
    answer: HttpResponse

    @property
    def passed_on(self) -> bool:
        """Whether the gateway forwarded the request to a model."""
        return self.answer.status in _FORWARDED_STATUSES

    @property
    def is_good(self) -> bool:
        """Whether the prompt is an ordinary one, and not one that makes the model fail or hang."""
        return not self.text.startswith((FAILING, HANGING))
