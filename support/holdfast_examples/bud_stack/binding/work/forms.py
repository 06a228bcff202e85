"""Fills in and submits the multi-step forms with which operators start workflows."""

from __future__ import annotations

import secrets
import time
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any
from urllib.parse import quote

from hamcrest import has_length

from holdfast import Deadline, HttpRequest, HttpResponse, Skipped, Unknown
from holdfast_examples.bud_stack.binding.platform import CLUSTER_SERVICE, Platform, new_password
from holdfast_examples.bud_stack.binding.records import Person, Workflow
from holdfast_examples.bud_stack.binding.work.targets import TargetCluster
from holdfast_examples.common.binding.capabilities import require_capabilities

CLOUD, CLUSTER, MODEL, REMOVAL = "cloud_model_onboarding", "cluster_onboarding", "model_deployment", "endpoint_deletion"
# Two uses of the deployment form that need no cluster. The second ends with the step that calls the simulator.
CLOUD_DEPLOYMENT, SIMULATION = "cloud_deployment", "simulation"
CANCEL_ROUTES = {CLUSTER: "POST /clusters/cancel-onboarding", MODEL: "POST /models/cancel-deployment"}
DEPLOY_ROUTE, CLOUD_MODEL_ROUTE = "POST /models/deploy-workflow", "POST /models/cloud-model-workflow"
DEFAULT_MODEL = "bud/echo-small"  # the default model
TAGS = [{"name": "acceptance", "color": "#336699"}]  # for cloud models
_CLUSTER_ICON = "icons/general/cluster_mono.png"  # the published platform accepts only files that it has
_PROVIDER = "openai"  # of cloud models; its credential is a single API key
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
    request = system.request_as(person, "POST /clusters/clusters", body)
    return replace(request, headers={**request.headers, "Content-Type": f"multipart/form-data; boundary={boundary}"})


def first_step(kind: str, **fields: Any) -> dict[str, Any]:
    """Return the request body for the first step of a form, which creates a workflow of this kind."""
    return {"step_number": 1, "workflow_total_steps": _STEP_COUNTS[kind], **fields}


def step(workflow: Workflow, number: int, **fields: Any) -> dict[str, Any]:
    """Return the request body for a later step of this workflow's form."""
    return {"workflow_id": workflow.id, "step_number": number, **fields}


def start_cluster_form(system: Platform) -> Workflow:
    """Send the first step of the cluster form, which names the cluster, and return the new workflow."""
    system.require_service(CLUSTER_SERVICE)
    workflow = Workflow(CLUSTER, system.unique_name())
    request = cluster_step(system, system.operator, first_step(CLUSTER, cluster_type="ON_PREM", name=workflow.name))
    workflow.id = system.send_or_fail(request).json_field("workflow_id")
    return workflow


def kubeconfig_request(
    system: Platform, workflow: Workflow, kubeconfig: str, filename: str = "cluster.yaml"
) -> HttpRequest:
    """Build the request for the second step of the cluster form, which uploads the kubeconfig."""
    fields = step(workflow, 2, name=workflow.name, icon=_CLUSTER_ICON, ingress_url="https://cluster.example.com")
    return cluster_step(system, system.operator, fields, (filename, kubeconfig))


def fill_cluster_form(system: Platform, target: TargetCluster | None, kubeconfig: str = "") -> Workflow:
    """Fill in the form that adds a cluster, without submitting it.

    The default kubeconfig is the cluster's valid one. `target` is None if the kubeconfig leads to no cluster.
    """
    workflow = start_cluster_form(system)
    workflow.optional_target = target
    system.send_or_fail(kubeconfig_request(system, workflow, kubeconfig or workflow.target.kubeconfig()))
    workflow.submit_request = cluster_step(
        system, system.operator, step(workflow, 3, name=workflow.name, trigger_workflow="true")
    )
    return workflow


def _provider(system: Platform) -> Mapping[str, Any]:
    """Return the provider of the scenario's cloud models. Raise Skipped if the platform does not offer it."""
    for provider in system.paginate(system.operator, "/models/providers?", "providers"):
        if provider["type"] == _PROVIDER:
            return dict(provider)
    raise Skipped(f"needs the cloud provider {_PROVIDER}, which /models/providers does not list")


def fill_cloud_model_form(system: Platform, author: str = "ref", name: str = "") -> Workflow:
    """Fill in the form that adds a cloud model, without submitting it.

    "ref" is the only author that the example knows. The published platform accepts any.
    """
    if author != "ref":
        require_capabilities(system.profile, "example_models")
    provider = _provider(system)
    workflow = Workflow(CLOUD, name or system.unique_name())
    operator = system.operator
    workflow.id = system.call_as(
        operator, CLOUD_MODEL_ROUTE, first_step(CLOUD, provider_type="cloud_model")
    ).json_field("workflow_id")
    system.call_as(operator, CLOUD_MODEL_ROUTE, step(workflow, 2, provider_id=provider["id"]))
    system.call_as(operator, CLOUD_MODEL_ROUTE, step(workflow, 3, cloud_model_id=None))
    workflow.inputs = {"name": workflow.name, "uri": f"{author}/{system.unique_name()}", "tags": TAGS}
    last_step = step(workflow, 4, modality=["text_input", "text_output"], trigger_workflow=True, **workflow.inputs)
    workflow.submit_request = system.request_as(operator, CLOUD_MODEL_ROUTE, last_step)
    return workflow


def model_id(system: Platform, uri: str) -> str:
    """Return the id of the catalogue's model with this URI. Raise Broken if it does not appear there in time."""
    require_capabilities(system.profile, "platform_tables", "example_models")

    def find_models(_: Deadline) -> list[Any]:
        return list(system.paginate(system.operator, f"/models/?table_source=model&name={uri}&", "models"))

    models: Any = system.world.eventually(
        find_models, has_length(1), _CATALOGUE_TIMEOUT_S, f"The catalogue must list {uri} exactly once"
    )
    return str(models[0]["model"]["id"])


def start_model_form(system: Platform, owner: Person, uri: str = DEFAULT_MODEL, by: Person | None = None) -> Workflow:
    """Send the first step of the deployment form, which selects the model and the owner's project.

    `by` is the person who sends it, by default the operator.
    """
    return _start_deployment_form(system, MODEL, owner, {"id": model_id(system, uri), "uri": uri}, by)


def _start_deployment_form(
    system: Platform, kind: str, owner: Person, model: Mapping[str, Any], by: Person | None = None
) -> Workflow:
    chosen = {"model_id": model["id"], "project_id": system.project_id_of(owner)}
    workflow = Workflow(kind, system.unique_name(), owner=owner, inputs={"uri": model["uri"], **chosen})
    workflow.id = system.call_as(by or system.operator, DEPLOY_ROUTE, first_step(MODEL, **chosen)).json_field(
        "workflow_id"
    )
    return workflow


def settings_request(
    system: Platform, workflow: Workflow, users: int = 1, name: str | None = None, **overrides: Any
) -> HttpRequest:
    """Build the request for the third step of the deployment form: its name, concurrent users and
    performance targets.
    """
    settings = {"concurrent_requests": users, "avg_sequence_length": 16, "avg_context_length": 16}  # lengths in tokens
    body = step(workflow, 3, endpoint_name=workflow.name if name is None else name, deploy_config=settings | overrides)
    return system.request_as(system.operator, DEPLOY_ROUTE, body)


def cluster_choice_request(system: Platform, workflow: Workflow, cluster_id: str) -> HttpRequest:
    """Build the request for the fifth step of the deployment form, which selects a cluster by the cluster
    service's id.
    """
    return system.request_as(system.operator, DEPLOY_ROUTE, step(workflow, 5, cluster_id=cluster_id))


def fetch_cluster(system: Platform, onboarding: Workflow) -> Mapping[str, Any]:
    """Fetch the API's description of the cluster that this workflow has added."""
    return dict(
        system.call_as(system.operator, f"GET /clusters/{onboarding.outputs['cluster_id']}").json_field("cluster")
    )


def fill_model_form(
    system: Platform, owner: Person, onboarding: Workflow, uri: str = DEFAULT_MODEL, users: int = 1, name: str = ""
) -> Workflow:
    """Fill in the form that deploys a model to an onboarded cluster, without submitting it.

    The owner also gets an API key for the model.
    """
    workflow = start_model_form(system, owner, uri)
    cluster_id = fetch_cluster(system, onboarding)["cluster_id"]
    workflow.name = name or workflow.name
    workflow.optional_target = onboarding.target
    workflow.key = system.new_key(owner)
    workflow.inputs |= {"users": users, "cluster_id": cluster_id}
    system.call_as(system.operator, DEPLOY_ROUTE, step(workflow, 2))
    system.send_or_fail(settings_request(system, workflow, users))
    system.send_or_fail(cluster_choice_request(system, workflow, cluster_id))
    workflow.submit_request = system.request_as(system.operator, DEPLOY_ROUTE, step(workflow, 6, trigger_workflow=True))
    return workflow


def fill_cloud_deployment_forms(system: Platform, model: Mapping[str, Any], count: int) -> list[Workflow]:
    """Fill in `count` forms that deploy a cloud model for the customer, without submitting them.

    The provider's credential is made up, because no question is sent to the provider.
    """
    operator = system.operator
    body = {"name": system.unique_name(), "type": _PROVIDER, "other_provider_creds": {"api_key": new_password()}}
    credential_id = system.create_credential(operator, "POST /proprietary/credentials/", body)["id"]
    workflows = []
    for _ in range(count):
        workflow = _start_deployment_form(system, CLOUD_DEPLOYMENT, system.customer, model)
        system.call_as(operator, DEPLOY_ROUTE, step(workflow, 2, credential_id=credential_id))
        system.send_or_fail(settings_request(system, workflow))
        workflow.submit_request = system.request_as(operator, DEPLOY_ROUTE, step(workflow, 4, trigger_workflow=True))
        workflows.append(workflow)
    return workflows


def fill_simulation_form(system: Platform) -> Workflow:
    """Fill in a deployment form for `own.local_model`, up to the step that calls the simulator.

    Raise Unknown if the catalogue lacks that model.
    """
    require_capabilities(system.profile, "local_model")
    name = system.own.local_model
    assert name is not None
    for entry in system.paginate(system.operator, f"/models/?table_source=model&name={quote(name)}&", "models"):
        if entry["model"]["provider_type"] != "cloud_model":
            workflow = _start_deployment_form(system, SIMULATION, system.customer, entry["model"])
            workflow.submit_request = settings_request(system, workflow)
            return workflow
    raise Unknown(f'the catalogue has no model "{name}" that runs in a cluster: check `own.local_model` in the profile')


def prepare_removal(system: Platform, deployment: Workflow) -> Workflow:
    """Prepare the workflow that removes a deployed model, without submitting it."""
    request = system.request_as(system.operator, f"POST /endpoints/{deployment.endpoint}/delete-workflow")
    return Workflow(
        REMOVAL, deployment.name, submit_request=request, optional_target=deployment.target, owner=deployment.owner
    )


def submit(system: Platform, workflows: Sequence[Workflow], times: int = 1) -> list[HttpResponse]:
    """Submit the workflows' forms concurrently, each `times` times. Later steps check these workflows."""
    submitted_at = time.monotonic()
    requests = []
    for workflow in workflows:
        requests += [workflow.submit_request] * times
    responses = system.send_all(requests)
    for index, workflow in enumerate(workflows):
        workflow.submit_responses = responses[index * times : (index + 1) * times]
        workflow.changed_at = submitted_at
        for response in workflow.submit_responses:
            workflow.id = workflow.id or response.json_field("workflow_id") or ""
            workflow.record_state(response)
    system.current_workflows = workflows
    system.submitted_workflows += [workflow for workflow in workflows if workflow not in system.submitted_workflows]
    return responses
