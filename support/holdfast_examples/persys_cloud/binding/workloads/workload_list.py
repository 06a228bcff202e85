"""Checks what the gateway's list of workloads tells a customer. The published product has no other source."""

from __future__ import annotations

from collections.abc import Callable, Iterator

from holdfast import World
from holdfast_examples.persys_cloud.binding.checks import CloudCheck
from holdfast_examples.persys_cloud.binding.cloud import COMPLETED, FAILED, Order, cloud_of
from holdfast_examples.persys_cloud.binding.records import Record

ListedFact = Callable[[Order, Record], Iterator[str]]  # yields what a workload's entry fails to show


def _job_result_problems(job: Order, entry: Record) -> Iterator[str]:
    if entry["status"] not in (COMPLETED, "Exited"):
        yield f"the job is shown as {entry['status']}"
    lines = str(entry.get("logs", "")).splitlines()
    printed = [f"line {number + 1}" for number in range(int(job.body["envVars"]["PRINT_LINES"]))]
    if [line for line in lines if line in printed][-len(printed) :] != printed:
        yield f"the job's output lacks some of the {len(printed)} lines that it printed"


def _failure_problems(_order: Order, entry: Record) -> Iterator[str]:
    if entry["status"] not in (FAILED, "ImagePullBackOff", "Missing"):
        yield f"a workload that cannot run is shown as {entry['status']}"


def _repair_problems(_order: Order, entry: Record) -> Iterator[str]:
    metadata = entry.get("metadata") or {}
    action, success = metadata.get("lastReconciliationAction"), metadata.get("lastReconciliationSuccess")
    if action not in ("Restart", "Recreate") or not success:
        yield f"the last reconciliation is shown with the action {action!r} and success={success}"


LISTED_FACTS: dict[str, ListedFact] = {
    "the end and the output of the job": _job_result_problems,
    "that the first order cannot run": _failure_problems,
    "a successful repair of the web server": _repair_problems,
}


def read_list_entry(world: World) -> tuple[Order, Record | None]:
    """Return the current order, and its entry in the gateway's list if it has one."""
    cloud = cloud_of(world)
    return cloud.current_order, cloud.list_workloads().get(cloud.current_order.id)


def assert_listed(world: World, find_problems: ListedFact, limit: float) -> None:
    """Raise Broken unless the current workload's entry shows a fact within `limit` seconds."""

    def complaints() -> list[str]:
        order, entry = read_list_entry(world)
        problems = find_problems(order, entry) if entry else ["the workload is not listed"]
        return [f"{problem} ({order.id})" for problem in problems]

    check = CloudCheck("what has happened to the workload", "The list of workloads does not show what has happened")
    check.assert_within(world, limit, complaints)
