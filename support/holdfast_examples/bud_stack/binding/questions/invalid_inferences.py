"""Sends inference requests that must fail, because of an invalid API key or an invalid body."""

from __future__ import annotations

import secrets
import time
from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import partial
from typing import Any

from holdfast import HttpRequest, World
from holdfast_examples.bud_stack.binding import checks, stored
from holdfast_examples.bud_stack.binding.checks import (
    FilteredListRequest,
    InvalidInput,
    RevokedAccess,
    describe_failures,
    record_invalid_requests,
)
from holdfast_examples.bud_stack.binding.platform import (
    APPLICATION_DB,
    GATEWAY,
    REQUEST_TIMEOUT_S,
    Platform,
    bearer_request,
    platform_of,
)
from holdfast_examples.bud_stack.binding.questions import inference_requests
from holdfast_examples.bud_stack.binding.questions.inference_requests import inference_request
from holdfast_examples.bud_stack.binding.records import FAILING, HANGING, Workflow
from holdfast_examples.bud_stack.binding.work import orders
from holdfast_examples.bud_stack.binding.work.forms import MODEL
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.common.binding.mistake_tables import read_mistakes
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests

_NATIVE_ROUTE = "POST /inference"
_MAX_BODY_BYTES = 2**20
_KEY_LIFETIME_S = 8.0  # long enough for the gateway to learn of the new expiry time
_STILL_ACCEPTED = "the gateway still accepts a removed model or a revoked key"


def invented_key() -> str:
    """Return a well-formed API key that the platform has never issued."""
    return f"bud_client_{secrets.token_urlsafe(32)}"


_WRONG_KEYS: Mapping[str, Callable[[Platform], str]] = {
    "no key": lambda _: "",
    "an invented key": lambda _: invented_key(),
    "the session of the customer": lambda system: system.log_in(system.customer)["access_token"],
    "the key of another project": lambda system: system.new_key(system.new_customer())["key"],
    "a key of a project without a model": lambda system: system.new_key(system.customer)["key"],
}


def send_with_wrong_keys(world: World, table: Any) -> InvalidRequests:
    """Try each wrong API key in the step's table on every route of every gateway pod.

    The requests name the scenario's model, or a nonexistent one if none is running.
    """
    system = platform_of(world)
    system.require_service(GATEWAY)
    keys = {name: _WRONG_KEYS[name](system) for name in read_mistakes(table, _WRONG_KEYS)}
    model = next(iter(orders.running_models(system)), Workflow(MODEL, system.unique_name()))
    if model.key:
        checks.assert_succeeded(
            inference_requests.send_to_every_gateway(system, model)
        )  # so that every pod has the route cached
        checks.register_valid_request(
            world, checks.CORRECTED, lambda: describe_failures(inference_requests.send_to_every_gateway(system, model))
        )
    changes = stored.watch(system)
    attempts: list[InvalidRequest] = []
    for name, key in keys.items():
        requests = [
            inference_request(model, key=key),
            inference_request(model, key=key, route=_NATIVE_ROUTE),
            bearer_request(key, "GET /v1/models"),
        ]
        is_valid_key = "project" in name
        for response in system.send_to_every_pod(GATEWAY, requests):
            if response.path in _NATIVE_ROUTE:
                consequence = "the gateway's /inference route needs no API key"
            elif is_valid_key:
                consequence = "an API key gave access to another project's model"
            else:
                consequence = f"the gateway accepted a request with {name}"
            if response.method == "GET" and is_valid_key:  # it may list its own project's models
                attempts.append(FilteredListRequest(name, response, consequence, model.name))
            else:
                attempts.append(InvalidRequest(name, response, consequence))
    return record_invalid_requests(world, "A question without the right key", attempts, changes)


def _request_with_fields(**changes: Any) -> Callable[[Workflow], HttpRequest]:
    """Return a builder of inference requests with these body fields replaced. None leaves a field out."""

    def build_request(model: Workflow) -> HttpRequest:
        valid_request = inference_request(model)
        body = {name: value for name, value in (valid_request.body | changes).items() if value is not None}
        return replace(valid_request, body=body)

    return build_request


def _malformed_request(model: Workflow) -> HttpRequest:
    """Build an inference request whose body is truncated JSON."""
    valid_request = inference_request(model)
    return replace(
        valid_request, body='{"model": "', headers={**valid_request.headers, "Content-Type": "application/json"}
    )


# Table cell -> the builder of the invalid request, and the text that the error response must contain.
_MISTAKES: Mapping[str, tuple[Callable[[Workflow], HttpRequest], str]] = {
    "an unknown model": (_request_with_fields(model="nobody-has-deployed-this"), "model_not_found"),
    "no model": (_request_with_fields(model=None), "names no model"),
    "text that cannot be read": (_malformed_request, "cannot be read"),
    "too much text": (lambda model: inference_request(model, "a" * _MAX_BODY_BYTES), "too_large"),
    "a question that makes the model fail": (lambda model: inference_request(model, FAILING), "model_error"),
    "a question that the model never answers": (lambda model: inference_request(model, HANGING), "model_timeout"),
}


def send_invalid_inferences(world: World, table: Any) -> InvalidRequests:
    """Send one invalid inference request for each mistake in the step's table, each followed by a valid one."""
    require_capabilities(world.installation.profile, "refusal_codes")
    system = platform_of(world)
    model = orders.wait_for_first_model(system)
    changes = stored.watch(system)
    attempts = []
    for name in read_mistakes(table, _MISTAKES):
        build_request, expected_text = _MISTAKES[name]
        response = system.service(GATEWAY).ask(build_request(model), REQUEST_TIMEOUT_S)
        attempts.append(InvalidInput(name, response, f"an error was reported as a success: {name}", expected_text))
        inference_requests.send_inferences(system, model)
    return record_invalid_requests(world, "A question that cannot be answered", attempts, changes)


def _invalidate_new_key(invalidate: Callable[[Platform, str], float], system: Platform) -> None:
    """Create a second API key for the model, check that every gateway pod accepts it, and then invalidate it."""
    model = orders.wait_for_first_model(system)
    key = system.new_key(model.customer)
    use_key = partial(inference_requests.send_to_every_gateway, system, model, key["key"])
    checks.assert_succeeded(use_key())
    invalid_since = invalidate(system, key["id"])
    system.world.things.put(RevokedAccess("A question with the old key", use_key, invalid_since, _STILL_ACCEPTED))
    checks.register_valid_request(
        system.world,
        checks.OTHER_KEY,
        lambda: describe_failures(inference_requests.send_to_every_gateway(system, model)),
    )


def _revoke_key(system: Platform, key_id: str) -> float:
    """Revoke an API key, and return the monotonic time of the request."""
    revoked_at = time.monotonic()
    system.call_as(system.customer, f"DELETE /credentials/{key_id}")
    return revoked_at


def _expire_key(system: Platform, key_id: str) -> float:
    """Shorten an API key's lifetime in the database, wait for its expiry, and return that monotonic time."""
    statement = "UPDATE credential SET expires_at = now() + make_interval(secs => %s) WHERE id = %s"
    system.fault_sql_client(APPLICATION_DB).ask(system.database.primary_address, statement, [_KEY_LIFETIME_S, key_id])
    expires_at = time.monotonic() + _KEY_LIFETIME_S
    checks.sleep_until(system.world, expires_at)
    return expires_at


ACTIONS = {
    "revokes an API key": partial(_invalidate_new_key, _revoke_key),
    "lets an API key expire": partial(_invalidate_new_key, _expire_key),
}
