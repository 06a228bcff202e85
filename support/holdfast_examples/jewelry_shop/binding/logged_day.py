"""A day with everything in it that has to do with passwords and tokens, and how the shop's logs must tell of it."""

from __future__ import annotations

import re
import time
from collections.abc import Mapping, Sequence
from typing import Any

from holdfast import HttpRequest, HttpResponse, Installation, World, expect
from holdfast_examples.common.binding.log_checks import ExpectedLogs, LogFormat, LoggedRequest
from holdfast_examples.common.binding.responses import answered
from holdfast_examples.jewelry_shop.binding.background.finished import demand_finished
from holdfast_examples.jewelry_shop.binding.background.valuations import Valuation
from holdfast_examples.jewelry_shop.binding.shop import shop_of
from holdfast_examples.jewelry_shop.binding.store import Store

_WORK_S = 15.0  # seconds until a valuation is finished (JS-401)
_WRONG = "wrong-9f27c1d4-password"  # what somebody types by mistake is a secret, too
_TRACE = "4bf92f3577b34da6a3ce929d0e0e4736"
_COOKIE = "tenant_sessionid"
_REQUEST = ("request_id", "method", "path", "status")
_OF_REQUESTS = {"application": (*_REQUEST, "route", "duration_ms"), "front": _REQUEST}


def _further_fields(part: str, event: str) -> Sequence[str]:
    if event == "request":
        return _OF_REQUESTS.get(part, ())
    return ("job_id", "delivery", "request_id") if event.startswith("job_") else ()


FORMAT = LogFormat(
    own=("application", "front", "background worker", "scheduler"),
    jobs={"migration": "component=django-migrate"},
    titles={"application": "Django"},
    fields=("ts", "level", "service", "pod", "version", "event", "msg"),
    levels=frozenset({"DEBUG", "INFO", "WARNING", "ERROR", "CRITICAL"}),
    further_fields=_further_fields,
    # nginx writes its own troubles in its own form, on another stream that the cluster mixes in.
    other_lines={"front": re.compile(r"^\d{4}/\d\d/\d\d \d\d:\d\d:\d\d \[(?:warn|error|crit|alert|notice)\] ")},
)


def live(world: World) -> ExpectedLogs:
    """People sign in, rightly and wrongly, at the till and in the browser, sell, and hand work to the background."""
    system, store = shop_of(world), world.things.get(Store)
    secrets = {_WRONG: "password"}
    done = {
        "a sign-in": _send(system, "/api/auth/login/", _right(store)),
        "a wrong sign-in": _send(system, "/api/auth/login/", {**_right(store), "password": _WRONG}),
    }
    expect(done["a sign-in"], answered(200), "The owner cannot sign in")
    expect(done["a wrong sign-in"], answered(401), "A wrong password was not refused")
    tokens = done["a sign-in"].body
    done["a renewed sign-in"] = _send(system, "/api/auth/refresh/", {"refresh": tokens["refresh"]})
    expect(done["a renewed sign-in"], answered(200), "A sign-in cannot be renewed")
    # Before the sale: its sum is that of the goods that came into stock.
    valuation = Valuation(store, store.owner.value_stock(), time.monotonic())
    world.things.put(valuation)
    demand_finished(world, _WORK_S)
    done["a sale"] = store.sell((store.pieces[0], 1))
    expect(done["a sale"], answered(201), "A sale was not completed")
    for told in (tokens, done["a renewed sign-in"].body):
        secrets |= {told["access"]: "token", told["refresh"]: "token"}
    # A page opened with a stored sign-in's cookie; the cookie is a secret even when nobody knows it.
    cookie = f"hf{HttpRequest.new_id(system.run)}"
    page = system.way.send("GET", "/dashboard/", headers={"Cookie": f"{_COOKIE}={cookie}"})
    done["a page of somebody who is not signed in"] = page
    secrets |= {cookie: "cookie", store.shop.owner.password: "password", store.shop.employee.password: "password"}
    for session in (store.owner, store.till):
        secrets[str(session.authorization["Authorization"]).removeprefix("Bearer ")] = "token"
    ids = {what: answer.request_id for what, answer in done.items()}
    asked, version = requests(ids, valuation.answer.request_id), system.configured(system.own.version or "")
    return ExpectedLogs(FORMAT, asked, _TRACE, secrets, services(system), version)


def requests(ids: Mapping[str, str], order: str) -> Mapping[str, LoggedRequest]:
    """Front and application know every request, and the worker the order for the valuation that it did."""
    events = {"background worker": frozenset({"job_started", "job_finished"})}
    known = {what: LoggedRequest(asked, ("application", "front")) for what, asked in ids.items()}
    ordered = LoggedRequest(order, ("application", "front", "background worker"), events)
    return {**known, "an order for a valuation": ordered}


def _right(store: Store) -> Mapping[str, str]:
    return {"username": store.shop.owner.username, "password": store.shop.owner.password}


def _send(system: Installation, path: str, body: Any) -> HttpResponse:
    traced = {"traceparent": f"00-{_TRACE}-00f067aa0ba902b7-01"}
    return system.way.send("POST", path, body, headers=traced)


def services(system: Installation) -> Mapping[str, str]:
    """What the lines of each kind of own service call it: the label that its pods carry."""
    ready = {part: system.parts.ready_pods(part) for part in FORMAT.own}
    return {part: pods[0].labels.get("component", "") if pods else "" for part, pods in ready.items()}
