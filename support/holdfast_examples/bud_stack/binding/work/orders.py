"""The clusters and models that a feature can name, and the functions that set them up for a scenario."""

from __future__ import annotations

import secrets
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from hamcrest import has_length

from holdfast import Unknown, expect
from holdfast_examples.bud_stack.binding.platform import Platform
from holdfast_examples.bud_stack.binding.records import Workflow
from holdfast_examples.bud_stack.binding.work import forms, progress, targets
from holdfast_examples.bud_stack.binding.work.forms import CLUSTER, DEFAULT_MODEL, MODEL

FormFiller = Callable[[Platform], Sequence[Workflow]]  # fills in forms, and returns the unsubmitted workflows

_UNREACHABLE_SERVER = "https://127.0.0.1:1"  # refuses connections at once
_SPARE_MODEL = "bud/echo-spare"  # reserved for the scenario that removes it from the catalogue
SLOW = "bud/echo-slow"  # serves one request at a time


def submit_and_wait(system: Platform, workflows: Sequence[Workflow]) -> Sequence[Workflow]:
    """Submit the workflows, and wait for them. Raise Broken unless all of them complete."""
    forms.submit(system, workflows)
    progress.wait_for_completion(system, workflows)
    return workflows


def add_cluster(system: Platform) -> Workflow:
    """Create a test cluster, add it to the platform, and return the completed workflow."""
    return submit_and_wait(system, [forms.fill_cluster_form(system, targets.create_cluster(system))])[0]


def ensure_cluster(system: Platform) -> Workflow:
    """Return the workflow of the scenario's first cluster, once it is complete. Add a cluster if there is none."""
    onboarding = next(
        (workflow for workflow in system.submitted_workflows if workflow.kind == CLUSTER), None
    ) or add_cluster(system)
    progress.wait_for_completion(system, [onboarding])
    return onboarding


def wait_for_first_model(system: Platform) -> Workflow:
    """Return the workflow of the scenario's first model, once it is complete. Raise Unknown if there is none."""
    deployment = next((workflow for workflow in system.submitted_workflows if workflow.kind == MODEL), None)
    if deployment is None:
        raise Unknown("no step has deployed a model yet")
    progress.wait_for_completion(system, [deployment])
    return deployment


def running_models(system: Platform) -> list[Workflow]:
    """Return the workflows of the models that the scenario has deployed and not removed."""
    return [
        workflow
        for workflow in system.submitted_workflows
        if workflow.kind == MODEL and workflow.state.status == progress.WORKFLOW_COMPLETED and not workflow.removed
    ]


def deploy_for_other_customer(system: Platform) -> None:
    """Deploy a different model for a new customer on a new cluster. Later steps still refer to the first model."""
    first = wait_for_first_model(system)
    submit_and_wait(
        system, [forms.fill_model_form(system, system.new_customer(), add_cluster(system), "bud/echo-other")]
    )
    system.current_workflows = [first]


def _model_forms(uri: str = DEFAULT_MODEL, users: Sequence[int] = (1,)) -> FormFiller:
    """Return a function that fills in one deployment form for each number of concurrent users in `users`."""
    return lambda system: [
        forms.fill_model_form(system, system.customer, ensure_cluster(system), uri, count) for count in users
    ]


def _fill_spare_model_form(system: Platform) -> Sequence[Workflow]:
    """Fill in the deployment form for the spare model. Raise Unknown if another deployment already uses that model."""
    query = "SELECT e.name FROM endpoint e JOIN model ON model.id = model_id WHERE uri = %s AND e.status <> 'deleted'"
    if deployments := system.rows(query, _SPARE_MODEL):
        raise Unknown(
            f"this scenario needs {_SPARE_MODEL} to be unused, but {deployments[0]['name']} uses it. "
            "If a killed run left that deployment, a later run removes it once it is ten minutes old"
        )
    return _model_forms(_SPARE_MODEL)(system)


def _cluster_form(
    build_kubeconfig: Callable[[targets.TargetCluster], str] = targets.TargetCluster.kubeconfig,
) -> FormFiller:
    """Return a function that creates a test cluster, and fills in the form that adds it with the given kubeconfig."""

    def fill_form(system: Platform) -> Sequence[Workflow]:
        target = targets.create_cluster(system)
        return [forms.fill_cluster_form(system, target, build_kubeconfig(target))]

    return fill_form


def _fill_restricted_cluster_form(system: Platform) -> Sequence[Workflow]:
    """Fill in the form for a cluster in which the platform lacks the RBAC verb "delete"."""
    return [forms.fill_cluster_form(system, targets.create_cluster(system, verbs=["get", "list", "create", "patch"]))]


def _fill_unreachable_cluster_form(system: Platform) -> Sequence[Workflow]:
    """Fill in the form for a cluster that does not exist."""
    kubeconfig = targets.render_kubeconfig(_UNREACHABLE_SERVER, "models", "", secrets.token_hex(16))
    return [forms.fill_cluster_form(system, None, kubeconfig)]


def add_cloud_model(system: Platform) -> Mapping[str, Any]:
    """Add a cloud model, and return its entry in the catalogue. Raise Broken if it is not listed there."""
    (onboarding,) = submit_and_wait(system, [forms.fill_cloud_model_form(system)])
    models = [model for model in system.models() if model["name"] == onboarding.name]
    expect(models, has_length(1), "The catalogue must list a new cloud model exactly once")
    return models[0]


def _cloud_deployment_forms(count: int) -> FormFiller:
    """Return a function that adds a cloud model, and fills in `count` forms that deploy it."""
    return lambda system: forms.fill_cloud_deployment_forms(system, add_cloud_model(system), count)


MODELS: Mapping[str, FormFiller] = {
    "a model": _model_forms(),
    "a model for eight users": _model_forms(users=[8]),  # each pod serves four
    "a model that nobody else uses": _fill_spare_model_form,
    "a model that starts slowly": _model_forms("bud/echo-late"),
    "a damaged model": _model_forms("bud/echo-damaged"),
    "a model that crashes": _model_forms("bud/echo-crash"),
    "a model that never gets ready": _model_forms("bud/echo-never-ready"),
    "a model that only answers with errors": _model_forms("bud/echo-mute"),
    "five models at the same moment": _model_forms(users=[1] * 5),
    "a slow model twice, for one user and for two users": _model_forms(SLOW, [1, 2]),
    "a provider's model": _cloud_deployment_forms(1),
    "a provider's model five times at the same moment": _cloud_deployment_forms(5),
}
CLUSTERS_AND_CLOUD_MODELS: Mapping[str, FormFiller] = {
    "a cloud model": lambda system: [forms.fill_cloud_model_form(system)],
    "a cloud model of unknown origin": lambda system: [forms.fill_cloud_model_form(system, "nobody")],
    "a cluster": _cluster_form(),
    "a cluster that cannot be reached": _fill_unreachable_cluster_form,
    "a cluster with a wrong credential": _cluster_form(lambda target: target.kubeconfig(token=secrets.token_hex(16))),
    "a cluster that grants too few permissions": _fill_restricted_cluster_form,
    "a cluster for the second time": lambda system: [forms.fill_cluster_form(system, ensure_cluster(system).target)],
}
FORMS: Mapping[str, FormFiller] = {
    **MODELS,
    **CLUSTERS_AND_CLOUD_MODELS,
    "a simulation": lambda system: [forms.fill_simulation_form(system)],
}
