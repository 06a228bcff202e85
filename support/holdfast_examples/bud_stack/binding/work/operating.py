"""What operators do with the work: start it, start it twice, cancel it, remove what it has made."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import partial

from holdfast_examples.bud_stack.binding import checks, reasons, stored
from holdfast_examples.bud_stack.binding.checks import Race, Withdrawn, attempted, not_accepted
from holdfast_examples.bud_stack.binding.platform import Platform
from holdfast_examples.bud_stack.binding.questions import asking
from holdfast_examples.bud_stack.binding.records import Person, Work
from holdfast_examples.bud_stack.binding.work import forms, orders, progress, witnesses
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests, RequestBatch

Deed = Callable[[Platform], object]
SWALLOWED = "a failure never reached the workflow: the order was accepted"
SAME_NAME = "two requests at the same moment both got the same name"


def _start(order: orders.Order, system: Platform) -> None:
    forms.press(system, order(system))


def _press(times: int, system: Platform) -> None:
    answers = forms.press(system, progress.the_work(system), times)
    system.world.things.put(RequestBatch("Starting the work", answers))
    system.world.things.put(
        InvalidRequests("Starting the work", [InvalidRequest("it", one, SWALLOWED) for one in answers])
    )


def _choose_again(system: Platform) -> None:
    (work,) = progress.the_work(system)
    changes, answer = stored.watch(system), system.ask(forms.choosing(system, work, work.entered["cluster_id"]))
    attempted(system.world, "Choosing the cluster", [InvalidRequest("the choice", answer, SWALLOWED)], changes)


def cancel(system: Platform, who: Person | None = None) -> None:
    """The work is cancelled by the operator, or by somebody else."""
    (work,) = progress.the_work(system)
    call = system.by(who or system.operator, forms.CANCELLING[work.kind], {"workflow_id": work.id})
    # While it goes on it changes by itself, and there is no time to lose.
    changes, begun = stored.watch(system) if work.now.status != progress.GOING else None, time.monotonic()
    attempt = InvalidRequests("The cancellation", [InvalidRequest("the cancellation", answer := system.ask(call))])
    system.world.things.put(replace(attempt, changes=changes) if changes else attempt)
    if answer.status == 200:
        work.changed, work.cancelled = begun, True


def _remove(system: Platform) -> None:
    """Every instance of the gateway has served it before, and so has it in mind."""
    deployed = orders.the_model(system)
    ask = partial(asking.everywhere, system, deployed)
    checks.demand_worked(ask())
    forms.press(system, [removal := forms.for_removal(system, deployed)])
    deployed.removed, still = True, "the gateway still accepts a removed model or a revoked key"
    system.world.things.put(Withdrawn("A question to the removed model", ask, removal.changed, still))


def _remove_again(system: Platform) -> None:
    progress.complete(system, progress.the_work(system))
    changes, answer = stored.watch(system), system.ask(progress.the_work(system)[0].button)
    attempted(system.world, "A second removal", [InvalidRequest("a second removal", answer)], changes)


def _remove_used(system: Platform) -> None:
    deployed, operator = orders.the_model(system), system.operator
    cluster, model = orders.the_cluster(system).made["cluster_id"], deployed.entered["model_id"]
    removals = {
        "cluster": (f"POST /clusters/{cluster}/delete-workflow", f"GET /clusters/{cluster}"),
        "model": (f"DELETE /models/{model}", f"GET /models/{model}"),
        "project": tuple(f"{verb} /projects/{deployed.entered['project_id']}" for verb in ("DELETE", "GET")),
    }
    calls, changes = [system.by(operator, removing) for removing, _ in removals.values()], stored.watch(system)
    tried = [
        InvalidRequest(
            f"removing the {what}", answer, f"something finished or still in use was changed: the {what} was removed"
        )
        for what, answer in zip(removals, system.ask_all(calls, 1), strict=True)
    ]
    attempted(system.world, "Removing what is in use", tried, changes)

    def afterwards() -> Sequence[str]:
        orders.set_up(system, [forms.for_removal(system, deployed)])
        if refused := not_accepted(answers := system.ask_all(calls, 1)):
            return refused
        going = Work(
            "cluster_deletion", "", answers[0].json_field("workflow_id"), pressed=answers[:1], changed=time.monotonic()
        )
        progress.complete(system, [going])
        looks = system.ask_all([system.by(operator, looking) for _, looking in removals.values()])
        found = [f"{one.path} is still answered {one.status}" for one in looks if one.status != 404]
        return [*found, *witnesses.remains(system, orders.the_cluster(system))]

    checks.allow(system.world, checks.UNUSED, afterwards)


def _race(fill: Callable[[Platform, str], Work], system: Platform) -> None:
    """Two forms with one name, started at the same moment; whoever wins is the work."""
    name = system.unique()
    answers = forms.press(system, both := [fill(system, name), fill(system, name)])
    system.current = [work for work in both if work.pressed[0].status == 200]
    system.world.things.put(Race(answers, system.reason(reasons.TAKEN.text), SAME_NAME))


def _named_model(system: Platform, name: str) -> Work:
    return forms.for_model(system, system.customer, orders.the_cluster(system), name=name)


DEEDS: Mapping[str, Deed] = {
    **{f"deploys {what}": partial(_start, order) for what, order in orders.MODELS.items()},
    **{f"adds {what}": partial(_start, order) for what, order in orders.OTHERS.items()},
    "deploys two models under one name at the same moment": partial(_race, _named_model),
    "adds two cloud models under one name at the same moment": partial(
        _race, lambda system, name: forms.for_cloud_model(system, name=name)
    ),
    "presses the button": partial(_press, 1),
    "presses the button twice": partial(_press, 2),
    "chooses the cluster again": _choose_again,
    "cancels the work": cancel,
    "removes the model": _remove,
    "removes the model again": _remove_again,
    "tries to remove the model's cluster, project and entry in the catalogue": _remove_used,
}
