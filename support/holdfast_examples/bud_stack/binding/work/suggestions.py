"""Compares the clusters that the platform suggests for a model with the free capacity in their ResourceQuotas."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from math import ceil
from typing import Any

from holdfast import ComplaintMatcher, HttpResponse, format_value, without_complaints
from holdfast_examples.bud_stack.binding import checks, stored
from holdfast_examples.bud_stack.binding.checks import describe_failures
from holdfast_examples.bud_stack.binding.platform import Platform
from holdfast_examples.bud_stack.binding.work import forms, orders, targets, verification
from holdfast_examples.bud_stack.binding.work.forms import CLUSTER, DEFAULT_MODEL
from holdfast_examples.common.binding.rejections import InvalidRequest

CAPACITY_IGNORED = "the suggestion ignores the clusters' free capacity"
_SMALL_CLUSTER_PODS = 2
_LARGE_CLUSTER_PRICE = 2.0  # twice the default


@dataclass(frozen=True, slots=True)
class Requirements:
    """The requirements of a deployment for which the operator requests cluster suggestions."""

    users: Callable[[int], int]  # computes the concurrent users from the number that the first cluster can serve
    uri: str = DEFAULT_MODEL
    speed: Mapping[str, Any] = field(default_factory=dict)  # performance targets that no model can meet


REQUIREMENTS = {
    "as many users as the small cluster can serve": Requirements(lambda max_users: max_users),
    "one user more than the small cluster can serve": Requirements(lambda max_users: max_users + 1),
    "a model that is too large": Requirements(lambda _: 1, "bud/echo-large"),
    # 1000 is the highest target that the form accepts.
    "a speed that no model reaches": Requirements(lambda _: 1, speed={"per_session_tokens_per_sec": [1000, 1000]}),
}


@dataclass(frozen=True, slots=True)
class SuggestionResult:
    """The platform's cluster suggestions, and the ones that holdfast expects."""

    response: HttpResponse
    scenario_clusters: Sequence[str]  # the names of all the scenario's clusters
    fitting: Sequence[str]  # those with enough capacity, the cheapest first
    replicas: int  # the replicas that the deployment needs
    expected_reason: str  # text that the response's reason must contain if no cluster fits


def add_two_clusters(system: Platform) -> None:
    """Add a small, cheap cluster and a large, expensive one, so that both price and capacity affect the
    suggestions.
    """
    both = [
        targets.create_cluster(system, pods=_SMALL_CLUSTER_PODS),
        targets.create_cluster(system, price=_LARGE_CLUSTER_PRICE),
    ]
    orders.submit_and_wait(system, [forms.fill_cluster_form(system, target) for target in both])


def request_suggestions(system: Platform, requirements: Requirements) -> SuggestionResult:
    """Fill in a deployment form with these requirements, fetch the suggested clusters, and compute the right ones."""
    model = verification.catalogue_entry(system, requirements.uri)
    clusters = [workflow for workflow in system.submitted_workflows if workflow.kind == CLUSTER]
    users = requirements.users(clusters[0].target.free_pods_for(model) * model["capacity"])
    deployment = forms.start_model_form(system, system.customer, requirements.uri)
    replicas = ceil(users / model["capacity"])
    system.send_or_fail(forms.settings_request(system, deployment, users, **requirements.speed))
    response = system.send(system.request_as(system.operator, f"GET /clusters/recommended/{deployment.id}"))

    fitting = [
        cluster for cluster in clusters if cluster.target.free_pods_for(model) >= replicas and not requirements.speed
    ]
    fitting.sort(key=lambda cluster: cluster.target.price)
    all_names = [cluster.name for cluster in clusters]
    fitting_names = [cluster.name for cluster in fitting]
    return SuggestionResult(
        response, all_names, fitting_names, replicas, "targets" if requirements.speed else "capacity"
    )


def are_right(limit: float) -> ComplaintMatcher[SuggestionResult]:
    """Match suggestions that list exactly the clusters with enough capacity, the cheapest first.

    If no cluster fits, the response must say why. It must arrive within `limit` seconds.
    """

    def complaints(result: SuggestionResult) -> list[str]:
        if problems := describe_failures([result.response]):
            return problems
        offers = result.response.json_field("clusters")
        reason = str(result.response.json_field("reason"))
        costs = [offer["cost_per_token"] for offer in offers]
        scenario_offers = [offer for offer in offers if offer["name"] in result.scenario_clusters]
        names = [offer["name"] for offer in scenario_offers]
        replica_counts = {offer["benchmarks"]["replicas"] for offer in scenario_offers}

        if names != list(result.fitting):
            problems.append(
                f"{CAPACITY_IGNORED}: it lists {format_value(names)} instead of {format_value(result.fitting)}"
            )
        if replica_counts - {result.replicas}:
            problems.append(
                f"{CAPACITY_IGNORED}: {format_value(sorted(replica_counts))} replicas instead of {result.replicas}"
            )
        if costs != sorted(costs):
            problems.append(f"the clusters are not sorted by price: {format_value(costs)}")
        if not result.fitting and (offers or result.expected_reason not in reason):
            problems.append(
                f'expected no suggestions and the reason "{result.expected_reason}", '
                f'but got {len(offers)} and "{reason}"'
            )
        if result.response.seconds > limit:
            problems.append(f"the response took {result.response.seconds:.1f} s")
        return problems

    return without_complaints(f"the clusters with enough capacity, the cheapest first, within {limit:g} s", complaints)


def exceed_capacity(system: Platform) -> None:
    """Have the operator select the scenario's cluster for a deployment with one user more than it can serve."""
    onboarding = orders.ensure_cluster(system)
    model = verification.catalogue_entry(system, DEFAULT_MODEL)
    max_users = onboarding.target.free_pods_for(model) * model["capacity"]
    deployment = forms.start_model_form(system, system.customer)
    choice = forms.cluster_choice_request(system, deployment, forms.fetch_cluster(system, onboarding)["cluster_id"])
    system.send_or_fail(forms.settings_request(system, deployment, max_users + 1))
    changes = stored.watch(system)
    attempt = InvalidRequest("the choice of cluster", system.send(choice), CAPACITY_IGNORED)
    checks.record_invalid_requests(system.world, "Choosing a cluster that is too small", [attempt], changes)
    valid_requests = [forms.settings_request(system, deployment, max_users), choice]
    checks.register_valid_request(
        system.world, checks.FEWER, lambda: describe_failures(system.send_all(valid_requests, 1))
    )
