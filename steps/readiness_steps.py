"""The health and the ready pods of one website, workload or store, with or without a fault."""

from __future__ import annotations

from holdfast.checks import part_health, pod_counts
from holdfast.checks.pod_counts import PodCount
from holdfast.language.grammar import given, then
from holdfast.language.vocabulary import Duration
from holdfast.scenario.world import Context


@given("the {part:Complete} is healthy")
def part_starts_healthy(context: Context, part: str) -> None:
    """Stop the scenario as inconclusive unless the part is healthy."""
    part_health.require_healthy(context.world, part)


@given("the {part:Complete} has {pods:Count} ready pods")
def part_starts_with_pods(context: Context, part: str, pods: int) -> None:
    """Stop the scenario as inconclusive unless exactly this many pods are ready."""
    part_health.require_ready_pods(context.world, part, PodCount(pods))


@given("the {part:Complete} has at least {min_pods:Count} ready pods")
def part_starts_with_enough_pods(context: Context, part: str, min_pods: int) -> None:
    """Stop the scenario as inconclusive if fewer pods are ready."""
    part_health.require_ready_pods(context.world, part, PodCount(min_pods, or_more=True))


@then("the {part:Complete} is healthy")
def part_is_healthy(context: Context, part: str) -> None:
    """All pods are ready, a website serves its page, and a store replicates. After a fault, wait for the recovery."""
    part_health.assert_healthy(context.world, part)


@then("the {part:Complete} has {pods:Count} ready pods within {limit:Duration}")
@then("the {part:Complete} has {pods:Count} ready pods")
def part_has_pods(context: Context, part: str, pods: int, limit: Duration | None = None) -> None:
    """Exactly this many pods are ready and not terminating. A limit counts from the start of the fault."""
    pod_counts.assert_ready_pods(context.world, part, PodCount(pods), limit)


@then("the {part:Complete} has at least {min_pods:Count} ready pods within {limit:Duration}")
@then("the {part:Complete} has at least {min_pods:Count} ready pods")
def part_has_enough_pods(context: Context, part: str, min_pods: int, limit: Duration | None = None) -> None:
    """This many pods or more are ready and not terminating. A limit counts from the start of the fault."""
    pod_counts.assert_ready_pods(context.world, part, PodCount(min_pods, or_more=True), limit)
