"""Following the work as an operator does, and what its progress must look like."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import pairwise

from holdfast import ComplaintMatcher, Deadline, Unknown, World, expect, format_value, without_complaints
from holdfast_examples.bud_stack.binding.checks import left, not_accepted, nothing_wrong, often
from holdfast_examples.bud_stack.binding.platform import GATEWAY, Platform, bearing, platform_of
from holdfast_examples.bud_stack.binding.records import Sight, Work
from holdfast_examples.bud_stack.binding.work.forms import CLUSTER, MODEL

STEPS = {
    CLUSTER: (
        "determine_cluster_platform",
        "check_duplicate_config",
        "verify_cluster_connection",
        "configure_cluster",
        "fetch_cluster_info",
    ),
    MODEL: (
        "verify_cluster_connection",
        "transfer_model_to_cluster",
        "deploy_to_engine",
        "verify_deployment_status",
        "run_performance_benchmark",
    ),
}
GOING, DONE, LOST = "in_progress", "completed", "failed"  # of a workflow
COMPLETED, FAILED, TERMINATED = "COMPLETED", "FAILED", "TERMINATED"  # of a step
USUAL_S = 60.0  # seconds in which any work is promised to end, well or not
ENGINE_PORT = 8000
_RANKS = {"": 0, "STARTED": 1, "RUNNING": 2}  # every end is above them

# How far the work may have come, in the words of the features.
MILESTONES: Mapping[str, Callable[[Sight], bool]] = {
    "its first step": lambda seen: bool(seen.steps),
    "the start of the model": lambda seen: "verify_deployment_status" in seen.steps,
    "the clean-up": lambda seen: FAILED in seen.steps.values(),
}


@dataclass(frozen=True, slots=True)
class Cause:
    """Why work ends badly: what its reason says, at which step, and how that one ends."""

    words: str
    step: str | None = ""  # empty: any; None: the work has no steps
    end: str = FAILED


CAUSES = {
    "the model is damaged": Cause("damaged", "transfer_model_to_cluster"),
    "the model keeps crashing": Cause("crashing", "verify_deployment_status"),
    "the model does not get ready": Cause("not become ready", "verify_deployment_status"),
    "the model only answers with errors": Cause("errors", "run_performance_benchmark"),
    "the cluster cannot be reached": Cause("not reachable", "determine_cluster_platform"),
    "the cluster refuses the access file": Cause("not authorized", "determine_cluster_platform"),
    "the cluster was added before": Cause("already onboarded", "check_duplicate_config"),
    "a right is missing": Cause("missing permission: delete deployments", "verify_cluster_connection"),
    "the origin of the model is unknown": Cause("unknown origin", None),
    "the work was cancelled": Cause("Cancelled by user", end=TERMINATED),
}


def the_work(system: Platform) -> Sequence[Work]:
    """What was ordered last. Raises Unknown when nothing was."""
    if not system.current:
        raise Unknown("no step has ordered anything yet")
    return system.current


def _is_offered(system: Platform, work: Work) -> bool:
    """Whether people could choose the cluster, or the gateway knows the model."""
    if work.kind == CLUSTER:
        return any(
            one["name"] == work.name for one in system.listed(system.operator, "/clusters/clusters?", "clusters")
        )
    answer = system.service(GATEWAY).ask(bearing(work.key["key"], "GET /v1/models"))
    if answer.status != 200:
        raise Unknown(f"the gateway does not say what a key opens: {answer}")
    return work.name in answer.text


def look_at(system: Platform, works: Sequence[Work], *, closely: bool = False) -> None:
    """Once at each that goes on. `closely`: also whether it is offered too early. Raises Unknown without an answer."""
    going = [work for work in works if work.now.status == GOING]
    offered = {work: _is_offered(system, work) for work in going if closely and work.kind in STEPS}
    answers = system.ask_all([system.by(system.operator, f"GET /workflows/{work.id}") for work in going])
    for work, answer in zip(going, answers, strict=True):
        work.see(answer)
        if answer.status == 200 and work in offered and STEPS[work.kind][-1] not in work.now.steps:
            work.early = bool(work.early) or offered[work]
    for action in system.meanwhile:
        action()
    if going and (wrong := not_accepted(answers)):
        raise Unknown(wrong[0])


def follow(
    system: Platform,
    works: Sequence[Work],
    within: float,
    reason: str,
    until: Callable[[Sight], bool] = lambda _: False,
    *,
    closely: bool = False,
) -> None:
    """Until each has ended, or has come so far. Raises Broken when one has not in time."""

    def look(_: Deadline) -> list[str]:
        look_at(system, works, closely=closely)
        return [f"it is {work.now}" for work in works if work.now.status == GOING and not until(work.now)]

    if any(work.now.status == GOING for work in works):
        system.world.eventually(look, nothing_wrong("work that goes on to its end"), within, reason, pause=often)


def _demand_started(works: Sequence[Work]) -> None:
    refused = [work for work in works if all(one.status != 200 for one in work.pressed)]
    found = [text for work in refused for text in not_accepted(work.pressed)]
    expect(found, nothing_wrong("an order that is accepted"), "The work was not even begun")


def await_milestone(world: World, reached: Callable[[Sight], bool]) -> None:
    """Raises Broken when the work does not come so far, and Unknown when it is over already."""
    system = platform_of(world)
    _demand_started(works := the_work(system))
    follow(system, works, USUAL_S, "The work does not go on", reached)
    if over := [work for work in works if work.now.status != GOING]:
        raise Unknown(f"the work was over before anything could happen to it: {over[0].now}")


def counts(system: Platform, work: Work) -> dict[str, int]:
    """How many questions each instance of a model says that it was asked. Raises Unknown when one does not say."""
    pods = work.target.instances(work.name)
    told = {pod.name: system.observer.ask_http(f"http://{pod.ip}:{ENGINE_PORT}/calls") for pod in pods}
    if silent := [name for name, answer in told.items() if answer.status != 200]:
        raise Unknown(f"{', '.join(silent)} does not say how many questions it was asked")
    return {name: int(answer.json()["total"]) for name, answer in told.items()}


def complete(system: Platform, works: Sequence[Work], limit: float = USUAL_S, *, closely: bool = False) -> None:
    """Raises Broken unless each is completed so many seconds after it was started."""
    _demand_started(works)
    reason = f"The work was not completed within {limit:g} s"
    follow(system, works, left(limit, min(work.changed for work in works)), reason, closely=closely)
    found = [f"it is {work.now}" for work in works if work.now.status != DONE]
    expect(found, nothing_wrong("work that is completed"), reason)
    for work in (work for work in works if work.kind == MODEL and work.counted is None):
        work.counted = counts(system, work)


def demand_completed(world: World, limit: float) -> None:
    """The same of what was ordered last."""
    system = platform_of(world)
    complete(system, the_work(system), limit, closely=True)


def demand_failed(world: World, limit: float, cause: Cause) -> None:
    """Raises Broken unless the work ends as failed, and the operator has seen why in time."""
    system = platform_of(world)
    works = the_work(system)
    if cause.end == TERMINATED and not all(work.cancelled for work in works):
        raise Unknown("no cancellation was accepted: the work may have been over when it came")
    follow(system, works, left(USUAL_S, works[0].changed), "A failure never reached the workflow")
    for work in works:
        expect(work, has_failed(cause, limit), "The operator was not told in time why the work has ended")


def has_failed(cause: Cause, limit: float) -> ComplaintMatcher[Work]:
    """Matches failed work whose step showed the cause `limit` seconds after it had begun, and was the last one."""

    def complaints(work: Work) -> list[str]:
        end, went_on = work.now, "work went on after the cancellation" if cause.end == TERMINATED else "it went on"
        if end.status != LOST:
            return [f"{went_on}: it is {end}"]
        if cause.words not in end.reason:
            return [f'its reason is "{end.reason}"']
        if cause.step is None:
            return [f"it was shown after {end.at - work.changed:.1f} s"] if end.at - work.changed > limit else []
        step = cause.step or next((name for name, status in end.steps.items() if status == cause.end), "")
        if end.steps.get(step) != cause.end or cause.words not in end.said[step]:
            return [f"{step or 'no step'} is not shown as {cause.end} with the cause: {format_value(end.steps)}"]
        order = STEPS[work.kind]
        found = [f"{went_on}: {name} was begun" for name in order[order.index(step) + 1 :] if name in end.steps]
        begun = max(work.changed, next(one.at for one in work.sights if step in one.steps))
        took = next(one.at for one in work.sights if one.steps.get(step) == cause.end) - begun
        return found + ([f"it was shown {took:.1f} s after the step began"] if took > limit else [])

    return without_complaints(f'failed work that says "{cause.words}" within {limit:g} s', complaints)


def _backwards(before: Sight, after: Sight) -> Iterator[str]:
    for name, was in before.steps.items():
        now = after.steps.get(name, "")
        if now != was and _RANKS.get(now, len(_RANKS)) <= _RANKS.get(was, len(_RANKS)):
            yield f"something finished or still in use was changed: {name} went from {was} to {now or 'nothing'}"
    if before.eta is not None and after.eta is not None and after.eta > before.eta:
        yield f"the remaining time grew from {before.eta} to {after.eta} minutes"


def moves_forward() -> ComplaintMatcher[Work]:
    """Matches completed work whose steps began in their order, and of which nothing ever went back."""

    def complaints(work: Work) -> list[str]:
        order, end = STEPS[work.kind], work.now
        if not any(one.status == GOING and one.steps for one in work.sights):
            raise Unknown("nobody has seen the work while it went on")
        found = [text for before, after in pairwise(work.sights) for text in _backwards(before, after)]
        found += [f"{name} is {end.steps.get(name, 'not shown')}" for name in order if end.steps.get(name) != COMPLETED]
        gaps = [list(one.steps) for one in work.sights if list(one.steps) != list(order[: len(one.steps)])]
        found += [f"steps were shown out of their order: {', '.join(gaps[0])}"] if gaps else []
        return found + ([f"{end.eta} minutes are to go at the end"] if end.eta != 0 else [])

    return without_complaints("every step in its order, and nothing that goes back", complaints)


def was_not_offered_early() -> ComplaintMatcher[Work]:
    """Matches work of which nobody could make use before its last step."""

    def complaints(work: Work) -> list[str]:
        if work.early is None:
            raise Unknown("nobody has looked before the last step whether it was offered")
        return [f"{work.name} was offered before its last step had begun"] if work.early else []

    return without_complaints("not offered before the last step", complaints)


def demand_of_each(world: World, matcher: ComplaintMatcher[Work], reason: str) -> None:
    """Raises Broken unless all that was ordered last is like this."""
    for work in the_work(platform_of(world)):
        expect(work, matcher, reason)
