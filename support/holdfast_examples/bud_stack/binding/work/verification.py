"""Verifies the results of workflows in the databases, Redis and Kubernetes, instead of trusting the API alone."""

from __future__ import annotations

import json
import time
from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from math import ceil
from typing import Any

from holdfast import Deadline, HttpRequest, Unknown, World, expect, format_value
from holdfast.plugin.discovery import Json, amount
from holdfast_examples.bud_stack.binding.checks import has_no_problems, seconds_left
from holdfast_examples.bud_stack.binding.platform import (
    CLUSTER_SERVICE,
    CLUSTERS_DB,
    MODEL_SERVICE,
    Platform,
    platform_of,
)
from holdfast_examples.bud_stack.binding.records import Workflow
from holdfast_examples.bud_stack.binding.work import forms, progress, targets
from holdfast_examples.bud_stack.binding.work.forms import CLOUD, CLUSTER, MODEL
from holdfast_examples.bud_stack.binding.work.targets import count_ready
from holdfast_examples.common.binding.responses import has_http_status
from holdfast_examples.common.binding.rows import differences

NOTHING_CREATED = "the platform reports success, but has created nothing in the cluster"
_ACKNOWLEDGEMENT_TIMEOUT_S = 30.0  # enough for several retries of a request whose response was lost
_STRAY_DEPLOYMENT = "added-by-hand"
_JOBS_SQL = """SELECT job.id, function_name AS step FROM job JOIN dbos.workflow_status ON workflow_uuid = job.id::text
  LEFT JOIN dbos.operation_outputs USING (workflow_uuid) WHERE workflow_id = %s"""


def catalogue_entry(system: Platform, uri: str) -> Mapping[str, Any]:
    """Return the model service's catalogue entry for a model, with its resource needs and its capacity."""
    response = system.internal_client(MODEL_SERVICE).ask(
        system.with_service_token(HttpRequest("GET", "/model-info/catalogue"))
    )
    expect(response, has_http_status(200), "The model service did not return its catalogue")
    return dict(next(model for model in response.json_field("models") if model["uri"] == uri))


def _check_single_row(source: str, rows: list[Any], expected: Mapping[str, Any]) -> list[str]:
    """Return problems unless there is exactly one row, with the expected fields. `source` says where it was read."""
    if not rows:
        return [f"the platform reported success before it had stored anything: {source} has no entry"]
    problems = []
    if len(rows) > 1:
        problems.append(f"{source} has {len(rows)} entries instead of 1")
    problems += [f"in {source}, {difference}" for difference in differences(expected, rows[0], list(expected))]
    return problems


def _verify_cloud_model(system: Platform, workflow: Workflow) -> Iterator[str]:
    """Yield problems unless the API and the database each have the cloud model once, as it was entered."""
    entries = system.paginate(system.operator, f"/models/?table_source=model&name={workflow.name}&", "models")
    rows = system.published_rows("SELECT * FROM model WHERE name = %s AND status = 'active'", workflow.name)
    for source, models in (("the API", [entry["model"] for entry in entries]), ("the database", rows)):
        comparable = []
        for model in models:
            tags = [{"name": tag["name"], "color": tag["color"]} for tag in model["tags"]]
            comparable.append({**model, "tags": tags})
        yield from _check_single_row(source, comparable, workflow.inputs)


def _node_size(node: Json) -> tuple[str, int, int]:
    """Return a node's name, its allocatable CPU in millicores, and its allocatable memory in MiB."""
    allocatable = node["status"]["allocatable"]
    millicores = int(amount(allocatable["cpu"]) * 1000)
    memory_mib = int(amount(allocatable["memory"]) / amount("1Mi"))
    return node["metadata"]["name"], millicores, memory_mib


def _verify_cluster(system: Platform, workflow: Workflow) -> Iterator[str]:
    """Yield what is wrong with a newly registered cluster.

    It must have a marker ConfigMap, and exactly one row in each of the two databases. The nodes, CPUs and memory that
    the platform reports must match those in Kubernetes.
    """
    details = forms.fetch_cluster(system, workflow)
    nodes = system.cluster.list("nodes")
    if workflow.target.marked_cluster_id() != details["cluster_id"]:
        yield f"{NOTHING_CREATED}: there is no ConfigMap {targets.MARKER_CONFIG_MAP} with the cluster's id"
    sizes = sorted(map(_node_size, nodes))
    expected = {
        "name": workflow.name,
        "status": "available",
        "cpu_count": sum(millicores for _, millicores, _ in sizes) // 1000,
        "total_nodes": len(nodes),
        "available_nodes": count_ready(nodes),
    }
    yield from _check_single_row("the API", [details], expected)
    rows = system.rows("SELECT * FROM cluster WHERE name = %s", workflow.name)
    yield from _check_single_row("the database", rows, expected)
    rows = system.rows("SELECT namespace FROM cluster WHERE name = %s", workflow.name, database=CLUSTERS_DB)
    yield from _check_single_row("the cluster service's database", rows, {"namespace": workflow.target.namespace})

    request = HttpRequest("GET", f"/cluster/{details['cluster_id']}/nodes")
    response = system.internal_client(CLUSTER_SERVICE).ask(system.with_service_token(request))
    reported = sorted((node["name"], node["cpu_m"], node["memory_mi"]) for node in response.json_field("nodes") or ())
    if reported != sizes:
        yield (
            f"the platform reports the nodes (name, millicores, MiB) as {format_value(reported)}, "
            f"but Kubernetes reports {format_value(sizes)}"
        )


def _verify_deployed_model(system: Platform, workflow: Workflow) -> Iterator[str]:
    """Yield problems unless the model runs once, in the chosen cluster, and is stored as it was entered."""
    inputs = workflow.inputs
    ready = len(workflow.target.ready_pods(workflow.name))
    replicas = ceil(inputs["users"] / catalogue_entry(system, inputs["uri"])["capacity"])
    deployment_counts = {target: len(target.list_objects("deployments", workflow.name)) for target in system.targets}
    deployments = deployment_counts.pop(workflow.target)
    if not deployments:
        yield NOTHING_CREATED
    elif deployments > 1 or ready != replicas:
        yield f"the model has {deployments} Deployments and {ready} ready pods, instead of 1 and {replicas}"
    for target, count in deployment_counts.items():
        if count:
            yield f"the model is also deployed in {target.namespace}, which the operator did not choose"

    response = system.call_as(workflow.customer, f"GET /endpoints/{workflow.endpoint}/model-cluster-detail")
    details = response.json_field("result")
    flattened = {
        **details,
        **details["deployment_config"],
        "cluster_id": details["cluster"]["cluster_id"],
        "uri": details["model"]["uri"],
    }
    common = {"name": workflow.name, "status": "running", "replicas": replicas, "concurrency": inputs["users"]}
    expected = common | {"cluster_id": inputs["cluster_id"], "uri": inputs["uri"]}
    yield from _check_single_row("the API", [flattened], expected)

    rows = system.rows("SELECT * FROM endpoint WHERE name = %s AND status <> 'deleted'", workflow.name)
    expected = common | {"project_id": inputs["project_id"], "model_id": inputs["model_id"]}
    yield from _check_single_row("the database", rows, expected)

    rows = system.rows("SELECT * FROM deployment WHERE endpoint_name = %s", workflow.name, database=CLUSTERS_DB)
    expected = {"replicas": replicas, "cluster_id": inputs["cluster_id"]}
    yield from _check_single_row("the cluster service's database", rows, expected)


_VERIFIERS: Mapping[str, Callable[[Platform, Workflow], Iterator[str]]] = {
    CLOUD: _verify_cloud_model,
    CLUSTER: _verify_cluster,
    MODEL: _verify_deployed_model,
}


def verify_results(system: Platform) -> list[str]:
    """Describe how the current workflows' clusters or models differ from what was entered. Do not wait or retry."""
    problems: list[str] = []
    for workflow in progress.current_workflows(system):
        problems += _VERIFIERS[workflow.kind](system, workflow)
    return problems


def _routed_models(system: Platform) -> list[str]:
    """Return the names of the scenario's models to which the gateway has a route."""
    names = [
        json.loads(text)["providers"]["vllm"]["model_name"] for text in system.gateway_entries("model_table:*").values()
    ]
    return [name for name in names if system.name_prefix in name]


def find_leftovers(system: Platform, workflow: Workflow) -> list[str]:
    """Describe the rows, Kubernetes objects and routes that remain of a failed workflow or a removed resource."""
    name = workflow.name
    if workflow.kind == CLOUD:
        return ["the model is still in the catalogue" for _ in system.rows("SELECT 1 FROM model WHERE name = %s", name)]
    if workflow.kind == CLUSTER:
        table, service_table, column = "cluster", "cluster", "name"
    else:
        table, service_table, column = "endpoint", "deployment", "endpoint_name"
    rows = system.rows(f"SELECT status FROM {table} WHERE name = %s AND status <> 'deleted'", name)  # noqa: S608
    problems = [f"the name {name} is still taken by a row with status {row['status']}" for row in rows]
    if system.rows(f"SELECT 1 FROM {service_table} WHERE {column} = %s", name, database=CLUSTERS_DB):  # noqa: S608
        problems.append(f"{name} is still in the cluster service's database")

    if workflow.kind == CLUSTER:
        cluster_id = workflow.optional_target and workflow.target.marked_cluster_id()
        if cluster_id and not system.rows("SELECT 1 FROM cluster WHERE cluster_id = %s", cluster_id):
            problems.append(f"the platform's ConfigMap {targets.MARKER_CONFIG_MAP} is still in the cluster")
        return problems
    if objects := workflow.target.object_names(name, (*targets.OBJECTS, "pods")):
        problems.insert(0, f"parts of a failed or removed model are still in the cluster: {', '.join(objects)}")
    if name in _routed_models(system):
        problems.append("the gateway still has a route to the model")
    return problems


def assert_nothing_left(world: World, limit: float) -> None:
    """Raise Broken if data of the current workflows remains `limit` seconds after their submission or cancellation."""
    system = platform_of(world)
    is_gone = has_no_problems("no row, Kubernetes object, route or reserved name")
    reason = f"The model or cluster was not completely cleaned up within {limit:g} s"
    for workflow in progress.current_workflows(system):

        def find_remains(_: Deadline, workflow: Workflow = workflow) -> list[str]:
            return find_leftovers(system, workflow)

        world.eventually(find_remains, is_gone, seconds_left(limit, workflow.changed_at), reason)


def disagreements(system: Platform) -> list[str]:
    """Describe each model that the application, database, gateway and cluster do not all list exactly once."""
    projects = {workflow.inputs["project_id"] for workflow in system.submitted_workflows if workflow.kind == MODEL}
    endpoints: list[Mapping[str, Any]] = []
    for project in sorted(projects):
        endpoints += system.endpoints(project)
    rows = system.rows("SELECT name, status FROM endpoint WHERE project_id = ANY(%s::uuid[])", list(projects))
    deployments = []
    for target in system.targets:
        deployments += target.list_objects("deployments")

    in_service = ("running", "unhealthy")
    counts_by_source = {
        "the application": Counter(endpoint["name"] for endpoint in endpoints if endpoint["status"] in in_service),
        "the database": Counter(row["name"] for row in rows if row["status"] in in_service),
        "the gateway": Counter(_routed_models(system)),
        "the cluster": Counter(deployment["metadata"]["labels"][targets.MODEL_LABEL] for deployment in deployments),
    }
    names: set[str] = set().union(*counts_by_source.values())
    problems = []
    for name in sorted(names):
        if any(counts[name] != 1 for counts in counts_by_source.values()):
            listings = ", ".join(f"{counts[name]} times in {source}" for source, counts in counts_by_source.items())
            problems.append(f"{name} appears {listings}")
    return problems


def _assert_stray_is_detected(system: Platform) -> None:
    """Prove that `disagreements` works: briefly add an empty Deployment, and raise Unknown if it is missed."""
    target = system.targets[0]
    labels = {targets.MODEL_LABEL: _STRAY_DEPLOYMENT}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "none", "image": "none"}]}}
    spec = {"replicas": 0, "selector": {"matchLabels": labels}, "template": template}
    system.cluster.create(
        "deployments", {"metadata": {"name": _STRAY_DEPLOYMENT, "labels": labels}, "spec": spec}, target.namespace
    )
    problems = disagreements(system)
    system.cluster.delete("deployments", _STRAY_DEPLOYMENT, target.namespace)
    if not any(_STRAY_DEPLOYMENT in problem for problem in problems):
        raise Unknown("the comparison is unreliable: it missed a Deployment that holdfast had added to test it")


def assert_agreement(world: World, limit: float) -> None:
    """Raise Broken unless all components list the same models within `limit` seconds after the last workflow ends."""
    system = platform_of(world)
    started = [
        workflow
        for workflow in system.submitted_workflows
        if any(response.status == 200 for response in workflow.submit_responses)
    ]
    progress.poll_until_ended(
        system,
        started,
        progress.WORKFLOW_TIMEOUT_S,
        f"The workflow did not end within {progress.WORKFLOW_TIMEOUT_S:g} s",
    )
    agreed = has_no_problems("a row, a route and a Deployment for each model, or none of them")
    since = time.monotonic()
    reason = "Application, database, gateway and cluster do not agree which models run"
    world.eventually(lambda _: disagreements(system), agreed, seconds_left(limit, since), reason)
    _assert_stray_is_detected(system)


def check_ran_once(system: Platform, workflow: Workflow) -> list[str]:
    """Return problems unless the workflow was accepted once, became one job, and ran each of its steps once."""
    if not system.rows("SELECT 1 FROM workflow WHERE id = %s AND accepted_at IS NOT NULL", workflow.id):
        return ["the cluster service has not yet acknowledged the request"]
    rows = system.rows(_JOBS_SQL, workflow.id, database=CLUSTERS_DB)
    jobs = {row["id"] for row in rows}
    problems = []
    if len(jobs) > 1:
        problems.append(f"the cluster service got the same request twice: it has {len(jobs)} jobs for the workflow")
    elif not jobs:
        problems.append("the cluster service has no job for the workflow")
    for (_, step), times in Counter((row["id"], row["step"]) for row in rows).items():
        if times > 1 and step != "publish":
            problems.append(f"step {step} ran {times} times")
    accepted = sum(response.status == 200 for response in workflow.submit_responses)
    if accepted != 1:
        problems.append(f"the submitted form was accepted {accepted} times")
    return problems


def assert_started_once(world: World) -> None:
    """Raise Broken unless the cluster service has run each current workflow exactly once, after all retries."""
    system = platform_of(world)

    def check_workflows(_: Deadline) -> list[str]:
        problems = []
        for workflow in progress.current_workflows(system):
            problems += check_ran_once(system, workflow)
        return problems

    ran_once = has_no_problems("one job, which runs each step once")
    world.eventually(check_workflows, ran_once, _ACKNOWLEDGEMENT_TIMEOUT_S, "The workflow was not started exactly once")
