"""Sends steps of the deployment and cluster forms that each have exactly one invalid value."""

from __future__ import annotations

import secrets
from collections.abc import Callable, Mapping
from typing import Any

import yaml

from holdfast import HttpRequest, World
from holdfast_examples.bud_stack.binding import checks, stored
from holdfast_examples.bud_stack.binding.checks import InvalidInput, describe_failures, record_invalid_requests
from holdfast_examples.bud_stack.binding.platform import Platform, platform_of
from holdfast_examples.bud_stack.binding.records import Workflow
from holdfast_examples.bud_stack.binding.work import disruptions, forms, orders, progress, targets
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.common.binding.mistake_tables import read_mistakes
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests

ACCEPTED = "invalid input was accepted"
# The builder of the invalid request, and the text that the error response must contain.
Mistake = tuple[Callable[[Platform, Workflow], HttpRequest], str]


def _invalid_setting(expected_text: str, **invalid_fields: Any) -> Mistake:
    """Define an invalid request for the deployment form's settings, and the text that its error must contain."""
    return lambda system, workflow: forms.settings_request(system, workflow, **invalid_fields), expected_text


def _select_unavailable_cluster(system: Platform, workflow: Workflow) -> HttpRequest:
    """Make the scenario's cluster unavailable to the platform, and build the request that selects it anyway."""
    disruptions.lock_out(system.world)
    disruptions.assert_state_shown(
        system.world, disruptions.STATES["the cluster is shown as not available"], progress.WORKFLOW_TIMEOUT_S
    )
    return forms.cluster_choice_request(
        system, workflow, forms.fetch_cluster(system, orders.ensure_cluster(system))["cluster_id"]
    )


# Each number is just beyond what the platform allows.
_MODEL_MISTAKES: Mapping[str, Mistake] = {
    "a name that is taken": (
        lambda system, workflow: forms.settings_request(
            system, workflow, name=orders.wait_for_first_model(system).name.upper()
        ),
        "name_taken",
    ),
    "an empty name": _invalid_setting("endpoint_name", name=""),
    "a name with a slash": _invalid_setting("endpoint_name", name="one/two"),
    "a name of 101 characters": _invalid_setting("endpoint_name", name="a" * 101),
    "no users": _invalid_setting("concurrent_requests", users=0),
    "an expected answer length over the limit": _invalid_setting("avg_sequence_length", avg_sequence_length=200_001),
    "an expected question length below zero": _invalid_setting("avg_context_length", avg_context_length=-1),
    "a speed target of over a minute until the first word": _invalid_setting("ttft", ttft=[1, 60_001]),
    "a speed target of over 1000 words a second": _invalid_setting(
        "per_session_tokens_per_sec", per_session_tokens_per_sec=[0, 1001]
    ),
    "a speed target of over ten minutes for a whole answer": _invalid_setting("e2e_latency", e2e_latency=[0, 601]),
    "a cluster that is not available": (_select_unavailable_cluster, "cluster_unavailable"),
    "a step that the form does not have": (
        lambda system, workflow: system.request_as(
            system.operator, forms.DEPLOY_ROUTE, forms.step(workflow, 7)
        ),  # it has six
        "step_number",
    ),
}


def _valid_kubeconfig() -> str:
    """Return a well-formed kubeconfig for a made-up cluster, to which the platform will never connect."""
    return targets.render_kubeconfig("https://cluster.example.com", "models", "", secrets.token_hex(16))


def _invalid_kubeconfig(
    expected_text: str, text: str | None = None, name: str = "cluster.yaml", without: str = ""
) -> Mistake:
    """Define an invalid kubeconfig upload, and the text that its error must contain.

    The file's content is `text`, or else a valid kubeconfig that lacks the top-level key `without`.
    """

    def build_request(system: Platform, workflow: Workflow) -> HttpRequest:
        kubeconfig = {key: value for key, value in yaml.safe_load(_valid_kubeconfig()).items() if key != without}
        return forms.kubeconfig_request(system, workflow, yaml.safe_dump(kubeconfig) if text is None else text, name)

    return build_request, expected_text


_CLUSTER_MISTAKES: Mapping[str, Mistake] = {
    "a kubeconfig that cannot be read": _invalid_kubeconfig("cannot be read", "{ not: [closed"),
    "an empty kubeconfig": _invalid_kubeconfig("is empty", ""),
    "a kubeconfig that names no cluster": _invalid_kubeconfig("names no cluster", without="clusters"),
    "a kubeconfig that names no user": _invalid_kubeconfig("names no user", without="users"),
    "a file of another kind": _invalid_kubeconfig("another ending", name="cluster.pdf"),
}


def _send_invalid_steps(
    system: Platform, workflow: Workflow, mistakes: Mapping[str, Mistake], table: Any, valid_request: HttpRequest
) -> InvalidRequests:
    """Send the invalid form step for each mistake in the table. Keep `valid_request` for a later step to send."""
    requests = {name: mistakes[name][0](system, workflow) for name in read_mistakes(table, mistakes)}
    changes = stored.watch(system)
    responses = system.send_all(list(requests.values()), 1)
    attempts = [
        InvalidInput(name, response, f"{ACCEPTED}: {name}", mistakes[name][1])
        for name, response in zip(requests, responses, strict=True)
    ]
    checks.register_valid_request(
        system.world, checks.CORRECTED, lambda: describe_failures([system.send(valid_request)])
    )
    return record_invalid_requests(system.world, "A form with a mistake", attempts, changes)


def send_invalid_model_forms(world: World, table: Any) -> InvalidRequests:
    """Start a deployment form, and send one invalid request for each mistake in the step's table."""
    require_capabilities(world.installation.profile, "refusal_codes")
    system = platform_of(world)
    workflow = forms.start_model_form(system, system.customer)
    return _send_invalid_steps(system, workflow, _MODEL_MISTAKES, table, forms.settings_request(system, workflow))


def send_invalid_cluster_forms(world: World, table: Any) -> InvalidRequests:
    """Start a cluster form, and send one invalid request for each mistake in the step's table."""
    require_capabilities(world.installation.profile, "refusal_codes")
    system = platform_of(world)
    workflow = forms.start_cluster_form(system)
    return _send_invalid_steps(
        system, workflow, _CLUSTER_MISTAKES, table, forms.kubeconfig_request(system, workflow, _valid_kubeconfig())
    )


def continue_as_stranger(system: Platform) -> None:
    """Have the customer start a deployment form, and another customer try to send its next step."""
    workflow = forms.start_model_form(system, system.customer, by=system.customer)
    request = system.request_as(system.new_customer(), forms.DEPLOY_ROUTE, forms.step(workflow, 2))
    changes = stored.watch(system)
    consequence = "a stranger could read or change what belongs to another customer"
    attempt = InvalidRequest("the stranger's request", system.send(request), consequence)
    record_invalid_requests(system.world, "Continuing another customer's form", [attempt], changes)
    owner_request = system.request_as(system.customer, forms.DEPLOY_ROUTE, forms.step(workflow, 2))
    checks.register_valid_request(system.world, checks.OWNER, lambda: describe_failures([system.send(owner_request)]))


def choose_cluster_anyway(system: Platform) -> InvalidRequests:
    """Have the operator select the scenario's cluster for a new deployment, even if it is unavailable."""
    workflow = forms.start_model_form(system, system.customer)
    cluster = forms.fetch_cluster(system, orders.ensure_cluster(system))
    system.send_or_fail(forms.settings_request(system, workflow))
    response = system.send(forms.cluster_choice_request(system, workflow, cluster["cluster_id"]))
    return InvalidRequests("Choosing the cluster", [InvalidRequest("the choice of cluster", response)])
