"""Sends invalid orders, singly or as a flood, and checks the error responses and the effect on valid orders."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from statistics import median
from typing import Any

from holdfast import HttpResponse, Unknown, World
from holdfast.plugin.traffic import Attempt, HttpProbe, ProbePlan
from holdfast_examples.common.binding.mistake_tables import read_mistakes
from holdfast_examples.common.binding.rejections import InvalidRequests
from holdfast_examples.persys_cloud.binding import reporting
from holdfast_examples.persys_cloud.binding.access.rejected_requests import (
    OUT_OF_SERVICE,
    RejectionResponses,
    send_invalid_requests,
)
from holdfast_examples.persys_cloud.binding.checks import CloudCheck
from holdfast_examples.persys_cloud.binding.cloud import Order, cloud_of
from holdfast_examples.persys_cloud.binding.operating.order_traffic import ORDER_PATH
from holdfast_examples.persys_cloud.binding.workloads import kinds, ordering

Body = dict[str, Any]


def _with_privileged_service(body: Body) -> Body:
    """Turn a valid order into a Compose order that requests a privileged container."""
    compose = json.dumps({"services": {"web": {"image": body["image"], "privileged": True}}})
    return _without_field(body, "image") | {"type": kinds.COMPOSE, "compose": compose}


def _without_field(body: Body, name: str) -> Body:
    return {key: value for key, value in body.items() if key != name}


# Table cell -> (the field that the error must name, function that makes a valid order invalid).
MISTAKES: Mapping[str, tuple[str, Callable[[Body], object]]] = {
    "no name": ("name", lambda body: _without_field(body, "name")),
    "no image": ("image", lambda body: _without_field(body, "image")),
    "an unknown kind": ("type", lambda body: body | {"type": "virtual-machine"}),
    "an unknown field": ("colour", lambda body: body | {"colour": "red"}),
    "a port that the agent needs": ("ports", lambda body: body | {"ports": ["8080:80"]}),
    "an order that is cut off in the middle": ("body", lambda body: json.dumps(body)[:-1]),
    "a memory size below zero": ("resources", lambda body: body | {"resources": {"memory_usage": -1}}),
    "a folder of the server as volume": ("volumes", lambda body: body | {"volumes": ["/etc:/data"]}),
    "a privileged container": ("compose", _with_privileged_service),
    "an order that is too long": ("body", lambda body: body | {"command": "x" * 300_000}),  # 256 KiB are allowed
}
# URLs, IP addresses, file paths and stack traces.
_INTERNAL_DETAILS = re.compile(r"://|\d+\.\d+\.\d+\.\d+|(?<!\w)/\w+/|\.py\b|Traceback|\w(?:Error|Exception)\b")
_VALID_RATE, _INVALID_RATE = 5.0, 20.0  # requests per second, as promised
_BASELINE_S = 4.0  # valid orders are first timed alone for this long
_MAX_SLOWDOWN_FACTOR = 1.5
_NEGLIGIBLE_S = 0.05  # tolerated on top of that factor
_FIELD_NAMED = CloudCheck(
    "the name of the invalid field, and no internal details", "An error response does not say where the mistake is"
)
_UNDISTURBED = CloudCheck("every valid order accepted as quickly as before", "Invalid orders disturb other customers")


@dataclass(frozen=True, slots=True)
class InvalidFields:
    """The name of the invalid field in each order that was sent."""

    fields: Sequence[str]


def send_invalid_orders(world: World, table: Any) -> InvalidRequests:
    """Send one invalid order for each mistake in the step's table, and then a valid one.

    They are sent one at a time, or each response time would include the TLS handshakes of all the others.
    """
    cloud, names = cloud_of(world), read_mistakes(table, MISTAKES)
    bodies = [kinds.order_body(cloud) for _ in names]
    requests = []
    for name, body in zip(names, bodies, strict=True):
        _, make_invalid = MISTAKES[name]
        requests.append(cloud.gateway.build_request("POST", ORDER_PATH, make_invalid(body)))
    world.things.put(InvalidFields([MISTAKES[name][0] for name in names]))
    valid = [cloud.gateway.build_request("POST", ORDER_PATH, kinds.order_body(cloud))]
    ids = [body["id"] for body in bodies]
    return send_invalid_requests(
        world, "An invalid order", requests, ids, valid_requests=valid, titles=names, sequential=True
    )


def error_response_problems(response: HttpResponse, field: str, *, has_fields: bool = True) -> Iterator[str]:
    """Yield a problem if an error response does not name the invalid field, or reveals internal details."""
    reported = [str(error.get("field")) for error in response.json_field("error.details.fields") or ()]
    if not has_fields and isinstance(text := response.json_field("error"), str):
        if not re.search(rf"(?i)\b{field}\b", text):
            yield f"the error response does not name {field}: {text}"
    elif field not in (name.partition(".")[0] for name in reported):
        names = ", ".join(reported) or "no field"
        yield f"the error response names {names} instead of {field}"
    if leak := _INTERNAL_DETAILS.search(response.text):
        yield f"the error response about {field} reveals internal details: {leak[0]}"


def assert_fields_named(world: World) -> None:
    """Raise Broken unless each error response names the invalid field and reveals no internal details."""
    pairs = zip(world.things.get(RejectionResponses).answers, world.things.get(InvalidFields).fields, strict=True)
    problems: list[str] = []
    for response, field in pairs:
        problems.extend(error_response_problems(response, field, has_fields=cloud_of(world).own.answer_fields))
    _FIELD_NAMED.assert_now(problems)


@dataclass(frozen=True, slots=True)
class FloodResults:
    """The valid requests before and during a flood of invalid orders, and the invalid ones."""

    valid_before: Sequence[Attempt]
    valid_during: Sequence[Attempt]
    invalid: Sequence[Attempt]

    def complaints(self) -> Iterator[str]:
        """Yield a problem if valid orders failed or slowed down, or invalid ones were not rejected.

        Raise Unknown if there are no requests to compare.
        """
        if failed := [request.error for request in self.valid_during if not request.ok]:
            cause = OUT_OF_SERVICE if any("scheduler_unavailable" in text for text in failed) else failed[0]
            yield f"{len(failed)} of {len(self.valid_during)} valid requests failed: {cause}"
            return
        if not (self.valid_before and self.valid_during and self.invalid):
            raise Unknown("no requests were made")
        if errors := [request.error for request in self.invalid if not request.ok]:
            yield f"{len(errors)} invalid orders were not rejected as invalid: {errors[0]}"
        before_s = median(request.seconds for request in self.valid_before)
        during_s = median(request.seconds for request in self.valid_during)
        if during_s > _MAX_SLOWDOWN_FACTOR * before_s + _NEGLIGIBLE_S:
            yield f"valid requests took {during_s * 1000:.0f} ms instead of {before_s * 1000:.0f} ms"


def flood_with_invalid_orders(world: World, seconds: float) -> FloodResults:
    """Time a repeated valid order, first alone and then during a flood of invalid orders that lasts `seconds`."""
    cloud = cloud_of(world)
    order = Order(kinds.order_body(cloud))
    ordering.place_and_wait(world, [order])
    urls, tls, margin_s = [cloud.gateway.base + ORDER_PATH], cloud.gateway.tls, world.suite.limits.journal
    valid_probe = HttpProbe("good", _VALID_RATE, urls, method="POST", json=order.body, tls=tls)
    invalid_body = _without_field(kinds.order_body(cloud), "image")
    rejections = (422,) if cloud.own.answer_fields else (400, 422)
    invalid_probe = HttpProbe(
        "faulty", _INVALID_RATE, urls, method="POST", json=invalid_body, expect_status=rejections, tls=tls
    )
    before = cloud.observer.start(ProbePlan([valid_probe], _BASELINE_S)).wait_end(_BASELINE_S + margin_s)
    during = cloud.observer.start(ProbePlan([valid_probe, invalid_probe], seconds)).wait_end(seconds + margin_s)
    reporting.report_attempts("orders", "beside faulty ones", during.attempts("good"))
    return FloodResults(before.attempts("good"), during.attempts("good"), during.attempts("faulty"))


def assert_valid_orders_unaffected(world: World) -> None:
    """Raise Broken if valid orders failed or slowed down during the flood of invalid ones."""
    _UNDISTURBED.assert_now(world.things.get(FloodResults).complaints())
