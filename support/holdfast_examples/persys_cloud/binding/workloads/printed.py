"""What a job has printed, as its customer reads it."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from holdfast import HttpResponse, World, format_value
from holdfast_examples.persys_cloud.binding.checks import Check, count_from_now
from holdfast_examples.persys_cloud.binding.cloud import Order, cloud_of
from holdfast_examples.persys_cloud.binding.records import WORKLOADS

_LARGEST_RECORD, _LONGEST_OUTPUT = 16 * 1024, 256 * 1024  # bytes, as promised
_WARNING = "warn"  # what every job prints as an error; it may overtake the other lines
_READ = Check("its own lines in their order, and a small record", "A customer cannot read what a job has printed")


@dataclass(frozen=True, slots=True)
class Output:
    """The answer about one job, and the bytes of its record."""

    order: Order
    answer: HttpResponse
    record_size: int

    def complaints(self) -> Iterator[str]:
        """What is missing, foreign or too much."""
        variables, lines = self.order.body["envVars"], self.answer.json_field("logs")
        if self.record_size > _LARGEST_RECORD:
            yield f"the record grows with what a workload prints: it has {self.record_size} bytes"
        if lines is None:
            yield self.answer.describe_error()
            return
        printed = [f"line {number + 1}" for number in range(int(variables["PRINT_LINES"]))]
        shown, much = [line for line in lines if line != _WARNING], "PRINT_BYTES" in variables
        if (shown[-len(printed) :] if much else shown) != printed:
            yield f"{len(shown)} lines are shown that end with {format_value(shown[-1:])}, {len(printed)} were printed"
        if not much and lines.count(_WARNING) != 1:
            yield "what it has printed as an error is not shown once"
        if self.answer.json_field("truncated") is not much:
            yield "the output is cut and does not say so" if much else "a short output is said to be cut"
        if sum(map(len, lines)) > _LONGEST_OUTPUT:
            yield "the output is not cut"


def look(world: World) -> list[Output]:
    """Of every job of the scenario."""
    cloud = cloud_of(world)
    jobs = [one for one in cloud.orders if "PRINT_LINES" in one.body.get("envVars", {})]
    answers = cloud.ask_all([cloud.gateway.to("GET", f"/workloads/{one.id}/logs") for one in jobs])
    records = cloud.records.texts(WORKLOADS + cloud.prefix)
    return [
        Output(one, answer, len(records.get(one.id, "").encode())) for one, answer in zip(jobs, answers, strict=True)
    ]


def demand_readable(world: World, limit: float) -> None:
    """Raises Broken unless the output of every job is there, and nothing else, `limit` seconds from now."""

    def complaints() -> list[str]:
        found = look(world)
        return (
            [f"{text} ({one.order.id})" for one in found for text in one.complaints()] if found else ["no job has run"]
        )

    count_from_now(world)
    _READ.within(world, limit, complaints)
