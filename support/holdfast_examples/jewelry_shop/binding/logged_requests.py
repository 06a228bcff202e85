"""Sends every kind of request that carries a password or token, and describes what the logs must then contain."""

from __future__ import annotations

import re
import time
from collections.abc import Mapping, Sequence
from typing import Any

from holdfast import HttpRequest, HttpResponse, Installation, World, expect
from holdfast_examples.common.binding.log_checks import ExpectedLogs, LogFormat, LoggedRequest
from holdfast_examples.common.binding.responses import has_http_status
from holdfast_examples.jewelry_shop.binding.background.valuation_checks import assert_valuation_finished
from holdfast_examples.jewelry_shop.binding.background.valuations import Valuation
from holdfast_examples.jewelry_shop.binding.shop import shop_of
from holdfast_examples.jewelry_shop.binding.store import TenantShop

_VALUATION_LIMIT_S = 15.0  # from JS-401
_MISTYPED_CREDENTIAL = "wrong-9f27c1d4-password"  # a mistyped password is a secret, too
_TRACE_ID = "4bf92f3577b34da6a3ce929d0e0e4736"
_COOKIE = "tenant_sessionid"
_REQUEST_FIELDS = ("request_id", "method", "path", "status")
_REQUEST_FIELDS_BY_WORKLOAD = {"application": (*_REQUEST_FIELDS, "route", "duration_ms"), "front": _REQUEST_FIELDS}


def _required_extra_fields(workload: str, event: str) -> Sequence[str]:
    """Return the fields that a workload's log line for this event must have, in addition to the common ones."""
    if event == "request":
        return _REQUEST_FIELDS_BY_WORKLOAD.get(workload, ())
    return ("job_id", "delivery", "request_id") if event.startswith("job_") else ()


FORMAT = LogFormat(
    workloads=("application", "front", "background worker", "scheduler"),
    jobs={"migration": "component=django-migrate"},
    titles={"application": "Django"},
    fields=("ts", "level", "service", "pod", "version", "event", "msg"),
    levels=frozenset({"DEBUG", "INFO", "WARNING", "ERROR", "CRITICAL"}),
    further_fields=_required_extra_fields,
    # nginx writes its errors to stderr in its own format, and Kubernetes merges the two streams.
    other_lines={"front": re.compile(r"^\d{4}/\d\d/\d\d \d\d:\d\d:\d\d \[(?:warn|error|crit|alert|notice)\] ")},
)


def send_requests_with_secrets(world: World) -> ExpectedLogs:
    """Send valid and invalid sign-ins, a token refresh, a background job, a sale and a request with a cookie.

    Return the requests that the logs must mention, and the secrets that they must not contain.
    """
    system, store = shop_of(world), world.things.get(TenantShop)
    secrets = {_MISTYPED_CREDENTIAL: "password"}
    responses = {
        "a sign-in": _post_with_trace(system, "/api/auth/login/", _owner_credentials(store)),
        "a wrong sign-in": _post_with_trace(
            system, "/api/auth/login/", {**_owner_credentials(store), "password": _MISTYPED_CREDENTIAL}
        ),
    }
    expect(responses["a sign-in"], has_http_status(200), "The owner cannot sign in")
    expect(responses["a wrong sign-in"], has_http_status(401), "A wrong password was not refused")
    tokens = responses["a sign-in"].body
    responses["a renewed sign-in"] = _post_with_trace(system, "/api/auth/refresh/", {"refresh": tokens["refresh"]})
    expect(responses["a renewed sign-in"], has_http_status(200), "A sign-in cannot be renewed")
    # This must precede the sale, because the expected total is that of the initial stock.
    valuation = Valuation(store, store.owner.request_valuation(), time.monotonic())
    world.things.put(valuation)
    assert_valuation_finished(world, _VALUATION_LIMIT_S)
    responses["a sale"] = store.sell((store.stock_items[0], 1))
    expect(responses["a sale"], has_http_status(201), "A sale was not completed")
    for token_pair in (tokens, responses["a renewed sign-in"].body):
        secrets |= {token_pair["access"]: "token", token_pair["refresh"]: "token"}
    # A session cookie is a secret even if the shop does not recognise it.
    cookie = f"hf{HttpRequest.new_id(system.run)}"
    page = system.ingress_client.send("GET", "/dashboard/", headers={"Cookie": f"{_COOKIE}={cookie}"})
    responses["a page request with an unknown session cookie"] = page
    secrets |= {cookie: "cookie", store.shop.owner.password: "password", store.shop.employee.password: "password"}
    for session in (store.owner, store.till):
        secrets[str(session.authorization["Authorization"]).removeprefix("Bearer ")] = "token"
    ids = {description: response.request_id for description, response in responses.items()}
    logged_requests, version = (
        expected_request_logs(ids, valuation.response.request_id),
        system.configured(system.own.version or ""),
    )
    return ExpectedLogs(FORMAT, logged_requests, _TRACE_ID, secrets, service_names(system), version)


def expected_request_logs(ids: Mapping[str, str], valuation_request_id: str) -> Mapping[str, LoggedRequest]:
    """Return which workloads must log each request. Both `ids` and the result are keyed by the request's description.

    The proxy and the application must log all of them. A worker must also log the stock valuation job.
    """
    events = {"background worker": frozenset({"job_started", "job_finished"})}
    expected = {name: LoggedRequest(request_id, ("application", "front")) for name, request_id in ids.items()}
    valuation = LoggedRequest(valuation_request_id, ("application", "front", "background worker"), events)
    return {**expected, "an order for a valuation": valuation}


def _owner_credentials(store: TenantShop) -> Mapping[str, str]:
    return {"username": store.shop.owner.username, "password": store.shop.owner.password}


def _post_with_trace(system: Installation, path: str, body: Any) -> HttpResponse:
    """Send a POST through the ingress, with a fixed `traceparent` header to look for in the logs."""
    traced = {"traceparent": f"00-{_TRACE_ID}-00f067aa0ba902b7-01"}
    return system.ingress_client.send("POST", path, body, headers=traced)


def service_names(system: Installation) -> Mapping[str, str]:
    """Return the `service` field expected in each workload's log lines, which is its pods' `component` label."""
    names = {}
    for workload in FORMAT.workloads:
        pods = system.parts.ready_pods(workload)
        names[workload] = pods[0].labels.get("component", "") if pods else ""
    return names
