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
from holdfast_examples.common.binding.former_cells import mistakes_of
from holdfast_examples.common.binding.rejections import InvalidRequests
from holdfast_examples.persys_cloud.binding import figures
from holdfast_examples.persys_cloud.binding.access.turned_down import OUT_OF_SERVICE, TurnedDown, attempt
from holdfast_examples.persys_cloud.binding.checks import Check
from holdfast_examples.persys_cloud.binding.cloud import Order, cloud_of
from holdfast_examples.persys_cloud.binding.operating.order_flow import ORDER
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
    "a text that ends in the middle": ("body", lambda body: json.dumps(body)[:-1]),
    "an impossible size": ("resources", lambda body: body | {"resources": {"memory_usage": -1}}),
    "a folder of the server as volume": ("volumes", lambda body: body | {"volumes": ["/etc:/data"]}),
    "services that demand all rights": ("compose", _with_privileged_service),
    "a text that is too long": ("body", lambda body: body | {"command": ["x" * 300_000]}),  # 256 KiB are allowed
}
# URLs, IP addresses, file paths and stack traces.
_INTERNAL_DETAILS = re.compile(r"://|\d+\.\d+\.\d+\.\d+|(?<!\w)/\w+/|\.py\b|Traceback|\w(?:Error|Exception)\b")
_VALID_RATE, _INVALID_RATE = 5.0, 20.0  # requests per second, as promised
_BASELINE_S = 4.0  # valid orders are first timed alone for this long
_MAX_SLOWDOWN_FACTOR = 1.5
_NEGLIGIBLE_S = 0.05  # tolerated on top of that factor
_FIELD_NAMED = Check(
    "the name of the invalid field, and no internal details", "An error response does not say where the mistake is"
)
_UNDISTURBED = Check("every valid order accepted as quickly as before", "Invalid orders disturb other customers")


@dataclass(frozen=True, slots=True)
class Mistaken:
    """The name of the invalid field in each order that was sent."""

    fields: Sequence[str]


def send_mistakes(world: World, table: Any) -> InvalidRequests:
    """Send one invalid order for each mistake in the step's table, and then a valid one.

    They are sent one at a time, or each response time would include the TLS handshakes of all the others.
    """
    cloud, names = cloud_of(world), mistakes_of(table, MISTAKES)
    bodies = [kinds.plain(cloud) for _ in names]
    requests = []
    for name, body in zip(names, bodies, strict=True):
        _, make_invalid = MISTAKES[name]
        requests.append(cloud.gateway.to("POST", ORDER, make_invalid(body)))
    world.things.put(Mistaken([MISTAKES[name][0] for name in names]))
    valid = [cloud.gateway.to("POST", ORDER, kinds.plain(cloud))]
    ids = [body["id"] for body in bodies]
    return attempt(world, "An invalid order", requests, ids, valid_requests=valid, titles=names, sequential=True)


def unclear(response: HttpResponse, field: str) -> Iterator[str]:
    """Yield a problem if an error response does not name the invalid field, or reveals internal details."""
    reported = [str(error.get("field")) for error in response.json_field("error.details.fields") or ()]
    if field not in (name.partition(".")[0] for name in reported):
        names = ", ".join(reported) or "no field"
        yield f"the error response names {names} instead of {field}"
    if leak := _INTERNAL_DETAILS.search(response.text):
        yield f"the error response about {field} reveals internal details: {leak[0]}"


def demand_fields_named(world: World) -> None:
    """Raise Broken unless each error response names the invalid field and reveals no internal details."""
    pairs = zip(world.things.get(TurnedDown).answers, world.things.get(Mistaken).fields, strict=True)
    problems: list[str] = []
    for response, field in pairs:
        problems.extend(unclear(response, field))
    _FIELD_NAMED.now(problems)


@dataclass(frozen=True, slots=True)
class Flood:
    """The valid requests before and during a flood of invalid orders, and the invalid ones."""

    before: Sequence[Attempt]
    beside: Sequence[Attempt]
    faulty: Sequence[Attempt]

    def complaints(self) -> Iterator[str]:
        """Yield a problem if valid orders failed or slowed down, or invalid ones were not rejected.

        Raise Unknown if there are no requests to compare.
        """
        if failed := [request.error for request in self.beside if not request.ok]:
            cause = OUT_OF_SERVICE if any("scheduler_unavailable" in text for text in failed) else failed[0]
            yield f"{len(failed)} of {len(self.beside)} valid requests failed: {cause}"
            return
        if not (self.before and self.beside and self.faulty):
            raise Unknown("no requests were made")
        if errors := [request.error for request in self.faulty if not request.ok]:
            yield f"{len(errors)} invalid orders were not rejected with HTTP 422: {errors[0]}"
        before_s = median(request.seconds for request in self.before)
        during_s = median(request.seconds for request in self.beside)
        if during_s > _MAX_SLOWDOWN_FACTOR * before_s + _NEGLIGIBLE_S:
            yield f"valid requests took {during_s * 1000:.0f} ms instead of {before_s * 1000:.0f} ms"


def flood(world: World, seconds: float) -> Flood:
    """Time a repeated valid order, first alone and then during a flood of invalid orders that lasts `seconds`."""
    cloud = cloud_of(world)
    order = Order(kinds.plain(cloud))
    ordering.have(world, [order])
    urls, tls, margin_s = [cloud.gateway.base + ORDER], cloud.gateway.tls, world.suite.limits.journal
    valid_probe = HttpProbe("good", _VALID_RATE, urls, method="POST", json=order.body, tls=tls)
    invalid_body = _without_field(kinds.plain(cloud), "image")
    invalid_probe = HttpProbe(
        "faulty", _INVALID_RATE, urls, method="POST", json=invalid_body, expect_status=(422,), tls=tls
    )
    before = cloud.observer.start(ProbePlan([valid_probe], _BASELINE_S)).wait_end(_BASELINE_S + margin_s)
    during = cloud.observer.start(ProbePlan([valid_probe, invalid_probe], seconds)).wait_end(seconds + margin_s)
    figures.report_attempts("orders", "beside faulty ones", during.attempts("good"))
    return Flood(before.attempts("good"), during.attempts("good"), during.attempts("faulty"))


def demand_undisturbed(world: World) -> None:
    """Raise Broken if valid orders failed or slowed down during the flood of invalid ones."""
    _UNDISTURBED.now(world.things.get(Flood).complaints())
