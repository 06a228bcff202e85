"""Forms with a mistake, each in a step that would be good without it."""

from __future__ import annotations

import secrets
from collections.abc import Callable, Mapping
from typing import Any

import yaml

from holdfast import HttpRequest, World
from holdfast_examples.bud_stack.binding import checks, stored
from holdfast_examples.bud_stack.binding.checks import Mistaken, attempted, not_accepted
from holdfast_examples.bud_stack.binding.platform import Platform, platform_of
from holdfast_examples.bud_stack.binding.records import Work
from holdfast_examples.bud_stack.binding.work import forms, orders, progress, targets, troubles
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.common.binding.former_cells import mistakes_of, reworded
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests

ACCEPTED = "invalid input was accepted"
Mistake = tuple[Callable[[Platform, Work], HttpRequest], str]  # the step that has it, and what its refusal must name


def _wish(named: str, **wrong: Any) -> Mistake:
    return lambda system, work: forms.wishing(system, work, **wrong), named


def _cluster_away(system: Platform, work: Work) -> HttpRequest:
    troubles.lock_out(system.world)
    troubles.demand_shown(system.world, troubles.STATES["the cluster is shown as not available"], progress.USUAL_S)
    return forms.choosing(system, work, forms.shown_cluster(system, orders.the_cluster(system))["cluster_id"])


# Each number is just beyond what the platform allows.
_OF_MODELS: Mapping[str, Mistake] = {
    "a name that is taken": (
        lambda system, work: forms.wishing(system, work, name=orders.the_model(system).name.upper()),
        "name_taken",
    ),
    "an empty name": _wish("endpoint_name", name=""),
    "a name with a slash": _wish("endpoint_name", name="one/two"),
    "a name of 101 characters": _wish("endpoint_name", name="a" * 101),
    "no users": _wish("concurrent_requests", users=0),
    "an expected answer length over the limit": _wish("avg_sequence_length", avg_sequence_length=200_001),
    "an expected question length below zero": _wish("avg_context_length", avg_context_length=-1),
    "a speed target of over a minute until the first word": _wish("ttft", ttft=[1, 60_001]),
    "a speed target of over 1000 words a second": _wish(
        "per_session_tokens_per_sec", per_session_tokens_per_sec=[0, 1001]
    ),
    "a speed target of over ten minutes for a whole answer": _wish("e2e_latency", e2e_latency=[0, 601]),
    "a cluster that is not available": (_cluster_away, "cluster_unavailable"),
    "a step that the form does not have": (
        lambda system, work: system.by(system.operator, forms.DEPLOYING, forms.step(work, 7)),  # it has six
        "step_number",
    ),
}
# Table cell of release 15a9604 -> today's.
_FORMERLY = {
    "answers that are too long": "an expected answer length over the limit",
    "questions of a negative length": "an expected question length below zero",
    "a first word after more than a minute": "a speed target of over a minute until the first word",
    "more than 1000 words a second": "a speed target of over 1000 words a second",
    "an answer after more than ten minutes": "a speed target of over ten minutes for a whole answer",
    "a cluster that is away": "a cluster that is not available",
}


def _good_file() -> str:
    """Nobody will open it."""
    return targets.access_file("https://cluster.example.com", "models", "", secrets.token_hex(16))


def _file(named: str, text: str | None = None, name: str = "cluster.yaml", without: str = "") -> Mistake:
    def step(system: Platform, work: Work) -> HttpRequest:
        rest = {key: value for key, value in yaml.safe_load(_good_file()).items() if key != without}
        return forms.giving_access(system, work, yaml.safe_dump(rest) if text is None else text, name)

    return step, named


_OF_CLUSTERS: Mapping[str, Mistake] = {
    "an access file that cannot be read": _file("cannot be read", "{ not: [closed"),
    "an empty access file": _file("is empty", ""),
    "an access file that names no cluster": _file("names no cluster", without="clusters"),
    "an access file that names no user": _file("names no user", without="users"),
    "a file of another kind": _file("another ending", name="cluster.pdf"),
}


def _try(system: Platform, work: Work, known: Mapping[str, Mistake], table: Any, good: HttpRequest) -> InvalidRequests:
    calls = {name: known[name][0](system, work) for name in mistakes_of(reworded(table, _FORMERLY), known)}
    changes, answers = stored.watch(system), system.ask_all(list(calls.values()), 1)
    tried = [
        Mistaken(name, answer, f"{ACCEPTED}: {name}", known[name][1])
        for name, answer in zip(calls, answers, strict=True)
    ]
    checks.allow(system.world, checks.CORRECTED, lambda: not_accepted([system.ask(good)]))
    return attempted(system.world, "A form with a mistake", tried, changes)


def in_model_form(world: World, table: Any) -> InvalidRequests:
    """Each mistake of the table, in the same form."""
    demand_open(world.installation.profile, "refusal_codes")
    system = platform_of(world)
    work = forms.begin_model(system, system.customer)
    return _try(system, work, _OF_MODELS, table, forms.wishing(system, work))


def in_cluster_form(world: World, table: Any) -> InvalidRequests:
    """Each mistake of the table, in the same form."""
    system = platform_of(world)
    work = forms.begin_cluster(system)
    return _try(system, work, _OF_CLUSTERS, table, forms.giving_access(system, work, _good_file()))


def go_on_as_stranger(system: Platform) -> None:
    """Another customer sends the next step of a form."""
    work = forms.begin_model(system, system.customer, by=system.customer)
    call, changes = system.by(system.new_customer(), forms.DEPLOYING, forms.step(work, 2)), stored.watch(system)
    tried = InvalidRequest(
        "the step", system.ask(call), "a stranger could read or change what belongs to another customer"
    )
    attempted(system.world, "The step of a stranger", [tried], changes)
    own = system.by(system.customer, forms.DEPLOYING, forms.step(work, 2))
    checks.allow(system.world, checks.OWNER, lambda: not_accepted([system.ask(own)]))


def choose_anyway(system: Platform) -> InvalidRequests:
    """The operator chooses the cluster for another model, however it is."""
    work, cluster = forms.begin_model(system, system.customer), forms.shown_cluster(system, orders.the_cluster(system))
    system.surely(forms.wishing(system, work))
    answer = system.ask(forms.choosing(system, work, cluster["cluster_id"]))
    return InvalidRequests("Choosing the cluster", [InvalidRequest("the choice", answer)])
