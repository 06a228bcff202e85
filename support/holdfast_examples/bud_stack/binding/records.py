"""What a scenario remembers: its people, the work that they ordered, and the questions that they asked."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from holdfast import HttpRequest, HttpResponse
from holdfast_examples.bud_stack.binding.work.targets import Target

FAILING, HANGING = "#fail", "#hang"  # with which a question begins that a model answers with an error, or not at all
_PASSED_ON = (200, 502, 504)  # the statuses that tell of a model


@dataclass(eq=False)
class Person:
    """Somebody who has an account, or wants one."""

    email: str
    password: str = field(repr=False)
    name: str = "Anna Meyer"
    access: str = field(default="", repr=False)  # of the session in which this person does what is not about sessions

    @property
    def form(self) -> dict[str, Any]:
        """With which this person signs up."""
        return {"email": self.email, "name": self.name, "password": self.password}


@dataclass(frozen=True, slots=True)
class Sight:
    """What the platform has shown of a workflow at one moment."""

    at: float  # on the suite's clock
    status: str
    reason: str = ""
    eta: int | None = None  # minutes to go
    steps: Mapping[str, str] = field(default_factory=dict)  # those that have begun -> how each stands
    said: Mapping[str, str] = field(default_factory=dict)  # -> its message

    @classmethod
    def of(cls, answer: HttpResponse) -> Sight:
        """From any answer that tells of one."""
        told = answer.json_field("workflow_steps") or {}
        events: Any = next((one for name, one in told.items() if name.endswith("_events")), {})
        begun = {one["id"]: one["payload"]["content"] for one in events.get("steps", ()) if one["payload"]}
        steps, said = ({name: str(one[key]) for name, one in begun.items()} for key in ("status", "message"))
        return cls(
            time.monotonic(),
            answer.json_field("status"),
            answer.json_field("reason") or "",
            events.get("eta"),
            steps,
            said,
        )

    def __str__(self) -> str:
        latest = [f"{name} {status}" for name, status in self.steps.items()][-1:]
        return ", ".join(filter(None, [self.status, *latest, self.reason]))


@dataclass(eq=False)
class Work:
    """Something that was ordered, and everything that was seen of it."""

    kind: str
    name: str
    id: str = ""  # of its workflow
    button: HttpRequest = HttpRequest("", "")  # noqa: RUF009 (it is frozen)
    place: Target | None = None
    owner: Person | None = None  # for whom a model is deployed
    entered: dict[str, Any] = field(default_factory=dict)  # what its form says
    pressed: Sequence[HttpResponse] = ()
    changed: float = 0.0  # when it was started, or cancelled, on the suite's clock
    sights: list[Sight] = field(default_factory=list)
    early: bool | None = None  # whether it was offered before its last step; None: nobody has looked
    made: Mapping[str, Any] = field(default_factory=dict)  # what its workflow has told last
    key: Mapping[str, Any] = field(default_factory=dict, repr=False)  # that opens a model
    counted: Mapping[str, int] | None = None  # questions by instance, before anybody but the platform has asked one
    cancelled: bool = False  # whether the platform has accepted that
    removed: bool = False

    @property
    def target(self) -> Target:
        """The cluster that it is about."""
        assert self.place is not None
        return self.place

    @property
    def customer(self) -> Person:
        """For whom the model is deployed."""
        assert self.owner is not None
        return self.owner

    @property
    def now(self) -> Sight:
        """How it was seen last."""
        return self.sights[-1] if self.sights else Sight(self.changed, "in_progress")

    @property
    def endpoint(self) -> str:
        """The id of the deployment."""
        return str(self.made["endpoint"]["id"])

    def see(self, answer: HttpResponse) -> None:
        """Notes what an answer tells of it, if anything."""
        if answer.status == 200:
            self.sights.append(Sight.of(answer))
            self.made = answer.json_field("workflow_steps")


@dataclass(frozen=True, slots=True)
class Question:
    """One that a customer has asked."""

    model: Work
    text: str
    words: int  # that its answer is to have
    answer: HttpResponse

    @property
    def passed_on(self) -> bool:
        """Whether it came through the gateway's door."""
        return self.answer.status in _PASSED_ON

    @property
    def is_good(self) -> bool:
        """Whether a model can answer it."""
        return not self.text.startswith((FAILING, HANGING))
