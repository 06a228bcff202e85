"""The usage that a customer sees, beside the questions that were asked and those that the model has counted."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import timedelta
from typing import Any

from holdfast import ComplaintMatcher, Deadline, HttpRequest, ScenarioFaults, Unknown, World, without_complaints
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
ASKING = ("questions", "long-answers", "slow-questions")  # the probes of customers whose questions a model answers
LISTING, SUMMING = "POST /metrics/inferences/list", "POST /metrics/aggregated"
_PAGE = 1000  # records of the longest page
_SLACK_S = 5.0  # seconds by which the clocks of the cluster may differ
_SUMS = {"total_tokens": "total_tokens", "total_input_tokens": "input_tokens", "total_output_tokens": "output_tokens"}


def looking(system: Platform, who: Person, asked: str = LISTING, **more: Any) -> HttpRequest:
    """At what was used since the scenario began."""
    since = system.cluster.now() - timedelta(seconds=time.monotonic() - system.begun + _SLACK_S)
    return system.by(who, asked, {"from_date": since.isoformat(), "limit": _PAGE, **more})


def records(system: Platform, who: Person) -> list[Record]:
    """All that a customer is shown. Raises Unknown when they are not shown."""
    first, found = looking(system, who), list[Record]()
    while True:
        answer = system.ask(HttpRequest(first.method, first.path, first.body | {"offset": len(found)}, first.headers))
        if wrong := not_accepted([answer]):
            raise Unknown(wrong[0])
        found += answer.json_field("items")
        if not answer.json_field("has_more"):
            return found


@dataclass(frozen=True, slots=True)
class Usage:
    """Three witnesses of the questions to one model."""

    model: Work
    questions: Sequence[Question]  # that were asked one by one, and passed on
    answered: int  # further ones, of customers who ask all the time
    uncertain: int  # those of them that were not answered
    records: Sequence[Record]
    counted: int | None  # by the model; None: it is gone

    def __repr__(self) -> str:
        return f"{len(self.questions) + self.answered} questions, {len(self.records)} records, {self.counted} counted"


def read(system: Platform) -> list[Usage]:
    """Of every model of the scenario that has run."""
    first, traffic, found = orders.the_model(system), system.world.find_traffic(), []
    for model in (one for one in system.ordered if one.kind == MODEL and one.counted is not None):
        attempts = traffic.attempts(*ASKING) if traffic and model is first else []
        asked, answered = (
            [one for one in system.questions if one.model is model and one.passed_on],
            sum(one.ok for one in attempts),
        )
        counted = None if model.removed else sum(asking.counted(system, model).values())
        found.append(Usage(model, asked, answered, len(attempts) - answered, records(system, model.customer), counted))
    return found


def _wrong_records(seen: Usage, own: Sequence[Record]) -> Iterator[str]:
    by_id = {one["inference_id"]: one for one in own}
    for one in seen.questions:
        record, good = by_id.get(one.answer.headers.get("x-inference-id")), one.is_good and one.answer.status == 200
        lengths = {"input_tokens": len(one.text.split()) * good, "output_tokens": one.words * good}
        wanted = {
            "is_success": good,
            "model_name": seen.model.name,
            "project_id": seen.model.entered["project_id"],
        } | lengths
        if record is None:
            yield f'the question "{one.text[:30]}" has no record under its number'  # characters that tell which
        elif record["is_success"] and not good:
            yield "an error was reported as a success in the usage"
        else:
            yield from (f"in the record of a question {text}" for text in differences(wanted, record, list(wanted)))


def _wrong(seen: Usage) -> Iterator[str]:
    own = [one for one in seen.records if one["endpoint_id"] == seen.model.endpoint]
    if others := len(seen.records) - len(own):
        yield f"the figures contain questions of others: {others}"
    least = len(seen.questions) + seen.answered
    if len(own) > least + seen.uncertain or any(
        times > 1 for times in Counter(one["inference_id"] for one in own).values()
    ):
        yield f"one question was recorded twice, or one that was refused: {len(own)} records of {least} questions"
    elif len(own) < least:
        yield f"a message was lost: {len(own)} records of {least} questions"
    if seen.counted is not None and not least <= seen.counted <= least + seen.uncertain:
        yield f"the model has counted {seen.counted} of {least} questions"
    yield from _wrong_records(seen, own)


def is_complete() -> ComplaintMatcher[Sequence[Usage]]:
    """Matches when each question has one record that tells the truth, and the model has counted as many."""

    def complaints(seen: Sequence[Usage]) -> list[str]:
        asked = any(one.questions or one.answered for one in seen)
        return [text for one in seen for text in _wrong(one)] if asked else ["nobody asked"]

    return without_complaints("one record for each question, and as many counted by the model", complaints)


def demand_recorded(world: World, limit: float) -> None:
    """Raises Broken unless the usage is complete in time; it counts from the end of a failure, if there was one."""
    system = platform_of(world)
    if world.find_incident(Incident):
        ScenarioFaults(world).wait_for_end()
    if traffic := world.find_traffic():
        traffic.stop()

    def look(_: Deadline) -> Sequence[Usage]:
        return read(system)

    world.eventually(look, is_complete(), limit, f"The usage does not show every question once within {limit:g} s")


def wrong_totals(system: Platform) -> list[str]:
    """Which totals of the customer are not the sums of the single records."""
    single = records(system, system.customer)
    if not single:
        return ["there is no record"]
    rate = round(100 * sum(one["is_success"] for one in single) / len(single), 2)  # percent, with two decimals
    sums = {"total_requests": len(single), "success_rate": rate}
    sums |= {total: sum(one[name] for one in single) for total, name in _SUMS.items()}
    told = system.surely(looking(system, system.customer, SUMMING, metrics=list(sums))).json_field("summary")
    return differences(sums, {name: round(one["value"], 2) for name, one in told.items()}, list(sums))


def look_at(system: Platform) -> None:
    """The customer asks for the list, and for a total."""
    calls = [looking(system, system.customer), looking(system, system.customer, SUMMING, metrics=["total_requests"])]
    tried = [
        InvalidRequest("the usage", one, "usage was shown that nobody could know") for one in system.ask_all(calls)
    ]
    system.world.things.put(RequestBatch("Looking at the usage", [one.answer for one in tried]))
    system.world.things.put(InvalidRequests("Looking at the usage", tried))
