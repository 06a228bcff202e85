"""Steps about background jobs, which a website accepts immediately and its workers process later."""

from __future__ import annotations

from holdfast.checks.web.jobs import interruption, verdict, watch
from holdfast.language.grammar import given, then, when
from holdfast.language.vocabulary import Duration
from holdfast.scenario.world import Context


@given("customers keep starting background jobs")
def customers_order_work(context: Context) -> None:
    """Keep submitting the job that the profile describes under `background`, at the rate given there."""
    context.world.things.put(watch.start_jobs(context.world))


@when("the workers are killed in the middle of a job", hits=[interruption.KILL])
def workers_are_killed(context: Context) -> None:
    """Kill all workers at once while a job is running. Kubernetes replaces them."""
    context.world.things.put(interruption.kill_workers(context.world))


@when("the workers are redeployed in the middle of a job", hits=[interruption.RELEASE])
def workers_are_replaced(context: Context) -> None:
    """Roll out the workers while a job is running, and wait until the last old pod has terminated."""
    context.world.things.put(interruption.restart_workers(context.world))


@then("every job that was accepted is done within {limit:Duration}")
def jobs_are_done(context: Context, limit: Duration) -> None:
    """Each background job finishes within the limit of being accepted. The check runs that long after the fault."""
    verdict.assert_jobs_done(context.world, limit)
