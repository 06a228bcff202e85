"""A platform for models that answers from tables, and what a scenario could have seen of one."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from typing import Any

from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.clients.http import HttpRequest, HttpResponse
from holdfast.clients.sql import Row
from holdfast.profiles import load_profile
from holdfast_examples.bud_stack.binding.installation import BudStack
from holdfast_examples.bud_stack.binding.questions.asking import right_answer
from holdfast_examples.bud_stack.binding.questions.usage import Usage
from holdfast_examples.bud_stack.binding.records import Person, Question, Sight, Work
from holdfast_examples.bud_stack.binding.work import forms, progress
from holdfast_examples.bud_stack.binding.work.forms import MODEL
from support.tests.controls.control import fake

ANNA = Person("anna@example.com", "Aa1-secret", access="token")
STEPS = progress.STEPS[MODEL]


def answer(body: object = None, status: int = 200, **headers: str) -> HttpResponse:
    return HttpResponse(
        "GET", "/x", status, json.dumps(body), {name.replace("_", "-"): one for name, one in headers.items()}
    )


def refusal(status: int, code: str, message: str = "This cannot be done.", **headers: str) -> HttpResponse:
    return answer({"error": {"code": code, "message": message}, "requestId": message[::-1]}, status, **headers)


class FakePlatform(BudStack):
    """`pages`: how a call begins -> its answers in turn, the last for good. `tables`: part of a statement -> rows."""

    def __init__(
        self,
        pages: Mapping[str, Sequence[HttpResponse]] | None = None,
        tables: Mapping[str, Sequence[Row]] | None = None,
        stream: Sequence[str] = (),
        **has: Any,
    ) -> None:
        self._pages = {asked: list(answers) for asked, answers in (pages or {}).items()}
        self._tables, self._stream = tables or {}, stream
        self.profile, self.begun = load_profile("bud-stack"), SYSTEM_CLOCK.now()
        self.people, self.targets, self.questions, self.meanwhile = [ANNA], [], [], []
        vars(self).update(mark="hf-1", operator=ANNA, _entrance_token="", account_ids=set(), **has)
        self.ordered = list(getattr(self, "current", ()))

    def ask_all(self, calls: Sequence[HttpRequest], at_once: int = 0) -> list[HttpResponse]:
        asked = [f"{call.method} {call.path}" for call in calls]
        turns = [next(told for start, told in self._pages.items() if one.startswith(start)) for one in asked]
        return [told.pop(0) if len(told) > 1 else told[0] for told in turns]

    def rows(self, statement: str, *values: Any, database: str = "") -> list[Row]:
        return next((list(rows) for words, rows in self._tables.items() if words in statement), [])

    def in_cache(self, *commands: Sequence[str]) -> list[Any]:
        return [[["1-0", ["data", text]] for text in self._stream]]

    def of_gateway(self, pattern: str) -> Mapping[str, str]:
        return {f"model_table:{place}": text for place, text in enumerate(self._stream)}


def sight(at: float, status: str = "in_progress", *states: str, reason: str = "", eta: int = 1) -> Sight:
    """`states`: those of the first steps of a model."""
    steps = dict(zip(STEPS, states, strict=False))
    return Sight(at, status, reason, eta, steps, dict.fromkeys(steps, reason))


def work(*sights: Sight, kind: str = MODEL, **has: Any) -> Work:
    """Something that was ordered, and has been seen like this."""
    usual: dict[str, Any] = {
        "entered": {"uri": forms.ORDINARY, "project_id": "p1", "cluster_id": "c1"},
        "counted": {},
        "owner": ANNA,
    }
    usual |= {"made": {"endpoint": {"id": "e1"}, "cluster_id": "c1"}, "place": fake(instances=lambda _: [])}
    return Work(kind, "hf-1-model", "w1", pressed=[answer()], sights=list(sights), **(usual | has))


DONE = sight(9, "completed", *["COMPLETED"] * 5, eta=0)
COMPLETED = work(sight(1, "in_progress", "COMPLETED", "STARTED"), DONE, early=False)
DAMAGED = work(
    sight(1, "in_progress", "COMPLETED", "STARTED"), sight(2, "failed", "COMPLETED", "FAILED", reason="damaged")
)
BACKWARDS = work(sight(1, "in_progress", "COMPLETED"), sight(2, "in_progress", "STARTED"), DONE, early=True)


def question(uri: str = forms.ORDINARY, text: str = "Who is there?") -> Question:
    """One for the ordinary model that the model with this uri has answered."""
    told = answer({"choices": [{"message": {"content": right_answer(uri, text, 2)}}]}, x_inference_id="i1")
    return Question(COMPLETED, text, 2, told)


RECORD = {"inference_id": "i1", "endpoint_id": "e1", "project_id": "p1", "model_name": "hf-1-model", "is_success": True}
RECORD |= {"input_tokens": 3, "output_tokens": 2, "total_tokens": 5}


def usage(*records: Mapping[str, Any], counted: int = 1, asked: Question | None = None) -> list[Usage]:
    """Of one question."""
    return [Usage(COMPLETED, [asked or question()], 0, 0, records, counted)]
