"""Steps about rolling updates, evictions during maintenance, and pods that hang."""

from __future__ import annotations

from collections.abc import Callable

from holdfast.base.expect import expect
from holdfast.checks.workloads import hung_pod, replacement, rollout
from holdfast.faults import means
from holdfast.language.grammar import then, when
from holdfast.language.vocabulary import Duration
from holdfast.scenario.injection.hits import Hit, Whom
from holdfast.scenario.injection.victim import hits_of_step_arguments
from holdfast.scenario.world import Context, World
from holdfast.watch import change


@when("{release:Release} is deployed", hits=hits_of_step_arguments)
def version_is_deployed(context: Context, release: Callable[[World], rollout.Release]) -> None:
    """Start a rollout of the same image, which replaces all pods, or of a deliberately broken version."""
    context.world.things.put(release(context.world))


@when(
    "maintenance tries to stop two pods of the same service at once",
    hits=[Hit(means.EVICT, Whom.TWO, replacement.workloads_to_evict)],
)
def maintenance_tries(context: Context) -> None:
    """For each workload in turn, evict one pod, and try to evict a second before the first is replaced."""
    context.world.things.put(replacement.evict_two_pods_of_each(context.world))


@then("the deployment is complete within {limit:Duration}")
def deployment_is_complete(context: Context, limit: Duration) -> None:
    """Kubernetes reports in time that the rollout has replaced all pods."""
    change.assert_deployment_complete(context.world, limit)


@then("the deployment is reported as stuck within {limit:Duration}")
def deployment_is_stuck(context: Context, limit: Duration) -> None:
    """Kubernetes reports in time that the rollout is stuck. Until then, enough old pods keep serving."""
    rollout.assert_rollout_stuck(context.world, limit)


@then("the hanging pod receives no more requests after {limit:Duration}")
def hanging_pod_gets_no_requests(context: Context, limit: Duration) -> None:
    """Within the limit, the hung pod stops receiving requests, and only the other pods get them."""
    hung_pod.assert_out_of_service(context.world, limit)


@then("no requests to the other pods fail")
def others_served(context: Context) -> None:
    """The pods that did not hang served all of their requests."""
    attempts = hung_pod.evaluate_other_pods(context.world)
    expect(attempts, hung_pod.all_served(), "Requests also failed on the pods that did not hang")


@then("the second pod keeps running until the first one is replaced")
def second_pod_keeps_running(context: Context) -> None:
    """For each workload, the first eviction was allowed, and the second was refused until the pod was replaced."""
    evictions = context.world.things.get(replacement.EvictionResults)
    expect(
        evictions,
        replacement.allows_one_eviction_at_a_time(),
        "A service's disruption budget does not allow exactly one pod to be evicted at a time",
    )
