"""What databases, cache and clusters say of the work: the platform's own pages are never the only witness."""

from __future__ import annotations

import json
import time
from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from math import ceil
from typing import Any

from holdfast import Deadline, HttpRequest, Unknown, World, expect, format_value
from holdfast.plugin.discovery import Json, amount
from holdfast_examples.bud_stack.binding.checks import left, nothing_wrong
from holdfast_examples.bud_stack.binding.platform import (
    CLUSTER_SERVICE,
    MODEL_SERVICE,
    OF_CLUSTERS,
    Platform,
    platform_of,
)
from holdfast_examples.bud_stack.binding.records import Work
from holdfast_examples.bud_stack.binding.work import forms, progress, targets
from holdfast_examples.bud_stack.binding.work.forms import CLOUD, CLUSTER, MODEL
from holdfast_examples.bud_stack.binding.work.targets import count_ready
from holdfast_examples.common.binding.responses import answered
from holdfast_examples.common.binding.rows import differences

UNKNOWN_THERE = "it is shown as available or running, and the cluster knows nothing of it"
_ANSWERED_S = 30.0  # seconds until an order whose answer was lost has been sent again, several times over
_BY_HAND = "added-by-hand"
_JOBS = """SELECT job.id, function_name AS step FROM job JOIN dbos.workflow_status ON workflow_uuid = job.id::text
  LEFT JOIN dbos.operation_outputs USING (workflow_uuid) WHERE workflow_id = %s"""


def in_catalogue(system: Platform, uri: str) -> Mapping[str, Any]:
    """What the model service says that a model needs and can do."""
    answer = system.inside(MODEL_SERVICE).ask(system.as_service(HttpRequest("GET", "/model-info/catalogue")))
    expect(answer, answered(200), "The model service does not tell what it offers")
    return dict(next(one for one in answer.json_field("models") if one["uri"] == uri))


def _once(place: str, rows: list[Any], wanted: Mapping[str, Any]) -> list[str]:
    if not rows:
        return [f"success was announced although nothing was stored yet: it is not in {place}"]
    twice = [f"it is {len(rows)} times in {place}"] if len(rows) > 1 else []
    return twice + [f"in {place} {text}" for text in differences(wanted, rows[0], list(wanted))]


def _cloud_model(system: Platform, work: Work) -> Iterator[str]:
    shown = system.listed(system.operator, f"/models/?table_source=model&name={work.name}&", "models")
    rows = system.rows("SELECT * FROM model WHERE name = %s AND status = 'active'", work.name)
    for place, found in (("the list", [one["model"] for one in shown]), ("the database", rows)):
        plain = [{**one, "tags": [{key: tag[key] for key in forms.TAGS[0]} for tag in one["tags"]]} for one in found]
        yield from _once(place, plain, work.entered)


def _size(node: Json) -> tuple[str, int, int]:
    """Name, millicores and MiB."""
    has = node["status"]["allocatable"]
    return node["metadata"]["name"], int(amount(has["cpu"]) * 1000), int(amount(has["memory"]) / amount("1Mi"))


def _cluster(system: Platform, work: Work) -> Iterator[str]:
    shown, nodes = forms.shown_cluster(system, work), system.cluster.list("nodes")
    if work.target.marked_as() != shown["cluster_id"]:
        yield f"{UNKNOWN_THERE}: the platform has left no mark in it"
    sizes = sorted(map(_size, nodes))
    real = {"name": work.name, "status": "available", "cpu_count": sum(cores for _, cores, _ in sizes) // 1000}
    real |= {"total_nodes": len(nodes), "available_nodes": count_ready(nodes)}
    yield from _once("the list", [shown], real)
    yield from _once("the database", system.rows("SELECT * FROM cluster WHERE name = %s", work.name), real)
    kept = system.rows("SELECT namespace FROM cluster WHERE name = %s", work.name, database=OF_CLUSTERS)
    yield from _once("the database of the cluster service", kept, {"namespace": work.target.namespace})
    told = system.inside(CLUSTER_SERVICE).ask(
        system.as_service(HttpRequest("GET", f"/cluster/{shown['cluster_id']}/nodes"))
    )
    if (
        known := sorted((one["name"], one["cpu_m"], one["memory_mi"]) for one in told.json_field("nodes") or ())
    ) != sizes:
        yield (
            f"its machines are shown with these millicores and MiB: {format_value(known)}, "
            f"and have {format_value(sizes)}"
        )


def _model(system: Platform, work: Work) -> Iterator[str]:
    ready, entered = len(work.target.instances(work.name)), work.entered
    wanted = ceil(entered["users"] / in_catalogue(system, entered["uri"])["capacity"])
    workloads = {target: len(target.listed("deployments", work.name)) for target in system.targets}
    if not (there := workloads.pop(work.target)):
        yield UNKNOWN_THERE
    elif there > 1 or ready != wanted:
        yield f"it has {there} workloads with {ready} ready instances, and one with {wanted} is promised"
    yield from (f"it is also in {target.namespace}, which nobody chose" for target, found in workloads.items() if found)
    shown = system.do(work.customer, f"GET /endpoints/{work.endpoint}/model-cluster-detail").json_field("result")
    flat = {
        **shown,
        **shown["deployment_config"],
        "cluster_id": shown["cluster"]["cluster_id"],
        "uri": shown["model"]["uri"],
    }
    same = {"name": work.name, "status": "running", "replicas": wanted, "concurrency": entered["users"]}
    yield from _once("the list", [flat], same | {name: entered[name] for name in ("cluster_id", "uri")})
    rows = system.rows("SELECT * FROM endpoint WHERE name = %s AND status <> 'deleted'", work.name)
    yield from _once("the database", rows, same | {name: entered[name] for name in ("project_id", "model_id")})
    kept = system.rows("SELECT * FROM deployment WHERE endpoint_name = %s", work.name, database=OF_CLUSTERS)
    yield from _once(
        "the database of the cluster service", kept, {"replicas": wanted, "cluster_id": entered["cluster_id"]}
    )


_WITNESSES: Mapping[str, Callable[[Platform, Work], Iterator[str]]] = {
    CLOUD: _cloud_model,
    CLUSTER: _cluster,
    MODEL: _model,
}


def untrue(system: Platform) -> list[str]:
    """What is otherwise than the platform shows of the work, or than it was entered; at one look."""
    return [text for work in progress.the_work(system) for text in _WITNESSES[work.kind](system, work)]


def _routes(system: Platform) -> list[str]:
    """The names of the scenario's models that the gateway can reach."""
    names = [
        json.loads(text)["providers"]["vllm"]["model_name"] for text in system.of_gateway("model_table:*").values()
    ]
    return [name for name in names if system.mark in name]


def remains(system: Platform, work: Work) -> list[str]:
    """What is still there of work that has failed, or of a model that was removed."""
    if work.kind == CLOUD:
        return ["it is in the catalogue"] * len(system.rows("SELECT 1 FROM model WHERE name = %s", work.name))
    table, kept, column = (
        ("cluster", "cluster", "name") if work.kind == CLUSTER else ("endpoint", "deployment", "endpoint_name")
    )
    rows = system.rows(f"SELECT status FROM {table} WHERE name = %s AND status <> 'deleted'", work.name)  # noqa: S608
    found = [f"its name is still taken: it is {one['status']}" for one in rows]
    if system.rows(f"SELECT 1 FROM {kept} WHERE {column} = %s", work.name, database=OF_CLUSTERS):  # noqa: S608
        found.append("the cluster service still knows it")
    if work.kind == CLUSTER:
        mark = work.target.marked_as()
        stray = mark and not system.rows("SELECT 1 FROM cluster WHERE cluster_id = %s", mark)
        return found + (["the platform's mark is still in the cluster"] if stray else [])
    if objects := work.target.objects(work.name, (*targets.OBJECTS, "pods")):
        found.insert(0, f"parts of a failed or removed model are still in the cluster: {', '.join(objects)}")
    return found + (["the gateway still has its route"] if work.name in _routes(system) else [])


def demand_nothing_left(world: World, limit: float) -> None:
    """Raises Broken unless nothing of the work is left so many seconds after it was started or cancelled."""
    system = platform_of(world)
    for work in progress.the_work(system):
        look, reason = lambda _, one=work: remains(system, one), f"Something of it is left after {limit:g} s"
        world.eventually(look, nothing_wrong("no row, object, route or name"), left(limit, work.changed), reason)


def disagreements(system: Platform) -> list[str]:
    """Of each model of the scenario that one witness knows: who knows it not, or twice."""
    projects = {work.entered["project_id"] for work in system.ordered if work.kind == MODEL}
    shown = [
        one
        for project in sorted(projects)
        for one in system.listed(system.operator, f"/endpoints/?project_id={project}&", "endpoints")
    ]
    rows = system.rows("SELECT name, status FROM endpoint WHERE project_id = ANY(%s::uuid[])", list(projects))
    workloads = [one for target in system.targets for one in target.listed("deployments")]
    known = {
        "the application": Counter(one["name"] for one in shown if one["status"] in ("running", "unhealthy")),
        "the database": Counter(one["name"] for one in rows if one["status"] in ("running", "unhealthy")),
        "the gateway": Counter(_routes(system)),
        "the cluster": Counter(one["metadata"]["labels"][targets.MODEL] for one in workloads),
    }
    return [
        f"{name} is known {', '.join(f'{seen[name]} times to {who}' for who, seen in known.items())}"
        for name in sorted({name for seen in known.values() for name in seen})
        if any(seen[name] != 1 for seen in known.values())
    ]


def _demand_sight(system: Platform) -> None:
    """A workload that nobody has ordered must be found, or agreement means nothing. It has no instances."""
    target, labels = system.targets[0], {targets.MODEL: _BY_HAND}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "none", "image": "none"}]}}
    spec = {"replicas": 0, "selector": {"matchLabels": labels}, "template": template}
    system.cluster.create(
        "deployments", {"metadata": {"name": _BY_HAND, "labels": labels}, "spec": spec}, target.namespace
    )
    found = disagreements(system)
    system.cluster.delete("deployments", _BY_HAND, target.namespace)
    if not any(_BY_HAND in text for text in found):
        raise Unknown("a workload that was added by hand is not found, so nobody knows whether all agree")


def demand_agreement(world: World, limit: float) -> None:
    """Raises Broken unless everybody knows the same models so many seconds after the last work has ended."""
    system = platform_of(world)
    started = [work for work in system.ordered if any(one.status == 200 for one in work.pressed)]
    progress.follow(system, started, progress.USUAL_S, "The work does not end")
    agreed, since = nothing_wrong("a row, a route and a workload for each model, or none of them"), time.monotonic()
    reason = "Application, database, gateway and cluster do not agree which models run"
    world.eventually(lambda _: disagreements(system), agreed, left(limit, since), reason)
    _demand_sight(system)


def repetitions(system: Platform, work: Work) -> list[str]:
    """What speaks against one order, one workflow and each step once."""
    if not system.rows("SELECT 1 FROM workflow WHERE id = %s AND accepted_at IS NOT NULL", work.id):
        return ["the order is still unanswered"]
    rows = system.rows(_JOBS, work.id, database=OF_CLUSTERS)
    jobs, steps = {one["id"] for one in rows}, Counter((one["id"], one["step"]) for one in rows)
    found = [f"the cluster service got the same order twice: it has {len(jobs)} workflows"] if len(jobs) > 1 else []
    found += [] if jobs else ["the cluster service has no workflow for it"]
    found += [
        f"{step} was carried out {times} times" for (_, step), times in steps.items() if times > 1 and step != "publish"
    ]
    accepted = sum(one.status == 200 for one in work.pressed)
    return found + ([f"the button was accepted {accepted} times"] if accepted != 1 else [])


def demand_started_once(world: World) -> None:
    """Raises Broken when the cluster service has the work twice, also after every order has been answered."""
    system = platform_of(world)

    def look(_: Deadline) -> list[str]:
        return [text for work in progress.the_work(system) for text in repetitions(system, work)]

    world.eventually(
        look, nothing_wrong("one workflow, each step once"), _ANSWERED_S, "The work was not started exactly once"
    )
