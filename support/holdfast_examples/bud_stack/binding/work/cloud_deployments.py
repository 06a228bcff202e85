"""Removes deployed cloud models, and checks that application, database and gateway agree which of them run."""

from __future__ import annotations

from holdfast import Unknown, World
from holdfast_examples.bud_stack.binding.checks import has_no_problems
from holdfast_examples.bud_stack.binding.platform import Platform, platform_of
from holdfast_examples.bud_stack.binding.records import Workflow
from holdfast_examples.bud_stack.binding.work.forms import CLOUD_DEPLOYMENT

_ENDPOINTS_SQL = "SELECT id, status, model_id FROM endpoint WHERE project_id = %s AND name = %s"


def _deployments(system: Platform) -> list[Workflow]:
    """Return the workflows with which the scenario has deployed cloud models. Raise Unknown if there are none."""
    deployments = [workflow for workflow in system.submitted_workflows if workflow.kind == CLOUD_DEPLOYMENT]
    if not deployments:
        raise Unknown("no step has deployed a provider's model yet")
    return deployments


def remove_first(system: Platform) -> None:
    """Remove the first of the scenario's deployed cloud models. Raise Broken if the platform refuses."""
    deployment = _deployments(system)[0]
    for endpoint in system.endpoints(deployment.inputs["project_id"]):
        if endpoint["name"] == deployment.name:
            system.call_as(system.operator, f"POST /endpoints/{endpoint['id']}/delete-workflow")
            deployment.removed = True
    if not deployment.removed:
        raise Unknown(f"the application does not list {deployment.name}, so it cannot be removed")


def disagreements(system: Platform) -> list[str]:
    """Describe each part that lacks or duplicates a deployed cloud model, or still has a removed one."""
    deployments = _deployments(system)
    project_id = deployments[0].inputs["project_id"]
    listed = system.endpoints(project_id)
    routes = system.gateway_entries("model_table:*")
    problems = []
    for deployment in deployments:
        entries = [endpoint for endpoint in listed if endpoint["name"] == deployment.name]
        rows = system.published_rows(_ENDPOINTS_SQL, project_id, deployment.name)
        running = ("running", deployment.inputs["model_id"])
        states_by_part = {
            "the application": [(entry["status"], entry["model"]["id"]) for entry in entries],
            "the database": [(row["status"], str(row["model_id"])) for row in rows if row["status"] != "deleted"],
            "the gateway": [running for row in rows if f"model_table:{row['id']}" in routes],
        }
        expected_count = 0 if deployment.removed else 1
        for part, states in states_by_part.items():
            if len(states) != expected_count:
                problems.append(f"{part} has {deployment.name} {len(states)} times instead of {expected_count}")
            elif states and states != [running]:
                status, model_id = states[0]
                problems.append(f"{part} has {deployment.name} as {status}, with the model {model_id}")
    return problems


def assert_agreement(world: World, limit: float) -> None:
    """Raise Broken unless every part has exactly the deployed cloud models within `limit` seconds."""
    system = platform_of(world)
    agreed = has_no_problems("an entry, a row and a route for each deployment, and none for a removed one")
    reason = "Application, database and gateway do not agree which deployments run"
    world.eventually(lambda _: disagreements(system), agreed, limit, reason)
