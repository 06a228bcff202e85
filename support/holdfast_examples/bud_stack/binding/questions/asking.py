"""Questions to a deployed model, and whether its own answers came back."""

from __future__ import annotations

import hashlib
import secrets
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from decimal import Decimal

from holdfast import ComplaintMatcher, HttpRequest, HttpResponse, Unknown, attach_table, without_complaints
from holdfast_examples.bud_stack.binding.checks import not_accepted
from holdfast_examples.bud_stack.binding.platform import ANSWER_S, GATEWAY, Platform, bearing
from holdfast_examples.bud_stack.binding.records import FAILING, Question, Work
from holdfast_examples.bud_stack.binding.work import orders, progress

CHAT = "POST /v1/chat/completions"
WORDS = 4  # of a short answer
# Questions of one measurement, and so many at a time: chance gives each instance its half, and none idles.
_MEASURED, _WAITING = 120, 12


def right_answer(uri: str, text: str, words: int) -> str:
    """What this model says, and no other: each word is six digits of a digest."""
    return " ".join(hashlib.sha256(f"{uri}|{text}|{place}".encode()).hexdigest()[:6] for place in range(words))


def question(model: Work, text: str = "", words: int = WORDS, key: str | None = None, asked: str = CHAT) -> HttpRequest:
    """With the customer's key, unless another one is given; a text that nobody else asks, unless one is given."""
    said = [{"role": "user", "content": text or f"What is {secrets.token_hex(4)}?"}]
    body = {"model": model.name, "messages": said, "max_tokens": words}
    return bearing(model.key["key"] if key is None else key, asked, body)


def _note(system: Platform, model: Work, call: HttpRequest, answers: Sequence[HttpResponse]) -> list[HttpResponse]:
    text, words = call.body["messages"][0]["content"], call.body["max_tokens"]
    system.questions += [Question(model, text, words, answer) for answer in answers]
    return list(answers)


def ask(system: Platform, model: Work, calls: Sequence[HttpRequest] = (), at_once: int = 1) -> list[HttpResponse]:
    """These questions, or any one; the scenario remembers them."""
    asked = calls or [question(model)]
    answers = system.service(GATEWAY).send_all(asked, at_once, ANSWER_S)
    return [noted for call, one in zip(asked, answers, strict=True) for noted in _note(system, model, call, [one])]


def everywhere(system: Platform, model: Work, key: str | None = None) -> list[HttpResponse]:
    """One question at each instance of the gateway."""
    call = question(model, key=key)
    return _note(system, model, call, system.everywhere(GATEWAY, [call]))


def keep_asking(system: Platform) -> None:
    """Whenever somebody looks how the work goes on."""
    model = orders.the_model(system)
    system.meanwhile.append(lambda: ask(system, model))


def ask_each_model(system: Platform) -> None:
    """Another number of questions for each, so that no count can be taken for another."""
    orders.the_model(system)
    for place, model in enumerate(orders.running(system)):
        ask(system, model, [question(model) for _ in range(1 + 2 * place)])


def ask_many(system: Platform) -> None:
    """Of several lengths, every fourth one that the model fails on; and other customers ask their models."""
    model = orders.the_model(system)
    texts = [f"{FAILING if number % 4 == 0 else 'Tell'} me{' more' * number}" for number in range(20)]
    ask(system, model, [question(model, text, 1 + number) for number, text in enumerate(texts)], at_once=4)
    ask_each_model(system)


def good_ones(system: Platform) -> list[Question]:
    """Those that must have been answered; the latest is asked now, of every model that runs."""
    before = list(system.questions)
    for model in orders.running(system):
        if not any(one.model is model for one in before) or system.meanwhile:
            ask(system, model)
    return [one for one in system.questions if one.is_good]


def are_answered() -> ComplaintMatcher[Sequence[Question]]:
    """Matches when each has the answer of the model that it was meant for."""

    def wrong(one: Question) -> list[str]:
        choices = one.answer.json_field("choices") or [{"message": {}}]
        right = choices[0]["message"].get("content") == right_answer(one.model.entered["uri"], one.text, one.words)
        return not_accepted([one.answer]) or ([] if right else [f"{one.model.name} gave an answer that is not its own"])

    def complaints(questions: Sequence[Question]) -> list[str]:
        return [text for one in questions for text in wrong(one)] if questions else ["nobody asked"]

    return without_complaints("the right model's answer to every question", complaints)


def counted(system: Platform, model: Work) -> dict[str, int]:
    """How many questions of customers each of its instances has counted."""
    before = model.counted or {}
    return {name: total - before.get(name, 0) for name, total in progress.counts(system, model).items()}


@dataclass(frozen=True, slots=True)
class Capacity:
    """What one deployment has done with as many questions as it could take."""

    per_s: float  # answers
    by_instance: Mapping[str, int]


def measure(system: Platform) -> list[Capacity]:
    """Of each model that was ordered last, one after the other. Raises Unknown when a question is not answered."""
    found = []
    for model in progress.the_work(system):
        begun = time.monotonic()
        if wrong := not_accepted(ask(system, model, [question(model) for _ in range(_MEASURED)], _WAITING)):
            raise Unknown(f"nobody knows how many questions it can answer: {wrong[0]}")
        found.append(Capacity(_MEASURED / (time.monotonic() - begun), counted(system, model)))
    rows = [(f"{len(one.by_instance)}", f"{one.per_s:.1f}", str(sorted(one.by_instance.values()))) for one in found]
    attach_table("What each deployment answers", ["instances", "answers a second", "questions of each instance"], rows)
    return found


def grows_by(share: Decimal) -> ComplaintMatcher[Sequence[Capacity]]:
    """Matches when the second has more instances, all of them at work, and answers so many percent more."""

    def complaints(seen: Sequence[Capacity]) -> list[str]:
        small, large = seen
        sizes = f"{len(small.by_instance)} and {len(large.by_instance)} instances"
        found = (
            [f"twice as many users get no more: {sizes}"] if len(large.by_instance) <= len(small.by_instance) else []
        )
        found += [f"{name} got no question" for name, number in large.by_instance.items() if not number]
        enough = large.per_s * 100 >= small.per_s * float(100 + share)
        return found + ([] if enough else [f"{small.per_s:.1f} and {large.per_s:.1f} answers a second"])

    return without_complaints(f"more instances, and {share} % more answers", complaints)
