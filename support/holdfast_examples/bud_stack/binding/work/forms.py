"""Fills in and submits the multi-step forms with which operators start workflows."""

from __future__ import annotations

import secrets
import time
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from hamcrest import has_length

from holdfast import Deadline, HttpRequest, HttpResponse
from holdfast_examples.bud_stack.binding.platform import Platform
from holdfast_examples.bud_stack.binding.records import Person, Work
from holdfast_examples.bud_stack.binding.work.targets import Target
from holdfast_examples.common.binding.doors import demand_open

CLOUD, CLUSTER, MODEL, REMOVAL = "cloud_model_onboarding", "cluster_onboarding", "model_deployment", "endpoint_deletion"
CANCELLING = {CLUSTER: "POST /clusters/cancel-onboarding", MODEL: "POST /models/cancel-deployment"}
DEPLOYING, ADDING = "POST /models/deploy-workflow", "POST /models/cloud-model-workflow"
ORDINARY = "bud/echo-small"  # the default model
TAGS = [{"name": "acceptance", "color": "#336699"}]  # for cloud models
_STEP_COUNTS = {CLOUD: 6, CLUSTER: 3, MODEL: 6}
_CATALOGUE_TIMEOUT_S = 15.0  # three rounds of syncing the catalogue from the model service


def cluster_step(
    system: Platform, person: Person, fields: Mapping[str, Any], file: tuple[str, str] | None = None
) -> HttpRequest:
    """Build the multipart request for one step of the cluster form. `file` is a kubeconfig's name and content."""
    boundary = secrets.token_hex(16)
    parts = [f'name="{name}"\r\n\r\n{value}' for name, value in fields.items()]
    if file:
        filename, content = file
        parts.append(f'name="configuration_file"; filename="{filename}"\r\n\r\n{content}')
    body = "".join(f"--{boundary}\r\nContent-Disposition: form-data; {part}\r\n" for part in parts)
    body += f"--{boundary}--\r\n"
    request = system.by(person, "POST /clusters/clusters", body)
    return replace(request, headers={**request.headers, "Content-Type": f"multipart/form-data; boundary={boundary}"})


def first_step(kind: str, **fields: Any) -> dict[str, Any]:
    """Return the request body for the first step of a form, which creates a workflow of this kind."""
    return {"step_number": 1, "workflow_total_steps": _STEP_COUNTS[kind], **fields}


def step(workflow: Work, number: int, **fields: Any) -> dict[str, Any]:
    """Return the request body for a later step of this workflow's form."""
    return {"workflow_id": workflow.id, "step_number": number, **fields}


def begin_cluster(system: Platform) -> Work:
    """Send the first step of the cluster form, which names the cluster, and return the new workflow."""
    demand_open(system.profile, "platform_tables")
    workflow = Work(CLUSTER, system.unique())
    request = cluster_step(system, system.operator, first_step(CLUSTER, cluster_type="ON_PREM", name=workflow.name))
    workflow.id = system.surely(request).json_field("workflow_id")
    return workflow


def giving_access(system: Platform, workflow: Work, kubeconfig: str, filename: str = "cluster.yaml") -> HttpRequest:
    """Build the request for the second step of the cluster form, which uploads the kubeconfig."""
    fields = step(workflow, 2, name=workflow.name, icon="cluster", ingress_url="https://cluster.example.com")
    return cluster_step(system, system.operator, fields, (filename, kubeconfig))


def for_cluster(system: Platform, target: Target, kubeconfig: str = "") -> Work:
    """Fill in the form that adds a cluster, without submitting it.

    The default kubeconfig is the cluster's valid one.
    """
    workflow = begin_cluster(system)
    system.surely(giving_access(system, workflow, kubeconfig or target.access_file()))
    workflow.place = target
    workflow.button = cluster_step(
        system, system.operator, step(workflow, 3, name=workflow.name, trigger_workflow="true")
    )
    return workflow


def for_cloud_model(system: Platform, author: str = "ref", name: str = "") -> Work:
    """Fill in the form that adds a cloud model, without submitting it.

    "ref" is the only author that the platform knows.
    """
    demand_open(system.profile, "platform_tables", "example_models")
    workflow = Work(CLOUD, name or system.unique())
    operator = system.operator
    workflow.id = system.do(operator, ADDING, first_step(CLOUD, provider_type="cloud_model")).json_field("workflow_id")
    provider = next(system.listed(operator, "/models/providers?", "providers"))
    system.do(operator, ADDING, step(workflow, 2, provider_id=provider["id"]))
    system.do(operator, ADDING, step(workflow, 3, cloud_model_id=None))
    workflow.entered = {"name": workflow.name, "uri": f"{author}/{system.unique()}", "tags": TAGS}
    last_step = step(workflow, 4, modality=["text_input", "text_output"], trigger_workflow=True, **workflow.entered)
    workflow.button = system.by(operator, ADDING, last_step)
    return workflow


def model_id(system: Platform, uri: str) -> str:
    """Return the id of the catalogue's model with this URI. Raise Broken if it does not appear there in time."""
    demand_open(system.profile, "platform_tables", "example_models")

    def find_models(_: Deadline) -> list[Any]:
        return list(system.listed(system.operator, f"/models/?table_source=model&name={uri}&", "models"))

    models: Any = system.world.eventually(
        find_models, has_length(1), _CATALOGUE_TIMEOUT_S, f"The catalogue must list {uri} exactly once"
    )
    return str(models[0]["model"]["id"])


def begin_model(system: Platform, owner: Person, uri: str = ORDINARY, by: Person | None = None) -> Work:
    """Send the first step of the deployment form, which selects the model and the owner's project.

    `by` is the person who sends it, by default the operator.
    """
    chosen = {"model_id": model_id(system, uri), "project_id": system.project_of(owner)}
    workflow = Work(MODEL, system.unique(), owner=owner, entered={"uri": uri, **chosen})
    workflow.id = system.do(by or system.operator, DEPLOYING, first_step(MODEL, **chosen)).json_field("workflow_id")
    return workflow


def wishing(system: Platform, workflow: Work, users: int = 1, name: str | None = None, **overrides: Any) -> HttpRequest:
    """Build the request for the third step of the deployment form: its name, concurrent users and
    performance targets.
    """
    settings = {"concurrent_requests": users, "avg_sequence_length": 16, "avg_context_length": 16}  # lengths in tokens
    body = step(workflow, 3, endpoint_name=workflow.name if name is None else name, deploy_config=settings | overrides)
    return system.by(system.operator, DEPLOYING, body)


def choosing(system: Platform, workflow: Work, cluster_id: str) -> HttpRequest:
    """Build the request for the fifth step of the deployment form, which selects a cluster by the cluster
    service's id.
    """
    return system.by(system.operator, DEPLOYING, step(workflow, 5, cluster_id=cluster_id))


def shown_cluster(system: Platform, onboarding: Work) -> Mapping[str, Any]:
    """Fetch the API's description of the cluster that this workflow has added."""
    return dict(system.do(system.operator, f"GET /clusters/{onboarding.made['cluster_id']}").json_field("cluster"))


def for_model(
    system: Platform, owner: Person, onboarding: Work, uri: str = ORDINARY, users: int = 1, name: str = ""
) -> Work:
    """Fill in the form that deploys a model to an onboarded cluster, without submitting it.

    The owner also gets an API key for the model.
    """
    workflow = begin_model(system, owner, uri)
    cluster_id = shown_cluster(system, onboarding)["cluster_id"]
    workflow.name = name or workflow.name
    workflow.place = onboarding.target
    workflow.key = system.new_key(owner)
    workflow.entered |= {"users": users, "cluster_id": cluster_id}
    system.do(system.operator, DEPLOYING, step(workflow, 2))
    system.surely(wishing(system, workflow, users))
    system.surely(choosing(system, workflow, cluster_id))
    workflow.button = system.by(system.operator, DEPLOYING, step(workflow, 6, trigger_workflow=True))
    return workflow


def for_removal(system: Platform, deployment: Work) -> Work:
    """Prepare the workflow that removes a deployed model, without submitting it."""
    request = system.by(system.operator, f"POST /endpoints/{deployment.endpoint}/delete-workflow")
    return Work(REMOVAL, deployment.name, button=request, place=deployment.target, owner=deployment.owner)


def press(system: Platform, workflows: Sequence[Work], times: int = 1) -> list[HttpResponse]:
    """Submit the workflows' forms concurrently, each `times` times. Later steps refer to them as "the work"."""
    submitted_at = time.monotonic()
    requests = []
    for workflow in workflows:
        requests += [workflow.button] * times
    responses = system.ask_all(requests)
    for index, workflow in enumerate(workflows):
        workflow.pressed = responses[index * times : (index + 1) * times]
        workflow.changed = submitted_at
        for response in workflow.pressed:
            workflow.id = workflow.id or response.json_field("workflow_id") or ""
            workflow.see(response)
    system.current = workflows
    system.ordered += [workflow for workflow in workflows if workflow not in system.ordered]
    return responses
