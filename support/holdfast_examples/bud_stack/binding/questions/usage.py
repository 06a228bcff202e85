"""Compares a customer's usage records with the requests that were sent, and with the model's own counters."""

from __future__ import annotations

import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import timedelta
from typing import Any

from holdfast import ComplaintMatcher, HttpRequest, ScenarioFaults, Unknown, World, without_complaints
from holdfast.plugin.traffic import Incident
from holdfast_examples.bud_stack.binding.checks import not_accepted
from holdfast_examples.bud_stack.binding.platform import Platform, platform_of
from holdfast_examples.bud_stack.binding.questions import asking
from holdfast_examples.bud_stack.binding.records import Person, Question, Work
from holdfast_examples.bud_stack.binding.work import orders
from holdfast_examples.bud_stack.binding.work.forms import MODEL
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests, RequestBatch
from holdfast_examples.common.binding.rows import differences

Record = Mapping[str, Any]
ASKING = ("questions", "long-answers", "slow-questions")  # the names of the probes that send valid inference requests
LISTING, SUMMING = "POST /metrics/inferences/list", "POST /metrics/aggregated"
_PAGE_SIZE = 1000  # the API's maximum
_MAX_CLOCK_SKEW_S = 5.0
_SUMMED_FIELDS = {
    "total_tokens": "total_tokens",
    "total_input_tokens": "input_tokens",
    "total_output_tokens": "output_tokens",
}


def looking(system: Platform, person: Person, route: str = LISTING, **fields: Any) -> HttpRequest:
    """Build this person's request for the usage since the scenario started. `fields` are added to the body."""
    since = system.cluster.now() - timedelta(seconds=time.monotonic() - system.begun + _MAX_CLOCK_SKEW_S)
    return system.by(person, route, {"from_date": since.isoformat(), "limit": _PAGE_SIZE, **fields})


def records(system: Platform, person: Person) -> list[Record]:
    """Fetch all the usage records that this person can see. Raise Unknown if a request fails."""
    request = looking(system, person)
    items: list[Record] = []
    while True:
        body = request.body | {"offset": len(items)}
        response = system.ask(HttpRequest(request.method, request.path, body, request.headers))
        if problems := not_accepted([response]):
            raise Unknown(problems[0])
        items += response.json_field("items")
        if not response.json_field("has_more"):
            return items


@dataclass(frozen=True, slots=True)
class Usage:
    """The inference requests to one model, as holdfast, the usage service and the model itself have counted them."""

    model: Work
    questions: Sequence[Question]  # sent by steps, and forwarded to the model by the gateway
    answered: int  # background requests that succeeded
    uncertain: int  # background requests that failed, but may have reached the model
    records: Sequence[Record]
    counted: int | None  # by the model's pods; None if the model has been removed

    def __repr__(self) -> str:
        sent = len(self.questions) + self.answered
        return f"{sent} requests, {len(self.records)} usage records, {self.counted} counted by the model"


def read(system: Platform) -> list[Usage]:
    """Collect the request counts and usage records of every model that the scenario has deployed."""
    first_model = orders.the_model(system)
    traffic = system.world.find_traffic()
    usages = []
    for model in system.ordered:
        if model.kind != MODEL or model.counted is None:
            continue
        attempts = traffic.attempts(*ASKING) if traffic and model is first_model else []
        forwarded = [inference for inference in system.questions if inference.model is model and inference.passed_on]
        succeeded = sum(attempt.ok for attempt in attempts)
        failed = len(attempts) - succeeded
        model_count = None if model.removed else sum(asking.counted(system, model).values())
        usages.append(Usage(model, forwarded, succeeded, failed, records(system, model.customer), model_count))
    return usages


def _check_each_record(usage: Usage, model_records: Sequence[Record]) -> Iterator[str]:
    """Yield a problem for each inference request whose usage record is missing or has wrong fields."""
    records_by_id = {record["inference_id"]: record for record in model_records}
    for inference in usage.questions:
        record = records_by_id.get(inference.answer.headers.get("x-inference-id"))
        succeeded = inference.is_good and inference.answer.status == 200
        expected = {
            "is_success": succeeded,
            "model_name": usage.model.name,
            "project_id": usage.model.entered["project_id"],
            "input_tokens": len(inference.text.split()) if succeeded else 0,
            "output_tokens": inference.words if succeeded else 0,
        }
        if record is None:
            yield f'the request "{inference.text[:30]}" has no usage record with its inference id'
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
    minimum = len(usage.questions) + usage.answered
    maximum = minimum + usage.uncertain
    has_duplicates = len({record["inference_id"] for record in model_records}) < recorded
    if recorded > maximum or has_duplicates:
        yield f"a request was recorded twice, or a rejected one was recorded: {recorded} records for {minimum} requests"
    elif recorded < minimum:
        yield f"a message was lost: {recorded} usage records for {minimum} requests"
    if usage.counted is not None and not minimum <= usage.counted <= maximum:
        yield f"the model has counted {usage.counted} requests instead of {minimum}"
    yield from _check_each_record(usage, model_records)


def is_complete() -> ComplaintMatcher[Sequence[Usage]]:
    """Match if each inference request has exactly one correct usage record, and the model's own count agrees."""

    def complaints(usages: Sequence[Usage]) -> list[str]:
        if not any(usage.questions or usage.answered for usage in usages):
            return ["no inference request reached a model"]
        problems: list[str] = []
        for usage in usages:
            problems += _check_usage(usage)
        return problems

    return without_complaints("one usage record for each request, and the same count in the model", complaints)


def demand_recorded(world: World, limit: float) -> None:
    """Raise Broken unless every request has its usage record within `limit` seconds.

    Wait for any fault to end first.
    """
    system = platform_of(world)
    if world.find_incident(Incident):
        ScenarioFaults(world).wait_for_end()
    if traffic := world.find_traffic():
        traffic.stop()

    headline = f"The usage does not show every question once within {limit:g} s"
    world.eventually(lambda _: read(system), is_complete(), limit, headline)


def wrong_totals(system: Platform) -> list[str]:
    """Describe each of the customer's usage totals that differs from the sum of the individual records."""
    items = records(system, system.customer)
    if not items:
        return ["the customer has no usage records"]
    success_percent = round(100 * sum(record["is_success"] for record in items) / len(items), 2)
    expected = {"total_requests": len(items), "success_rate": success_percent}
    for total, field in _SUMMED_FIELDS.items():
        expected[total] = sum(record[field] for record in items)
    summary = system.surely(looking(system, system.customer, SUMMING, metrics=list(expected))).json_field("summary")
    actual = {name: round(metric["value"], 2) for name, metric in summary.items()}
    return differences(expected, actual, list(expected))


def look_at(system: Platform) -> None:
    """Request the customer's usage records and one total, and keep the responses for the Then steps."""
    requests = [looking(system, system.customer), looking(system, system.customer, SUMMING, metrics=["total_requests"])]
    responses = system.ask_all(requests)
    consequence = "the platform showed usage data although it should have reported an error"
    attempts = [InvalidRequest("the usage request", response, consequence) for response in responses]
    system.world.things.put(RequestBatch("Looking at the usage", responses))
    system.world.things.put(InvalidRequests("Looking at the usage", attempts))
