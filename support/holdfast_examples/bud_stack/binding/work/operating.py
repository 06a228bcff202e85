"""The operator's actions: starting and cancelling workflows, and removing what they have created."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import partial

from holdfast_examples.bud_stack.binding import checks, reasons, stored
from holdfast_examples.bud_stack.binding.checks import Race, RevokedAccess, describe_failures, record_invalid_requests
from holdfast_examples.bud_stack.binding.platform import Platform
from holdfast_examples.bud_stack.binding.questions import inference_requests
from holdfast_examples.bud_stack.binding.records import Person, Workflow
from holdfast_examples.bud_stack.binding.work import cloud_deployments, forms, orders, progress, verification
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests, RequestBatch

PlatformAction = Callable[[Platform], object]
FAILURE_SWALLOWED = "a failure never reached the workflow: the request was accepted"
SAME_NAME = "two requests at the same moment both got the same name"


def _start_workflows(fill_forms: orders.FormFiller, system: Platform) -> None:
    """Fill in the forms and submit them, without waiting for the workflows to finish."""
    forms.submit(system, fill_forms(system))


def _submit_current_forms(times: int, system: Platform) -> None:
    """Start each workflow that the scenario has prepared, with `times` concurrent requests.

    Store the responses both as a batch and as invalid requests, because a later step may expect success or rejection.
    """
    responses = forms.submit(system, progress.current_workflows(system), times)
    attempts = [InvalidRequest("the submission", response, FAILURE_SWALLOWED) for response in responses]
    system.world.things.put(RequestBatch("Starting the workflow", responses))
    system.world.things.put(InvalidRequests("Starting the workflow", attempts))


def _select_cluster_again(system: Platform) -> None:
    """Repeat the form step that selects the cluster, and keep the response for the Then steps."""
    (workflow,) = progress.current_workflows(system)
    changes = stored.watch(system)
    response = system.send(forms.cluster_choice_request(system, workflow, workflow.inputs["cluster_id"]))
    attempt = InvalidRequest("the choice of cluster", response, FAILURE_SWALLOWED)
    record_invalid_requests(system.world, "Choosing the cluster", [attempt], changes)


def _repeat_last_step(system: Platform) -> None:
    """Send the last step of the finished cloud model form again, with a name and a URI that are still free."""
    (workflow,) = progress.current_workflows(system)
    body = workflow.submit_request.body | {"name": system.unique_name(), "uri": f"ref/{system.unique_name()}"}
    changes = stored.watch(system)
    response = system.send(replace(workflow.submit_request, body=body))
    attempt = InvalidRequest("the repeated step", response, "something finished or still in use was changed")
    record_invalid_requests(system.world, "Continuing a finished workflow", [attempt], changes)


def cancel(system: Platform, person: Person | None = None) -> None:
    """Try to cancel the current workflow as this person, by default the operator."""
    (workflow,) = progress.current_workflows(system)
    request = system.request_as(
        person or system.operator, forms.CANCEL_ROUTES[workflow.kind], {"workflow_id": workflow.id}
    )
    # A running workflow gets no snapshot: its data changes anyway, and it could finish in the meantime.
    changes = stored.watch(system) if workflow.state.status != progress.IN_PROGRESS else None
    requested_at = time.monotonic()
    response = system.send(request)
    attempt = InvalidRequests("The cancellation", [InvalidRequest("the cancellation", response)])
    system.world.things.put(replace(attempt, changes=changes) if changes else attempt)
    if response.status == 200:
        workflow.changed_at = requested_at
        workflow.cancelled = True


def _remove_model(system: Platform) -> None:
    """Start the removal of the deployed model, after every gateway pod has served it and so has its route cached."""
    deployment = orders.wait_for_first_model(system)
    query_model = partial(inference_requests.send_to_every_gateway, system, deployment)
    checks.assert_succeeded(query_model())
    removal = forms.prepare_removal(system, deployment)
    forms.submit(system, [removal])
    deployment.removed = True
    consequence = "the gateway still accepts a removed model or a revoked key"
    system.world.things.put(
        RevokedAccess("A question to the removed model", query_model, removal.changed_at, consequence)
    )


def _remove_model_again(system: Platform) -> None:
    """Wait for the model's removal to complete, and then request it a second time."""
    progress.wait_for_completion(system, progress.current_workflows(system))
    changes = stored.watch(system)
    response = system.send(progress.current_workflows(system)[0].submit_request)
    record_invalid_requests(system.world, "A second removal", [InvalidRequest("a second removal", response)], changes)


def _remove_resources_in_use(system: Platform) -> None:
    """Try to remove the cluster, the catalogue entry and the project that a running model depends on."""
    deployment = orders.wait_for_first_model(system)
    operator = system.operator
    cluster = orders.ensure_cluster(system).outputs["cluster_id"]
    model = deployment.inputs["model_id"]
    removals = {
        "cluster": (f"POST /clusters/{cluster}/delete-workflow", f"GET /clusters/{cluster}"),
        "model": (f"DELETE /models/{model}", f"GET /models/{model}"),
        "project": tuple(f"{verb} /projects/{deployment.inputs['project_id']}" for verb in ("DELETE", "GET")),
    }
    requests = [system.request_as(operator, removal_route) for removal_route, _ in removals.values()]
    changes = stored.watch(system)
    attempts = []
    for resource, response in zip(removals, system.send_all(requests, 1), strict=True):
        consequence = f"something finished or still in use was changed: the {resource} was removed"
        attempts.append(InvalidRequest(f"removing the {resource}", response, consequence))
    record_invalid_requests(system.world, "Removing what is in use", attempts, changes)

    def check_once_unused() -> Sequence[str]:
        """Remove the deployed model, repeat the three removals, and return the problems."""
        orders.submit_and_wait(system, [forms.prepare_removal(system, deployment)])
        responses = system.send_all(requests, 1)
        if problems := describe_failures(responses):
            return problems
        workflow_id = responses[0].json_field("workflow_id")
        cluster_removal = Workflow(
            "cluster_deletion", "", workflow_id, submit_responses=responses[:1], changed_at=time.monotonic()
        )
        progress.wait_for_completion(system, [cluster_removal])
        reads = system.send_all([system.request_as(operator, read_route) for _, read_route in removals.values()])
        problems = [f"{read.path} returned {read.status} instead of 404" for read in reads if read.status != 404]
        return [*problems, *verification.find_leftovers(system, orders.ensure_cluster(system))]

    checks.register_valid_request(system.world, checks.UNUSED, check_once_unused)


def _race_for_name(fill_form: Callable[[Platform, str], Workflow], system: Platform) -> None:
    """Submit two forms with the same name concurrently. The accepted one becomes the current workflow."""
    name = system.unique_name()
    both = [fill_form(system, name), fill_form(system, name)]
    responses = forms.submit(system, both)
    system.current_workflows = [workflow for workflow in both if workflow.submit_responses[0].status == 200]
    system.world.things.put(Race(responses, system.reason(reasons.TAKEN.text), SAME_NAME))


def _fill_named_model_form(system: Platform, name: str) -> Workflow:
    """Fill in the form that deploys the default model under this name, without submitting it."""
    return forms.fill_model_form(system, system.customer, orders.ensure_cluster(system), name=name)


ACTIONS: Mapping[str, PlatformAction] = {
    **{
        f"deploys {description}": partial(_start_workflows, fill_forms)
        for description, fill_forms in orders.MODELS.items()
    },
    **{
        f"adds {description}": partial(_start_workflows, fill_forms)
        for description, fill_forms in orders.CLUSTERS_AND_CLOUD_MODELS.items()
    },
    "deploys two models under one name at the same moment": partial(_race_for_name, _fill_named_model_form),
    "adds two cloud models under one name at the same moment": partial(
        _race_for_name, lambda system, name: forms.fill_cloud_model_form(system, name=name)
    ),
    "submits the form": partial(_submit_current_forms, 1),
    "submits the form twice": partial(_submit_current_forms, 2),
    "chooses the cluster again": _select_cluster_again,
    "submits the form again with another name": _repeat_last_step,
    "cancels the workflow": cancel,
    "removes the first of these deployments": cloud_deployments.remove_first,
    "removes the model": _remove_model,
    "removes the model again": _remove_model_again,
    "tries to remove the model's cluster, project and entry in the catalogue": _remove_resources_in_use,
}
