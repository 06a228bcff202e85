"""Sends inference requests to deployed models, and checks that the right model has responded."""

from __future__ import annotations

import hashlib
import secrets
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from decimal import Decimal

from holdfast import ComplaintMatcher, HttpRequest, HttpResponse, Unknown, attach_table, without_complaints
from holdfast_examples.bud_stack.binding.checks import describe_failures
from holdfast_examples.bud_stack.binding.platform import GATEWAY, REQUEST_TIMEOUT_S, Platform, bearer_request
from holdfast_examples.bud_stack.binding.records import FAILING, Inference, Workflow
from holdfast_examples.bud_stack.binding.work import orders, progress

CHAT_ROUTE = "POST /v1/chat/completions"
SHORT_COMPLETION_TOKENS = 4  # tokens in a short completion
# Enough requests for random load balancing to even out, and enough of them at a time that no pod is idle.
_LOAD_REQUESTS, _LOAD_CONCURRENCY = 120, 12


def expected_completion(uri: str, prompt: str, max_tokens: int) -> str:
    """Return the completion that only the model at `uri` gives for this prompt.

    Each token is six hex digits of a hash.
    """
    return " ".join(hashlib.sha256(f"{uri}|{prompt}|{index}".encode()).hexdigest()[:6] for index in range(max_tokens))


def inference_request(
    model: Workflow,
    prompt: str = "",
    max_tokens: int = SHORT_COMPLETION_TOKENS,
    key: str | None = None,
    route: str = CHAT_ROUTE,
) -> HttpRequest:
    """Build an inference request for the model. By default it has a unique prompt and the customer's API key."""
    conversation = [{"role": "user", "content": prompt or f"What is {secrets.token_hex(4)}?"}]
    body = {"model": model.name, "messages": conversation, "max_tokens": max_tokens}
    return bearer_request(model.key["key"] if key is None else key, route, body)


def _record_responses(
    system: Platform, model: Workflow, request: HttpRequest, responses: Sequence[HttpResponse]
) -> list[HttpResponse]:
    """Record the responses to one inference request for later checks, and return them."""
    prompt = request.body["messages"][0]["content"]
    system.inferences += [Inference(model, prompt, request.body["max_tokens"], response) for response in responses]
    return list(responses)


def send_inferences(
    system: Platform, model: Workflow, requests: Sequence[HttpRequest] = (), concurrency: int = 1
) -> list[HttpResponse]:
    """Send these inference requests, or one new one, through the gateway, and record them for later checks."""
    requests = requests or [inference_request(model)]
    responses = system.service(GATEWAY).send_all(requests, concurrency, REQUEST_TIMEOUT_S)
    for request, response in zip(requests, responses, strict=True):
        _record_responses(system, model, request, [response])
    return list(responses)


def send_to_every_gateway(system: Platform, model: Workflow, key: str | None = None) -> list[HttpResponse]:
    """Send one inference request to each pod of the gateway, and record them for later checks."""
    request = inference_request(model, key=key)
    return _record_responses(system, model, request, system.send_to_every_pod(GATEWAY, [request]))


def send_while_polling(system: Platform) -> None:
    """From now on, send an inference request each time that a workflow's progress is polled."""
    model = orders.wait_for_first_model(system)
    system.poll_callbacks.append(lambda: send_inferences(system, model))


def query_each_model(system: Platform) -> None:
    """Send each running model a different number of requests, so that mixed-up usage counts are noticed."""
    orders.wait_for_first_model(system)
    for index, model in enumerate(orders.running_models(system)):
        send_inferences(system, model, [inference_request(model) for _ in range(1 + 2 * index)])


def send_mixed_inferences(system: Platform) -> None:
    """Send the first model 20 requests of different lengths, of which every fourth fails. Then query every model."""
    model = orders.wait_for_first_model(system)
    requests = []
    for number in range(20):
        first_word = FAILING if number % 4 == 0 else "Tell"
        prompt = f"{first_word} me" + " more" * number
        requests.append(inference_request(model, prompt, 1 + number))
    send_inferences(system, model, requests, concurrency=4)
    query_each_model(system)


def collect_valid_inferences(system: Platform) -> list[Inference]:
    """Return the scenario's inference requests that should have succeeded.

    First send one more to each running model that has had none, or to all of them if background requests are on.
    """
    earlier = list(system.inferences)
    for model in orders.running_models(system):
        if not any(inference.model is model for inference in earlier) or system.poll_callbacks:
            send_inferences(system, model)
    return [inference for inference in system.inferences if inference.is_valid]


def have_right_completions() -> ComplaintMatcher[Sequence[Inference]]:
    """Match inference requests that each got the completion of the model that they were sent to."""

    def check_completion(inference: Inference) -> list[str]:
        if problems := describe_failures([inference.response]):
            return problems
        choices = inference.response.json_field("choices") or [{"message": {}}]
        expected = expected_completion(inference.model.inputs["uri"], inference.prompt, inference.max_tokens)
        if choices[0]["message"].get("content") != expected:
            return [f"a request to {inference.model.name} did not return that model's completion"]
        return []

    def complaints(inferences: Sequence[Inference]) -> list[str]:
        if not inferences:
            return ["no inference request was sent"]
        problems = []
        for inference in inferences:
            problems += check_completion(inference)
        return problems

    return without_complaints("the right model's completion for every request", complaints)


def requests_per_pod(system: Platform, model: Workflow) -> dict[str, int]:
    """Return how many inference requests each pod of the model has counted since its deployment completed."""
    baseline = model.baseline_counts or {}
    return {pod: total - baseline.get(pod, 0) for pod, total in progress.read_request_counters(system, model).items()}


@dataclass(frozen=True, slots=True)
class Capacity:
    """The throughput of one deployed model under full load."""

    per_second: float  # responses per second
    requests_by_pod: Mapping[str, int]  # pod name -> requests served


def measure_throughput(system: Platform) -> list[Capacity]:
    """Measure the throughput of the most recently deployed models, in turn. Raise Unknown if a request fails."""
    capacities = []
    rows = []
    for model in progress.current_workflows(system):
        started_at = time.monotonic()
        requests = [inference_request(model) for _ in range(_LOAD_REQUESTS)]
        if problems := describe_failures(send_inferences(system, model, requests, _LOAD_CONCURRENCY)):
            raise Unknown(f"the throughput of {model.name} could not be measured: {problems[0]}")
        per_second = _LOAD_REQUESTS / (time.monotonic() - started_at)
        requests_by_pod = requests_per_pod(system, model)
        capacities.append(Capacity(per_second, requests_by_pod))
        rows.append((str(len(requests_by_pod)), f"{per_second:.1f}", str(sorted(requests_by_pod.values()))))
    attach_table("Throughput of each deployment", ["pods", "responses per second", "requests per pod"], rows)
    return capacities


def grows_by(percent: Decimal) -> ComplaintMatcher[Sequence[Capacity]]:
    """Match two deployments of which the second has more pods, uses them all, and has `percent` % more throughput."""

    def complaints(capacities: Sequence[Capacity]) -> list[str]:
        small, large = capacities
        small_pods, large_pods = len(small.requests_by_pod), len(large.requests_by_pod)
        problems = []
        if large_pods <= small_pods:
            problems.append(f"the model for twice as many users has {large_pods} pods, and the other has {small_pods}")
        problems += [f"pod {pod} got no request" for pod, count in large.requests_by_pod.items() if not count]
        if large.per_second * 100 < small.per_second * float(100 + percent):
            problems.append(
                f"the larger deployment serves {large.per_second:.1f} requests per second, "
                f"and the smaller {small.per_second:.1f}"
            )
        return problems

    return without_complaints(f"more pods, and {percent} % more throughput", complaints)
