"""Disrupts deployed models and their clusters, and checks how the platform and its workflows recover from faults."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass

from holdfast import Deadline, ScenarioFaults, Unknown, World, expect
from holdfast_examples.bud_stack.binding.checks import (
    describe_failures,
    fast_polling,
    has_no_problems,
    seconds_left,
    sleep_until,
)
from holdfast_examples.bud_stack.binding.platform import (
    CLUSTER_SERVICE,
    GATEWAY,
    REQUEST_TIMEOUT_S,
    Platform,
    platform_of,
)
from holdfast_examples.bud_stack.binding.questions import inference_requests
from holdfast_examples.bud_stack.binding.work import forms, orders, progress
from holdfast_examples.bud_stack.binding.work.forms import CLOUD, MODEL
from holdfast_examples.common.binding import shared_faults
from holdfast_examples.common.binding.capabilities import require_capabilities

_MODEL_ERROR_CODES = {502: "model_error", 504: "model_timeout"}  # the gateway's error codes for a model that is down


@dataclass(frozen=True, slots=True)
class ClusterDisruption:
    """The monotonic time at which the scenario last disrupted or restored one of its test clusters."""

    at: float
    pod: str = ""  # the name of the model's pod, if one was killed


def prepare_fault(world: World) -> None:
    """Run the checks that precede a fault now, so that a later step can inject it without delay."""
    shared_faults.prepare_direct_fault(world)


def wait_for_faults_to_end(world: World) -> None:
    """Wait until the active faults have lasted their full duration and ended, even if no traffic is running."""
    faults = ScenarioFaults(world)
    faults.require_injected()
    sleep_until(world, max((injection.until for injection in faults.active()), default=0.0))
    faults.wait_for_end()


# These faults affect only the scenario's temporary namespace, so they need no guards and no janitor.


def kill_model_pod(world: World) -> None:
    """Kill one pod of the scenario's model with SIGKILL."""
    model = orders.wait_for_first_model(platform_of(world))
    if not (pods := model.target.ready_pods(model.name)):
        raise Unknown("the model has no ready pod to kill")
    fault = model.target.prepare_kill(pods[0], world.suite.profile.observer.image)
    world.things.put(ClusterDisruption(time.monotonic(), pods[0].name))
    fault.inject(model.target.cluster)


def delete_workload(world: World) -> None:
    """Delete the model's Deployment directly in Kubernetes, without telling the platform."""
    model = orders.wait_for_first_model(platform_of(world))
    world.things.put(ClusterDisruption(time.monotonic()))
    for deployment in model.target.list_objects("deployments", model.name):
        model.target.cluster.delete("deployments", deployment["metadata"]["name"], model.target.namespace)
    model.removed = True


def lock_out(world: World) -> None:
    """Revoke the platform's RBAC permissions in the first test cluster, until the scenario ends at the latest."""
    target = orders.ensure_cluster(platform_of(world)).target
    world.things.put(ClusterDisruption(time.monotonic()))
    world.register("let the platform into its cluster again", lambda: restore_access(world))
    target.lock_out()


def restore_access(world: World) -> None:
    """Restore the platform's RBAC permissions in the first test cluster."""
    target = orders.ensure_cluster(platform_of(world)).target
    world.things.put(ClusterDisruption(time.monotonic()))
    target.lock_out()  # the RoleBinding may still exist
    target.grant_access()


def _cluster_status_check(status: str) -> Callable[[Platform], list[str]]:
    """Return a check that the API shows the first test cluster with this status, and all others as available."""

    def complaints(system: Platform) -> list[str]:
        onboardings = [workflow for workflow in system.submitted_workflows if workflow.kind == forms.CLUSTER]
        first, *others = [forms.fetch_cluster(system, onboarding)["status"] for onboarding in onboardings]
        problems = [f"an unaffected cluster is shown as {other}" for other in others if other != "available"]
        if first != status:
            problems.append(f"the cluster is shown as {first} instead of {status}")
        return problems

    return complaints


def _check_model_shown_as_failed(system: Platform) -> list[str]:
    """Return problems unless the API shows the model as failed with a reason, and the gateway has no route to it."""
    model = orders.wait_for_first_model(system)
    details = system.call_as(model.customer, f"GET /endpoints/{model.endpoint}/model-cluster-detail").json_field(
        "result"
    )
    problems = []
    if details["status"] != "failure" or not details["reason"]:
        problems.append(f"the model is shown as {details['status']} (reason: {details['reason']})")
    if system.gateway_entries(f"model_table:{model.endpoint}"):
        problems.append("the gateway still has a route to the model")
    return problems


# Wording in the features -> a check that returns problems unless the platform shows that state.
STATES: Mapping[str, Callable[[Platform], list[str]]] = {
    "the model is shown as failed": _check_model_shown_as_failed,
    "the cluster is shown as not available": _cluster_status_check("not_available"),
    "the cluster is shown as available": _cluster_status_check("available"),
}


def assert_state_shown(world: World, check: Callable[[Platform], list[str]], limit: float) -> None:
    """Raise Broken unless the check finds no problem within `limit` seconds after the last change to a test cluster."""
    system = platform_of(world)
    within = seconds_left(limit, world.things.get(ClusterDisruption).at)
    reason = f"The platform does not show within {limit:g} s what has happened in the cluster"
    world.eventually(lambda _: check(system), has_no_problems("the platform shows the real state"), within, reason)


def check_model_recovered(system: Platform, killed_pod: str) -> list[str]:
    """Send one inference request, and return problems unless the killed pod is gone and the request succeeds.

    Raise Broken if the request fails without a clear error code.
    """
    require_capabilities(system.profile, "refusal_codes")
    model = orders.wait_for_first_model(system)
    still_exists = any(pod["metadata"]["name"] == killed_pod for pod in model.target.list_objects("pods", model.name))
    (response,) = system.service(GATEWAY).send_all(
        [inference_requests.inference_request(model, "Are you back?")], within=REQUEST_TIMEOUT_S
    )
    is_clear = response.status == 200 or _MODEL_ERROR_CODES.get(response.status, "") == response.json_field(
        "error.code"
    )
    expect(
        [] if is_clear else [str(response)],
        has_no_problems("a completion or a clear error"),
        "A customer got no clear error while the model was down",
    )
    return [f"the killed pod {killed_pod} still exists"] if still_exists else describe_failures([response])


def assert_model_recovers(world: World, limit: float) -> None:
    """Raise Broken unless the model responds within `limit` seconds after the kill, with clear errors until then."""
    system = platform_of(world)
    kill = world.things.get(ClusterDisruption)
    reason = f"The model did not answer again within {limit:g} s"
    recovered = has_no_problems("a response from a new pod")
    world.eventually(
        lambda _: check_model_recovered(system, kill.pod),
        recovered,
        seconds_left(limit, kill.at),
        reason,
        pause=fast_polling,
    )


def steps_started_by_new_pods(system: Platform, earlier_uids: Collection[str]) -> list[tuple[str, str]]:
    """Return (workflow id, step) for each step that the cluster service's new pods have logged as started."""
    new_pods = [pod for pod in system.parts.ready_pods(CLUSTER_SERVICE) if pod.uid not in earlier_uids]
    container = system.profile.entry(CLUSTER_SERVICE).container
    started = []
    for pod in new_pods:
        for line in system.platform.logs(system.namespace, pod.name, container).splitlines():
            if '"step_started"' in line:
                event = json.loads(line)
                started.append((event["workflow_id"], event["step"]))
    return started


def find_repeated_steps(started: Sequence[tuple[str, str]], finished: Mapping[str, Sequence[str]]) -> list[str]:
    """Describe each started (workflow id, step) that `finished` already lists for that workflow."""
    return [
        f"step {step} was started again after it had finished"
        for workflow_id, step in started
        if step in finished.get(workflow_id, ())
    ]


def assert_resumed(world: World, limit: float) -> None:
    """Raise Broken unless a new pod resumes the workflow within `limit` seconds, and repeats no finished step."""
    system = platform_of(world)
    deletion = shared_faults.latest_deletion(world)
    (workflow,) = progress.current_workflows(system)
    final_statuses = (progress.COMPLETED, progress.FAILED)
    finished = {}
    for submitted in system.submitted_workflows:
        finished[submitted.id] = [name for name, status in submitted.state.steps.items() if status in final_statuses]
    ended_without_resuming = False

    def check_resumed(_: Deadline) -> list[str]:
        nonlocal ended_without_resuming
        progress.poll_once(system, [workflow])
        if any(
            workflow_id == workflow.id for workflow_id, _ in steps_started_by_new_pods(system, deletion.uids_before)
        ):
            return []
        if workflow.state.status != progress.IN_PROGRESS:
            ended_without_resuming = True
        return ["no new pod has resumed the workflow"]

    is_resumed = has_no_problems("a new pod of the cluster service resumes the workflow")
    reason = f"The workflow was not resumed within {limit:g} s"
    try:
        world.eventually(check_resumed, is_resumed, seconds_left(limit, deletion.at), reason)
    except AssertionError as broken:
        if ended_without_resuming:
            raise Unknown("the workflow had ended before the cluster service's pod was stopped") from broken
        raise
    progress.poll_until_ended(
        system,
        [workflow],
        progress.WORKFLOW_TIMEOUT_S,
        f"The workflow did not end within {progress.WORKFLOW_TIMEOUT_S:g} s",
    )
    problems = find_repeated_steps(steps_started_by_new_pods(system, deletion.uids_before), finished)
    expect(problems, has_no_problems("no finished step is repeated"), "Work was done twice after the crash")


def check_form_state(system: Platform) -> list[str]:
    """Return a problem unless the current workflow is still unsubmitted, or has failed because a service is down."""
    (workflow,) = progress.current_workflows(system)
    progress.poll_once(system, [workflow])
    state = workflow.state
    if state.status == progress.WORKFLOW_FAILED:
        return [] if "is away" in state.reason else [f'the workflow failed for another reason: "{state.reason}"']
    if system.rows("SELECT 1 FROM workflow WHERE id = %s AND triggered_at IS NOT NULL", workflow.id):
        return [f"the workflow's state is {state}, although no service is processing it"]
    return []


def retry_form(system: Platform) -> list[str]:
    """Submit the current form again, and describe any error responses.

    A cloud model gets a new form, because its first workflow has failed.
    """
    (workflow,) = progress.current_workflows(system)
    progress.poll_once(system, [workflow])
    if workflow.kind == CLOUD:
        workflow = forms.fill_cloud_model_form(system)
    elif workflow.kind == MODEL:
        choice = forms.cluster_choice_request(system, workflow, workflow.inputs["cluster_id"])
        if problems := describe_failures([system.send(choice)]):
            return problems
    return describe_failures(forms.submit(system, [workflow]))


def assert_retry_succeeds(world: World, limit: float) -> None:
    """Raise Broken unless a retried form is accepted within `limit` seconds after the fault.

    If the form adds or deploys a model, its workflow must complete too.
    """
    system = platform_of(world)
    ScenarioFaults(world).wait_for_end()
    reason = f"The operator could not continue within {limit:g} s after the failure ended"
    world.eventually(lambda _: retry_form(system), has_no_problems("the submitted form is accepted"), limit, reason)
    (workflow,) = progress.current_workflows(system)
    if workflow.kind in (CLOUD, MODEL):
        progress.wait_for_completion(system, [workflow])
