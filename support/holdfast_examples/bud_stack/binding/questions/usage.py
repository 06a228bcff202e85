"""Compares a customer's usage records with the requests that were sent, and with the model's own counters."""

from __future__ import annotations

import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import timedelta
from typing import Any

from holdfast import ComplaintMatcher, HttpRequest, ScenarioFaults, Unknown, World, without_complaints
from holdfast.plugin.traffic import Incident
from holdfast_examples.bud_stack.binding.checks import describe_failures
from holdfast_examples.bud_stack.binding.platform import Platform, platform_of
from holdfast_examples.bud_stack.binding.questions import inference_requests
from holdfast_examples.bud_stack.binding.records import Inference, Person, Workflow
from holdfast_examples.bud_stack.binding.work import orders
from holdfast_examples.bud_stack.binding.work.forms import MODEL
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests, RequestBatch
from holdfast_examples.common.binding.rows import differences

UsageRecord = Mapping[str, Any]
INFERENCE_PROBES = (
    "questions",
    "long-answers",
    "slow-questions",
)  # the names of the probes that send valid inference requests
LIST_ROUTE, TOTALS_ROUTE = "POST /metrics/inferences/list", "POST /metrics/aggregated"
_PAGE_SIZE = 1000  # the API's maximum
_MAX_CLOCK_SKEW_S = 5.0
_SUMMED_FIELDS = {
    "total_tokens": "total_tokens",
    "total_input_tokens": "input_tokens",
    "total_output_tokens": "output_tokens",
}


def usage_request(system: Platform, person: Person, route: str = LIST_ROUTE, **fields: Any) -> HttpRequest:
    """Build this person's request for the usage since the scenario started. `fields` are added to the body."""
    since = system.platform.now() - timedelta(seconds=time.monotonic() - system.scenario_started_at + _MAX_CLOCK_SKEW_S)
    return system.request_as(person, route, {"from_date": since.isoformat(), "limit": _PAGE_SIZE, **fields})


def fetch_records(system: Platform, person: Person) -> list[UsageRecord]:
    """Fetch all the usage records that this person can see. Raise Unknown if a request fails."""
    request = usage_request(system, person)
    items: list[UsageRecord] = []
    while True:
        body = request.body | {"offset": len(items)}
        response = system.send(HttpRequest(request.method, request.path, body, request.headers))
        if problems := describe_failures([response]):
            raise Unknown(problems[0])
        items += response.json_field("items")
        if not response.json_field("has_more"):
            return items


@dataclass(frozen=True, slots=True)
class Usage:
    """The inference requests to one model, as holdfast, the usage service and the model itself have counted them."""

    model: Workflow
    inferences: Sequence[Inference]  # sent by steps, and forwarded to the model by the gateway
    background_successes: int  # background requests that succeeded
    background_failures: int  # background requests that failed, but may have reached the model
    records: Sequence[UsageRecord]
    model_count: int | None  # by the model's pods; None if the model has been removed

    def __repr__(self) -> str:
        sent = len(self.inferences) + self.background_successes
        return f"{sent} requests, {len(self.records)} usage records, {self.model_count} counted by the model"


def collect_usage(system: Platform) -> list[Usage]:
    """Collect the request counts and usage records of every model that the scenario has deployed."""
    first_model = orders.wait_for_first_model(system)
    traffic = system.world.find_traffic()
    usages = []
    for model in system.submitted_workflows:
        if model.kind != MODEL or model.baseline_counts is None:
            continue
        attempts = traffic.attempts(*INFERENCE_PROBES) if traffic and model is first_model else []
        forwarded = [
            inference for inference in system.inferences if inference.model is model and inference.was_forwarded
        ]
        succeeded = sum(attempt.ok for attempt in attempts)
        failed = len(attempts) - succeeded
        model_count = None if model.removed else sum(inference_requests.requests_per_pod(system, model).values())
        usages.append(Usage(model, forwarded, succeeded, failed, fetch_records(system, model.customer), model_count))
    return usages


def _check_each_record(usage: Usage, model_records: Sequence[UsageRecord]) -> Iterator[str]:
    """Yield a problem for each inference request whose usage record is missing or has wrong fields."""
    records_by_id = {record["inference_id"]: record for record in model_records}
    for inference in usage.inferences:
        record = records_by_id.get(inference.response.headers.get("x-inference-id"))
        succeeded = inference.is_valid and inference.response.status == 200
        expected = {
            "is_success": succeeded,
            "model_name": usage.model.name,
            "project_id": usage.model.inputs["project_id"],
            "input_tokens": len(inference.prompt.split()) if succeeded else 0,
            "output_tokens": inference.max_tokens if succeeded else 0,
        }
        if record is None:
            yield f'the request "{inference.prompt[:30]}" has no usage record with its inference id'
        elif record["is_success"] and not succeeded:
            yield "an error was reported as a success in the usage"
        else:
            for difference in differences(expected, record, list(expected)):
                yield f"in a usage record, {difference}"


def _check_usage(usage: Usage) -> Iterator[str]:
    """Yield the problems with one model's usage records: foreign, duplicate, missing or wrong ones."""
    model_records = [record for record in usage.records if record["endpoint_id"] == usage.model.endpoint]
    recorded = len(model_records)
    if foreign := len(usage.records) - recorded:
        yield f"the usage includes requests to other customers' models: {foreign} records"
    minimum = len(usage.inferences) + usage.background_successes
    maximum = minimum + usage.background_failures
    has_duplicates = len({record["inference_id"] for record in model_records}) < recorded
    if recorded > maximum or has_duplicates:
        yield f"a request was recorded twice, or a rejected one was recorded: {recorded} records for {minimum} requests"
    elif recorded < minimum:
        yield f"a message was lost: {recorded} usage records for {minimum} requests"
    if usage.model_count is not None and not minimum <= usage.model_count <= maximum:
        yield f"the model has counted {usage.model_count} requests instead of {minimum}"
    yield from _check_each_record(usage, model_records)


def is_complete() -> ComplaintMatcher[Sequence[Usage]]:
    """Match if each inference request has exactly one correct usage record, and the model's own count agrees."""

    def complaints(usages: Sequence[Usage]) -> list[str]:
        if not any(usage.inferences or usage.background_successes for usage in usages):
            return ["no inference request reached a model"]
        problems: list[str] = []
        for usage in usages:
            problems += _check_usage(usage)
        return problems

    return without_complaints("one usage record for each request, and the same count in the model", complaints)


def assert_recorded(world: World, limit: float) -> None:
    """Raise Broken unless every request has its usage record within `limit` seconds.

    Wait for any fault to end first.
    """
    system = platform_of(world)
    if world.find_incident(Incident):
        ScenarioFaults(world).wait_for_end()
    if traffic := world.find_traffic():
        traffic.stop()

    headline = f"The usage does not show every question once within {limit:g} s"
    world.eventually(lambda _: collect_usage(system), is_complete(), limit, headline)


def check_totals(system: Platform) -> list[str]:
    """Describe each of the customer's usage totals that differs from the sum of the individual records."""
    items = fetch_records(system, system.customer)
    if not items:
        return ["the customer has no usage records"]
    success_percent = round(100 * sum(record["is_success"] for record in items) / len(items), 2)
    expected = {"total_requests": len(items), "success_rate": success_percent}
    for total, field in _SUMMED_FIELDS.items():
        expected[total] = sum(record[field] for record in items)
    summary = system.send_or_fail(
        usage_request(system, system.customer, TOTALS_ROUTE, metrics=list(expected))
    ).json_field("summary")
    actual = {name: round(metric["value"], 2) for name, metric in summary.items()}
    return differences(expected, actual, list(expected))


def request_usage(system: Platform) -> None:
    """Request the customer's usage records and one total, and keep the responses for the Then steps."""
    requests = [
        usage_request(system, system.customer),
        usage_request(system, system.customer, TOTALS_ROUTE, metrics=["total_requests"]),
    ]
    responses = system.send_all(requests)
    consequence = "the platform showed usage data although it should have reported an error"
    attempts = [InvalidRequest("the usage request", response, consequence) for response in responses]
    system.world.things.put(RequestBatch("Looking at the usage", responses))
    system.world.things.put(InvalidRequests("Looking at the usage", attempts))
