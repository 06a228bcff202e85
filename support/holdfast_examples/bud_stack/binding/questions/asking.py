"""Sends inference requests to deployed models, and checks that the right model has responded."""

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
WORDS = 4  # tokens in a short completion
# Enough requests for random load balancing to even out, and enough of them at a time that no pod is idle.
_LOAD_REQUESTS, _LOAD_CONCURRENCY = 120, 12


def right_answer(uri: str, prompt: str, max_tokens: int) -> str:
    """Return the completion that only the model at `uri` gives for this prompt.

    Each token is six hex digits of a hash.
    """
    return " ".join(hashlib.sha256(f"{uri}|{prompt}|{index}".encode()).hexdigest()[:6] for index in range(max_tokens))


def question(
    model: Work, prompt: str = "", max_tokens: int = WORDS, key: str | None = None, route: str = CHAT
) -> HttpRequest:
    """Build an inference request for the model. By default it has a unique prompt and the customer's API key."""
    conversation = [{"role": "user", "content": prompt or f"What is {secrets.token_hex(4)}?"}]
    body = {"model": model.name, "messages": conversation, "max_tokens": max_tokens}
    return bearing(model.key["key"] if key is None else key, route, body)


def _record_responses(
    system: Platform, model: Work, request: HttpRequest, responses: Sequence[HttpResponse]
) -> list[HttpResponse]:
    """Record the responses to one inference request for later checks, and return them."""
    prompt = request.body["messages"][0]["content"]
    system.questions += [Question(model, prompt, request.body["max_tokens"], response) for response in responses]
    return list(responses)


def ask(
    system: Platform, model: Work, requests: Sequence[HttpRequest] = (), concurrency: int = 1
) -> list[HttpResponse]:
    """Send these inference requests, or one new one, through the gateway, and record them for later checks."""
    requests = requests or [question(model)]
    responses = system.service(GATEWAY).send_all(requests, concurrency, ANSWER_S)
    for request, response in zip(requests, responses, strict=True):
        _record_responses(system, model, request, [response])
    return list(responses)


def everywhere(system: Platform, model: Work, key: str | None = None) -> list[HttpResponse]:
    """Send one inference request to each pod of the gateway, and record them for later checks."""
    request = question(model, key=key)
    return _record_responses(system, model, request, system.everywhere(GATEWAY, [request]))


def keep_asking(system: Platform) -> None:
    """From now on, send an inference request each time that a workflow's progress is polled."""
    model = orders.the_model(system)
    system.meanwhile.append(lambda: ask(system, model))


def ask_each_model(system: Platform) -> None:
    """Send each running model a different number of requests, so that mixed-up usage counts are noticed."""
    orders.the_model(system)
    for index, model in enumerate(orders.running(system)):
        ask(system, model, [question(model) for _ in range(1 + 2 * index)])


def ask_many(system: Platform) -> None:
    """Send the first model 20 requests of different lengths, of which every fourth fails. Then query every model."""
    model = orders.the_model(system)
    requests = []
    for number in range(20):
        first_word = FAILING if number % 4 == 0 else "Tell"
        prompt = f"{first_word} me" + " more" * number
        requests.append(question(model, prompt, 1 + number))
    ask(system, model, requests, concurrency=4)
    ask_each_model(system)


def good_ones(system: Platform) -> list[Question]:
    """Return the scenario's inference requests that should have succeeded.

    First send one more to each running model that has had none, or to all of them if background requests are on.
    """
    earlier = list(system.questions)
    for model in orders.running(system):
        if not any(inference.model is model for inference in earlier) or system.meanwhile:
            ask(system, model)
    return [inference for inference in system.questions if inference.is_good]


def are_answered() -> ComplaintMatcher[Sequence[Question]]:
    """Match inference requests that each got the completion of the model that they were sent to."""

    def check_completion(inference: Question) -> list[str]:
        if problems := not_accepted([inference.answer]):
            return problems
        choices = inference.answer.json_field("choices") or [{"message": {}}]
        expected = right_answer(inference.model.entered["uri"], inference.text, inference.words)
        if choices[0]["message"].get("content") != expected:
            return [f"a request to {inference.model.name} did not return that model's completion"]
        return []

    def complaints(inferences: Sequence[Question]) -> list[str]:
        if not inferences:
            return ["no inference request was sent"]
        problems = []
        for inference in inferences:
            problems += check_completion(inference)
        return problems

    return without_complaints("the right model's completion for every request", complaints)


def counted(system: Platform, model: Work) -> dict[str, int]:
    """Return how many inference requests each pod of the model has counted since its deployment completed."""
    baseline = model.counted or {}
    return {pod: total - baseline.get(pod, 0) for pod, total in progress.counts(system, model).items()}


@dataclass(frozen=True, slots=True)
class Capacity:
    """The throughput of one deployed model under full load."""

    per_s: float  # responses per second
    by_instance: Mapping[str, int]  # pod name -> requests served


def measure(system: Platform) -> list[Capacity]:
    """Measure the throughput of the most recently deployed models, in turn. Raise Unknown if a request fails."""
    capacities = []
    rows = []
    for model in progress.the_work(system):
        started_at = time.monotonic()
        requests = [question(model) for _ in range(_LOAD_REQUESTS)]
        if problems := not_accepted(ask(system, model, requests, _LOAD_CONCURRENCY)):
            raise Unknown(f"the throughput of {model.name} could not be measured: {problems[0]}")
        per_second = _LOAD_REQUESTS / (time.monotonic() - started_at)
        requests_by_pod = counted(system, model)
        capacities.append(Capacity(per_second, requests_by_pod))
        rows.append((str(len(requests_by_pod)), f"{per_second:.1f}", str(sorted(requests_by_pod.values()))))
    attach_table("Throughput of each deployment", ["pods", "responses per second", "requests per pod"], rows)
    return capacities


def grows_by(percent: Decimal) -> ComplaintMatcher[Sequence[Capacity]]:
    """Match two deployments of which the second has more pods, uses them all, and has `percent` % more throughput."""

    def complaints(capacities: Sequence[Capacity]) -> list[str]:
        small, large = capacities
        small_pods, large_pods = len(small.by_instance), len(large.by_instance)
        problems = []
        if large_pods <= small_pods:
            problems.append(f"the model for twice as many users has {large_pods} pods, and the other has {small_pods}")
        problems += [f"pod {pod} got no request" for pod, count in large.by_instance.items() if not count]
        if large.per_s * 100 < small.per_s * float(100 + percent):
            problems.append(
                f"the larger deployment serves {large.per_s:.1f} requests per second, and the smaller {small.per_s:.1f}"
            )
        return problems

    return without_complaints(f"more pods, and {percent} % more throughput", complaints)
