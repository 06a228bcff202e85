"""Checks that customers can read the output of their jobs."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from holdfast import HttpResponse, World, format_value
from holdfast_examples.persys_cloud.binding.checks import CloudCheck, start_limit_timer
from holdfast_examples.persys_cloud.binding.cloud import Order, cloud_of
from holdfast_examples.persys_cloud.binding.records import WORKLOADS

# The promised limits.
_MAX_RECORD_BYTES = 16 * 1024
_MAX_OUTPUT_BYTES = 256 * 1024
_STDERR_LINE = "warn"  # every job prints this; it may overtake lines on stdout
_READABLE = CloudCheck(
    "each job's own output in order, and a small database record", "A customer cannot read what a job has printed"
)


@dataclass(frozen=True, slots=True)
class JobOutput:
    """The response with a job's output, and the size of the job's database record in bytes."""

    order: Order
    response: HttpResponse
    record_size: int

    def complaints(self) -> Iterator[str]:
        """Yield a problem if the output is incomplete, wrong or wrongly truncated, or the record is too large."""
        variables, lines = self.order.body["envVars"], self.response.json_field("logs")
        if self.record_size > _MAX_RECORD_BYTES:
            yield f"the database record grows with the workload's output: it has {self.record_size} bytes"
        if lines is None:
            yield self.response.describe_error()
            return
        printed = [f"line {number + 1}" for number in range(int(variables["PRINT_LINES"]))]
        stdout = [line for line in lines if line != _STDERR_LINE]
        is_large = "PRINT_BYTES" in variables
        compared = stdout[-len(printed) :] if is_large else stdout
        if compared != printed:
            yield (
                f"the output differs from the {len(printed)} lines that the job printed: "
                f"it has {len(stdout)} lines and ends with {format_value(stdout[-1:])}"
            )
        if not is_large and lines.count(_STDERR_LINE) != 1:
            yield "the job's line on stderr does not appear exactly once in the output"
        if self.response.json_field("truncated") is not is_large:
            yield "a long output is not marked as truncated" if is_large else "a short output is marked as truncated"
        if sum(map(len, lines)) > _MAX_OUTPUT_BYTES:
            yield f"the output was not truncated to {_MAX_OUTPUT_BYTES} bytes"


def read_job_outputs(world: World) -> list[JobOutput]:
    """Fetch the output and the record size of every job in the scenario that prints lines."""
    cloud = cloud_of(world)
    jobs = [order for order in cloud.orders if "PRINT_LINES" in order.body.get("envVars", {})]
    responses = cloud.send_all([cloud.gateway.build_request("GET", f"/workloads/{order.id}/logs") for order in jobs])
    records = cloud.records.read_raw(WORKLOADS + cloud.prefix)
    return [
        JobOutput(order, response, len(records.get(order.id, "").encode()))
        for order, response in zip(jobs, responses, strict=True)
    ]


def assert_output_readable(world: World, limit: float) -> None:
    """Raise Broken unless the gateway returns exactly each job's output within `limit` seconds from now."""

    def complaints() -> list[str]:
        outputs = read_job_outputs(world)
        if not outputs:
            return ["no job has run"]
        problems = []
        for output in outputs:
            problems += [f"{problem} ({output.order.id})" for problem in output.complaints()]
        return problems

    start_limit_timer(world)
    _READABLE.assert_within(world, limit, complaints)
