"""Polls workflows as an operator would, and checks the progress that they report."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import pairwise

from holdfast import ComplaintMatcher, Deadline, Unknown, World, expect, format_value, without_complaints
from holdfast_examples.bud_stack.binding.checks import (
    describe_failures,
    fast_polling,
    has_no_problems,
    seconds_left,
    sleep_until,
)
from holdfast_examples.bud_stack.binding.platform import GATEWAY, Platform, bearer_request, platform_of
from holdfast_examples.bud_stack.binding.records import Workflow, WorkflowState
from holdfast_examples.bud_stack.binding.work.forms import CLUSTER, MODEL

STEPS = {
    CLUSTER: (
        "determine_cluster_platform",
        "check_duplicate_config",
        "verify_cluster_connection",
        "configure_cluster",
        "fetch_cluster_info",
    ),
    MODEL: (
        "verify_cluster_connection",
        "transfer_model_to_cluster",
        "deploy_to_engine",
        "verify_deployment_status",
        "run_performance_benchmark",
    ),
}
IN_PROGRESS, WORKFLOW_COMPLETED, WORKFLOW_FAILED = "in_progress", "completed", "failed"  # of a workflow
COMPLETED, FAILED, TERMINATED = "COMPLETED", "FAILED", "TERMINATED"  # of a step
WORKFLOW_TIMEOUT_S = 60.0  # every workflow is promised to complete or fail within this time
_NEXT_STEP_S = 3.0  # a workflow that continues reports its next step within this time
ENGINE_PORT = 8000
_STATUS_RANKS = {"": 0, "STARTED": 1, "RUNNING": 2}  # every final status ranks above these

# Wording in the features -> whether a workflow has reached that point.
MILESTONES: Mapping[str, Callable[[WorkflowState], bool]] = {
    "its first step": lambda snapshot: bool(snapshot.steps),
    "the start of the model": lambda snapshot: "verify_deployment_status" in snapshot.steps,
    "the clean-up": lambda snapshot: FAILED in snapshot.steps.values(),
}


@dataclass(frozen=True, slots=True)
class ExpectedFailure:
    """An expected failure of a workflow."""

    reason_text: str  # text that the reported reason must contain
    step: str | None = ""  # the step that fails; "" for any step, or None if the workflow has no steps
    final_status: str = FAILED  # that step's final status


CAUSES = {
    "the model is damaged": ExpectedFailure("damaged", "transfer_model_to_cluster"),
    "the model keeps crashing": ExpectedFailure("crashing", "verify_deployment_status"),
    "the model does not get ready": ExpectedFailure("not become ready", "verify_deployment_status"),
    "the model only answers with errors": ExpectedFailure("errors", "run_performance_benchmark"),
    "the cluster cannot be reached": ExpectedFailure("not reachable", "determine_cluster_platform"),
    "the cluster refuses the kubeconfig": ExpectedFailure("not authorized", "determine_cluster_platform"),
    "the cluster was added before": ExpectedFailure("already onboarded", "check_duplicate_config"),
    "a permission is missing": ExpectedFailure("missing permission: delete deployments", "verify_cluster_connection"),
    "the origin of the model is unknown": ExpectedFailure("unknown origin", None),
    "the workflow was cancelled": ExpectedFailure("Cancelled by user", final_status=TERMINATED),
}


def current_workflows(system: Platform) -> Sequence[Workflow]:
    """Return the most recently prepared or submitted workflows. Raise Unknown if there are none."""
    if not system.current_workflows:
        raise Unknown("no earlier step has started a workflow")
    return system.current_workflows


def _is_offered(system: Platform, workflow: Workflow) -> bool:
    """Return whether users can already see the workflow's result: the cluster in the list, or the model in
    the gateway.
    """
    if workflow.kind == CLUSTER:
        return any(
            cluster["name"] == workflow.name
            for cluster in system.paginate(system.operator, "/clusters/clusters?", "clusters")
        )
    response = system.service(GATEWAY).ask(bearer_request(workflow.key["key"], "GET /v1/models"))
    if response.status != 200:
        raise Unknown(f"the gateway did not list the models for an API key: {response}")
    return workflow.name in response.text


def poll_once(system: Platform, workflows: Sequence[Workflow], *, check_offered: bool = False) -> None:
    """Fetch and record the state of each running workflow once. Raise Unknown if a request fails.

    With `check_offered`, also record whether users can see its cluster or model before the last step.
    """
    running = [workflow for workflow in workflows if workflow.state.status == IN_PROGRESS]
    offered = {
        workflow: _is_offered(system, workflow) for workflow in running if check_offered and workflow.kind in STEPS
    }
    responses = system.send_all(
        [system.request_as(system.operator, f"GET /workflows/{workflow.id}") for workflow in running]
    )
    for workflow, response in zip(running, responses, strict=True):
        workflow.record_state(response)
        if response.status == 200 and workflow in offered and STEPS[workflow.kind][-1] not in workflow.state.steps:
            workflow.offered_early = bool(workflow.offered_early) or offered[workflow]
    for action in system.poll_callbacks:
        action()
    if running and (problems := describe_failures(responses)):
        raise Unknown(problems[0])


def poll_until_ended(
    system: Platform,
    workflows: Sequence[Workflow],
    within: float,
    reason: str,
    until: Callable[[WorkflowState], bool] = lambda _: False,
    *,
    check_offered: bool = False,
) -> None:
    """Poll until each workflow has ended or satisfies `until`. After `within` seconds, raise Broken with `reason`."""

    def describe_unfinished(_: Deadline) -> list[str]:
        poll_once(system, workflows, check_offered=check_offered)
        states = [workflow.state for workflow in workflows]
        return [
            f"the workflow's state is {state}" for state in states if state.status == IN_PROGRESS and not until(state)
        ]

    if any(workflow.state.status == IN_PROGRESS for workflow in workflows):
        has_advanced = has_no_problems("the workflow reaches the awaited step or ends")
        system.world.eventually(describe_unfinished, has_advanced, within, reason, pause=fast_polling)


def _assert_started(workflows: Sequence[Workflow]) -> None:
    """Raise Broken unless the platform has accepted a submission of each workflow."""
    problems = []
    for workflow in workflows:
        if all(response.status != 200 for response in workflow.submit_responses):
            problems += describe_failures(workflow.submit_responses)
    expect(problems, has_no_problems("the submitted form is accepted"), "The platform did not start the workflow")


def await_milestone(world: World, reached: Callable[[WorkflowState], bool]) -> None:
    """Wait until the current workflows reach a milestone. Raise Broken on a timeout, and Unknown if one has ended."""
    system = platform_of(world)
    workflows = current_workflows(system)
    _assert_started(workflows)
    poll_until_ended(
        system,
        workflows,
        WORKFLOW_TIMEOUT_S,
        f"The workflow did not reach the expected step within {WORKFLOW_TIMEOUT_S:g} s",
        reached,
    )
    if finished := [workflow for workflow in workflows if workflow.state.status != IN_PROGRESS]:
        raise Unknown(f"the workflow ended before the scenario could interrupt it: {finished[0].state}")


def read_request_counters(system: Platform, workflow: Workflow) -> dict[str, int]:
    """Return the request counter of each ready pod of a deployed model. Raise Unknown if one cannot be read."""
    pods = workflow.target.ready_pods(workflow.name)
    responses = {pod.name: system.observer.ask_http(f"http://{pod.ip}:{ENGINE_PORT}/calls") for pod in pods}
    if silent := [name for name, response in responses.items() if response.status != 200]:
        raise Unknown(f"the request counter of {', '.join(silent)} could not be read")
    return {name: int(response.json()["total"]) for name, response in responses.items()}


def wait_for_completion(
    system: Platform, workflows: Sequence[Workflow], limit: float = WORKFLOW_TIMEOUT_S, *, check_offered: bool = False
) -> None:
    """Wait for the workflows. Raise Broken unless all complete within `limit` seconds after their submission."""
    _assert_started(workflows)
    reason = f"The workflow was not completed within {limit:g} s"
    submitted_at = min(workflow.changed_at for workflow in workflows)
    poll_until_ended(system, workflows, seconds_left(limit, submitted_at), reason, check_offered=check_offered)
    problems = [
        f"the workflow's state is {workflow.state}"
        for workflow in workflows
        if workflow.state.status != WORKFLOW_COMPLETED
    ]
    expect(problems, has_no_problems("a completed workflow"), reason)
    for workflow in workflows:
        if workflow.kind == MODEL and workflow.baseline_counts is None:
            workflow.baseline_counts = read_request_counters(system, workflow)


def assert_completed(world: World, limit: float) -> None:
    """Raise Broken unless the current workflows complete within `limit` seconds after their submission."""
    system = platform_of(world)
    wait_for_completion(system, current_workflows(system), limit, check_offered=True)


def assert_failed(world: World, limit: float, cause: ExpectedFailure) -> None:
    """Raise Broken unless the current workflows fail, and report this cause within `limit` seconds."""
    system = platform_of(world)
    workflows = current_workflows(system)
    if cause.final_status == TERMINATED and not all(workflow.cancelled for workflow in workflows):
        raise Unknown("the platform accepted no cancellation: the workflow may already have ended")
    poll_until_ended(
        system,
        workflows,
        seconds_left(WORKFLOW_TIMEOUT_S, workflows[0].changed_at),
        "A failure never reached the workflow",
    )
    for workflow in workflows:
        expect(workflow, has_failed(cause, limit), "The operator was not told in time why the workflow failed")


def _failed_step(state: WorkflowState) -> str:
    return next((name for name, status in state.steps.items() if status == FAILED), "")


def assert_step_failed(world: World, limit: float) -> None:
    """Raise Broken unless a step of the current workflow fails with a message, within `limit` seconds.

    The workflow's own status is ignored: on the published platform it stays "in_progress".
    """
    system = platform_of(world)
    (workflow,) = current_workflows(system)
    _assert_started([workflow])
    reason = f"The operator was not told within {limit:g} s which step failed, and why"
    within = seconds_left(limit, workflow.changed_at)
    never_failed = f"{reason}: a failure never reached the workflow"
    poll_until_ended(system, [workflow], within, never_failed, lambda state: bool(_failed_step(state)))
    is_explained = workflow.state.step_messages.get(_failed_step(workflow.state))
    problems = [] if is_explained else [f"the workflow's state is {workflow.state}"]
    expect(problems, has_no_problems("a failed step with a message"), reason)


def check_stopped(system: Platform) -> list[str]:
    """Return problems if the current workflow went backwards or past its failed step, or its cluster is listed."""
    (workflow,) = current_workflows(system)
    if workflow.state.status == IN_PROGRESS:
        sleep_until(system.world, time.monotonic() + _NEXT_STEP_S)
        poll_once(system, [workflow])
    problems: list[str] = []
    for before, after in pairwise(workflow.states):
        problems += _find_regressions(before, after)
    statuses = list(workflow.state.steps.values())
    if workflow.state.status == WORKFLOW_COMPLETED or FAILED in statuses[:-1]:
        problems.append(f"the workflow continued after the failure: {format_value(workflow.state.steps)}")
    if _is_offered(system, workflow):
        problems.append(f"{workflow.name} is in the list of clusters")
    return problems


def has_failed(cause: ExpectedFailure, limit: float) -> ComplaintMatcher[Workflow]:
    """Match a failed workflow whose last step reported this cause within `limit` seconds after the step started."""
    trigger = "cancellation" if cause.final_status == TERMINATED else "expected failure"
    continued = f"the workflow continued after the {trigger}"

    def complaints(workflow: Workflow) -> list[str]:
        final = workflow.state
        if final.status != WORKFLOW_FAILED:
            return [f"{continued}: its state is {final}"]
        if cause.reason_text not in final.reason:
            return [f'the workflow failed for another reason: "{final.reason}"']
        if cause.step is None:
            delay = final.at - workflow.changed_at
            return [f"the failure was reported after {delay:.1f} s"] if delay > limit else []

        step = cause.step or next((name for name, status in final.steps.items() if status == cause.final_status), "")
        if final.steps.get(step) != cause.final_status or cause.reason_text not in final.step_messages[step]:
            subject = f"step {step} is not" if step else "no step is"
            return [f"{subject} shown as {cause.final_status} with the cause: {format_value(final.steps)}"]
        order = STEPS[workflow.kind]
        later_steps = order[order.index(step) + 1 :]
        problems = [f"{continued}: step {name} was started" for name in later_steps if name in final.steps]
        started_at = next(snapshot.at for snapshot in workflow.states if step in snapshot.steps)
        ended_at = next(snapshot.at for snapshot in workflow.states if snapshot.steps.get(step) == cause.final_status)
        delay = ended_at - max(workflow.changed_at, started_at)
        if delay > limit:
            problems.append(f"the failure was reported {delay:.1f} s after the step started")
        return problems

    return without_complaints(f'a failed workflow that reports "{cause.reason_text}" within {limit:g} s', complaints)


def _find_regressions(before: WorkflowState, after: WorkflowState) -> Iterator[str]:
    """Describe each step whose status went backwards between two polls, and a remaining time that grew."""
    final_rank = len(_STATUS_RANKS)
    for name, old in before.steps.items():
        new = after.steps.get(name, "")
        if new != old and _STATUS_RANKS.get(new, final_rank) <= _STATUS_RANKS.get(old, final_rank):
            yield f"something finished or still in use was changed: {name} went from {old} to {new or 'not started'}"
    if before.eta is not None and after.eta is not None and after.eta > before.eta:
        yield f"the remaining time grew from {before.eta} to {after.eta} minutes"


def moves_forward() -> ComplaintMatcher[Workflow]:
    """Match a completed workflow whose steps started in order, and whose progress never went backwards."""

    def complaints(workflow: Workflow) -> list[str]:
        order = STEPS[workflow.kind]
        final = workflow.state
        if not any(snapshot.status == IN_PROGRESS and snapshot.steps for snapshot in workflow.states):
            raise Unknown("holdfast never polled the workflow while a step was running")
        problems: list[str] = []
        for before, after in pairwise(workflow.states):
            problems += _find_regressions(before, after)
        for name in order:
            status = final.steps.get(name, "not shown")
            if status != COMPLETED:
                problems.append(f"at the end, step {name} is {status}")
        for snapshot in workflow.states:
            started = tuple(snapshot.steps)
            if started != order[: len(started)]:
                problems.append(f"steps were reported out of order: {', '.join(started)}")
                break
        if final.eta != 0:
            problems.append(f"at the end, the remaining time is {final.eta} minutes instead of 0")
        return problems

    return without_complaints("all steps in order, and progress that never goes backwards", complaints)


def was_not_offered_early() -> ComplaintMatcher[Workflow]:
    """Match a workflow whose cluster or model was not visible to users before its last step."""

    def complaints(workflow: Workflow) -> list[str]:
        if workflow.offered_early is None:
            raise Unknown("the workflow reached its last step before holdfast had checked what users can see")
        return (
            [f"{workflow.name} was offered before the workflow's last step had started"]
            if workflow.offered_early
            else []
        )

    return without_complaints("not offered before the last step", complaints)


def assert_each_workflow(world: World, matcher: ComplaintMatcher[Workflow], reason: str) -> None:
    """Raise Broken with the headline `reason` unless each of the current workflows satisfies the matcher."""
    for workflow in current_workflows(platform_of(world)):
        expect(workflow, matcher, reason)
