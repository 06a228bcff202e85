"""Compares the responses to orders during a fault with the database records and the containers."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass

from holdfast import Unknown, World
from holdfast.plugin.traffic import Attempt
from holdfast_examples.persys_cloud.binding.checks import CloudCheck, start_limit_timer_after_fault
from holdfast_examples.persys_cloud.binding.cloud import cloud_of
from holdfast_examples.persys_cloud.binding.engines import Container
from holdfast_examples.persys_cloud.binding.operating.order_traffic import OrderTraffic
from holdfast_examples.persys_cloud.binding.records import WORKLOADS

_UNAVAILABLE = (503, 504)
_ERROR_TEXT = re.compile(r'"error": ?"\w')
_CONSISTENT = CloudCheck(
    "one record and one running container for each accepted order",
    "An accepted order is lost, duplicated or not running",
)
_REASON_GIVEN = CloudCheck("orders rejected with a reason", "Customers were not told why they cannot order")


@dataclass(frozen=True, slots=True)
class OrderAudit:
    """The ids of the accepted and the rejected orders, and the records and containers that actually exist."""

    accepted: Collection[str]
    refused: Collection[str]  # definitely rejected, on every attempt
    records: Collection[str]
    containers: Sequence[Container]

    def complaints(self) -> Iterator[str]:
        """Yield each kind of inconsistency with its count and an example. Raise Unknown if no order was accepted."""
        if not self.accepted:
            raise Unknown("no order was accepted")
        container_counts = Counter(container.workload for container in self.containers)
        running = {container.workload for container in self.containers if container.running}
        ids_by_problem = {
            "an accepted order was lost": set(self.accepted) - set(self.records),
            "an order was carried out twice": {name for name, count in container_counts.items() if count > 1},
            "a rejected order was carried out": set(self.refused) & {*self.records, *container_counts},
            "an accepted order is not running": set(self.accepted) & (set(self.records) - running),
        }
        for problem, ids in ids_by_problem.items():
            if ids:
                yield f"{problem} ({len(ids)} in total, such as {min(ids)})"


def _get_order_traffic(world: World) -> OrderTraffic:
    """Return the scenario's background traffic. Raise Unknown if it does not consist of orders."""
    if not isinstance(world.traffic, OrderTraffic):
        raise Unknown('this step needs the traffic of the step "customers are ordering workloads"')
    return world.traffic


def outcomes_by_order(world: World) -> Mapping[str, set[str]]:
    """Return the outcomes (such as "ok" and "fail") of each order's attempts so far, by workload id."""
    by_id: dict[str, set[str]] = {}
    for workload_id, attempts in _get_order_traffic(world).by_workload().items():
        by_id[workload_id] = {attempt.outcome for attempt in attempts}
    return by_id


def audit_orders(world: World, accepted: Collection[str], refused: Collection[str] = ()) -> OrderAudit:
    """Read the current records and containers, to compare them with the accepted and rejected order ids."""
    cloud = cloud_of(world)
    return OrderAudit(
        accepted, refused, cloud.records.read_raw(WORKLOADS + cloud.prefix), cloud.engines.containers(cloud.prefix)
    )


def assert_running_after_fault(world: World, limit: float) -> None:
    """Wait for the fault to end. Raise Broken unless all orders accepted by then run within `limit` seconds.

    New orders keep arriving meanwhile.
    """
    start_limit_timer_after_fault(world)
    accepted = [name for name, results in outcomes_by_order(world).items() if "ok" in results]
    _CONSISTENT.assert_within(world, limit, lambda: audit_orders(world, accepted).complaints())


def assert_orders_match_responses(world: World) -> None:
    """Stop the traffic. Raise Broken unless each accepted order eventually runs once, and no rejected order exists."""
    world.incident.stop_all()
    by_id = outcomes_by_order(world)
    accepted = [name for name, results in by_id.items() if "ok" in results]
    refused = [name for name, results in by_id.items() if results == {"fail"}]
    _CONSISTENT.assert_eventually(
        world, lambda: audit_orders(world, accepted, refused).complaints(), world.suite.limits.at_rest
    )


def attempts_since_fault(world: World) -> list[Attempt]:
    """Wait for the fault to end, and return the order attempts that have finished since it was injected."""
    incident = world.incident
    incident.await_end()
    attempts = [
        attempt
        for attempt in world.traffic.attempts(world.traffic.leading)
        if incident.fault_started_at <= attempt.end < float("inf")
    ]
    if not attempts:
        raise Unknown("no order request has finished since the fault was injected")
    return attempts


def assert_responses_in_time(world: World, limit: float) -> None:
    """Stop the traffic after the fault. Raise Broken if an order got no response at all within `limit` seconds."""
    world.incident.await_end()
    world.incident.stop_all()
    late = [attempt for attempt in attempts_since_fault(world) if not attempt.status or attempt.seconds > limit]
    problems = [
        f"a customer got no response for {attempt.seconds:.1f} s ({attempt.error or 'accepted'})" for attempt in late
    ]
    CloudCheck(f"every response within {limit:g} s", "A customer was left waiting during a failure").assert_now(
        problems
    )


def _gives_reason(attempt: Attempt, *, has_codes: bool) -> bool:
    """Return whether a response is 503 or 504 with an error code, or without codes any server error with a text."""
    if attempt.status in _UNAVAILABLE and '"code"' in attempt.error:
        return True
    return not has_codes and attempt.status >= 500 and bool(_ERROR_TEXT.search(attempt.error))


def assert_rejected_with_reason(world: World) -> None:
    """Raise Broken unless orders were rejected during the fault, each with a reason."""
    refused = [attempt for attempt in attempts_since_fault(world) if not attempt.ok]
    has_codes = cloud_of(world).own.answer_fields
    unclear = [attempt for attempt in refused if not _gives_reason(attempt, has_codes=has_codes)]
    _REASON_GIVEN.assert_now(
        {f"{attempt.status} {attempt.error}" for attempt in unclear} if refused else ["every order was accepted"]
    )
