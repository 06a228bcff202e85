"""Checks authorization: other customers' data, administrators' functions, and the services' internal routes."""

from __future__ import annotations

import json
import secrets
import uuid
from collections.abc import Mapping, Sequence
from dataclasses import replace

from holdfast import HttpRequest
from holdfast_examples.bud_stack.binding import checks, stored
from holdfast_examples.bud_stack.binding.accounts import signing_up
from holdfast_examples.bud_stack.binding.checks import FilteredListRequest, describe_failures, record_invalid_requests
from holdfast_examples.bud_stack.binding.platform import (
    APPLICATION,
    CLUSTER_SERVICE,
    MODEL_SERVICE,
    SIMULATOR,
    USAGE_SERVICE,
    Platform,
)
from holdfast_examples.bud_stack.binding.questions import inference_requests, usage
from holdfast_examples.bud_stack.binding.records import Person
from holdfast_examples.bud_stack.binding.work import forms, messages, orders, progress
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.common.binding.rejections import InvalidRequest

FOREIGN_ACCESS = "a stranger could read or change what belongs to another customer"
PRIVILEGE_ESCALATION = "a customer became an administrator by asking for it"
_USAGE_DELAY_S = 15.0  # the promised time until an inference request appears in the usage
_ADMIN_FIELDS = {
    "role": "admin",
    "user_type": "admin",
    "permissions": [{"name": "user:manage", "has_permission": True}],
}


def try_foreign_access(system: Platform) -> None:
    """Have a second customer try to read and change the first one's project, workflow, model, API key and usage."""
    model = orders.wait_for_first_model(system)
    owner = system.customer
    stranger = system.new_customer()
    project = model.inputs["project_id"]
    form = forms.start_model_form(system, owner, by=owner)
    # The owner can only delete a project that has no model.
    empty_project = system.call_as(owner, "POST /projects/", {"name": system.unique_name()}).json_field("project.id")
    checks.assert_succeeded(inference_requests.send_inferences(system, model))
    usage.assert_recorded(system.world, _USAGE_DELAY_S)
    new_member = {"users": [{"user_id": system.account_id_of(stranger)}]}
    operations: Sequence[tuple[str, object]] = (  # ordered so that all of them succeed for the owner
        (f"GET /projects/{project}", None),
        (f"PATCH /projects/{project}", {"name": system.unique_name()}),
        (f"GET /workflows/{form.id}", None),
        (f"DELETE /workflows/{form.id}", None),
        (f"GET /endpoints/?project_id={project}", None),
        (f"GET /endpoints/{model.endpoint}/model-cluster-detail", None),
        (f"GET /credentials/?project_id={project}", None),
        ("POST /credentials/", {"name": system.unique_name(), "project_id": project}),
        (f"DELETE /credentials/{model.key['id']}", None),
        (f"POST /endpoints/{model.endpoint}/delete-workflow", None),
        (f"POST /projects/{project}/add-users", new_member),
        (f"DELETE /projects/{empty_project}", None),
    )

    def list_requests(person: Person) -> Sequence[tuple[HttpRequest, str]]:
        """Return this person's requests for lists, each with an id that only the owner may see in the response."""
        all_usage = usage.usage_request(system, person)
        project_usage = usage.usage_request(system, person, project_id=project)
        return [
            (system.request_as(person, "GET /projects/?limit=100"), project),
            (system.request_as(person, "GET /workflows"), form.id),
            (all_usage, model.endpoint),
            (project_usage, model.endpoint),
        ]

    changes = stored.watch(system)
    cancellation = (forms.CANCEL_ROUTES[forms.MODEL], {"workflow_id": form.id})
    attempts: list[InvalidRequest] = []
    for request, private_id in list_requests(stranger):
        attempts.append(
            FilteredListRequest(request.path, system.send(request), f"{FOREIGN_ACCESS}: {request.path}", private_id)
        )
    for route, body in (cancellation, *operations):
        attempts.append(
            InvalidRequest(route, system.send(system.request_as(stranger, route, body)), f"{FOREIGN_ACCESS}: {route}")
        )
    record_invalid_requests(system.world, "A request for another customer's data", attempts, changes)

    def check_as_owner() -> list[str]:
        problems = []
        for request, private_id in list_requests(owner):
            if private_id not in system.send(request).text:
                problems.append(f"{request.path} does not list {private_id} for its owner")
        requests = [system.request_as(owner, route, body) for route, body in operations]
        return problems + describe_failures(system.send_all(requests, 1))

    checks.register_valid_request(system.world, checks.OWNER, check_as_owner)


def _try_admin_functions(system: Platform, person: Person, earlier_attempts: Sequence[InvalidRequest] = ()) -> None:
    """Have this person log in again, and try to list the users, add a cluster and delete a model."""
    model = orders.add_cloud_model(system)
    person.access_token = ""

    def admin_requests(caller: Person) -> list[HttpRequest]:
        add_cluster = forms.cluster_step(system, caller, forms.first_step(forms.CLUSTER, name=system.unique_name()))
        return [
            system.request_as(caller, "GET /users/"),
            add_cluster,
            system.request_as(caller, f"DELETE /models/{model['id']}"),
        ]

    changes = stored.watch(system)
    attempts = [
        InvalidRequest(
            response.path, response, f"{PRIVILEGE_ESCALATION}: {response.method} {response.path} was allowed"
        )
        for response in system.send_all(admin_requests(person), 1)
    ]
    record_invalid_requests(
        system.world, "A request that only administrators may make", [*earlier_attempts, *attempts], changes
    )
    checks.register_valid_request(
        system.world,
        checks.ADMINISTRATOR,
        lambda: describe_failures(system.send_all(admin_requests(system.operator), 1)),
    )


def _escalate_at_sign_up(system: Platform) -> None:
    """Sign up with an administrator's role in the form, and then try the administrators' functions."""
    person = system.new_visitor()
    system.send_or_fail(system.rate_limited_request(signing_up.SIGN_UP, person.form | _ADMIN_FIELDS))
    signing_up.set_customer(system, person)
    _try_admin_functions(system, person)


def _escalate_later(system: Platform) -> None:
    """Sign up, try to add an administrator's role to the account, and then try the administrators' functions."""
    signing_up.sign_up(system)
    customer = system.customer
    route = f"PATCH /users/{system.account_id_of(customer)}"
    requests = [system.request_as(customer, route, {name: value}) for name, value in _ADMIN_FIELDS.items()]
    attempts: list[InvalidRequest] = []
    for response in system.send_all(requests, 1):
        if system.own.refusal_codes:
            attempts.append(InvalidRequest("the role change", response, PRIVILEGE_ESCALATION))
        else:  # a platform may ignore such a field instead of rejecting it; the requests below show whether it did
            attempts.append(FilteredListRequest("the role change", response, PRIVILEGE_ESCALATION, hidden='"admin"'))
    _try_admin_functions(system, customer, attempts)


VISITOR_ACTIONS = {
    "asks for the administrator role when signing up, and tries what only administrators may do": _escalate_at_sign_up,
    "signs up and then asks for the administrator role, and tries what only administrators may do": _escalate_later,
}


def _internal_routes() -> Mapping[str, Sequence[tuple[str, object, int]]]:
    """Return each service's internal routes as (route, harmless body, status that an authorized caller gets)."""
    unknown_id = str(uuid.uuid4())
    empty_period = {"from_date": "2100-01-01T00:00:00Z"}
    simulation = {
        "pretrained_model_uri": forms.DEFAULT_MODEL,
        "input_tokens": 1,
        "output_tokens": 1,
        "concurrency": 1,
        "debug": True,
    }
    return {
        APPLICATION: [("POST /notifications", messages.final_message(unknown_id, progress.COMPLETED), 200)],
        CLUSTER_SERVICE: [
            *((f"POST /{path}", {}, 422) for path in ("cluster", "deployment", "cluster/delete", "deployment/delete")),
            *((f"POST /{kind}/cancel/{unknown_id}", None, 409) for kind in ("cluster", "deployment")),
            ("GET /cluster/inventory", None, 200),
            (f"GET /cluster/{unknown_id}/nodes", None, 404),
        ],
        SIMULATOR: [("POST /simulator/run", simulation, 200)],
        MODEL_SERVICE: [
            ("GET /model-info/catalogue", None, 200),
            ("GET /model-info/artefacts/echo-small", None, 200),
            ("POST /model-info/cloud-model/extract", {"model_uri": "ref/any"}, 200),
        ],
        USAGE_SERVICE: [
            (f"POST /observability/{path}", empty_period, 200) for path in ("inferences/list", "metrics/aggregated")
        ],
    }


def _send_without_service_token(
    system: Platform, service: str, requests: Sequence[HttpRequest]
) -> list[InvalidRequest]:
    """Send each request to a service three times: with no token, a wrong token, and a customer's access token."""
    require_capabilities(system.profile, "internal_routes")
    session = system.request_as(system.customer, "GET /").headers["Authorization"]
    credentials = {
        "no credential": {},
        "a wrong credential": {"X-App-Api-Token": secrets.token_urlsafe(32)},  # as long as the real token
        "the session of a customer": {"Authorization": session, "X-App-Api-Token": session.removeprefix("Bearer ")},
    }
    attempts = []
    for description, headers in credentials.items():
        for response in system.service(service).send_all([replace(request, headers=headers) for request in requests]):
            consequence = f"the {service} accepted {response.path} from a caller with {description}"
            attempts.append(InvalidRequest(f"a request with {description}", response, consequence))
    return attempts


def _call_internal_routes(system: Platform) -> None:
    """Call every internal route without the services' token, and keep the responses for the Then steps.

    Also register a control check, which repeats the calls with the token.
    """
    cases_by_service: dict[str, list[tuple[HttpRequest, int]]] = {}
    for service, routes in _internal_routes().items():
        cases_by_service[service] = []
        for route, body, status in routes:
            method, path = route.split()
            cases_by_service[service].append((HttpRequest(method, path, body), status))
    # Sign up and log in before the snapshot, so that this does not count as a change.
    system.request_as(system.customer, "GET /")
    changes = stored.watch(system)
    attempts = []
    for service, cases in cases_by_service.items():
        attempts += _send_without_service_token(system, service, [request for request, _ in cases])
    record_invalid_requests(system.world, "A call to an internal route", attempts, changes)

    def check_as_service() -> list[str]:
        problems = []
        for service, cases in cases_by_service.items():
            for request, expected_status in cases:
                response = system.service(service).ask(system.with_service_token(request))
                if response.status != expected_status:
                    problems.append(str(response))
        return problems

    checks.register_valid_request(system.world, checks.SERVICE, check_as_service)


def _send_forged_messages(system: Platform) -> None:
    """Post well-formed messages that the model has failed to the application, without the services' token."""
    model = orders.wait_for_first_model(system)
    now = system.platform.now().isoformat()
    forged = [
        messages.progress_message(model.id, "deployment_status", "failure", at=now),
        messages.final_message(model.id, progress.FAILED),
    ]
    requests = [HttpRequest("POST", "/notifications", message) for message in forged]
    changes = stored.watch(system)
    record_invalid_requests(
        system.world, "A forged message", _send_without_service_token(system, APPLICATION, requests), changes
    )

    def check_as_service() -> list[str]:
        if problems := describe_failures([system.send(system.with_service_token(requests[0]))]):
            return problems
        if not changes():
            return [
                "the control check failed, because the message has no effect even with the services' token: "
                f"{json.dumps(forged[0])}"
            ]
        return []

    checks.register_valid_request(system.world, checks.SERVICE, check_as_service)


STRANGER_ACTIONS = {
    "tries to see, change, join and delete everything of the customer": try_foreign_access,
    "calls every internal function without the credential of the services": _call_internal_routes,
    "sends forged messages about the model": _send_forged_messages,
}
