"""What can happen to the work, to a deployed model and to its cluster, and what the platform must make of it."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass

from holdfast import Deadline, ScenarioFaults, Unknown, World, expect
from holdfast_examples.bud_stack.binding.checks import await_moment, left, not_accepted, nothing_wrong, often
from holdfast_examples.bud_stack.binding.platform import ANSWER_S, CLUSTER_SERVICE, GATEWAY, Platform, platform_of
from holdfast_examples.bud_stack.binding.questions import asking
from holdfast_examples.bud_stack.binding.records import Work
from holdfast_examples.bud_stack.binding.work import forms, orders, progress
from holdfast_examples.bud_stack.binding.work.forms import CLOUD
from holdfast_examples.common.binding import shared_faults
from holdfast_examples.common.binding.doors import demand_open

_UNANSWERED = {502: "model_error", 504: "model_timeout"}  # how the gateway says that a model has not answered


@dataclass(frozen=True, slots=True)
class Hit:
    """When something was last done to a cluster of the scenario, on the suite's clock."""

    at: float
    instance: str = ""  # of a model, if one was killed


def await_rest(world: World) -> None:
    """Everything that comes before a fault is done now, so that the fault itself comes at once."""
    shared_faults.prepare_direct_fault(world)


def sit_out(world: World) -> None:
    """Until what was broken has lasted as long as was said, also where no customer is watching."""
    faults = ScenarioFaults(world)
    faults.require_injected()
    await_moment(world, max((injection.until for injection in faults.active()), default=0.0))
    faults.wait_for_end()


# These happen in a namespace of the scenario's own, which goes with it: there is nothing to guard or to mend.


def kill_instance(world: World) -> None:
    """One of the model's."""
    deployed = orders.the_model(platform_of(world))
    if not (pods := deployed.target.instances(deployed.name)):
        raise Unknown("no instance of the model is ready that could be killed")
    fault = deployed.target.prepare_kill(pods[0], world.suite.profile.observer.image)
    world.things.put(Hit(time.monotonic(), pods[0].name))
    fault.inject(deployed.target.cluster)


def delete_workload(world: World) -> None:
    """As somebody does who tidies up in the cluster."""
    deployed = orders.the_model(platform_of(world))
    world.things.put(Hit(time.monotonic()))
    for one in deployed.target.listed("deployments", deployed.name):
        deployed.target.cluster.delete("deployments", one["metadata"]["name"], deployed.target.namespace)
    deployed.removed = True


def lock_out(world: World) -> None:
    """The first cluster takes the platform's rights away, until the scenario ends at the latest."""
    target = orders.the_cluster(platform_of(world)).target
    world.things.put(Hit(time.monotonic()))
    world.register("let the platform into its cluster again", lambda: let_in(world), keepable=False)
    target.lock_out()


def let_in(world: World) -> None:
    """It gives them back."""
    target = orders.the_cluster(platform_of(world)).target
    world.things.put(Hit(time.monotonic()))
    target.lock_out()  # they may be there already
    target.let_in()


def _cluster_is(status: str) -> Callable[[Platform], list[str]]:
    def complaints(system: Platform) -> list[str]:
        first, *others = (forms.shown_cluster(system, one) for one in system.ordered if one.kind == forms.CLUSTER)
        found = [f"another cluster is {one['status']}" for one in others if one["status"] != "available"]
        return found + ([] if first["status"] == status else [f"it is {first['status']}"])

    return complaints


def _model_has_failed(system: Platform) -> list[str]:
    deployed = orders.the_model(system)
    shown = system.do(deployed.customer, f"GET /endpoints/{deployed.endpoint}/model-cluster-detail").json_field(
        "result"
    )
    found = [] if shown["status"] == "failure" and shown["reason"] else [f"it is {shown['status']}: {shown['reason']}"]
    return found + ["the gateway still has its route"] * len(system.of_gateway(f"model_table:{deployed.endpoint}"))


# What the platform may show, in the words of the features -> what speaks against it.
STATES: Mapping[str, Callable[[Platform], list[str]]] = {
    "the model is shown as failed": _model_has_failed,
    "the cluster is shown as not available": _cluster_is("not_available"),
    "the cluster is shown as available": _cluster_is("available"),
}


def demand_shown(world: World, complaints: Callable[[Platform], list[str]], limit: float) -> None:
    """Raises Broken unless the platform shows it so many seconds after it has happened."""
    system, within = platform_of(world), left(limit, world.things.get(Hit).at)
    reason = f"The platform does not show within {limit:g} s what has happened in the cluster"
    world.eventually(lambda _: complaints(system), nothing_wrong("what is so in the cluster"), within, reason)


def still_down(system: Platform, killed: str) -> list[str]:
    """Why the model has not answered from another instance. Raises Broken when a customer is not told clearly."""
    demand_open(system.profile, "refusal_codes")
    deployed = orders.the_model(system)
    lives = any(one["metadata"]["name"] == killed for one in deployed.target.listed("pods", deployed.name))
    (answer,) = system.service(GATEWAY).send_all([asking.question(deployed, "Are you back?")], within=ANSWER_S)
    clear = answer.status == 200 or _UNANSWERED.get(answer.status, "") == answer.json_field("error.code")
    expect(
        [] if clear else [str(answer)], nothing_wrong("an answer or a clear error"), "A customer was not told clearly"
    )
    return [f"{killed} is still there"] if lives else not_accepted([answer])


def demand_back(world: World, limit: float) -> None:
    """Raises Broken unless the model answers again in time, and everybody was told clearly until then."""
    system, hit = platform_of(world), world.things.get(Hit)
    reason, back = f"The model did not answer again within {limit:g} s", nothing_wrong("an answer from a new instance")
    world.eventually(lambda _: still_down(system, hit.instance), back, left(limit, hit.at), reason, pause=often)


def steps_since(system: Platform, earlier_uids: Collection[str]) -> list[tuple[str, str]]:
    """Workflow and name of each step that the successor of a lost cluster service has begun, by its log."""
    pods = [pod for pod in system.parts.ready_pods(CLUSTER_SERVICE) if pod.uid not in earlier_uids]
    container = system.profile.entry(CLUSTER_SERVICE).container
    lines = [line for pod in pods for line in system.cluster.logs(system.namespace, pod.name, container).splitlines()]
    events = [json.loads(line) for line in lines if '"step_started"' in line]
    return [(one["workflow_id"], one["step"]) for one in events]


def repeated(begun: Sequence[tuple[str, str]], finished: Mapping[str, Sequence[str]]) -> list[str]:
    """Which of these steps had been finished before, by their workflows."""
    return [
        f"{step} was finished, and was begun again" for workflow, step in begun if step in finished.get(workflow, ())
    ]


def demand_resumed(world: World, limit: float) -> None:
    """Raises Broken unless another cluster service goes on in time, and begins nothing again that was finished."""
    system, lost = platform_of(world), shared_faults.latest_deletion(world)
    (work,) = progress.the_work(system)
    ends = (progress.COMPLETED, progress.FAILED)
    finished = {one.id: [name for name, status in one.now.steps.items() if status in ends] for one in system.ordered}

    def look(_: Deadline) -> list[str]:
        progress.look_at(system, [work])
        if any(workflow == work.id for workflow, _ in steps_since(system, lost.others)):
            return []
        if work.now.status != progress.GOING:  # without a sight, whoever waits calls it unknown
            ended.append(work)
        return ["nobody goes on with it"]

    ended: list[Work] = []
    try:
        world.eventually(
            look, nothing_wrong("another instance that goes on"), left(limit, lost.at), "The work was left lying"
        )
    except AssertionError as broken:
        if ended:
            raise Unknown("the work was over before the cluster service was lost") from broken
        raise
    progress.follow(system, [work], progress.USUAL_S, "The work does not end")
    found = repeated(steps_since(system, lost.others), finished)
    expect(found, nothing_wrong("no finished step again"), "Work was done twice after the crash")


def lost_place(system: Platform) -> list[str]:
    """Unless the form is where it was, or has failed with the reason."""
    (work,) = progress.the_work(system)
    progress.look_at(system, [work])
    if work.now.status == progress.LOST:
        return [] if "is away" in work.now.reason else [f'it has failed with the reason "{work.now.reason}"']
    started = system.rows("SELECT 1 FROM workflow WHERE id = %s AND triggered_at IS NOT NULL", work.id)
    return [f"it is {work.now}, although nobody works on it"] if started else []


def going_on(system: Platform) -> list[str]:
    """What the operator is told who tries again: with the same form, or with a new one where that has failed."""
    (work,) = progress.the_work(system)
    progress.look_at(system, [work])
    if work.kind == CLOUD:
        work = forms.for_cloud_model(system)
    elif refused := not_accepted([system.ask(forms.choosing(system, work, work.entered["cluster_id"]))]):
        return refused
    return not_accepted(forms.press(system, [work]))


def demand_going_on(world: World, limit: float) -> None:
    """Raises Broken unless the order is accepted in time after the failure, and is then completed."""
    system = platform_of(world)
    ScenarioFaults(world).wait_for_end()
    reason = f"The operator could not go on within {limit:g} s after the failure"
    world.eventually(lambda _: going_on(system), nothing_wrong("an order that is accepted"), limit, reason)
    progress.complete(system, progress.the_work(system))
