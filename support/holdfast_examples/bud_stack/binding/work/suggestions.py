"""Compares the clusters that the platform suggests for a model with the free capacity in their ResourceQuotas."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from math import ceil
from typing import Any

from holdfast import ComplaintMatcher, HttpResponse, format_value, without_complaints
from holdfast_examples.bud_stack.binding import checks, stored
from holdfast_examples.bud_stack.binding.checks import not_accepted
from holdfast_examples.bud_stack.binding.platform import Platform
from holdfast_examples.bud_stack.binding.work import forms, orders, targets, witnesses
from holdfast_examples.bud_stack.binding.work.forms import CLUSTER, ORDINARY
from holdfast_examples.common.binding.rejections import InvalidRequest

IGNORED = "the suggestion ignores the clusters' free capacity"
_SMALL_CLUSTER_PODS = 2
_LARGE_CLUSTER_PRICE = 2.0  # twice the default


@dataclass(frozen=True, slots=True)
class Wish:
    """The requirements of a deployment for which the operator requests cluster suggestions."""

    users: Callable[[int], int]  # computes the concurrent users from the number that the first cluster can serve
    uri: str = ORDINARY
    speed: Mapping[str, Any] = field(default_factory=dict)  # performance targets that no model can meet


WISHES = {
    "as many users as the small cluster can serve": Wish(lambda max_users: max_users),
    "one user more than the small cluster can serve": Wish(lambda max_users: max_users + 1),
    "a model that is too large": Wish(lambda _: 1, "bud/echo-large"),
    # 1000 is the highest target that the form accepts.
    "a speed that no model reaches": Wish(lambda _: 1, speed={"per_session_tokens_per_sec": [1000, 1000]}),
}


@dataclass(frozen=True, slots=True)
class Suggested:
    """The platform's cluster suggestions, and the ones that holdfast expects."""

    answer: HttpResponse
    own: Sequence[str]  # the names of all the scenario's clusters
    fitting: Sequence[str]  # those with enough capacity, the cheapest first
    instances: int  # the replicas that the deployment needs
    why_none: str  # text that the response's reason must contain if no cluster fits


def add_two_clusters(system: Platform) -> None:
    """Add a small, cheap cluster and a large, expensive one, so that both price and capacity affect the
    suggestions.
    """
    both = [targets.make(system, pods=_SMALL_CLUSTER_PODS), targets.make(system, price=_LARGE_CLUSTER_PRICE)]
    orders.set_up(system, [forms.for_cluster(system, target) for target in both])


def ask_for(system: Platform, requirements: Wish) -> Suggested:
    """Fill in a deployment form with these requirements, fetch the suggested clusters, and compute the right ones."""
    model = witnesses.in_catalogue(system, requirements.uri)
    clusters = [workflow for workflow in system.ordered if workflow.kind == CLUSTER]
    users = requirements.users(clusters[0].target.room_for(model) * model["capacity"])
    deployment = forms.begin_model(system, system.customer, requirements.uri)
    replicas = ceil(users / model["capacity"])
    system.surely(forms.wishing(system, deployment, users, **requirements.speed))
    response = system.ask(system.by(system.operator, f"GET /clusters/recommended/{deployment.id}"))

    fitting = [cluster for cluster in clusters if cluster.target.room_for(model) >= replicas and not requirements.speed]
    fitting.sort(key=lambda cluster: cluster.target.price)
    all_names = [cluster.name for cluster in clusters]
    fitting_names = [cluster.name for cluster in fitting]
    return Suggested(response, all_names, fitting_names, replicas, "targets" if requirements.speed else "capacity")


def are_right(limit: float) -> ComplaintMatcher[Suggested]:
    """Match suggestions that list exactly the clusters with enough capacity, the cheapest first.

    If no cluster fits, the response must say why. It must arrive within `limit` seconds.
    """

    def complaints(result: Suggested) -> list[str]:
        if problems := not_accepted([result.answer]):
            return problems
        offers = result.answer.json_field("clusters")
        reason = str(result.answer.json_field("reason"))
        costs = [offer["cost_per_token"] for offer in offers]
        scenario_offers = [offer for offer in offers if offer["name"] in result.own]
        names = [offer["name"] for offer in scenario_offers]
        replica_counts = {offer["benchmarks"]["replicas"] for offer in scenario_offers}

        if names != list(result.fitting):
            problems.append(f"{IGNORED}: it lists {format_value(names)} instead of {format_value(result.fitting)}")
        if replica_counts - {result.instances}:
            problems.append(f"{IGNORED}: {format_value(sorted(replica_counts))} replicas instead of {result.instances}")
        if costs != sorted(costs):
            problems.append(f"the clusters are not sorted by price: {format_value(costs)}")
        if not result.fitting and (offers or result.why_none not in reason):
            problems.append(
                f'expected no suggestions and the reason "{result.why_none}", but got {len(offers)} and "{reason}"'
            )
        if result.answer.seconds > limit:
            problems.append(f"the response took {result.answer.seconds:.1f} s")
        return problems

    return without_complaints(f"the clusters with enough capacity, the cheapest first, within {limit:g} s", complaints)


def overfill(system: Platform) -> None:
    """Have the operator select the scenario's cluster for a deployment with one user more than it can serve."""
    onboarding = orders.the_cluster(system)
    model = witnesses.in_catalogue(system, ORDINARY)
    max_users = onboarding.target.room_for(model) * model["capacity"]
    deployment = forms.begin_model(system, system.customer)
    choice = forms.choosing(system, deployment, forms.shown_cluster(system, onboarding)["cluster_id"])
    system.surely(forms.wishing(system, deployment, max_users + 1))
    changes = stored.watch(system)
    attempt = InvalidRequest("the choice of cluster", system.ask(choice), IGNORED)
    checks.attempted(system.world, "Choosing a cluster that is too small", [attempt], changes)
    valid_requests = [forms.wishing(system, deployment, max_users), choice]
    checks.allow(system.world, checks.FEWER, lambda: not_accepted(system.ask_all(valid_requests, 1)))
