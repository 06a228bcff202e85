"""What is closed: to other customers, to all customers, and to everybody but the platform's own services."""

from __future__ import annotations

import json
import secrets
import uuid
from collections.abc import Mapping, Sequence
from dataclasses import replace

from holdfast import HttpRequest
from holdfast_examples.bud_stack.binding import checks, stored
from holdfast_examples.bud_stack.binding.accounts import signing_up
from holdfast_examples.bud_stack.binding.checks import Searched, attempted, not_accepted
from holdfast_examples.bud_stack.binding.platform import (
    APPLICATION,
    CLUSTER_SERVICE,
    MODEL_SERVICE,
    SIMULATOR,
    USAGE_SERVICE,
    Platform,
)
from holdfast_examples.bud_stack.binding.questions import asking, usage
from holdfast_examples.bud_stack.binding.records import Person
from holdfast_examples.bud_stack.binding.work import forms, messages, orders, progress
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.common.binding.rejections import InvalidRequest

PRIED = "a stranger could read or change what belongs to another customer"
RISEN = "a customer became an administrator by asking for it"
_RECORDED_S = 15.0  # seconds until the usage shows a question, as promised
_OF_AN_ADMINISTRATOR = {
    "role": "admin",
    "user_type": "admin",
    "permissions": [{"name": "user:manage", "has_permission": True}],
}


def pry(system: Platform) -> None:
    """Another customer tries everything with what the customer has: project, workflow, model, key and usage."""
    model, owner, stranger = orders.the_model(system), system.customer, system.new_customer()
    project, form = model.entered["project_id"], forms.begin_model(system, owner, by=owner)
    spare = system.do(owner, "POST /projects/", {"name": system.unique()}).json_field(
        "project.id"
    )  # no model keeps it there
    checks.demand_worked(asking.ask(system, model))
    usage.demand_recorded(system.world, _RECORDED_S)
    joining = {"users": [{"user_id": system.id_of(stranger)}]}
    deeds: Sequence[tuple[str, object]] = (  # in an order in which the owner can do one after the other
        (f"GET /projects/{project}", None),
        (f"PATCH /projects/{project}", {"name": system.unique()}),
        (f"GET /workflows/{form.id}", None),
        (f"DELETE /workflows/{form.id}", None),
        (f"GET /endpoints/?project_id={project}", None),
        (f"GET /endpoints/{model.endpoint}/model-cluster-detail", None),
        (f"GET /credentials/?project_id={project}", None),
        ("POST /credentials/", {"name": system.unique(), "project_id": project}),
        (f"DELETE /credentials/{model.key['id']}", None),
        (f"POST /endpoints/{model.endpoint}/delete-workflow", None),
        (f"POST /projects/{project}/add-users", joining),
        (f"DELETE /projects/{spare}", None),
    )

    def lists(who: Person) -> Sequence[tuple[HttpRequest, str]]:
        """Each with what it shows to the owner."""
        used = [(usage.looking(system, who, **more), model.endpoint) for more in ({}, {"project_id": project})]
        return [
            (system.by(who, "GET /projects/?limit=100"), project),
            (system.by(who, "GET /workflows"), form.id),
            *used,
        ]

    changes, cancelling = stored.watch(system), (forms.CANCELLING[forms.MODEL], {"workflow_id": form.id})
    tried: list[InvalidRequest] = [
        Searched(call.path, system.ask(call), f"{PRIED}: {call.path}", hidden) for call, hidden in lists(stranger)
    ]
    tried += [
        InvalidRequest(asked, system.ask(system.by(stranger, asked, body)), f"{PRIED}: {asked}")
        for asked, body in (cancelling, *deeds)
    ]
    attempted(system.world, "What a stranger tried", tried, changes)

    def by_owner() -> list[str]:
        blind = [f"{call.path} does not show it" for call, shown in lists(owner) if shown not in system.ask(call).text]
        return blind + not_accepted(system.ask_all([system.by(owner, asked, body) for asked, body in deeds], 1))

    checks.allow(system.world, checks.OWNER, by_owner)


def _try_to_rule(system: Platform, who: Person, before: Sequence[InvalidRequest] = ()) -> None:
    """In a new session: the list of users, adding a cluster, removing a model."""
    (model,) = orders.set_up(system, [forms.for_cloud_model(system)])
    who.access = ""

    def calls(by: Person) -> list[HttpRequest]:
        adding = forms.cluster_step(system, by, forms.first_step(forms.CLUSTER, name=system.unique()))
        return [system.by(by, "GET /users/"), adding, system.by(by, f"DELETE /models/{model.made['model_id']}")]

    changes = stored.watch(system)
    tried = [
        InvalidRequest(one.path, one, f"{RISEN}: {one.method} {one.path} is open")
        for one in system.ask_all(calls(who), 1)
    ]
    attempted(system.world, "What only administrators may do", [*before, *tried], changes)
    checks.allow(system.world, checks.ADMINISTRATOR, lambda: not_accepted(system.ask_all(calls(system.operator), 1)))


def _rise_at_sign_up(system: Platform) -> None:
    who = system.visitor()
    system.surely(system.from_anywhere(signing_up.SIGN_UP, who.form | _OF_AN_ADMINISTRATOR))
    signing_up.confirmed(system, who)
    _try_to_rule(system, who)


def _rise_later(system: Platform) -> None:
    signing_up.sign_up(system)
    who, changing = system.customer, f"PATCH /users/{system.id_of(system.customer)}"
    answers = system.ask_all(
        [system.by(who, changing, {name: value}) for name, value in _OF_AN_ADMINISTRATOR.items()], 1
    )
    _try_to_rule(system, who, [InvalidRequest("the change", one, RISEN) for one in answers])


VISITOR = {
    "asks for the administrator role when signing up, and tries what only administrators may do": _rise_at_sign_up,
    "signs up and then asks for the administrator role, and tries what only administrators may do": _rise_later,
}


def _internal() -> Mapping[str, Sequence[tuple[str, object, int]]]:
    """Each function with a body that can do no harm, and the status that a service gets for it."""
    nobody, period = str(uuid.uuid4()), {"from_date": "2100-01-01T00:00:00Z"}  # without any records
    wish = {
        "pretrained_model_uri": forms.ORDINARY,
        "input_tokens": 1,
        "output_tokens": 1,
        "concurrency": 1,
        "debug": True,
    }
    return {
        APPLICATION: [("POST /notifications", messages.ending(nobody, progress.COMPLETED), 200)],
        CLUSTER_SERVICE: [
            *((f"POST /{path}", {}, 422) for path in ("cluster", "deployment", "cluster/delete", "deployment/delete")),
            *((f"POST /{kind}/cancel/{nobody}", None, 409) for kind in ("cluster", "deployment")),
            ("GET /cluster/inventory", None, 200),
            (f"GET /cluster/{nobody}/nodes", None, 404),
        ],
        SIMULATOR: [("POST /simulator/run", wish, 200)],
        MODEL_SERVICE: [
            ("GET /model-info/catalogue", None, 200),
            ("GET /model-info/artefacts/echo-small", None, 200),
            ("POST /model-info/cloud-model/extract", {"model_uri": "ref/any"}, 200),
        ],
        USAGE_SERVICE: [
            (f"POST /observability/{path}", period, 200) for path in ("inferences/list", "metrics/aggregated")
        ],
    }


def _without_credential(system: Platform, part: str, calls: Sequence[HttpRequest]) -> list[InvalidRequest]:
    demand_open(system.profile, "internal_routes")
    session = system.by(system.customer, "GET /").headers["Authorization"]
    shown = {
        "no credential": {},
        "a wrong credential": {"X-App-Api-Token": secrets.token_urlsafe(32)},  # bytes, as in the right one
        "the session of a customer": {"Authorization": session, "X-App-Api-Token": session.removeprefix("Bearer ")},
    }
    return [
        InvalidRequest(what, answer, f"the {part} answers {answer.path} to somebody with {what}")
        for what, headers in shown.items()
        for answer in system.service(part).send_all([replace(call, headers=headers) for call in calls])
    ]


def _call_internal(system: Platform) -> None:
    functions = {
        part: [(HttpRequest(asked.split()[0], asked.split()[1], body), status) for asked, body, status in own]
        for part, own in _internal().items()
    }
    system.by(system.customer, "GET /")  # who is there before anything is compared
    changes = stored.watch(system)
    tried = [
        one for part, own in functions.items() for one in _without_credential(system, part, [call for call, _ in own])
    ]
    attempted(system.world, "An internal function", tried, changes)

    def by_service() -> list[str]:
        asked = [
            (system.service(part).ask(system.as_service(call)), status)
            for part, own in functions.items()
            for call, status in own
        ]
        return [str(answer) for answer, status in asked if answer.status != status]

    checks.allow(system.world, checks.SERVICE, by_service)


def _forge_message(system: Platform) -> None:
    """It says that the model is gone, and would be believed."""
    model, now = orders.the_model(system), system.cluster.now().isoformat()
    forged = [
        messages.told(model.id, "deployment_status", "failure", at=now),
        messages.ending(model.id, progress.FAILED),
    ]
    calls, changes = [HttpRequest("POST", "/notifications", one) for one in forged], stored.watch(system)
    attempted(system.world, "A forged message", _without_credential(system, APPLICATION, calls), changes)

    def by_service() -> list[str]:
        wrong = not_accepted([system.ask(system.as_service(calls[0]))])
        return wrong or (
            [] if changes() else [f"the same message changes nothing from a service either: {json.dumps(forged[0])}"]
        )

    checks.allow(system.world, checks.SERVICE, by_service)


STRANGER = {
    "tries to see, change, join and delete everything of the customer": pry,
    "calls every internal function without the credential of the services": _call_internal,
    "sends forged messages about the model": _forge_message,
}
